// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.config.ConfigKey;
import dev.sluice.proxy.runtime.config.LoginConfig;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** A {@code targetCluster}, or an element of {@code clusterDefinitions}. */
record TargetSection(
    ConfigNode node,
    List<Endpoint> bootstrapServers,
    List<AddressMapping> addressMappings,
    Optional<TlsConfig> tls,
    @ConfigKey("discovery.propertiesFile") Optional<FileReference> discoveryProperties,
    List<LoginSection> logins,
    Optional<String> clusterId) {

  private static final Pattern TLS_LISTENER = Pattern.compile("(?i)(^|,)\\s*(SASL_)?SSL://");

  /** An element of {@code addressMappings}. */
  record AddressMapping(ConfigNode node, Endpoint advertised, Endpoint connectTo) {}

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
    section.ifPresent(TargetSection::rejectDuplicateMappings);
    return section;
  }

  /** Several pairs may share {@code connectTo}, because a load balancer can route by SNI. */
  private void rejectDuplicateMappings() {
    var seen = new HashMap<Endpoint, ConfigNode>();
    for (var mapping : addressMappings) {
      var advertised = mapping.node().child("advertised");
      var first = seen.putIfAbsent(AddressMappings.normalize(mapping.advertised()), advertised);
      if (first != null) {
        advertised.conflict("duplicate address " + mapping.advertised() + "; first mapped", first);
      }
    }
  }

  AddressMappings toAddressMappings() {
    var pairs = new HashMap<Endpoint, Endpoint>();
    addressMappings.forEach(mapping -> pairs.put(mapping.advertised(), mapping.connectTo()));
    return new AddressMappings(pairs);
  }

  /** Blocks on file I/O. */
  List<LoginConfig> readLogins() {
    return logins.stream().map(LoginSection::toConfig).toList();
  }
}
