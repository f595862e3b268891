// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.belief;

abstract class ConfigBeliefs {
  private final BeliefCluster cluster;

  ConfigBeliefs(BeliefCluster cluster) {
    this.cluster = cluster;
  }
}
