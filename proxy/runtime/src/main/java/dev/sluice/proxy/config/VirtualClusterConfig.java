package dev.sluice.proxy.config;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.TlsConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The configuration of a virtual cluster.
 *
 * @param name a DNS label that is unique, ignoring case
 * @param drain the drain settings
 * @param bootstrapServers at least one address of the upstream cluster, in order of preference
 * @param gateways at least one gateway
 * @param limits the resource limits
 * @param filters the filters in request order
 * @param upstreamTls the TLS settings for broker connections, or empty for plaintext
 * @param discoveryProperties the Kafka client properties with which the proxy discovers the brokers
 * @param clusterId the ID that the upstream cluster must have; otherwise it is learned
 * @param source the configuration as the operator wrote it, without secrets
 */
public record VirtualClusterConfig(
    String name,
    DrainConfig drain,
    List<Endpoint> bootstrapServers,
    List<GatewayConfig> gateways,
    LimitsConfig limits,
    List<FilterConfig> filters,
    Optional<TlsConfig> upstreamTls,
    Optional<FileReference> discoveryProperties,
    Optional<String> clusterId,
    RedactedSource source) {

  public VirtualClusterConfig {
    bootstrapServers = List.copyOf(bootstrapServers);
    gateways = List.copyOf(gateways);
    filters = List.copyOf(filters);
  }

  /** Returns a copy with the given gateways. */
  public VirtualClusterConfig withGateways(List<GatewayConfig> newGateways) {
    return new VirtualClusterConfig(
        name,
        drain,
        bootstrapServers,
        newGateways,
        limits,
        filters,
        upstreamTls,
        discoveryProperties,
        clusterId,
        source);
  }

  /**
   * Returns why this and another virtual cluster cannot share a Kafka cluster, if they cannot.
   *
   * @param selector selects the filters of this virtual cluster to check
   */
  public Optional<String> findFilterConflict(
      VirtualClusterConfig other, Predicate<FilterConfig> selector) {
    if (name.equals(other.name)) {
      return Optional.empty();
    }
    for (var filter : filters) {
      for (var otherFilter : other.filters) {
        var conflict = filter.findConflict(otherFilter);
        if (conflict.isPresent() && selector.test(filter)) {
          return Optional.of(
              "filter '%s' of virtual cluster %s conflicts with filter '%s' of virtual cluster %s on the same target cluster: %s"
                  .formatted(filter.name(), name, otherFilter.name(), other.name, conflict.get()));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Describes the upstream TLS settings without file contents, so that rotating a certificate keeps
   * existing broker connections.
   */
  public String upstreamTlsSettings() {
    return upstreamTls
        .map(
            tls ->
                tls.protocolFingerprint() + " " + tls.verifiesPeer() + " " + tls.key().isPresent())
        .orElse("plain");
  }

  /** Returns the maximum duration of a drain. */
  public Duration drainTimeout() {
    return drain.timeout();
  }
}
