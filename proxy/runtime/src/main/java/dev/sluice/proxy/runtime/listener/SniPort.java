// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import dev.sluice.proxy.runtime.config.SniHostPattern;
import dev.sluice.proxy.runtime.metrics.LogRateLimiter;
import dev.sluice.proxy.runtime.metrics.SniRejectReason;
import dev.sluice.proxy.runtime.net.DiscardHandler;
import dev.sluice.proxy.runtime.net.ProxyContext;
import io.netty.channel.socket.SocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A port shared by several listeners, which are selected by SNI host name.
 *
 * <p>Listeners change on the control thread; routing runs on the clients' event loops.
 */
final class SniPort {

  private static final Logger LOG = LoggerFactory.getLogger(SniPort.class);

  private final InetSocketAddress localAddress;
  private final SniPortRegistry registry;
  private final ProxyContext proxy;
  private final ListeningSocket socket;
  private final LogRateLimiter<SniRejectReason> logLimiter;

  private final Map<InetAddress, Integer> unroutedByAddress = new ConcurrentHashMap<>();

  SniPort(
      InetSocketAddress localAddress,
      ListeningSockets sockets,
      SniPortRegistry registry,
      ProxyContext proxy) {
    this.localAddress = localAddress;
    this.registry = registry;
    this.proxy = proxy;
    this.logLimiter = new LogRateLimiter<>(proxy.config().logRateLimitInterval(), System::nanoTime);
    var overlapping = registry.overlapping(localAddress).map(SniPort::socket).toList();
    this.socket = sockets.open(proxy, localAddress, overlapping, _ -> {}, this::initClientChannel);
  }

  InetSocketAddress localAddress() {
    return localAddress;
  }

  ListeningSocket socket() {
    return socket;
  }

  /**
   * Counts a connection that has not sent its host name yet, until {@link #removeUnrouted}.
   * Thread-safe.
   *
   * @return false if the address has more of them than the listeners would accept together
   */
  boolean addUnrouted(InetAddress address) {
    long limit = reachableListeners().mapToLong(PortListener::maxConnectionsPerAddress).sum();
    return unroutedByAddress.merge(address, 1, Integer::sum) <= limit || limit == 0;
  }

  void removeUnrouted(InetAddress address) {
    unroutedByAddress.computeIfPresent(address, (_, count) -> count == 1 ? null : count - 1);
  }

  /** Counts a rejection and returns the result of {@link LogRateLimiter#tryAcquire}. */
  OptionalLong recordRejection(SniRejectReason reason) {
    proxy.metrics().recordSniRejection(reason);
    return logLimiter.tryAcquire(reason);
  }

  /** Counts a rejection that is not logged, because the client will retry. */
  void recordClusterUnavailable() {
    proxy.metrics().recordSniRejection(SniRejectReason.CLUSTER_UNAVAILABLE);
  }

  /** Logs the number of suppressed rejection messages. Called on the control thread. */
  void logSuppressed() {
    logLimiter.flushSuppressed(
        (reason, count) ->
            LOG.atWarn()
                .addKeyValue("port", localAddress.getPort())
                .addKeyValue("reason", reason.label())
                .addKeyValue("suppressed", count)
                .log("Rejected additional connections that were not logged individually"));
  }

  private void initClientChannel(SocketChannel client) {
    // The gateways' PROXY protocol settings differ while a reload changes them one by one.
    var gateways =
        reachableListeners().map(listener -> listener.endpoint().gateway().config()).toList();
    if (gateways.isEmpty()) {
      DiscardHandler.reject(client);
      return;
    }
    SniRoutingHandler.install(client, gateways, this, proxy.config().tlsHandshakeTimeout());
  }

  /**
   * Returns the listeners that this socket's clients can reach, newest first. The kernel prefers a
   * specific address, so its socket also receives the clients of the wildcard's listeners.
   */
  private Stream<PortListener> reachableListeners() {
    var wildcard =
        registry
            .overlapping(localAddress)
            .filter(other -> other.localAddress.getAddress().isAnyLocalAddress());
    return Stream.concat(Stream.of(this), wildcard)
        .flatMap(port -> port.socket.listeners().stream());
  }

  /**
   * Finds the listener for a host name. Accepting listeners are preferred, so that clients do not
   * wait for a generation that is being prepared. Retired listeners come last, and the newest wins
   * a tie.
   */
  Optional<Route> findRoute(String hostName) {
    return reachableListeners()
        .flatMap(
            listener ->
                hostsOf(listener).match(hostName).map(node -> new Route(listener, node)).stream())
        .reduce((best, next) -> rank(next.listener()) < rank(best.listener()) ? next : best);
  }

  /** Returns the routing precedence; the lowest value wins. */
  private static int rank(PortListener listener) {
    return (listener.isAccepting() ? 0 : 1) + (listener.isRetired() ? 2 : 0);
  }

  private static SniHostPattern hostsOf(PortListener listener) {
    return listener.endpoint().sniHosts().orElseThrow();
  }

  /**
   * The destination of a host name.
   *
   * @param nodeId the requested node, or empty for bootstrap
   */
  record Route(PortListener listener, OptionalInt nodeId) {}

  /** Returns whether the host name is or was configured, even if it has no listener now. */
  boolean isKnownHost(String hostName) {
    return registry.isKnownHost(hostName);
  }

  /** Returns the registered host patterns, for log messages. */
  List<String> hostPatterns() {
    return socket.listeners().stream()
        .map(SniPort::hostsOf)
        .map(String::valueOf)
        .distinct()
        .toList();
  }
}
