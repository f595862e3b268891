package dev.sluice.proxy.cluster;

import dev.sluice.proxy.login.LoginScheduler;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import dev.sluice.proxy.upstream.SharedProbes;

/** What the virtual clusters of a process share, and what outlives each of them. Thread-safe. */
public record ClusterRegistries(
    ClusterIdRegistry clusterIds,
    CrlRegistry crls,
    SharedProbes.Registry probes,
    LoginScheduler loginScheduler) {

  /** Creates empty registries. */
  public ClusterRegistries() {
    this(
        new ClusterIdRegistry(),
        new CrlRegistry(),
        new SharedProbes.Registry(),
        new LoginScheduler());
  }
}
