// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.lifecycle.quiesce.DrainOrder;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.state.ClientRoute;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Closes connections in the order that {@link DrainOrder} chooses: one node at a time for each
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
  private final Map<ClientRoute.Client, DrainOrder<ClientConnection>> orders = new HashMap<>();

  /** The connections that are scheduled, and not yet closed or half-closed. */
  private final Map<ClientConnection, DrainOrder<ClientConnection>> scheduled = new HashMap<>();

  private final Map<DrainOrder<ClientConnection>, Future<?>> timers = new HashMap<>();
  private final Set<ClientConnection> pendingBatch = new LinkedHashSet<>();
  private DrainDeadline deadline;

  DrainScheduler(DrainDeadline deadline, Duration reconnectWait, EventExecutor controlExecutor) {
    this.deadline = deadline;
    this.reconnectWait = reconnectWait;
    this.controlExecutor = controlExecutor;
  }

  /** Schedules those of the connections that are not scheduled yet. */
  void close(Collection<ClientConnection> connections) {
    long now = System.nanoTime();
    var byClient =
        connections.stream()
            .filter(connection -> !scheduled.containsKey(connection))
            .collect(Collectors.groupingBy(connection -> connection.route().client()));
    int index = 0;
    for (var client : byClient.entrySet()) {
      long startAt = DrainOrder.startTime(now, deadline, index++, byClient.size());
      var order =
          orders.computeIfAbsent(client.getKey(), _ -> new DrainOrder<>(startAt, reconnectWait));
      for (var connection : client.getValue()) {
        connection.markClosing();
        scheduled.put(connection, order);
        order.add(connection, connection.route().nodeId(), now);
      }
      advance(order);
    }
  }

  /** Schedules a connection together with those that follow it shortly. */
  void closeSoon(ClientConnection connection) {
    if (pendingBatch.isEmpty()) {
      var _ =
          controlExecutor.schedule(
              this::closePendingBatch, BATCH_DELAY.toMillis(), TimeUnit.MILLISECONDS);
    }
    pendingBatch.add(connection);
  }

  private void closePendingBatch() {
    close(pendingBatch);
    pendingBatch.clear();
  }

  /** Stops waiting for a connection that is closed or half-closed. Idempotent. */
  void onConnectionClosed(ClientConnection connection) {
    pendingBatch.remove(connection);
    var order = scheduled.remove(connection);
    if (order != null) {
      order.onClosed(connection, System.nanoTime());
      advance(order);
    }
  }

  /** Lets a client's next node proceed, because its new connection has received a response. */
  void onReconnected(ClientRoute route) {
    var order = orders.get(route.client());
    if (order != null) {
      order.onReconnected(route.nodeId(), System.nanoTime());
      advance(order);
    }
  }

  /** Moves the deadline earlier. The caller must update connections that are already closing. */
  void tightenDeadline(DrainDeadline earlier) {
    deadline = deadline.min(earlier);
    orders.values().forEach(this::advance);
  }

  /** Closes the connections of one client that are due, and sets the timer for its next node. */
  private void advance(DrainOrder<ClientConnection> order) {
    long now = System.nanoTime();
    order.takeDue(now, deadline).forEach(connection -> connection.closeGracefully(deadline));
    var previousTimer = timers.remove(order);
    if (previousTimer != null) {
      previousTimer.cancel(false);
    }
    var nextStartAt = order.nextStartAt(deadline);
    if (nextStartAt.isPresent()) {
      long delayNanos = nextStartAt.getAsLong() - now;
      var timer = controlExecutor.schedule(() -> advance(order), delayNanos, TimeUnit.NANOSECONDS);
      timers.put(order, timer);
    }
  }
}
