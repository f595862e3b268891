package dev.sluice.proxy.reload;

import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.proxy.config.ProxyConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import java.util.List;

/**
 * A request to apply a new configuration, which the caller must validate as for {@link
 * ProxyConfig}.
 *
 * @param virtualClusters all desired virtual clusters; any others are removed
 */
public record ReloadRequest(List<VirtualClusterConfig> virtualClusters, ReloadPolicy policy) {

  public ReloadRequest {
    virtualClusters = List.copyOf(virtualClusters);
  }
}
