package dev.sluice.proxy.config;

import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import java.util.List;

/**
 * The configuration of the proxy. The caller must ensure that names are unique and ports do not
 * conflict.
 *
 * @param network the thread and timeout settings
 * @param onFailure the policy for failed virtual clusters
 * @param closePortsFirst whether a shutdown closes ports before draining; suits load balancers with
 *     TCP health checks, but causes more client warnings
 * @param virtualClusters the virtual clusters in configuration order
 */
public record ProxyConfig(
    NetworkConfig network,
    VirtualClusterFailurePolicy onFailure,
    boolean closePortsFirst,
    List<VirtualClusterConfig> virtualClusters) {

  public ProxyConfig {
    virtualClusters = List.copyOf(virtualClusters);
  }

  /** Creates a configuration that closes ports after draining on shutdown. */
  public ProxyConfig(
      NetworkConfig network,
      VirtualClusterFailurePolicy onFailure,
      List<VirtualClusterConfig> virtualClusters) {
    this(network, onFailure, false, virtualClusters);
  }
}
