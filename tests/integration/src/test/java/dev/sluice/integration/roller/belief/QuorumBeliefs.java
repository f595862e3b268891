// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.belief;

abstract class QuorumBeliefs {
  private final BeliefCluster cluster;

  QuorumBeliefs(BeliefCluster cluster) {
    this.cluster = cluster;
  }
}
