package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.QuiesceReport;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the client connections of one generation.
 *
 * <p>Connections are added and removed on their event loops, while drains start on the control
 * thread. A connection registers before it checks for a drain, so at least one side always sees the
 * other.
 */
final class ConnectionRegistry {

  /** Receives the connection events of a draining generation, on the connections' event loops. */
  interface Leaving {

    /** A new connection was accepted, redirected or failed. Called on any event loop. */
    void onAcceptCompleted();

    /** Called for a connection that was added while or after the drain started. */
    void cameLate(ClientConnection connection);

    /** Called for a connection that must be drained because it cannot be switched. */
    void cannotStay(ClientConnection connection);

    void wentQuiet(QuiesceReport report);

    /** Called when a connection has closed or moved to another generation. */
    void left(ClientConnection connection);
  }

  /** Detects drained clients that have reconnected to a new generation. */
  interface Returns {

    /** Called on the connection's event loop. */
    void answered(ClientConnection connection);
  }

  private final Generation generation;
  private final Set<ClientConnection> here = ConcurrentHashMap.newKeySet();

  /** Connections that count towards {@code maxConnections}; shared by a cluster's generations. */
  private final AtomicInteger admitted;

  /** The number of concurrent {@link #arrived} calls. */
  private final AtomicInteger entering = new AtomicInteger();

  /** Set on the control thread. */
  private volatile boolean released;

  private volatile @Nullable Leaving leaving;
  private volatile @Nullable Returns returns;

  ConnectionRegistry(Generation generation, AtomicInteger admitted) {
    this.admitted = admitted;
    this.generation = generation;
  }

  int size() {
    return here.size();
  }

  /** Returns the current connections. Thread-safe. */
  Stream<ClientConnection> stream() {
    return here.stream();
  }

  /**
   * Accepts a new connection. Must be called on its event loop.
   *
   * @return false if this generation is draining or released
   */
  boolean arrived(AcceptedConnection client, GatewayEndpoint entrance) {
    entering.incrementAndGet();
    try {
      boolean accepted = leaving == null && !released;
      if (accepted) {
        takeIn(client, entrance);
      }
      return accepted;
    } finally {
      entering.decrementAndGet();
      var drain = leaving; // May have started during the setup.
      if (drain != null) {
        drain.onAcceptCompleted();
      }
    }
  }

  private void takeIn(AcceptedConnection client, GatewayEndpoint entrance) {
    var connection = new ClientConnection(generation, entrance, client);
    here.add(connection);
    if (admitted.incrementAndGet() > generation.limits().maxConnections()) {
      admitted.decrementAndGet();
      generation.meters().reached(LimitType.MAX_CONNECTIONS);
      connection.end(
          DisconnectCause.TOO_MANY_CONNECTIONS,
          "the virtual cluster has its limits.maxConnections of "
              + generation.limits().maxConnections()
              + " connections");
      return;
    }
    var since = leaving;
    if (released) {
      var _ = connection.force();
    } else if (since != null) {
      since.cameLate(connection); // The drain's initial scan may have missed it.
    }
  }

  /**
   * Returns whether no connection remains. Accepts in progress are checked first, so a concurrently
   * accepted connection cannot be missed.
   */
  boolean isEmpty() {
    return entering.get() == 0 && here.isEmpty();
  }

  /** Removes a connection that closed or was rejected by the connection limit. */
  void closed(ClientConnection connection, DisconnectCause cause) {
    if (cause != DisconnectCause.TOO_MANY_CONNECTIONS) {
      admitted.decrementAndGet();
    }
    generation.meters().disconnected(cause);
    leave(connection);
  }

  private void leave(ClientConnection connection) {
    here.remove(connection);
    var now = leaving;
    if (now != null) {
      now.left(connection);
    }
  }

  /** Adds a connection switched from another generation. Called on its event loop. */
  void joined(ClientConnection connection) {
    here.add(connection);
    var now = leaving;
    if (released) {
      var _ = connection.force();
    } else if (now != null) {
      now.cameLate(connection);
    }
  }

  /** Removes a connection switched to another generation. Called on its event loop. */
  void left(ClientConnection connection) {
    leave(connection);
  }

  void answeredFirst(ClientConnection connection) {
    var now = returns;
    if (now != null) {
      now.answered(connection);
    }
  }

  void tellReturns(@Nullable Returns listener) {
    returns = listener;
  }

  /** Marks the generation as draining, so that it accepts no connections. Null clears the mark. */
  void leftBy(@Nullable Leaving listener) {
    leaving = listener;
  }

  /**
   * Reports a connection that cannot be switched.
   *
   * @return whether a drain will close it
   */
  boolean cannotStay(ClientConnection connection) {
    var now = leaving;
    if (now != null) {
      now.cannotStay(connection);
    }
    return now != null;
  }

  void wentQuiet(QuiesceReport report) {
    generation.meters().wentQuiet(report);
    var now = leaving;
    if (now != null) {
      now.wentQuiet(report);
    }
  }

  /**
   * Closes all connections immediately.
   *
   * @return a future that succeeds on the control thread once the lost requests are reported
   */
  Future<Void> cut() {
    var cut = new PromiseCombiner(generation.engine().control());
    here.forEach(connection -> cut.add((Future<?>) connection.force()));
    Promise<Void> all = generation.engine().control().newPromise();
    cut.finish(all);
    return all;
  }

  /** Stops accepting and force-closes all connections. May be called only once. */
  void release() {
    if (released) {
      throw new IllegalStateException(
          "expected generation "
              + generation.number()
              + " of "
              + generation.name()
              + " to be held, found it released");
    }
    released = true;
    returns = null;
    var _ = cut();
  }
}
