// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.belief;

abstract class PartitionBeliefs {
  private final BeliefCluster cluster;

  PartitionBeliefs(BeliefCluster cluster) {
    this.cluster = cluster;
  }
}
