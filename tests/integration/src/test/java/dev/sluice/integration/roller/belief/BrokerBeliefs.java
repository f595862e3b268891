// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.belief;

abstract class BrokerBeliefs {
  private final BeliefCluster cluster;

  BrokerBeliefs(BeliefCluster cluster) {
    this.cluster = cluster;
  }
}
