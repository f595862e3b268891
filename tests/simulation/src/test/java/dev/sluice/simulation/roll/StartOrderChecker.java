// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import static dev.sluice.simulation.roll.RollInvariantChecker.RACE_WINDOW;

import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.SafetyRule;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Holds an unclean election against the roll if the roll has started the new leader although the
 * partition had already lost all of its in-sync replicas.
 */
final class StartOrderChecker {

  private final SimKafkaCluster cluster;

  /** Since when each partition has been waiting for an in-sync replica. */
  private final Map<SimPartition, Instant> atRiskSince = new HashMap<>();

  /** The partitions that were visibly at risk when the roll last started a node, by node ID. */
  private final Map<Integer, List<SimPartition>> atRiskAtStart = new HashMap<>();

  /** The nodes that the operator may have exempted. */
  private int exemptMask;

  /** Kubernetes starts a pod whether or not the roll agrees. */
  boolean hasPods;

  StartOrderChecker(SimKafkaCluster cluster) {
    this.cluster = cluster;
  }

  void afterEvent() {
    for (SimPartition partition : cluster.partitions) {
      if (cluster.wouldLoseRecords(partition)) {
        atRiskSince.putIfAbsent(partition, cluster.time.now());
      } else if (atRiskSince.remove(partition) != null) {
        atRiskAtStart.replaceAll(
            (_, atRisk) -> atRisk.stream().filter(other -> other != partition).toList());
      }
    }
  }

  void afterDecision(RollDecision decision) {
    if (decision instanceof RollDecision.Halt halt
        && halt.reason().condition() instanceof HaltReason.BlockedTimeout(_, var blocked)) {
      for (BlockedNode node : BlockedNode.filter(SafetyRule.ELIGIBLE_LEADER, blocked)) {
        exemptMask |= node.reason().examples().isEmpty() ? 0 : 1 << node.nodeId();
      }
    }
  }

  void forgetStart(SimNode node) {
    atRiskAtStart.remove(node.id);
  }

  /** Call this when the roll runs a command that starts or restarts the node. */
  void beforeStartCommand(SimNode node) {
    forgetStart(node);
    if (hasPods || (exemptMask & node.bit()) != 0 || quorumMayNeed(node)) {
      return;
    }
    Instant cutoff = cluster.time.now().minus(RACE_WINDOW).minus(SimObserver.MAX_TORN_DURATION);
    List<SimPartition> atRisk =
        cluster.partitions.stream()
            .filter(partition -> atRiskSince.getOrDefault(partition, Instant.MAX).isBefore(cutoff))
            .filter(partition -> partition.denied || !partition.isHidden(cutoff))
            .toList();
    atRiskAtStart.put(node.id, atRisk);
  }

  /** The roll cannot count on a voter that it cannot observe, or that has only just come back. */
  private boolean quorumMayNeed(SimNode node) {
    Instant cutoff = cluster.time.now().minus(RACE_WINDOW).minus(SimObserver.MAX_TORN_DURATION);
    long healthyVoters =
        cluster.nodes.stream()
            .filter(voter -> voter.controller && voter.isServing() && voter.caughtUp)
            .filter(voter -> !voter.isPlatformDown(cutoff) && voter.lastFaultAt.isBefore(cutoff))
            .filter(voter -> voter.stateChangedAt.isBefore(cutoff.minusSeconds(10)))
            .count();
    return node.controller && (cluster.leader < 0 || healthyVoters <= cluster.voterCount() / 2);
  }

  void beforeUncleanElection(SimPartition partition, SimNode elected) {
    RollInvariant.ORDER_OF_STARTS_LOSES_NO_RECORDS.require(
        !elected.startedByRoll
            || !atRiskAtStart.getOrDefault(elected.id, List.of()).contains(partition),
        () -> "the roll started %s, which discards records of %s".formatted(elected, partition));
  }
}
