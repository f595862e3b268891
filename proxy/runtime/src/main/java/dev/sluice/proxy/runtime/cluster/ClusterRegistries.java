// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.runtime.login.LoginScheduler;
import dev.sluice.proxy.runtime.upstream.ClusterIdRegistry;
import dev.sluice.proxy.runtime.upstream.SharedProbes;

/**
 * What the virtual clusters of a process share, and what outlives each of them. Thread-safe.
 *
 * <p>After a successful reload, clients get what a new process would give them, except that a
 * process remembers:
 *
 * <ul>
 *   <li>each virtual cluster's Kafka cluster, in {@code clusterIds};
 *   <li>its newest CRLs, in {@code crls};
 *   <li>that it is drained, in its lifecycle;
 *   <li>which port leads to which broker, in its {@code NodeAddressMapping}s and retired ports.
 * </ul>
 */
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
