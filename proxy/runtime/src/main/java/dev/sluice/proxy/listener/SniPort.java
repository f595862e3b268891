package dev.sluice.proxy.listener;

import dev.sluice.proxy.config.SniHostPattern;
import dev.sluice.proxy.metrics.LogRateLimiter;
import dev.sluice.proxy.metrics.SniRejectReason;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.SocketDefaults;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A port shared by several listeners, which are selected by SNI host name. Accepts connections
 * while any of its listeners does.
 *
 * <p>Registrations change on the control thread; routing runs on the clients' event loops.
 */
final class SniPort {

  private static final Logger LOG = LoggerFactory.getLogger(SniPort.class);

  private final InetSocketAddress localAddress;
  private final SniPortRegistry registry;
  private final ProxyContext network;
  private final Consumer<SniPort> closeCallback;
  private final Promise<Void> bindPromise;
  private final Promise<Void> closePromise;
  private final LogRateLimiter<SniRejectReason> logLimiter;
  private final List<Registration> registrations = new CopyOnWriteArrayList<>();

  /** The sockets that need SO_REUSEPORT until this one is bound. */
  private List<SniPort> overlapping;

  /** The number of binds in progress that need SO_REUSEPORT on this socket. */
  private int overlappingBinds;

  private final Map<InetAddress, Integer> unroutedByAddress = new ConcurrentHashMap<>();
  private @Nullable Channel socket;
  private @Nullable AcceptController acceptController;

  SniPort(
      InetSocketAddress localAddress,
      ListeningSockets sockets,
      SniPortRegistry registry,
      ProxyContext network,
      Consumer<SniPort> closeCallback) {
    this.localAddress = localAddress;
    this.registry = registry;
    this.network = network;
    this.closeCallback = closeCallback;
    this.bindPromise = network.controlExecutor().newPromise();
    this.closePromise = network.controlExecutor().newPromise();
    this.logLimiter =
        new LogRateLimiter<>(
            SniRejectReason.class, network.config().logRateLimitInterval(), System::nanoTime);
    this.overlapping = registry.overlapping(localAddress).toList();
    overlapping.forEach(other -> other.countOverlappingBind(1));
    sockets
        .open(network, localAddress, !overlapping.isEmpty(), _ -> {}, this::initClientChannel)
        .addListener(
            (ChannelFuture future) ->
                network.controlExecutor().execute(() -> onBindComplete(future)));
  }

  InetSocketAddress localAddress() {
    return localAddress;
  }

  Future<Void> bindFuture() {
    return bindPromise;
  }

  private void countOverlappingBind(int delta) {
    overlappingBinds += delta;
    try {
      if (socket != null && socket.isOpen()) {
        socket.config().setOption(network.transport().reusePortOption(), overlappingBinds > 0);
      }
    } catch (ChannelException | UnsupportedOperationException e) {
      // The other socket's bind will report the error.
      LOG.atDebug().setCause(e).log("Cannot set SO_REUSEPORT");
    }
  }

  private void onBindComplete(ChannelFuture future) {
    boolean reusedPort = !overlapping.isEmpty();
    overlapping.forEach(other -> other.countOverlappingBind(-1));
    overlapping = List.of();
    if (future.isSuccess()) {
      socket = future.channel();
      SocketDefaults.setMaxSegmentSize(socket, true);
      if (reusedPort) {
        countOverlappingBind(0);
      }
      acceptController = ListenerSocket.acceptController(socket);
      bindPromise.setSuccess(null);
      if (registrations.isEmpty()) {
        close(socket);
      }
    } else {
      bindPromise.setFailure(future.cause());
      onClosed();
    }
  }

  private void close(Channel serverChannel) {
    serverChannel.close().addListener(_ -> network.controlExecutor().execute(this::onClosed));
  }

  private void onClosed() {
    closeCallback.accept(this);
    closePromise.trySuccess(null);
  }

  /** Returns whether no listener is registered, in which case the port is closing. */
  boolean isUnused() {
    return registrations.isEmpty();
  }

  Future<Void> closeFuture() {
    return closePromise;
  }

