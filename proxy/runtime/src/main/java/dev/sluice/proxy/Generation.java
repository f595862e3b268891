package dev.sluice.proxy;

import dev.sluice.lifecycle.doors.ListenerKey;
import dev.sluice.protocol.ApiVersionsRewriter;
import dev.sluice.protocol.BrokerAddressListener;
import dev.sluice.protocol.BrokerAddressRewriter;
import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.NodeEndpointsRewriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The resources of one configuration of a virtual cluster: endpoints, TLS contexts, filters,
 * upstream cluster and client connections. {@link GenerationFactory} acquires either all of them or
 * none, and they are released exactly once.
 */
final class Generation {

  private final int number;
  private final VirtualClusterConfig spec;
  private final NetworkContext engine;
  private final ClusterMetrics meters;
  private final LogRateLimiter<DisconnectCause> log;
  private final List<NodeAddressMapping> gateways;
  private final Map<NodeAddressMapping, BrokerAddressRewriter> addresses;
  private final UpstreamCluster upstream;
  private final ConnectionRegistry connections;

  private @Nullable GatewayEndpoints entrances;
  private Set<ListenerKey> doors = Set.of();

  /** Set before the first client is accepted. */
  private volatile TlsContexts encryption = TlsContexts.NONE;

  /** Set before the first client is accepted. */
  private volatile FilterChain filters = FilterChain.empty();

  /** Set on the control thread before any connection is switched to this generation. */
  private volatile UpstreamReconnectPolicy upstreams = UpstreamReconnectPolicy.AS_NEEDED;

  /**
   * Creates a generation that holds no resources yet.
   *
   * @param log the virtual cluster's rate limiter for disconnect messages
   * @param connectionCount the admitted connections of all generations of the virtual cluster
   */
  Generation(
      int number,
      VirtualClusterConfig spec,
      NetworkContext engine,
      ClusterMetrics meters,
      LogRateLimiter<DisconnectCause> log,
      AtomicInteger connectionCount) {
    this.number = number;
    this.spec = spec;
    this.engine = engine;
    this.meters = meters;
    this.log = log;
    this.connections = new ConnectionRegistry(this, connectionCount);
    this.gateways = spec.gateways().stream().map(NodeAddressMapping::new).toList();
    this.upstream = new UpstreamCluster(spec, gateways, engine, meters::reached);
    this.addresses =
        gateways.stream()
            .collect(
                Collectors.toMap(
                    gateway -> gateway,
                    gateway -> new BrokerAddressRewriter(gateway::advertised, nodesSeen())));
  }

  int number() {
    return number;
  }

  String name() {
    return spec.name();
  }

  VirtualClusterConfig spec() {
    return spec;
  }

  List<NodeAddressMapping> gateways() {
    return gateways;
  }

  UpstreamCluster upstream() {
    return upstream;
  }

  FilterChain filters() {
    return filters;
  }

  LimitsConfig limits() {
    return spec.limits();
  }

  NetworkContext engine() {
    return engine;
  }

  ClusterMetrics meters() {
    return meters;
  }

  LogRateLimiter<DisconnectCause> log() {
    return log;
  }

  ConnectionRegistry connections() {
    return connections;
  }

  Duration idleTimeout() {
    return engine.network().idleTimeout();
  }

  void holds(TlsContexts way) {
    encryption = way;
    upstream.speak(way);
  }

  TlsContexts encryption() {
    return encryption;
  }

  void holds(FilterChain chain) {
    filters = chain;
  }

  void holds(GatewayEndpoints entrances, Set<ListenerKey> doors) {
    this.entrances = entrances;
    this.doors = Set.copyOf(doors);
  }

  SortedMap<ListenerKey, String> gatewayNames() {
    return entrances == null ? Collections.emptySortedMap() : entrances.gatewayNames();
  }

  /** Maps another generation's endpoint to this one; see {@link GatewayEndpoints#inPlaceOf}. */
  GatewayEndpoint entrance(GatewayEndpoint other) {
    return entrances == null ? other : entrances.inPlaceOf(other);
  }

  /** Returns this generation's gateway with the same name, or null. */
  @Nullable NodeAddressMapping gatewayAs(NodeAddressMapping other) {
    return gateways.stream().filter(each -> each.isNamedAs(other)).findFirst().orElse(null);
  }

  void makes(UpstreamReconnectPolicy which) {
    upstreams = which;
  }

  UpstreamReconnectPolicy upstreams() {
    return upstreams;
  }

  boolean reachesAs(Generation other) {
    return spec.bootstrapServers().equals(other.spec.bootstrapServers())
        && ConfigFingerprinter.reach(spec).equals(ConfigFingerprinter.reach(other.spec));
  }

  BrokerAddressListener nodesSeen() {
    return upstream.nodesSeen();
  }

  NodeEndpointsRewriter skim(NodeAddressMapping gateway, ByteBufAllocator allocator) {
    return new NodeEndpointsRewriter(gateway::advertised, nodesSeen(), allocator);
  }

  /**
   * Returns a copy of a response with the gateway's addresses in place of the brokers', or, for
   * ApiVersions, limited to the versions that the proxy supports.
   *
   * @param frame the frame with its length prefix; the caller keeps ownership
   */
  ByteBuf rewrite(NodeAddressMapping gateway, short key, short version, ByteBuf frame)
      throws MalformedFrameException {
    var body =
        frame.slice(
            frame.readerIndex() + FrameValidator.LENGTH_BYTES,
            frame.readableBytes() - FrameValidator.LENGTH_BYTES);
    return key == ApiVersionsRewriter.API_KEY
        ? ApiVersionsRewriter.narrowed(version, body, frame.alloc())
        : Objects.requireNonNull(addresses.get(gateway)).rewrite(key, version, body, frame.alloc());
  }

  /** Connects to a broker; see {@link UpstreamCluster#dial}. */
  Future<Channel> dial(OptionalInt node, EventLoop loop) {
    return upstream.dial(node, loop);
  }

  Optional<String> clusterId() {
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
    return doors;
  }
}
