package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState.Way;

/** A part of a virtual cluster's configuration and the switch mode required to change it. */
public enum ConfigSection {
  /** The drain timeout and related settings. */
  DRAIN_TIMEOUT("drainTimeout", Way.IN_PLACE),
  /** Client limits. */
  LIMITS("limits", Way.IN_PLACE),
  /** Traffic logging. */
  LOGGING("logging", Way.IN_PLACE),
  /** The content of the server keys and certificates. */
  CERTIFICATES("certificates", Way.IN_PLACE),
  /** The filter chain and the definitions it references. */
  FILTERS("filters", Way.IN_PLACE),
  /**
   * The bootstrap servers. The cluster ID determines whether they belong to the same Kafka cluster.
   */
  UPSTREAM_ADDRESSES("upstream addresses", Way.IN_PLACE),
  /** The content of the upstream TLS settings. */
  UPSTREAM_TLS("upstream TLS", Way.IN_PLACE),
  /** The listener and advertised addresses. */
  GATEWAYS("gateways", Way.HANDOVER),
  /** Client authentication. Passthrough credentials are tied to their connection. */
  AUTHENTICATION("authentication", Way.HANDOVER),
  /** The advertised API versions, which clients request once per connection. */
  API_VERSIONS("API versions", Way.HANDOVER),
  /**
   * The mapping of topic and group names. To clients, a change looks like a different Kafka
   * cluster.
   */
  NAMES("names of topics and groups", Way.DRAIN);

  private final String label;
  private final Way leastWay;

  ConfigSection(String label, Way leastWay) {
    this.label = label;
    this.leastWay = leastWay;
  }

  /** Returns the display name. */
  public String label() {
    return label;
  }

  /** Returns the least disruptive safe mode, assuming the Kafka cluster is unchanged. */
  public Way leastWay() {
    return leastWay;
  }
}