  Registration register(GatewayEndpoint endpoint, PortListener listener) {
    var registration = new Registration(endpoint.sniHosts().orElseThrow(), listener);
    registrations.addFirst(registration);
    return registration;
  }

  /** One listener's view of the shared socket. */
  final class Registration implements ListenerSocket {
    private final SniHostPattern sniHosts;
    private final PortListener listener;
    private volatile boolean accepting;

    private Registration(SniHostPattern sniHosts, PortListener listener) {
      this.sniHosts = sniHosts;
      this.listener = listener;
    }

    /** Returns the routing precedence; the lowest value wins. */
    private int rank() {
      return (accepting ? 0 : 1) + (listener.isRetired() ? 2 : 0);
    }

    @Override
    public void setAccepting(boolean accept) {
      accepting = accept;
      updateAccepting();
    }

    @Override
    public Future<?> close() {
      registrations.remove(this);
      if (!registrations.isEmpty()) {
        updateAccepting();
        return network.controlExecutor().newSucceededFuture(null);
      }
      if (socket != null) {
        SniPort.this.close(socket);
      }
      return closePromise;
    }

    @Override
    public boolean isPaused() {
      return acceptController != null && acceptController.isPaused();
    }

    @Override
    public EventLoop eventLoop() {
      return socket == null ? network.workerGroup().next() : socket.eventLoop();
    }
  }

  private void updateAccepting() {
    if (acceptController != null) {
      acceptController.setAccepting(
          registrations.stream().anyMatch(registration -> registration.accepting));
    }
  }

  /**
   * Counts a connection that has not sent its host name yet, until {@link #removeUnrouted}.
   * Thread-safe.
   *
   * @return false if the address has more of them than the listeners would accept together
   */
  boolean addUnrouted(InetAddress address) {
    long limit =
        reachableRegistrations().stream()
            .mapToLong(registration -> registration.listener.maxConnectionsPerAddress())
            .sum();
    return unroutedByAddress.merge(address, 1, Integer::sum) <= limit || limit == 0;
  }

  void removeUnrouted(InetAddress address) {
    unroutedByAddress.computeIfPresent(address, (_, count) -> count == 1 ? null : count - 1);
  }

  /** Counts a rejection and returns the result of {@link LogRateLimiter#tryAcquire}. */
  OptionalLong recordRejection(SniRejectReason reason) {
    network.metrics().recordSniRejection(reason);
    return logLimiter.tryAcquire(reason);
  }

  /** Counts a rejection that is not logged, because the client will retry. */
  void recordClusterUnavailable() {
    network.metrics().recordSniRejection(SniRejectReason.CLUSTER_UNAVAILABLE);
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
        reachableRegistrations().stream()
            .map(registration -> registration.listener.endpoint().gateway().config())
            .toList();
    if (gateways.isEmpty()) {
      DiscardAndCloseHandler.reject(client);
      return;
    }
    SniRoutingHandler.install(client, gateways, this, network.config().tlsHandshakeTimeout());
  }

  /**
   * Returns the listeners that this socket's clients can reach, newest first. The kernel prefers a
   * specific address, so its socket also receives the clients of the wildcard's listeners.
   */
  private List<Registration> reachableRegistrations() {
    var wildcard =
        registry
            .overlapping(localAddress)
            .filter(other -> other.localAddress.getAddress().isAnyLocalAddress());
    return Stream.concat(Stream.of(this), wildcard)
        .flatMap(port -> port.registrations.stream())
        .toList();
  }

  /**
   * Finds the listener for a host name. Accepting listeners are preferred, so that clients do not
   * wait for a generation that is being prepared. Retired listeners come last, and the newest wins
   * a tie.
   */
  Optional<Route> findRoute(String hostName) {
    @Nullable Route best = null;
    int bestRank = Integer.MAX_VALUE;
    for (var registration : reachableRegistrations()) {
      var match = registration.sniHosts.match(hostName);
      if (match.isPresent() && registration.rank() < bestRank) {
        bestRank = registration.rank();
        best = new Route(registration.listener, match.get());
      }
    }
    return Optional.ofNullable(best);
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
    return registrations.stream()
        .map(registration -> registration.sniHosts.toString())
        .distinct()
        .toList();
  }
}
