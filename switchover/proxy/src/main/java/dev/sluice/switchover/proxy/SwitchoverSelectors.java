package dev.sluice.switchover.proxy;

import dev.sluice.proxy.cluster.Selection;
import dev.sluice.proxy.cluster.UpstreamSelector;
import dev.sluice.proxy.cluster.VirtualCluster;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import io.netty.util.concurrent.Future;

/**
 * Gives each virtual cluster of one proxy a {@link SwitchoverController}. A virtual cluster without
 * the key {@code switchover} needs one too: if the operator forgot this instance, it must notice
 * that its clients have moved.
 */
public final class SwitchoverSelectors implements UpstreamSelector.Factory {

  private final DepartureCheck.SharedReads reads = new DepartureCheck.SharedReads();

  @Override
  public UpstreamSelector create(
      VirtualCluster cluster, ClusterIdRegistry clusterIds, ProxyContext proxy) {
    return new SwitchoverController(cluster, new SelectorContext(proxy, clusterIds, reads));
  }

  @Override
  public Future<Selection> predict(
      VirtualClusterConfig config, ClusterIdRegistry clusterIds, ProxyContext proxy) {
    return SwitchoverController.predict(config, new SelectorContext(proxy, clusterIds, reads));
  }
}
