package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.ClientDrainState.NodeConnections;
import dev.sluice.lifecycle.quiesce.ClientDrainState.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides the order in which a virtual cluster's connections are quiesced.
 *
 * <p>Each client is drained node by node so that it always has a broker available. Clients are
 * drained independently, with staggered starts.
 *
 * <p>Each node gets an equal share of the remaining time. At {@link
 * DrainOrderTimeouts#quiesceAllDeadline}, all remaining connections start quiescing regardless of
 * client behavior.
 */
public final class DrainOrder {

  /** The average interval between client starts. */
  public static final Duration SPREAD_PER_CLIENT = Duration.ofMillis(1);

  /** The maximum time over which client starts are spread. */
  public static final Duration MAX_SPREAD = Duration.ofSeconds(1);

  private static final int THROTTLE_PERIODS_TO_CLOSE = 4;

  private static final Progress DONE = new Progress.Done();

  private DrainOrder() {}

  /**
   * The result of an event.
   *
   * @param toQuiesce the IDs of the connections to start quiescing now, in order
   * @param timerAt when to send {@link ClientDrainOrderEvent.TimerExpired}; empty when done
   */
  public record Result(ClientDrainState state, List<Long> toQuiesce, OptionalLong timerAt) {
    public Result {
      toQuiesce = List.copyOf(toQuiesce);
    }
  }

  /** Returns the latest time a connection can start quiescing and close within the grace period. */
  public static long quiesceAllDeadline(QuiesceOptions options) {
    return options.graceDeadline() - THROTTLE_PERIODS_TO_CLOSE * options.throttleNanos();
  }

  /**
   * Returns the initial result for each client, sorted by client.
   *
   * @param seed determines the staggered start times
   */
  public static List<Result> start(
      long now, Collection<ConnectionDrainKey> keys, DrainOrderTimeouts pacing, long seed) {
    SortedMap<ConnectionDrainKey.ClientKey, SortedMap<Integer, List<Long>>> clients =
        new TreeMap<>();
    for (var key : keys) {
      clients
          .computeIfAbsent(key.client(), _ -> new TreeMap<>())
          .computeIfAbsent(key.nodeId(), _ -> new ArrayList<>())
          .add(key.connectionId());
    }
    long spread = spread(clients.size(), Math.max(0, pacing.quiesceAllDeadline() - now));
    var results = new ArrayList<Result>();
    clients.forEach(
        (client, nodes) -> {
          var remainingNodes = new ArrayList<NodeConnections>();
          nodes.forEach(
              (nodeId, ids) ->
                  remainingNodes.add(new NodeConnections(nodeId, ids.stream().sorted().toList())));
          long startAt = now + (long) (spread * jitter(seed, results.size()));
          var state =
              new ClientDrainState(
                  client, remainingNodes, new Progress.NotStarted(startAt), pacing, 0);
          results.add(handle(state, new ClientDrainOrderEvent.TimerExpired(now)));
        });
    return results;
  }

  /** Returns the result of an event in the given state. Never throws. */
  public static Result handle(ClientDrainState state, ClientDrainOrderEvent event) {
    return switch (event) {
      case ClientDrainOrderEvent.TimerExpired(long now) -> advance(state, now);
      case ClientDrainOrderEvent.ConnectionAdded(long now, ConnectionDrainKey key) ->
          advance(withConnection(state, key, now), now);
      case ClientDrainOrderEvent.ConnectionClosed(long now, long connectionId) ->
          advance(withoutConnection(state, connectionId), now);
      case ClientDrainOrderEvent.ClientReconnected(long now, int nodeId) ->
          advance(onReconnected(state, nodeId), now);
      case ClientDrainOrderEvent.DeadlineTightened(long now, long quiesceAllDeadline) ->
          advance(
              quiesceAllDeadline - state.quiesceAllDeadline() < 0
                  ? new ClientDrainState(
                      state.client(),
                      state.remainingNodes(),
                      state.progress(),
                      state.pacing().withQuiesceAllDeadline(quiesceAllDeadline),
                      state.reconnectWaitsExpired())
                  : state,
              now);
    };
  }

  private static Result advance(ClientDrainState state, long now) {
    boolean overdue = now - state.quiesceAllDeadline() >= 0;
    return switch (state.progress()) {
      case Progress.Done _ -> new Result(state, List.of(), OptionalLong.empty());
      case Progress.NotStarted(long startAt) ->
          overdue || now - startAt >= 0
              ? quiesceNextNode(state, now, 0)
              : waitUntil(state, startAt);
      case Progress.Closing(int nodeId, var open, boolean reconnected, long deadline) -> {
        if (overdue || now - deadline >= 0) {
          yield quiesceNextNode(state, now, 1);
        }
        if (!open.isEmpty()) {
          yield waitUntil(state, deadline);
        }
        if (nodeId == ConnectionDrainKey.BOOTSTRAP) {
          yield quiesceNextNode(state, now, 0);
        }
        if (reconnected) {
          var settling =
              new Progress.Settling(
                  earliest(deadline, now + QuiesceLimits.RECONNECT_SETTLE_TIME.toNanos()));
          yield waitUntil(withProgress(state, settling), settling.deadline());
        }
        long reconnectDeadline = now + state.pacing().reconnectWaitNanos();
        var awaiting =
            new Progress.AwaitingReconnect(nodeId, earliest(deadline, reconnectDeadline));
        yield waitUntil(withProgress(state, awaiting), awaiting.deadline());
      }
      case Progress.AwaitingReconnect(_, long deadline) ->
          overdue || now - deadline >= 0
              ? quiesceNextNode(state, now, 1)
              : waitUntil(state, deadline);
      case Progress.Settling(long deadline) ->
          overdue || now - deadline >= 0
              ? quiesceNextNode(state, now, 0)
              : waitUntil(state, deadline);
    };
  }

  private static long earliest(long first, long second) {
    return first - second < 0 ? first : second;
  }

  private static Result waitUntil(ClientDrainState state, long deadline) {
    boolean capped = state.quiesceAllDeadline() - deadline < 0;
    return new Result(
        state, List.of(), OptionalLong.of(capped ? state.quiesceAllDeadline() : deadline));
  }

  /** Starts quiescing the next node's connections, or all remaining ones if time has run out. */
  private static Result quiesceNextNode(ClientDrainState state, long now, int newTimeouts) {
    var remainingNodes = state.remainingNodes();
    int timeouts =
        remainingNodes.isEmpty()
            ? state.reconnectWaitsExpired()
            : state.reconnectWaitsExpired() + newTimeouts;
    long remainingNanos = state.quiesceAllDeadline() - now;
    if (remainingNodes.size() <= 1 || remainingNanos <= 0) {
      var toQuiesce =
          remainingNodes.stream().flatMap(node -> node.connectionIds().stream()).toList();
      return new Result(
          new ClientDrainState(state.client(), List.of(), DONE, state.pacing(), timeouts),
          toQuiesce,
          OptionalLong.empty());
    }
    var node = remainingNodes.getFirst();
    long deadline = now + remainingNanos / remainingNodes.size();
    var closing =
        new Progress.Closing(node.nodeId(), new TreeSet<>(node.connectionIds()), false, deadline);
    return new Result(
        new ClientDrainState(
            state.client(),
            remainingNodes.subList(1, remainingNodes.size()),
            closing,
            state.pacing(),
            timeouts),
        node.connectionIds(),
        OptionalLong.of(deadline));
  }

  /**
   * Adds a connection in node order. If the drain was done, the client first gets time to reconnect
   * to the last node.
   */
  private static ClientDrainState withConnection(
      ClientDrainState state, ConnectionDrainKey key, long now) {
    SortedMap<Integer, List<Long>> remainingNodes = new TreeMap<>();
    state
        .remainingNodes()
        .forEach(node -> remainingNodes.put(node.nodeId(), new ArrayList<>(node.connectionIds())));
    remainingNodes.computeIfAbsent(key.nodeId(), _ -> new ArrayList<>()).add(key.connectionId());
    var nodes = new ArrayList<NodeConnections>();
    remainingNodes.forEach((nodeId, ids) -> nodes.add(new NodeConnections(nodeId, ids)));
    var progress =
        state.isDone()
            ? new Progress.NotStarted(now + state.pacing().reconnectWaitNanos())
            : state.progress();
    return new ClientDrainState(
        state.client(), nodes, progress, state.pacing(), state.reconnectWaitsExpired());
  }

  private static ClientDrainState withoutConnection(ClientDrainState state, long connectionId) {
    var remainingNodes = new ArrayList<NodeConnections>();
    for (var node : state.remainingNodes()) {
      var remaining = node.connectionIds().stream().filter(id -> id != connectionId).toList();
      if (!remaining.isEmpty()) {
        remainingNodes.add(new NodeConnections(node.nodeId(), remaining));
      }
    }
    var progress = state.progress();
    if (progress
        instanceof Progress.Closing(int nodeId, var open, boolean reconnected, long deadline)) {
      var stillOpen = new TreeSet<>(open);
      stillOpen.remove(connectionId);
      progress = new Progress.Closing(nodeId, stillOpen, reconnected, deadline);
    }
    return new ClientDrainState(
        state.client(), remainingNodes, progress, state.pacing(), state.reconnectWaitsExpired());
  }

  private static ClientDrainState onReconnected(ClientDrainState state, int reconnectedNodeId) {
    return switch (state.progress()) {
      case Progress.Closing(int nodeId, var open, _, long deadline)
          when nodeId == reconnectedNodeId ->
          withProgress(state, new Progress.Closing(nodeId, open, true, deadline));
      case Progress.AwaitingReconnect(int nodeId, _) when nodeId == reconnectedNodeId ->
          withProgress(
              state,
              new Progress.Closing(nodeId, new TreeSet<>(), true, state.quiesceAllDeadline()));
      case Progress.Closing _,
          Progress.AwaitingReconnect _,
          Progress.Settling _,
          Progress.NotStarted _,
          Progress.Done _ ->
          state;
    };
  }

  private static ClientDrainState withProgress(ClientDrainState state, Progress progress) {
    return new ClientDrainState(
        state.client(),
        state.remainingNodes(),
        progress,
        state.pacing(),
        state.reconnectWaitsExpired());
  }

  /** Returns the window for client starts, at most a tenth of the available time. */
  private static long spread(int clients, long availableNanos) {
    long idealNanos = (clients - 1L) * SPREAD_PER_CLIENT.toNanos();
    return Math.min(Math.min(idealNanos, MAX_SPREAD.toNanos()), availableNanos / 10);
  }

  /** Returns a uniform value in [0, 1) using the SplitMix64 finalizer (Steele, Lea, Flood 2014). */
  private static double jitter(long seed, int clientIndex) {
    long mixed = seed + (clientIndex + 1L) * 0x9E37_79B9_7F4A_7C15L;
    mixed = (mixed ^ (mixed >>> 30)) * 0xBF58_476D_1CE4_E5B9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94D0_49BB_1331_11EBL;
    return ((mixed ^ (mixed >>> 31)) >>> 11) * 0x1.0p-53;
  }
}
