package dev.sluice.proxy.listener;

import dev.sluice.proxy.config.SniHostPattern;
import dev.sluice.proxy.net.ProxyContext;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseNotifier;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Tracks the ports that virtual clusters share through SNI routing. Use only on the control thread
 * unless noted otherwise.
 */
public final class SniPortRegistry {

  private static final int MAX_KNOWN_PATTERNS = 10_000;

  private final ListeningSockets sockets;
  private final EventExecutor controlExecutor;
  private final Map<InetSocketAddress, SniPort> ports = new ConcurrentHashMap<>();
  private final Deque<SniHostPattern> evictionQueue = new ArrayDeque<>();
  private final Set<SniHostPattern> knownPatterns = ConcurrentHashMap.newKeySet();

  SniPortRegistry(ListeningSockets sockets, EventExecutor controlExecutor) {
    this.sockets = sockets;
    this.controlExecutor = controlExecutor;
  }

  /**
   * Registers a listener, binding the port if necessary.
   *
   * @param endpoint an endpoint with SNI host names
   * @return a future that completes on the control thread and fails if the port cannot be bound
   */
  Future<ListenerSocket> register(
      GatewayEndpoint endpoint, PortListener listener, ProxyContext network) {
    Promise<ListenerSocket> promise = controlExecutor.newPromise();
    var existing = ports.get(endpoint.localAddress());
    if (existing != null && existing.isUnused()) {
      // A port stays in use until its close completes.
      existing
          .closeFuture()
          .addListener(
              _ ->
                  register(endpoint, listener, network)
                      .addListener(new PromiseNotifier<>(promise)));
      return promise;
    }
    var port =
        existing != null
            ? existing
            : new SniPort(endpoint.localAddress(), sockets, this, network, this::remove);
    ports.put(endpoint.localAddress(), port);
    var registration = port.register(endpoint, listener);
    port.bindFuture()
        .addListener(
            future -> {
              if (future.isSuccess()) {
                promise.setSuccess(registration);
              } else {
                registration.close();
                promise.setFailure(future.cause());
              }
            });
    return promise;
  }

  /**
   * Returns the other sockets on an address's port, if they or the address are the wildcard. They
   * coexist while a reload moves the gateways from one to the other. Thread-safe.
   */
  Stream<SniPort> overlapping(InetSocketAddress address) {
    return ports.values().stream()
        .filter(port -> port.localAddress().getPort() == address.getPort())
        .filter(
            port ->
                port.localAddress().getAddress().isAnyLocalAddress()
                    != address.getAddress().isAnyLocalAddress());
  }

  public void logSuppressed() {
    ports.values().forEach(SniPort::logSuppressed);
  }

  private void remove(SniPort port) {
    ports.remove(port.localAddress(), port);
  }

  /**
   * Remembers configured host names. While they have no listener, their clients get a plain close,
   * which they retry, instead of a fatal TLS alert.
   */
  void addKnownHosts(SniHostPattern pattern) {
    if (knownPatterns.add(pattern)) {
      evictionQueue.add(pattern);
      if (evictionQueue.size() > MAX_KNOWN_PATTERNS) {
        knownPatterns.remove(evictionQueue.remove());
      }
    }
  }

  /** Returns whether the host name is or was configured. Thread-safe. */
  boolean isKnownHost(String hostName) {
    return knownPatterns.stream().anyMatch(pattern -> pattern.match(hostName).isPresent());
  }
}
