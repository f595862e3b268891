package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.ClientDrainState.Standing;
import dev.sluice.lifecycle.quiesce.ClientDrainState.Stop;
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
 * <p>Each node gets an equal share of the remaining time. At {@link DrainPacing#markBy}, all
 * remaining connections start quiescing regardless of client behavior.
 */
public final class DrainOrder {

  /** The average interval between client starts. */
  public static final Duration SPREAD_PER_CLIENT = Duration.ofMillis(1);

  /** The maximum time over which client starts are spread. */
  public static final Duration MAX_SPREAD = Duration.ofSeconds(1);

  private static final int PAUSES_TO_CLOSE = 4;

  private static final Standing DONE = new Standing.Done();

  private DrainOrder() {}

  /**
   * The result of an event.
   *
   * @param marks the IDs of the connections to start quiescing now, in order
   * @param ringAt when to send {@link ClientDrainEvent.TimerRang}; empty when done
   */
  public record Step(ClientDrainState tour, List<Long> marks, OptionalLong ringAt) {
    public Step {
      marks = List.copyOf(marks);
    }
  }

  /** Returns the latest time a connection can start quiescing and close within the grace period. */
  public static long markBy(QuiesceOptions terms) {
    return terms.grace() - PAUSES_TO_CLOSE * terms.pause();
  }

  /**
   * Returns the initial result for each client, sorted by client.
   *
   * @param chance determines the staggered start times
   */
  public static List<Step> begin(
      long at, Collection<ConnectionKey> links, DrainPacing pacing, long chance) {
    SortedMap<ConnectionKey.ClientKey, SortedMap<Integer, List<Long>>> clients = new TreeMap<>();
    for (var link : links) {
      clients
          .computeIfAbsent(link.client(), _ -> new TreeMap<>())
          .computeIfAbsent(link.node(), _ -> new ArrayList<>())
          .add(link.connection());
    }
    long spread = spread(clients.size(), Math.max(0, pacing.markBy() - at));
    var steps = new ArrayList<Step>();
    clients.forEach(
        (client, nodes) -> {
          var ahead = new ArrayList<Stop>();
          nodes.forEach((node, ids) -> ahead.add(new Stop(node, ids.stream().sorted().toList())));
          long beginAt = at + (long) (spread * fraction(chance, steps.size()));
          var tour = new ClientDrainState(client, ahead, new Standing.NotBegun(beginAt), pacing, 0);
          steps.add(on(tour, new ClientDrainEvent.TimerRang(at)));
        });
    return steps;
  }

  /** Returns the result of an event in the given state. Never throws. */
  public static Step on(ClientDrainState tour, ClientDrainEvent event) {
    return switch (event) {
      case ClientDrainEvent.TimerRang(long at) -> goOn(tour, at);
      case ClientDrainEvent.Joined(long at, ConnectionKey link) -> goOn(with(tour, link, at), at);
      case ClientDrainEvent.ConnectionClosed(long at, long connection) ->
          goOn(without(tour, connection), at);
      case ClientDrainEvent.ReturnAnswered(long at, int node) -> goOn(returned(tour, node), at);
      case ClientDrainEvent.MarkBySooner(long at, long markBy) ->
          goOn(
              markBy - tour.markBy() < 0
                  ? new ClientDrainState(
                      tour.client(),
                      tour.ahead(),
                      tour.standing(),
                      tour.pacing().markBy(markBy),
                      tour.waitsRanOut())
                  : tour,
              at);
    };
  }

  private static Step goOn(ClientDrainState tour, long at) {
    boolean overdue = at - tour.markBy() >= 0;
    return switch (tour.standing()) {
      case Standing.Done _ -> new Step(tour, List.of(), OptionalLong.empty());
      case Standing.NotBegun(long beginAt) ->
          overdue || at - beginAt >= 0 ? next(tour, at, 0) : waitFor(tour, beginAt);
      case Standing.Closing(int node, var open, boolean returned, long until) -> {
        if (overdue || at - until >= 0) {
          yield next(tour, at, 1);
        }
        if (!open.isEmpty()) {
          yield waitFor(tour, until);
        }
        if (node == ConnectionKey.BOOTSTRAP) {
          yield next(tour, at, 0);
        }
        if (returned) {
          var settling =
              new Standing.Settling(soonest(until, at + QuiesceLimits.RETURN_SETTLES.toNanos()));
          yield waitFor(with(tour, settling), settling.until());
        }
        long wait = at + tour.pacing().reconnectWait();
        var awaiting = new Standing.AwaitingReturn(node, soonest(until, wait));
        yield waitFor(with(tour, awaiting), awaiting.until());
      }
      case Standing.AwaitingReturn(_, long until) ->
          overdue || at - until >= 0 ? next(tour, at, 1) : waitFor(tour, until);
      case Standing.Settling(long until) ->
          overdue || at - until >= 0 ? next(tour, at, 0) : waitFor(tour, until);
    };
  }

  private static long soonest(long one, long other) {
    return one - other < 0 ? one : other;
  }

  private static Step waitFor(ClientDrainState tour, long until) {
    boolean first = tour.markBy() - until < 0;
    return new Step(tour, List.of(), OptionalLong.of(first ? tour.markBy() : until));
  }

  /** Starts quiescing the next node's connections, or all remaining ones if time has run out. */
  private static Step next(ClientDrainState tour, long at, int ranOut) {
    var ahead = tour.ahead();
    int waits = ahead.isEmpty() ? tour.waitsRanOut() : tour.waitsRanOut() + ranOut;
    long left = tour.markBy() - at;
    if (ahead.size() <= 1 || left <= 0) {
      var marks = ahead.stream().flatMap(stop -> stop.connections().stream()).toList();
      return new Step(
          new ClientDrainState(tour.client(), List.of(), DONE, tour.pacing(), waits),
          marks,
          OptionalLong.empty());
    }
    var stop = ahead.getFirst();
    long until = at + left / ahead.size();
    var closing =
        new Standing.Closing(stop.node(), new TreeSet<>(stop.connections()), false, until);
    return new Step(
        new ClientDrainState(
            tour.client(), ahead.subList(1, ahead.size()), closing, tour.pacing(), waits),
        stop.connections(),
        OptionalLong.of(until));
  }

  /**
   * Adds a connection in node order. If the drain was done, the client first gets time to reconnect
   * to the last node.
   */
  private static ClientDrainState with(ClientDrainState tour, ConnectionKey link, long at) {
    SortedMap<Integer, List<Long>> ahead = new TreeMap<>();
    tour.ahead().forEach(stop -> ahead.put(stop.node(), new ArrayList<>(stop.connections())));
    ahead.computeIfAbsent(link.node(), _ -> new ArrayList<>()).add(link.connection());
    var stops = new ArrayList<Stop>();
    ahead.forEach((node, ids) -> stops.add(new Stop(node, ids)));
    var standing =
        tour.isDone() ? new Standing.NotBegun(at + tour.pacing().reconnectWait()) : tour.standing();
    return new ClientDrainState(tour.client(), stops, standing, tour.pacing(), tour.waitsRanOut());
  }

  private static ClientDrainState without(ClientDrainState tour, long connection) {
    var ahead = new ArrayList<Stop>();
    for (var stop : tour.ahead()) {
      var left = stop.connections().stream().filter(each -> each != connection).toList();
      if (!left.isEmpty()) {
        ahead.add(new Stop(stop.node(), left));
      }
    }
    var standing = tour.standing();
    if (standing instanceof Standing.Closing(int node, var open, boolean returned, long until)) {
      var rest = new TreeSet<>(open);
      rest.remove(connection);
      standing = new Standing.Closing(node, rest, returned, until);
    }
    return new ClientDrainState(tour.client(), ahead, standing, tour.pacing(), tour.waitsRanOut());
  }

  private static ClientDrainState returned(ClientDrainState tour, int where) {
    return switch (tour.standing()) {
      case Standing.Closing(int node, var open, _, long until) when node == where ->
          with(tour, new Standing.Closing(node, open, true, until));
      case Standing.AwaitingReturn(int node, _) when node == where ->
          with(tour, new Standing.Closing(node, new TreeSet<>(), true, tour.markBy()));
      case Standing.Closing _,
          Standing.AwaitingReturn _,
          Standing.Settling _,
          Standing.NotBegun _,
          Standing.Done _ ->
          tour;
    };
  }

  private static ClientDrainState with(ClientDrainState tour, Standing standing) {
    return new ClientDrainState(
        tour.client(), tour.ahead(), standing, tour.pacing(), tour.waitsRanOut());
  }

  /** Returns the window for client starts, at most a tenth of the available time. */
  private static long spread(int clients, long time) {
    long wanted = (clients - 1L) * SPREAD_PER_CLIENT.toNanos();
    return Math.min(Math.min(wanted, MAX_SPREAD.toNanos()), time / 10);
  }

  /** Returns a uniform value in [0, 1) using the SplitMix64 finalizer (Steele, Lea, Flood 2014). */
  private static double fraction(long chance, int client) {
    long mixed = chance + (client + 1L) * 0x9E37_79B9_7F4A_7C15L;
    mixed = (mixed ^ (mixed >>> 30)) * 0xBF58_476D_1CE4_E5B9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94D0_49BB_1331_11EBL;
    return ((mixed ^ (mixed >>> 31)) >>> 11) * 0x1.0p-53;
  }
}
