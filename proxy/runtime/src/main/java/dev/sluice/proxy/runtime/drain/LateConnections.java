// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Keeps a virtual cluster's ports open during the first part of its final drain.
 *
 * <p>A load balancer can send new connections until it notices that the instance is unready. If
 * they waited unread, their clients would stall, and {@code acks=0} records would be lost. They are
 * therefore served, but not drained yet, because their clients might come back once more. The ports
 * close when the initial connections are gone, or when half of the time for graceful closes has
 * passed.
 *
 * <p>Use only on the control thread.
 */
final class LateConnections {

  private final Set<ClientConnection> initialConnections;
  private final Set<ClientConnection> lateConnections = new LinkedHashSet<>();
  private final Supplier<Future<?>> closePorts;
  private final Consumer<List<ClientConnection>> onPortsClosed;
  private final EventExecutor controlExecutor;
  private final Set<Future<?>> timers = new HashSet<>();

  private boolean closing;
  private boolean closed;

  /**
   * Creates an instance whose ports are open.
   *
   * @param closePorts starts closing the ports; its future completes on the control thread
   * @param onPortsClosed receives the late connections that are still open
   */
  LateConnections(
      Collection<ClientConnection> initialConnections,
      Supplier<Future<?>> closePorts,
      Consumer<List<ClientConnection>> onPortsClosed,
      EventExecutor controlExecutor) {
    this.initialConnections = new HashSet<>(initialConnections);
    this.closePorts = closePorts;
    this.onPortsClosed = onPortsClosed;
    this.controlExecutor = controlExecutor;
  }

  /** Returns whether further connections may still be accepted. */
  boolean mayArrive() {
    return !closed;
  }

  void add(ClientConnection connection) {
    lateConnections.add(connection);
  }

  /** Makes sure that the ports close early enough to drain the late connections in time. */
  void schedulePortClose(DrainDeadline deadline) {
    long availableNanos = deadline.lastStart() - System.nanoTime();
    long delayNanos = initialConnections.isEmpty() ? 0 : Math.max(0, availableNanos / 2);
    timers.add(controlExecutor.schedule(this::closePorts, delayNanos, TimeUnit.NANOSECONDS));
  }

  /** Called when a connection is closed or half-closed. Idempotent. */
  void onConnectionClosed(ClientConnection connection) {
    lateConnections.remove(connection);
    if (initialConnections.remove(connection) && initialConnections.isEmpty()) {
      closePorts();
    }
  }

  /** Starts closing the ports. Idempotent. */
  void closePorts() {
    if (closing) {
      return;
    }
    closing = true;
    timers.forEach(timer -> timer.cancel(false));
    closePorts
        .get()
        .addListener(
            _ -> {
              closed = true;
              onPortsClosed.accept(List.copyOf(lateConnections));
            });
  }
}
