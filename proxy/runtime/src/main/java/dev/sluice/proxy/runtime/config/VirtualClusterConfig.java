// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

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
 * @param authentication how SASL credentials are checked while there are {@code logins}
 * @param logins the broker credentials for each client, or none to pass logins through
 * @param addressMappings where to connect in place of a bootstrap server or a broker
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
    RedactedSource source,
    Optional<AuthenticationConfig> authentication,
    List<LoginConfig> logins,
    AddressMappings addressMappings) {

  public VirtualClusterConfig {
    bootstrapServers = List.copyOf(bootstrapServers);
    gateways = List.copyOf(gateways);
    filters = List.copyOf(filters);
    logins = List.copyOf(logins);
  }

  /** Creates a configuration that passes logins through and maps no address. */
  public VirtualClusterConfig(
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
    this(
        name,
        drain,
        bootstrapServers,
        gateways,
        limits,
        filters,
        upstreamTls,
        discoveryProperties,
        clusterId,
        source,
        Optional.empty(),
        List.of(),
        AddressMappings.NONE);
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
        source,
        authentication,
        logins,
        addressMappings);
  }

  /**
   * Returns a copy in which the files that are renewed without a reload are replaced: keys,
   * certificates, CRLs, the users file and the discovery credentials.
   */
  public VirtualClusterConfig withFiles(UnaryOperator<FileReference> replacement) {
    return withFilesByPart(_ -> replacement);
  }

  /** Like {@link #withFiles(UnaryOperator)}, for only one of the {@link #renewableParts}. */
  public VirtualClusterConfig withFiles(String part, UnaryOperator<FileReference> replacement) {
    return withFilesByPart(name -> name.equals(part) ? replacement : UnaryOperator.identity());
  }

  /**
   * Names the groups of {@link #files} that must be loaded together, such as a gateway's key and
   * certificate. Those of the gateways come first, because loading them never waits for a broker.
   */
  public List<String> renewableParts() {
    var parts = new LinkedHashSet<String>();
    var _ =
        withFilesByPart(
            part ->
                file -> {
                  parts.add(part);
                  return file;
                });
    return List.copyOf(parts);
  }

  private VirtualClusterConfig withFilesByPart(
      Function<String, UnaryOperator<FileReference>> byPart) {
    var newGateways = new ArrayList<GatewayConfig>();
    for (var gateway : gateways) {
      var part = "gateway " + gateway.name();
      var newTls = gateway.tls().map(tls -> tls.withFiles(byPart.apply(part)));
      newGateways.add(gateway.withTls(newTls));
    }
    return new VirtualClusterConfig(
        name,
        drain,
        bootstrapServers,
        List.copyOf(newGateways),
        limits,
        filters,
        upstreamTls.map(tls -> tls.withFiles(byPart.apply("tls"))),
        discoveryProperties.map(byPart.apply("discovery")),
        clusterId,
        source,
        authentication.map(it -> it.withFiles(byPart)),
        logins.stream().map(login -> login.withKeyStore(byPart)).toList(),
        addressMappings);
  }

  /** Returns where the proxy connects to reach the bootstrap servers. */
  public List<Endpoint> bootstrapConnectAddresses() {
    return bootstrapServers.stream().map(addressMappings::connectAddress).toList();
  }

  /**
   * Returns whether the same bootstrap servers are mapped to a cluster with a new configured ID.
   */
  public boolean isMappedToOtherClusterThan(VirtualClusterConfig previous) {
    boolean newId = clusterId.isPresent() && !clusterId.equals(previous.clusterId);
    return newId
        && bootstrapServers.stream()
            .noneMatch(server -> addressMappings.agreesWith(previous.addressMappings, server));
  }

  /** Returns whether both are equal, apart from the content of their {@link #files}. */
  public boolean hasSameSettings(VirtualClusterConfig other) {
    UnaryOperator<FileReference> anyContent = file -> new FileReference(file.path(), "");
    return withFiles(anyContent).equals(other.withFiles(anyContent));
  }

  /**
   * Returns whether a generation with this configuration keeps the serving generation's context for
   * broker connections. A restart, which changes nothing, loads all TLS files again.
   */
  public boolean keepsUpstreamTlsOf(VirtualClusterConfig serving) {
    return !equals(serving) && upstreamTls.equals(serving.upstreamTls);
  }

  /** Returns the files that {@link #withFiles} replaces. */
  public List<FileReference> files() {
    var files = new ArrayList<FileReference>();
    var _ =
        withFiles(
            file -> {
              files.add(file);
              return file;
            });
    return files;
  }

  /** Returns the properties files of all logins, which only a reload reads. */
  public List<FileReference> loginFiles() {
    return logins.stream().map(LoginConfig::propertiesFile).distinct().toList();
  }

  /** Returns the clients that have a login. */
  public Stream<ClientPrincipal> mappedClients() {
    return logins.stream().flatMap(login -> login.clients().stream());
  }

  /** Returns what identifies the clients of one of the gateways. */
  public IdentitySource identitySource(GatewayConfig gateway) {
    if (logins.isEmpty()) {
      return IdentitySource.BROKER;
    }
    boolean requiresCertificate =
        gateway.tls().isPresent()
            && gateway.tls().get().clientAuth() == TrustConfig.ClientAuth.REQUIRED;
    if (requiresCertificate
        && mappedClients().anyMatch(client -> client.type() == ClientPrincipal.Type.CERTIFICATE)) {
      return IdentitySource.CERTIFICATE;
    }
    return authentication.isPresent() ? IdentitySource.SASL : IdentitySource.NONE;
  }

  /** Returns what the clients of a gateway would lose by connecting to the brokers, if anything. */
  public Optional<String> findBypassObstacle(GatewayConfig gateway) {
    if (!filters.isEmpty()) {
      return Optional.of("clients would skip filter '" + filters.getFirst().name() + "'");
    }
    if (!logins.isEmpty()) {
      return Optional.of("clients would lose their broker logins");
    }
    if (gateway.tls().isPresent() != upstreamTls.isPresent()) {
      return Optional.of("only one of the gateway and the target cluster uses TLS");
    }
    return Optional.empty();
  }

  /** Returns what the filters put in front of the clients' topic names. */
  public String topicPrefix() {
    return filters.reversed().stream()
        .map(filter -> filter.factory().namePrefix(filter.settings()))
        .collect(Collectors.joining());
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
