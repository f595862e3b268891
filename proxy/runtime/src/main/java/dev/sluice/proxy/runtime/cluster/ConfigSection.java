// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A group of a virtual cluster's settings. A reload reports which groups have changed, and uses
 * them to decide whether clients can stay connected.
 *
 * <p>A setting that belongs to no group is still reloaded. It is reported as {@link #OTHER}, and
 * clients stay connected.
 */
public enum ConfigSection {
  DRAIN_TIMEOUT("drainTimeout", SwitchMode.IN_PLACE),
  LIMITS("limits", SwitchMode.IN_PLACE),
  CERTIFICATES("certificates", SwitchMode.IN_PLACE),
  FILTERS("filters", SwitchMode.IN_PLACE),
  /** The cluster ID determines whether new bootstrap servers belong to the same Kafka cluster. */
  UPSTREAM_ADDRESSES("upstream addresses", SwitchMode.IN_PLACE),
  UPSTREAM_TLS("upstream TLS", SwitchMode.IN_PLACE),
  DISCOVERY("discovery credentials", SwitchMode.IN_PLACE),
  LOGINS("logins", SwitchMode.IN_PLACE),
  CLIENT_CREDENTIALS("client credentials", SwitchMode.IN_PLACE),
  /** Everything about the gateways except their keys and whom they trust. */
  GATEWAYS("gateways", SwitchMode.HANDOVER),
  /**
   * Clients must reconnect, because a client presents its certificate only in the TLS handshake.
   */
  AUTHENTICATION("authentication", SwitchMode.HANDOVER),
  /**
   * With another topic prefix, clients see other topics and groups, as if they had moved to another
   * Kafka cluster. All old connections must therefore close first.
   */
  NAMES("topic and group names", SwitchMode.DRAIN),
  /** Stands for a difference that no other section shows. */
  OTHER("other settings", SwitchMode.IN_PLACE);

  private final String label;
  private final SwitchMode minimumMode;

  ConfigSection(String label, SwitchMode minimumMode) {
    this.label = label;
    this.minimumMode = minimumMode;
  }

  /** Returns the sections that differ, which is none only if the configurations are equal. */
  public static Set<ConfigSection> differences(
      VirtualClusterConfig current, VirtualClusterConfig next) {

    if (current.equals(next)) {
      return Set.of();
    }
    var changed = EnumSet.allOf(ConfigSection.class);
    changed.removeIf(section -> section.valueIn(current).equals(section.valueIn(next)));
    return changed.isEmpty() ? Set.of(OTHER) : changed;
  }

  private Object valueIn(VirtualClusterConfig config) {
    return switch (this) {
      case DRAIN_TIMEOUT -> config.drain();
      case LIMITS -> config.limits();
      case CERTIFICATES -> tlsByGateway(config, TlsConfig::files);
      case FILTERS -> config.filters();
      case UPSTREAM_ADDRESSES ->
          List.of(config.bootstrapServers(), config.clusterId(), config.addressMappings());
      case UPSTREAM_TLS -> config.upstreamTls();
      case DISCOVERY -> config.discoveryProperties();
      case LOGINS -> config.logins();
      case CLIENT_CREDENTIALS -> config.authentication();
      case GATEWAYS ->
          List.of(
              config.gateways().stream().map(gateway -> gateway.withTls(Optional.empty())).toList(),
              tlsByGateway(config, TlsConfig::protocolFingerprint));
      case AUTHENTICATION -> clientAuthByGateway(config);
      case NAMES ->
          config.filters().stream().filter(filter -> filter.factory().rewritesNames()).toList();
      case OTHER -> List.of();
    };
  }

  /** Omits the gateways that ask for no client certificate, whether or not they have TLS. */
  private static Map<String, Object> clientAuthByGateway(VirtualClusterConfig config) {
    var values = tlsByGateway(config, TlsConfig::clientAuth);
    values.values().removeIf(ClientAuth.NONE::equals);
    return values;
  }

  private static Map<String, Object> tlsByGateway(
      VirtualClusterConfig config, Function<TlsConfig, Object> setting) {
    var values = new HashMap<String, Object>();
    for (var gateway : config.gateways()) {
      gateway.tls().ifPresent(tls -> values.put(gateway.name(), setting.apply(tls)));
    }
    return values;
  }

  /** Returns the name used in messages and in the API. */
  public String label() {
    return label;
  }

  /** Returns the labels as a list for a message. */
  public static String labels(Collection<ConfigSection> sections) {
    return sections.stream().map(ConfigSection::label).collect(Collectors.joining(", "));
  }

  /** Returns the least disruptive safe mode, assuming that the Kafka cluster is unchanged. */
  SwitchMode minimumMode() {
    return minimumMode;
  }
}
