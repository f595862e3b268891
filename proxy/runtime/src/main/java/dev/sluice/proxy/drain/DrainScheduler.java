package dev.sluice.proxy.drain;

import dev.sluice.lifecycle.quiesce.ClientDrainOrderEvent;
import dev.sluice.lifecycle.quiesce.ClientDrainState;
import dev.sluice.lifecycle.quiesce.ConnectionDrainKey;
import dev.sluice.lifecycle.quiesce.DrainOrder;
import dev.sluice.lifecycle.quiesce.DrainOrderTimeouts;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.proxy.connection.ClientConnection;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Quiesces connections in the order chosen by {@link DrainOrder}: one node at a time for each
 * client, and different clients concurrently. Use only on the control thread.
 */
final class DrainScheduler {

  /**
   * How long individually added connections are batched. If one of a client's connections cannot be
   * switched, the others usually cannot either, and they must be ordered together.
   */
  private static final Duration BATCH_DELAY = Duration.ofMillis(100);

  private final EventExecutor controlExecutor;
  private final Duration reconnectWait;
  private final BiConsumer<ClientConnection, QuiesceOptions> quiesce;
  private QuiesceOptions options;
  private long nextConnectionId;
  private final Map<Long, ClientConnection> connections = new HashMap<>();
  private final Map<ClientConnection, ConnectionDrainKey> keys = new HashMap<>();
  private final Map<ConnectionDrainKey.ClientKey, ClientDrainState> clientStates = new HashMap<>();
  private final Map<ConnectionDrainKey.ClientKey, Future<?>> timers = new HashMap<>();
  private final Set<ClientConnection> pendingBatch = new LinkedHashSet<>();
  private @Nullable Future<?> batchTimer;

  DrainScheduler(
      QuiesceOptions options,
      Duration reconnectWait,
      EventExecutor controlExecutor,
      BiConsumer<ClientConnection, QuiesceOptions> quiesce) {
    this.quiesce = quiesce;
    this.options = options;
    this.reconnectWait = reconnectWait;
    this.controlExecutor = controlExecutor;
  }

  void start(Collection<ClientConnection> batch) {
    List<ConnectionDrainKey> newClientConnections = new ArrayList<>();
    for (var connection : batch) {
      var key = register(connection);
      var state = clientStates.get(key.client());
      if (state == null) {
        newClientConnections.add(key);
      } else {
        apply(
            DrainOrder.handle(
                state, new ClientDrainOrderEvent.ConnectionAdded(System.nanoTime(), key)));
      }
    }
    long seed = ThreadLocalRandom.current().nextLong();
    var pacing =
        new DrainOrderTimeouts(DrainOrder.quiesceAllDeadline(options), reconnectWait.toNanos());
    DrainOrder.start(System.nanoTime(), newClientConnections, pacing, seed).forEach(this::apply);
  }

  private ConnectionDrainKey register(ClientConnection connection) {
    var key = connection.key(nextConnectionId++);
    connections.put(key.connectionId(), connection);
    keys.put(connection, key);
    return key;
  }

  /** Returns whether the connection is scheduled and not yet closed or half-closed. */
  boolean contains(ClientConnection connection) {
    return keys.containsKey(connection) || pendingBatch.contains(connection);
  }

  /** Adds a connection unless it is already scheduled. */
  void add(ClientConnection connection) {
    if (contains(connection)) {
      return;
    }
    pendingBatch.add(connection);
    if (batchTimer == null) {
      batchTimer =
          controlExecutor.schedule(
              this::startPendingBatch, BATCH_DELAY.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private void startPendingBatch() {
    batchTimer = null;
    var batch = List.copyOf(pendingBatch);
    pendingBatch.clear();
    start(batch);
  }

  /** Stops waiting for a connection that is closed or half-closed. Idempotent. */
  void onConnectionClosed(ClientConnection connection) {
    pendingBatch.remove(connection);
    var key = keys.remove(connection);
    if (key == null) {
      return;
    }
    connections.remove(key.connectionId());
    var state = clientStates.get(key.client());
    if (state != null && !state.isDone()) {
      apply(
          DrainOrder.handle(
              state,
              new ClientDrainOrderEvent.ConnectionClosed(System.nanoTime(), key.connectionId())));
    }
  }

  /** Moves the deadline earlier. The caller must update connections that are already quiescing. */
  void tightenDeadline(QuiesceOptions newOptions) {
    options = newOptions;
    long nowNanos = System.nanoTime();
    for (var state : List.copyOf(clientStates.values())) {
      if (!state.isDone()) {
        apply(
            DrainOrder.handle(
                state,
                new ClientDrainOrderEvent.DeadlineTightened(
                    nowNanos, DrainOrder.quiesceAllDeadline(newOptions))));
      }
    }
  }

  /** Lets a client's next node proceed, because its new connection has received a response. */
  void onReconnected(ConnectionDrainKey key) {
    var state = clientStates.get(key.client());
    if (state != null && !state.isDone()) {
      apply(
          DrainOrder.handle(
              state, new ClientDrainOrderEvent.ClientReconnected(System.nanoTime(), key.nodeId())));
    }
  }

  /** Returns how often a client did not reconnect before its next node was drained. */
  int reconnectWaitsExpired() {
    return clientStates.values().stream().mapToInt(ClientDrainState::reconnectWaitsExpired).sum();
  }

  void stop() {
    timers.values().forEach(timer -> timer.cancel(false));
    timers.clear();
    if (batchTimer != null) {
      batchTimer.cancel(false);
      batchTimer = null;
    }
  }

  private void apply(DrainOrder.Result result) {
    var client = result.state().client();
    clientStates.put(client, result.state());
    for (long id : result.toQuiesce()) {
      var connection = connections.get(id);
      if (connection != null) {
        quiesce.accept(connection, options);
      }
    }
    var previousTimer = timers.remove(client);
    if (previousTimer != null) {
      previousTimer.cancel(false);
    }
    result
        .timerAt()
        .ifPresent(
            deadlineNanos ->
                timers.put(
                    client,
                    controlExecutor.schedule(
                        () -> onTimerExpired(client),
                        Math.max(0, deadlineNanos - System.nanoTime()),
                        TimeUnit.NANOSECONDS)));
  }

  private void onTimerExpired(ConnectionDrainKey.ClientKey client) {
    var state = clientStates.get(client);
    if (state != null && !state.isDone()) {
      apply(DrainOrder.handle(state, new ClientDrainOrderEvent.TimerExpired(System.nanoTime())));
    }
  }
}
