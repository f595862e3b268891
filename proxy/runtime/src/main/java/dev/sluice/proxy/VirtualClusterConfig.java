package dev.sluice.proxy;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.TlsConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * One configuration of a virtual cluster.
 *
 * @param name its identity: a DNS label, unique ignoring case
 * @param drain how long a drain may take, and how it goes on
 * @param bootstrapServers of the Kafka cluster behind it, in order of preference; at least one
 * @param gateways where clients reach it; at least one
 * @param limits bounds on what clients may ask for
 * @param filters that requests pass, in this order
 * @param upstreamTls how brokers are spoken with; empty: in plain text
 */
public record VirtualClusterConfig(
    String name,
    DrainConfig drain,
    List<Endpoint> bootstrapServers,
    List<GatewayConfig> gateways,
    LimitsConfig limits,
    List<FilterConfig> filters,
    Optional<TlsConfig> upstreamTls) {

  /** With brokers that are spoken with in plain text. */
  public VirtualClusterConfig(
      String name,
      DrainConfig drain,
      List<Endpoint> bootstrapServers,
      List<GatewayConfig> gateways,
      LimitsConfig limits,
      List<FilterConfig> filters) {
    this(name, drain, bootstrapServers, gateways, limits, filters, Optional.empty());
  }

  /** Without filters. */
  public VirtualClusterConfig(
      String name,
      DrainConfig drain,
      List<Endpoint> bootstrapServers,
      List<GatewayConfig> gateways,
      LimitsConfig limits) {
    this(name, drain, bootstrapServers, gateways, limits, List.of());
  }

  /** With the usual pause and wait of a drain, and without filters. */
  public VirtualClusterConfig(
      String name,
      Duration drainTimeout,
      List<Endpoint> bootstrapServers,
      List<GatewayConfig> gateways,
      LimitsConfig limits) {
    this(name, DrainConfig.within(drainTimeout), bootstrapServers, gateways, limits, List.of());
  }

  public VirtualClusterConfig {
    bootstrapServers = List.copyOf(bootstrapServers);
    gateways = List.copyOf(gateways);
    filters = List.copyOf(filters);
  }

  /** The same with other filters. */
  public VirtualClusterConfig withFilters(List<FilterConfig> others) {
    return new VirtualClusterConfig(
        name, drain, bootstrapServers, gateways, limits, others, upstreamTls);
  }

  /** The same, reached at other gateways. */
  public VirtualClusterConfig withGateways(List<GatewayConfig> others) {
    return new VirtualClusterConfig(
        name, drain, bootstrapServers, others, limits, filters, upstreamTls);
  }

  /** The same with other limits. */
  public VirtualClusterConfig withLimits(LimitsConfig others) {
    return new VirtualClusterConfig(
        name, drain, bootstrapServers, gateways, others, filters, upstreamTls);
  }

  /** The same, with its brokers at these addresses, spoken with like this. */
  public VirtualClusterConfig withUpstream(List<Endpoint> servers, Optional<TlsConfig> tls) {
    return new VirtualClusterConfig(name, drain, servers, gateways, limits, filters, tls);
  }

  /** The longest that a drain takes. */
  public Duration drainTimeout() {
    return drain.timeout();
  }
}
