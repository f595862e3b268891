package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import java.util.Locale;

/**
 * A group of virtual cluster settings that a reload compares as a unit; not necessarily a YAML
 * section. Each has the least disruptive {@link SwitchMode} that can apply a change to it.
 */
public enum ConfigSection {
  /** The drain timeout and related settings. */
  DRAIN_TIMEOUT("drainTimeout", SwitchMode.IN_PLACE),
  /** Client limits. */
  LIMITS("limits", SwitchMode.IN_PLACE),
  /** Traffic logging. */
  LOGGING("logging", SwitchMode.IN_PLACE),
  /** The content of the server keys and certificates. */
  CERTIFICATES("certificates", SwitchMode.IN_PLACE),
  /** The filter chain and the definitions it references. */
  FILTERS("filters", SwitchMode.IN_PLACE),
  /**
   * The bootstrap servers. The cluster ID determines whether they belong to the same Kafka cluster.
   */
  UPSTREAM_ADDRESSES("upstream addresses", SwitchMode.IN_PLACE),
  /** The content of the upstream TLS settings. */
  UPSTREAM_TLS("upstream TLS", SwitchMode.IN_PLACE),
  /** The content of the discovery credentials. */
  DISCOVERY("discovery credentials", SwitchMode.IN_PLACE),
  /** The listener and advertised addresses. */
  GATEWAYS("gateways", SwitchMode.HANDOVER),
  /** Client authentication. Passthrough credentials are tied to their connection. */
  AUTHENTICATION("authentication", SwitchMode.HANDOVER),
  /** The advertised API versions, which clients request once per connection. */
  API_VERSIONS("API versions", SwitchMode.HANDOVER),
  /**
   * The mapping of topic and group names. To clients, a change looks like a different Kafka
   * cluster.
   */
  NAMES("topic and group names", SwitchMode.DRAIN);

  private final String displayName;
  private final SwitchMode minimumMode;

  ConfigSection(String displayName, SwitchMode minimumMode) {
    this.displayName = displayName;
    this.minimumMode = minimumMode;
  }

  /** Returns the name used in the API. A configuration key keeps its spelling. */
  public String label() {
    return this == DRAIN_TIMEOUT ? displayName : name().toLowerCase(Locale.ROOT);
  }

  /** Returns the name used in messages. */
  public String displayName() {
    return displayName;
  }

  /** Returns the least disruptive safe mode, assuming the Kafka cluster is unchanged. */
  public SwitchMode minimumMode() {
    return minimumMode;
  }
}
