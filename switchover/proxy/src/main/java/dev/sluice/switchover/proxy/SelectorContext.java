package dev.sluice.switchover.proxy;

import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.upstream.ClusterIdRegistry;

/** What the switchovers of all virtual clusters of one process share. */
record SelectorContext(
    ProxyContext proxy, ClusterIdRegistry clusterIds, DepartureCheck.SharedReads reads) {

  CommitRegistry commits() {
    return new CommitRegistry(clusterIds);
  }
}
