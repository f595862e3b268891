// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static dev.sluice.proxy.runtime.net.NettyFutures.then;

import dev.sluice.proxy.runtime.net.AcceptedConnection;
import dev.sluice.proxy.runtime.net.DiscardHandler;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Listens on a port and passes new connections to the current acceptor. While no acceptor is set,
 * connections are queued, mostly in the kernel backlog. The acceptor is replaced atomically.
 *
 * <p>Use only on the control thread unless noted otherwise.
 */
final class PortListener {

  /** Takes ownership of new connections. */
  interface Acceptor {

    /**
     * Accepts a connection on its event loop.
     *
     * @return false if this acceptor has been replaced or released
     */
    boolean tryAccept(AcceptedConnection client);
  }

  /** The backlog is considered empty if no connection arrives for this long. */
  private static final long BACKLOG_CHECK_INTERVAL_MS = 10;

  /** Bounds the wait for an empty backlog when clients connect continuously. */
  private static final int MAX_BACKLOG_CHECKS = 50;

  /** Further connections are rejected. */
  private static final int MAX_PENDING_CONNECTIONS = 10_000;

  private final EventExecutor controlExecutor;

  /** Exceeds the dispatched count while connections are on the way to their event loops. */
  private final AtomicLong acceptedCount = new AtomicLong();

  private final AtomicLong dispatchedCount = new AtomicLong();

  /**
   * Connections accepted while no acceptor was set: at most one accept batch, or {@value
   * #MAX_PENDING_CONNECTIONS} on an SNI port.
   */
  private final Set<AcceptedConnection> pendingConnections = ConcurrentHashMap.newKeySet();

  private final Promise<Void> bindPromise;
  private volatile @Nullable Acceptor acceptor;

  /** Null until it is bound. */
  private @Nullable ListeningSocket socket;

  private volatile boolean accepting;
  private volatile GatewayEndpoint endpoint;
  private volatile boolean retired;
  private volatile int maxConnectionsPerAddress;

  PortListener(GatewayEndpoint endpoint, EventExecutor controlExecutor) {
    this.endpoint = endpoint;
    this.controlExecutor = controlExecutor;
    this.bindPromise = controlExecutor.newPromise();
  }

  /** Returns the endpoint of the most recently admitted generation. Thread-safe. */
  GatewayEndpoint endpoint() {
    return endpoint;
  }

  /** Returns the virtual cluster's limit, or zero until it has served. Thread-safe. */
  int maxConnectionsPerAddress() {
    return maxConnectionsPerAddress;
  }

  void setMaxConnectionsPerAddress(int max) {
    maxConnectionsPerAddress = max;
  }

  Future<Void> bindFuture() {
    return bindPromise;
  }

  /** Starts using a socket once it is bound. The listener does not accept yet. */
  void bind(ListeningSocket newSocket) {
    newSocket.add(this);
    newSocket
        .bindFuture()
        .addListener(
            bind -> {
              if (bind.isSuccess()) {
                socket = newSocket;
                tuneSocket();
                bindPromise.setSuccess(null);
              } else {
                bindPromise.setFailure(bind.cause());
              }
            });
  }

  /** Returns the socket if it has been bound. */
  Optional<ListeningSocket> socket() {
    return Optional.ofNullable(socket);
  }

  /** Returns whether the listener needs its socket to accept connections. Thread-safe. */
  boolean isAccepting() {
    return accepting;
  }

  /** Sets whether the listener stays open only for clients with stale metadata. */
  void setRetired(boolean value) {
    retired = value;
  }

  /** Thread-safe. */
  boolean isRetired() {
    return retired;
  }

  /**
   * Returns whether the addresses differ but conflict, because one is a wildcard on the same port.
   */
  boolean overlaps(InetSocketAddress other) {
    var address = endpoint.localAddress();
    return endpoint.sniHosts().isEmpty()
        && address.getPort() == other.getPort()
        && !address.equals(other)
        && (address.getAddress().isAnyLocalAddress() || other.getAddress().isAnyLocalAddress());
  }

  /** Returns whether the other, more specific address takes over traffic from this listener. */
  boolean isShadowedBy(InetSocketAddress other) {
    return overlaps(other) && endpoint.localAddress().getAddress().isAnyLocalAddress();
  }

  /** Counts a new connection. Called on the accepting event loop. */
  void onAccepted() {
    acceptedCount.incrementAndGet();
  }

