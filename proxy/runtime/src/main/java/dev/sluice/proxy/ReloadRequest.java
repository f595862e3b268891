package dev.sluice.proxy;

import dev.sluice.lifecycle.reload.ReloadPolicy;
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
