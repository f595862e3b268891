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
 * Everything that one accepted configuration of a virtual cluster holds: the doors at which it
 * wants its clients, the brokers known behind it, its client {@link ConnectionRegistry}. Acquired
 * by {@link GenerationFactory} as a whole or not at all; released exactly once.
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

  /** What it speaks TLS with; made before anybody is served. */
  private volatile TlsContexts encryption = TlsContexts.NONE;

  /** Its own; made before anybody is served. */
  private volatile FilterChain filters = FilterChain.empty();

  /** Set on the control thread, before anybody is switched to it. */
  private volatile UpstreamReconnectPolicy upstreams = UpstreamReconnectPolicy.AS_NEEDED;

  /**
   * @param log of its virtual cluster, about connections that are closed
   * @param connectionCount admitted connections of all generations of the virtual cluster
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

  /** Whether a line may be written about a connection that is closed for a cause. */
  LogRateLimiter<DisconnectCause> log() {
    return log;
  }

  /** Who is here. */
  ConnectionRegistry connections() {
    return connections;
  }

  Duration idleTimeout() {
    return engine.network().idleTimeout();
  }

  // ---- where clients arrive ------------------------------------------------------------------

  /** It has got its keys and certificates. */
  void holds(TlsContexts way) {
    encryption = way;
    upstream.speak(way);
  }

  TlsContexts encryption() {
    return encryption;
  }

  /** It has got its filters. */
  void holds(FilterChain chain) {
    filters = chain;
  }

  /** It has got its doors. */
  void holds(GatewayEndpoints entrances, Set<ListenerKey> doors) {
    this.entrances = entrances;
    this.doors = Set.copyOf(doors);
  }

  /** The names of its gateways by the doors that they want. */
  SortedMap<ListenerKey, String> gatewayNames() {
    return entrances == null ? Collections.emptySortedMap() : entrances.gatewayNames();
  }

  /** What somebody meets here who arrives where another generation wanted its clients to. */
  GatewayEndpoint entrance(GatewayEndpoint other) {
    return entrances == null ? other : entrances.inPlaceOf(other);
  }

  // ---- what is behind ------------------------------------------------------------------------

  /** This generation's gateway of the same name; null where there is none. */
  @Nullable NodeAddressMapping gatewayAs(NodeAddressMapping other) {
    return gateways.stream().filter(each -> each.isNamedAs(other)).findFirst().orElse(null);
  }

  /** Which upstream connections are made anew for who is switched to it. */
  void makes(UpstreamReconnectPolicy which) {
    upstreams = which;
  }

  UpstreamReconnectPolicy upstreams() {
    return upstreams;
  }

  /** Whether brokers are reached as the other generation reaches them. */
  boolean reachesAs(Generation other) {
    return spec.bootstrapServers().equals(other.spec.bootstrapServers())
        && ConfigFingerprinter.reach(spec).equals(ConfigFingerprinter.reach(other.spec));
  }

  BrokerAddressListener nodesSeen() {
    return upstream.nodesSeen();
  }

  /** Replaces the end points in responses that pass by at a gateway. */
  NodeEndpointsRewriter skim(NodeAddressMapping gateway, ByteBufAllocator allocator) {
    return new NodeEndpointsRewriter(gateway::advertised, nodesSeen(), allocator);
  }

  /**
   * A response with the addresses that clients of a gateway can reach, in place of the brokers'
   * own.
   *
   * @param frame with its length; stays the caller's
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

  /** A connected upstream channel for a node, or for any if empty; see {@link Dial#to}. */
  Future<Channel> dial(OptionalInt node, EventLoop loop) {
    return upstream.dial(node, loop);
  }

  Optional<String> clusterId() {
    return upstream.clusterId();
  }

  /**
   * Lets go of everything; once.
   *
   * @return the doors that it named, to be forgotten
   */
  Set<ListenerKey> release() {
    connections.release();
    filters.close();
    return doors;
  }
}
