package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.ConfigKey;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.TlsConfig;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** A {@code targetCluster}, or an element of {@code clusterDefinitions}. */
record TargetSection(
    List<Endpoint> bootstrapServers,
    Optional<TlsConfig> tls,
    @ConfigKey("discovery.propertiesFile") Optional<FileReference> discoveryProperties,
    Optional<String> clusterId,
    Optional<FileReference> map) {

  private static final Pattern TLS_LISTENER = Pattern.compile("(?i)(^|,)\\s*(SASL_)?SSL://");

  static Optional<TargetSection> bind(ConfigNode node) {
    var servers = node.child("bootstrapServers");
    var section = node.bind(TargetSection.class);
    if (!node.has("tls") && TLS_LISTENER.matcher(servers.value().asText()).find()) {
      servers.error("names a TLS listener; set tls, or use --upstream-tls on the command line");
    }
    var trust = node.child("tls").child("trust");
    if (trust.has("trustOptions")) {
      trust.error("trustOptions", "applies only to gateways and the management API");
    }
    return section;
  }
}