  /** Passes a connection to the acceptor, or queues it. Called on the connection's event loop. */
  void dispatch(AcceptedConnection client) {
    try {
      if (!tryDispatch(client)) {
        enqueue(client);
      }
    } finally {
      dispatchedCount.incrementAndGet();
    }
  }

  private boolean tryDispatch(AcceptedConnection client) {
    try {
      for (var current = acceptor; current != null; current = acceptor) {
        if (current.tryAccept(client)) {
          client.replayBufferedInput().run();
          return true;
        }
        if (current.equals(acceptor)) {
          // The generation was released while this listener was closing.
          DiscardHandler.reject(client);
          client.replayBufferedInput().run();
          return true;
        }
      }
      return false;
    } catch (RuntimeException | Error e) {
      client.channel().close(); // It may have no handler that would ever close it.
      throw e;
    }
  }

  private void enqueue(AcceptedConnection client) {
    if (pendingConnections.size() >= MAX_PENDING_CONNECTIONS) {
      DiscardHandler.reject(client);
      client.replayBufferedInput().run();
      return;
    }
    client.channel().config().setAutoRead(false);
    PendingConnectionHandler.install(client.channel());
    pendingConnections.add(client);
    client.channel().closeFuture().addListener(_ -> pendingConnections.remove(client));
    maybeDispatchPending(client); // An acceptor may have been set meanwhile.
  }

  private void maybeDispatchPending(AcceptedConnection client) {
    if (acceptor == null || !pendingConnections.remove(client)) {
      return;
    }
    if (tryDispatch(client)) {
      // Enable reads first, because handling the replayed input may pause them again.
      client.channel().config().setAutoRead(true);
      PendingConnectionHandler.removeAndReplay(client.channel());
    } else {
      enqueue(client);
    }
  }

  /** Passes all queued and new connections to the given acceptor. */
  void startAccepting(GatewayEndpoint newEndpoint, Acceptor newAcceptor) {
    endpoint = newEndpoint;
    tuneSocket();
    setAcceptor(newAcceptor);
  }

  private void tuneSocket() {
    if (socket != null) {
      socket.setTls(
          endpoint.sniHosts().isPresent() || endpoint.gateway().config().tls().isPresent());
    }
  }

  private void setAcceptor(Acceptor newAcceptor) {
    acceptor = newAcceptor;
    setAccepting(true);
    dispatchAllPending();
  }

  private void dispatchAllPending() {
    pendingConnections.forEach(
        client -> client.channel().eventLoop().execute(() -> maybeDispatchPending(client)));
  }

  /** Removes the acceptor, so that new connections are queued. */
  void pauseAccepting() {
    acceptor = null;
    setAccepting(false);
  }

  private void setAccepting(boolean accept) {
    if (socket != null) {
      accepting = accept;
      socket.updateAccepting();
    }
  }

  /**
   * Stops listening. If an acceptor is set, it receives the backlog first; otherwise queued
   * connections are rejected.
   */
  Future<?> close() {
    var bound = socket;
    if (bound == null) {
      return controlExecutor.newSucceededFuture(null);
    }
    if (acceptor != null) {
      return then(whenBacklogIsEmpty(bound), controlExecutor, _ -> bound.remove(this));
    }
    acceptor = DiscardHandler::reject;
    var closed = bound.remove(this);
    dispatchAllPending();
    return closed;
  }

  private Future<Void> whenBacklogIsEmpty(ListeningSocket bound) {
    Promise<Void> empty = controlExecutor.newPromise();
    scheduleBacklogCheck(bound, -1, MAX_BACKLOG_CHECKS, empty);
    return empty;
  }

  /**
   * Schedules a check on the accepting event loop. This ensures that even a busy loop polls the
   * socket between two checks, unless accepting is paused.
   */
  private void scheduleBacklogCheck(
      ListeningSocket bound, long previousCount, int remainingChecks, Promise<Void> empty) {
    Runnable check =
        () -> {
          long count = acceptedCount.get();
          boolean paused = bound.isPaused();
          boolean mayBeMore = count != previousCount || dispatchedCount.get() < count || paused;
          if (remainingChecks > 1 && mayBeMore) {
            // Force another check, because the pause may end just before the next one.
            scheduleBacklogCheck(bound, paused ? -1 : count, remainingChecks - 1, empty);
          } else {
            empty.setSuccess(null);
          }
        };
    bound
        .eventLoop()
        .schedule(UnexpectedErrors.guard(check), BACKLOG_CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }
}
