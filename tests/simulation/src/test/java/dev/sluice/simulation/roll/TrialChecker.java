// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import static dev.sluice.simulation.roll.RollInvariantChecker.RACE_WINDOW;

import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import java.time.Instant;
import java.util.List;

/**
 * Checks that a roll trusts a change only after a broker has had it while other brokers followed
 * that broker. The sets of dedicated brokers are bit masks of node IDs.
 */
final class TrialChecker {

  private final SimKafkaCluster cluster;
  private int restarted;
  private int ledSinceRestart;
  private int soaked;

  TrialChecker(SimKafkaCluster cluster) {
    this.cluster = cluster;
  }

  /** After a new request or a retry, the change may be another one. */
  void reset() {
    restarted = 0;
    ledSinceRestart = 0;
    soaked = 0;
  }

  void afterEvent() {
    for (SimPartition partition : cluster.partitions) {
      if (!partition.isOffline() && partition.replicaCount() > 1) {
        ledSinceRestart |= restarted & (1 << partition.leader);
      }
    }
  }

  void beforeAction(RollDecision.Execute action) {
    if (action.stage() != RollStage.BROKER) {
      return;
    }
    RollInvariant.BATCHES_FOLLOW_TRIAL_ON_LEADER.require(
        action.targets().size() == 1 || ledSinceRestart != 0 || !hasSelectedLeader(action.nodes()),
        () -> action.message() + " with " + cluster.partitions);
  }

  void afterDecision(RollDecision decision) {
    if (decision instanceof RollDecision.Execute batch && batch.stage() != RollStage.RECONFIGURE) {
      for (int id : batch.targets().keySet()) {
        restarted |= cluster.nodes.get(id).controller ? 0 : 1 << id;
      }
    }
    // Amid faults, a broker can skip the soak because it was down, or before any broker led.
    boolean undisturbed =
        cluster.faults.calm() && !cluster.hasOnlyBackgroundTrouble && !cluster.hasBadChange;
    for (NodeAssessment node : decision.nodes()) {
      int bit = 1 << node.nodeId();
      soaked |= node.isSoaking() ? restarted & bit : 0;
      boolean skippedSoak = soaked != 0 && (restarted & ~soaked & bit) != 0 && node.hasPassed();
      if (undisturbed && skippedSoak && node.isUpToDate()) {
        RollInvariant.SOAK_INCLUDES_LEADER.require(
            (soaked & ledSinceRestart) != 0 || !hasSelectedLeader(decision.nodes()),
            () -> "node " + node.nodeId() + " passed without a soak in " + cluster.partitions);
      }
    }
  }

  /** Returns whether a selected broker has led followers for long enough to be observed. */
  private boolean hasSelectedLeader(List<NodeAssessment> nodes) {
    Instant cutoff = cluster.time.now().minus(RACE_WINDOW).minus(SimObserver.MAX_TORN_DURATION);
    for (SimPartition partition : cluster.partitions) {
      boolean observed =
          partition.leaderSince.isBefore(cutoff)
              && partition.changedAt.isBefore(cutoff)
              && !partition.isHidden(cutoff);
      boolean selected =
          nodes.stream().anyMatch(node -> node.nodeId() == partition.leader && node.selected());
      if (observed && selected && partition.replicaCount() > 1) {
        return true;
      }
    }
    return false;
  }
}
