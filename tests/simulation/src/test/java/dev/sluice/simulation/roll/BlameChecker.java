// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import static dev.sluice.simulation.roll.RollInvariant.NO_BLAME_FOR_OTHER_NODES_TROUBLE;
import static dev.sluice.simulation.roll.RollInvariant.ROLL_FINISHES_AFTER_TROUBLE;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RollDecision;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Checks the decisions of a roll whose change is good, and whose only faults are {@link
 * BackgroundTrouble}. {@link RollInvariantChecker} checks that such a roll lifts no safety rule.
 */
final class BlameChecker {

  private final SimKafkaCluster cluster;

  /** The bit mask of the nodes on which the roller has ever decided to act. */
  private int touchedNodes;

  /** The observations at which the quorum, or a partition on a touched node, was unavailable. */
  private final Set<Instant> outageTimes = new HashSet<>();

  private int haltsSinceTroubleEnded;

  BlameChecker(SimKafkaCluster cluster) {
    this.cluster = cluster;
  }

  void afterObservation() {
    boolean touchedVoter = (touchedNodes & ((1 << cluster.voterCount()) - 1)) != 0;
    boolean outage = cluster.leader < 0 || hasCutOffLeader();
    for (SimPartition partition : cluster.partitions) {
      boolean dependsOnTouchedNode = touchedVoter || (partition.replicas & touchedNodes) != 0;
      outage |= dependsOnTouchedNode && partition.isUnderMinIsr(SimKafkaCluster.ALL_NODES);
    }
    if (outage) {
      outageTimes.add(cluster.time.now());
    }
  }

  /**
   * Checks a decision.
   *
   * @param allowedHalts how often the roll may halt after the trouble, other than for an outage
   */
  void afterDecision(RollDecision decision, int allowedHalts) {
    if (!cluster.hasOnlyBackgroundTrouble) {
      return;
    }
    if (decision instanceof RollDecision.Execute batch) {
      batch.targets().keySet().forEach(id -> touchedNodes |= 1 << id);
    }
    for (NodeAssessment node : decision.nodes()) {
      Optional<Failure> failure = node.change().pending().flatMap(Change::failure);
      boolean blamed = failure.isPresent() && failure.get().type() != Failure.Type.UNCONFIRMED;
      boolean faulty = node.state() instanceof NodeState.Faulty;
      boolean looksCutOff = cluster.hadLongStall && (!blamed || failure.get().check() == Check.ISR);
      NO_BLAME_FOR_OTHER_NODES_TROUBLE.require(
          looksCutOff || (!blamed && !faulty),
          () -> "node %d is %s: %s".formatted(node.nodeId(), node.stateMessage(), failure));
    }
    if (!(decision instanceof RollDecision.Halt halt)) {
      return;
    }
    if (halt.reason().condition() instanceof HaltReason.RestartFailed failed) {
      checkSharedCause(halt, halt.nodes().get(failed.nodeId()));
    }
    if (halt.reason().condition() instanceof HaltReason.Incidents(var incidents)) {
      for (Incident incident : incidents) {
        ROLL_FINISHES_AFTER_TROUBLE.require(
            isJustified(incident), () -> "needs a waiver for: " + incident.message());
      }
    } else if (cluster.healed
        && !(cluster.hadLongStall && halt.reason() instanceof HaltReason.RolledBack)) {
      ROLL_FINISHES_AFTER_TROUBLE.require(++haltsSinceTroubleEnded <= allowedHalts, halt::message);
    }
  }

  /** If a control shares the failure of a node, the halt must begin with the common cause. */
  private void checkSharedCause(RollDecision.Halt halt, NodeAssessment failed) {
    boolean hasControl =
        halt.nodes().stream()
            .anyMatch(
                node ->
                    node.change().pending().isEmpty()
                        && cluster.nodes.get(node.nodeId()).isServing());
    SimNode node = cluster.nodes.get(failed.nodeId());
    boolean sharesLogin = node.rejectsRoller && node.isServing() && hasControl;
    boolean sharesLeader = hasCutOffLeader() && failed.awaits(Check.ISR);
    NO_BLAME_FOR_OTHER_NODES_TROUBLE.require(
        !(sharesLogin || sharesLeader) || failed.sharedCause().isPresent(),
        () -> "names no common cause: " + halt.message());
  }

  private boolean hasCutOffLeader() {
    return cluster.nodes.stream().anyMatch(node -> node.lostItsFollowers);
  }

  private boolean isJustified(Incident incident) {
    if (incident.type() == Incident.Type.UNCLEAN_SHUTDOWN) {
      return cluster.nodes.get(incident.nodeIds().getFirst()).crashedJustBeforeStop;
    }
    return outageTimes.contains(incident.time());
  }
}
