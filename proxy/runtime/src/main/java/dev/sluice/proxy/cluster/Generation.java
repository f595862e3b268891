package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.rewrite.ApiVersionsRewriter;
import dev.sluice.protocol.rewrite.BrokerAddressListener;
import dev.sluice.protocol.rewrite.BrokerAddressRewriter;
import dev.sluice.protocol.rewrite.NodeEndpointsRewriter;
import dev.sluice.proxy.config.ConfigFingerprinter;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ConnectionRegistry;
import dev.sluice.proxy.connection.UpstreamReconnectPolicy;
import dev.sluice.proxy.filter.FilterChain;
import dev.sluice.proxy.listener.GatewayEndpoint;
import dev.sluice.proxy.listener.GatewayEndpoints;
import dev.sluice.proxy.metrics.ClusterMetrics;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.metrics.LogRateLimiter;
import dev.sluice.proxy.net.NetworkContext;
import dev.sluice.proxy.net.TlsContexts;
import dev.sluice.proxy.upstream.UpstreamCluster;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The resources of one configuration of a virtual cluster: endpoints, TLS contexts, filters,
 * upstream cluster and client connections. {@link GenerationFactory} acquires either all of them or
 * none, and they are released exactly once.
 */
public final class Generation {

  private final int number;
  private final VirtualClusterConfig config;
  private final NetworkContext network;
  private final ClusterMetrics metrics;
  private final LogRateLimiter<DisconnectCause> logLimiter;
  private final List<NodeAddressMapping> gateways;
  private final Map<NodeAddressMapping, BrokerAddressRewriter> addressRewriters;
  private final UpstreamCluster upstream;
  private final ConnectionRegistry connections;

  private @Nullable GatewayEndpoints endpoints;
  private Set<ListenerKey> listenerKeys = Set.of();

  /** Set before the first client is accepted. */
  private volatile TlsContexts tlsContexts = TlsContexts.PLAINTEXT;

  /** Set before the first client is accepted. */
  private volatile FilterChain filters = FilterChain.empty();

  /** Set on the control thread before any connection is switched to this generation. */
  private volatile UpstreamReconnectPolicy reconnectPolicy = UpstreamReconnectPolicy.AS_NEEDED;

  /**
   * Creates a generation that holds no resources yet.
   *
   * @param logLimiter the virtual cluster's rate limiter for disconnect messages
   * @param connectionCount the admitted connections of all generations of the virtual cluster
   */
  Generation(
      int number,
      VirtualClusterConfig config,
      NetworkContext network,
      ClusterMetrics metrics,
      LogRateLimiter<DisconnectCause> logLimiter,
      AtomicInteger connectionCount) {
    this.number = number;
    this.config = config;
    this.network = network;
    this.metrics = metrics;
    this.logLimiter = logLimiter;
    this.connections = new ConnectionRegistry(this, connectionCount);
    this.gateways = config.gateways().stream().map(NodeAddressMapping::new).toList();
    this.upstream = new UpstreamCluster(config, gateways, network, metrics::recordLimitReached);
    this.addressRewriters =
        gateways.stream()
            .collect(
                Collectors.toMap(
                    gateway -> gateway,
                    gateway ->
                        new BrokerAddressRewriter(gateway::advertisedAddress, addressListener())));
  }

  public int number() {
    return number;
  }

  public String name() {
    return config.name();
  }

  public VirtualClusterConfig config() {
    return config;
  }

  List<NodeAddressMapping> gateways() {
    return gateways;
  }

  public UpstreamCluster upstream() {
    return upstream;
  }

  public FilterChain filters() {
    return filters;
  }

  public LimitsConfig limits() {
    return config.limits();
  }

  public NetworkContext network() {
    return network;
  }

  public ClusterMetrics metrics() {
    return metrics;
  }

  public LogRateLimiter<DisconnectCause> logLimiter() {
    return logLimiter;
  }

  public ConnectionRegistry connections() {
    return connections;
  }

  public Duration idleTimeout() {
    return network.config().idleTimeout();
  }

  void attach(TlsContexts contexts) {
    tlsContexts = contexts;
    upstream.setTlsContexts(contexts);
  }

  public TlsContexts tlsContexts() {
    return tlsContexts;
  }

  void attach(FilterChain chain) {
    filters = chain;
  }

  void attach(GatewayEndpoints endpoints, Set<ListenerKey> listenerKeys) {
    this.endpoints = endpoints;
    this.listenerKeys = Set.copyOf(listenerKeys);
  }

  GatewayEndpoints endpoints() {
    return Objects.requireNonNull(endpoints);
  }

  /**
   * Maps another generation's endpoint to this one; see {@link GatewayEndpoints#replacementFor}.
   */
  public GatewayEndpoint endpointFor(GatewayEndpoint other) {
    return endpoints == null ? other : endpoints.replacementFor(other);
  }

  /** Returns this generation's gateway with the same name, or null. */
  public @Nullable NodeAddressMapping matchingGateway(NodeAddressMapping other) {
    return gateways.stream().filter(gateway -> gateway.hasSameName(other)).findFirst().orElse(null);
  }

  void setReconnectPolicy(UpstreamReconnectPolicy policy) {
    reconnectPolicy = policy;
  }

  public UpstreamReconnectPolicy reconnectPolicy() {
    return reconnectPolicy;
  }

  public boolean hasSameUpstreamSettings(Generation other) {
    return config.bootstrapServers().equals(other.config.bootstrapServers())
        && ConfigFingerprinter.upstreamTlsSettings(config)
            .equals(ConfigFingerprinter.upstreamTlsSettings(other.config));
  }

  BrokerAddressListener addressListener() {
    return upstream.addressListener();
  }

  public NodeEndpointsRewriter newEndpointsRewriter(
      NodeAddressMapping gateway, ByteBufAllocator allocator) {
    return new NodeEndpointsRewriter(gateway::advertisedAddress, addressListener(), allocator);
  }

  /**
   * Returns a copy of a response with the gateway's addresses in place of the brokers', or, for
   * ApiVersions, limited to the versions that the proxy supports.
   *
   * @param frame the frame with its length prefix; the caller keeps ownership
   */
  public ByteBuf rewriteResponse(
      NodeAddressMapping gateway, short apiKey, short version, ByteBuf frame)
      throws MalformedFrameException {
    var body =
        frame.slice(
            frame.readerIndex() + FrameValidator.LENGTH_BYTES,
            frame.readableBytes() - FrameValidator.LENGTH_BYTES);
    return apiKey == ApiVersionsRewriter.API_KEY
        ? ApiVersionsRewriter.rewrite(version, body, frame.alloc())
        : Objects.requireNonNull(addressRewriters.get(gateway))
            .rewrite(apiKey, version, body, frame.alloc());
  }

  /** Connects to a broker; see {@link UpstreamCluster#connect}. */
  public Future<Channel> connect(OptionalInt nodeId, EventLoop eventLoop) {
    return upstream.connect(nodeId, eventLoop);
  }

  public Optional<String> clusterId() {
    return upstream.clusterId();
  }

  /**
   * Closes the connections and filters. May be called only once.
   *
   * @return the listeners that the caller must release
   */
  Set<ListenerKey> release() {
    connections.release();
    filters.close();
    return listenerKeys;
  }
}
