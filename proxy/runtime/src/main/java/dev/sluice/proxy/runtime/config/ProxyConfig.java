// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import java.time.Duration;
import java.util.List;

/**
 * The configuration of the proxy. The caller must ensure that names are unique and ports do not
 * conflict.
 *
 * @param network the thread and timeout settings
 * @param onFailure the policy for failed virtual clusters
 * @param shutdown the settings for a graceful shutdown
 * @param virtualClusters the virtual clusters in configuration order
 */
public record ProxyConfig(
    NetworkConfig network,
    VirtualClusterFailurePolicy onFailure,
    ShutdownConfig shutdown,
    List<VirtualClusterConfig> virtualClusters) {

  public ProxyConfig {
    virtualClusters = List.copyOf(virtualClusters);
  }

  /** Creates a configuration with the default shutdown settings. */
  public ProxyConfig(
      NetworkConfig network,
      VirtualClusterFailurePolicy onFailure,
      List<VirtualClusterConfig> virtualClusters) {
    this(network, onFailure, ShutdownConfig.DEFAULT, virtualClusters);
  }

  /** Returns the longest time that a graceful shutdown takes: the delay plus the drain. */
  public Duration maxShutdownDuration() {
    return shutdown.delay().plus(network.shutdownTimeout());
  }
}
