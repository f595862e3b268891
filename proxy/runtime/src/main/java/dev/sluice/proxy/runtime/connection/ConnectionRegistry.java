// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.runtime.connection.setup.ConnectionLimiter;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.listener.GatewayEndpoint;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.AcceptedConnection;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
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
public final class ConnectionRegistry {

  /** Receives the connection events of a draining generation, on the connections' event loops. */
  public interface DrainListener {

    /** A new connection was accepted, redirected or failed. Called on any event loop. */
    void onAcceptCompleted();

    /** Returns whether the generation accepts new connections although it is draining. */
    boolean acceptsLateConnections();

    /** Called for a connection that was added while or after the drain started. */
    void onLateConnection(ClientConnection connection);

    /** Called for a connection that must be drained because it cannot be switched. */
    void onSwitchFailed(ClientConnection connection);

    /** Called when the proxy has sent EOF on a connection, which stays open for a while. */
    void onHalfClosed(ClientConnection connection);

    /** Called once for each connection that has ended or moved, before it is removed. */
    void onCounted(DrainCounts counts);

    /** Called when a connection has closed or moved to another generation. */
    void onConnectionRemoved(ClientConnection connection);
  }

  /** Detects drained clients that have reconnected to a new generation. */
  public interface ReconnectListener {

    /** Called on the connection's event loop. */
    void onFirstResponse(ClientConnection connection);
  }

  private final SharedConnectionContext context;
  private final Set<ClientConnection> connections = ConcurrentHashMap.newKeySet();

  private final ConnectionLimiter limiter;

  /** The number of concurrent {@link #tryAccept} calls. */
  private final AtomicInteger acceptsInProgress = new AtomicInteger();

  /** Set on the control thread. */
  private volatile boolean released;

  private volatile @Nullable TrustPolicy trustPolicy;
  private volatile @Nullable DrainListener drainListener;
  private volatile @Nullable ReconnectListener reconnectListener;

  public ConnectionRegistry(SharedConnectionContext context, ConnectionLimiter limiter) {
    this.limiter = limiter;
    this.context = context;
  }

  public SharedConnectionContext context() {
    return context;
  }

  public int size() {
    return connections.size();
  }

  /** Returns the current connections. Thread-safe. */
  public Stream<ClientConnection> stream() {
    return connections.stream();
  }

  /**
   * Accepts a new connection. Must be called on its event loop.
   *
   * @return false if this generation is released, or its drain accepts no connections
   */
  public boolean tryAccept(AcceptedConnection client, GatewayEndpoint endpoint) {
    acceptsInProgress.incrementAndGet();
    try {
      var listener = drainListener;
      boolean accepted = (listener == null || listener.acceptsLateConnections()) && !released;
      if (accepted) {
        register(client, endpoint);
      }
      return accepted;
    } finally {
      acceptsInProgress.decrementAndGet();
      var drain = drainListener; // May have started during the setup.
      if (drain != null) {
        drain.onAcceptCompleted();
      }
    }
  }

  private void register(AcceptedConnection client, GatewayEndpoint endpoint) {
    var connection = new ClientConnection(this, limiter, endpoint, client);
    connections.add(connection);
    if (connection.admit()) {
      onAdded(connection);
    }
  }

  private void onAdded(ClientConnection connection) {
    var listener = drainListener;
    if (released) {
      var _ = connection.forceClose();
    } else if (listener != null) {
      listener.onLateConnection(connection); // The drain's initial scan may have missed it.
    }
  }

  /**
   * Returns whether no connection remains. Accepts in progress are checked first, so a concurrently
   * accepted connection cannot be missed.
   */
  public boolean isEmpty() {
    return acceptsInProgress.get() == 0 && connections.isEmpty();
  }

  /** Removes a connection that closed or was rejected by the connection limit. */
  void onClosed(ClientConnection connection, DisconnectCause cause) {
    context.metrics().recordDisconnect(cause);
    remove(connection);
  }

  private void remove(ClientConnection connection) {
    connections.remove(connection);
    var listener = drainListener;
    if (listener != null) {
      listener.onConnectionRemoved(connection);
    }
  }

  /** Adds a connection switched from another generation. Called on its event loop. */
  void onSwitchedIn(ClientConnection connection) {
    connections.add(connection);
    onAdded(connection);
  }

  /** Removes a connection switched to another generation. Called on its event loop. */
  void onSwitchedAway(ClientConnection connection) {
    count(DrainCounts.ofKept(1));
    remove(connection);
  }

  /**
   * Closes the connections that a policy does not trust, before any task that is submitted to them
   * later. The policy also applies to connections and handshakes that complete afterwards.
   */
  public void enforce(TrustPolicy policy) {
    trustPolicy = policy;
    context.upstream().requireTrustOf(policy.upstreamTlsFor(context));
    connections.forEach(connection -> connection.eventLoop().execute(connection::closeIfUntrusted));
  }

  /**
   * Validates the connections' certificates on the calling thread, so that {@link #enforce} need
   * not do so on the event loops. Closes nothing.
   */
  public void prevalidate(TrustPolicy policy) {
    connections.forEach(
        connection -> {
          var _ = connection.findDistrust(policy);
        });
  }

  /**
   * Enforces the current policy again, after its CRLs have changed. Validates on the calling
   * thread.
   */
  public void recheckTrust(Executor controlExecutor) {
    var policy = trustPolicy;
    if (policy != null) {
      prevalidate(policy);
      controlExecutor.execute(
          () -> {
            var current = Objects.requireNonNull(trustPolicy);
            enforce(new TrustPolicy(current.context(), current.endpoints()));
          });
    }
  }

  /** Returns the policy of the newest generation, or null until one accepts clients. */
  @Nullable TrustPolicy trustPolicy() {
    return trustPolicy;
  }

  void onFirstResponse(ClientConnection connection) {
    var listener = reconnectListener;
    if (listener != null) {
      listener.onFirstResponse(connection);
    }
  }

  public void setReconnectListener(@Nullable ReconnectListener listener) {
    reconnectListener = listener;
  }

  /** Marks the generation as draining. Null clears the mark. */
  public void setDrainListener(@Nullable DrainListener listener) {
    drainListener = listener;
  }

  /**
   * Reports a connection that cannot be switched.
   *
   * @return whether a drain will close it
   */
  boolean onSwitchFailed(ClientConnection connection) {
    var listener = drainListener;
    if (listener != null) {
      listener.onSwitchFailed(connection);
    }
    return listener != null;
  }

  void onHalfClosed(ClientConnection connection) {
    var listener = drainListener;
    if (listener != null) {
      listener.onHalfClosed(connection);
    }
  }

  /** Counts a connection that has ended or moved, if a drain has begun. */
  void count(DrainCounts counts) {
    var listener = drainListener;
    if (listener != null) {
      context.metrics().recordDrained(counts);
      listener.onCounted(counts);
    }
  }

  /** Stops accepting and force-closes all connections. May be called only once. */
  public void release() {
    if (released) {
      throw new IllegalStateException(
          "Generation " + context.generation() + " of " + context.name() + " is already released");
    }
    released = true;
    reconnectListener = null;
    connections.forEach(ClientConnection::forceClose);
  }
}
