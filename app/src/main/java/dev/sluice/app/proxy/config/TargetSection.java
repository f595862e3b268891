// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.ConfigKey;
import dev.sluice.proxy.runtime.config.LoginConfig;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** A {@code targetCluster}, or an element of {@code clusterDefinitions}. */
record TargetSection(
    ConfigNode node,
    List<Endpoint> bootstrapServers,
    Optional<TlsConfig> tls,
    @ConfigKey("discovery.propertiesFile") Optional<FileReference> discoveryProperties,
    List<LoginSection> logins,
    Optional<String> clusterId) {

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
    section.ifPresent(it -> LoginSection.check(it.logins, it.discoveryProperties));
    return section;
  }

  /** Blocks on file I/O. */
  List<LoginConfig> readLogins() {
    return logins.stream().map(LoginSection::toConfig).toList();
  }
}
