// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.journal.Resolution;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Answers a halt: ends its cause where the cause lies outside the roll, and takes a named remedy.
 */
final class SimOperator {

  /** Asks for neither a retry nor a waiver. */
  static final Resolution NO_ANSWER = new Resolution(false, Set.of());

  /** Waiving a defect is a way out too, but the cluster would then never be healthy. */
  private static final Pattern DEFECT_ID = Pattern.compile("(?!storage-)[a-z-]+-\\d+-\\w+");

  private final SimKafkaCluster cluster;

  SimOperator(SimKafkaCluster cluster) {
    this.cluster = cluster;
  }

  /** Takes a remedy, and returns what it asks of the roller. */
  Resolution apply(Remedy remedy) {
    cluster.trace.append(cluster.time.now() + " operator: " + remedy);
    return switch (remedy) {
      case Remedy.Retry _, Remedy.Exempt _ -> Resolution.RETRY;
      case Remedy.Waive(List<String> ids) -> {
        Set<String> accepted = new HashSet<>(ids);
        accepted.removeIf(DEFECT_ID.asMatchPredicate());
        yield new Resolution(true, accepted);
      }
      case Remedy.Correct _ -> {
        cluster.setDesiredRevision(cluster.desiredRevision + "c");
        yield NO_ANSWER;
      }
      case Remedy.RestoreStorage(int nodeId) -> {
        cluster.restartByHand(cluster.nodes.get(nodeId)); // What was lost stays lost.
        yield NO_ANSWER;
      }
      case Remedy.RepairLeaders(List<Integer> nodeIds) -> {
        for (int id : nodeIds) {
          if (cluster.nodes.get(id).defect.holdsBackFollowers()) {
            cluster.restartByHand(cluster.nodes.get(id));
          }
        }
        yield NO_ANSWER;
      }
      case Remedy.EndCause _,
          Remedy.NewRoll _,
          Remedy.StartInOrder _,
          Remedy.GiveUpChange _,
          Remedy.SelectNode _,
          Remedy.RequestRestart _ ->
          NO_ANSWER;
    };
  }

  /**
   * Accepts forbidden outages, removes an unmanaged node and corrects rejected credentials. Only a
   * node that does not run gets an exemption here. A running one gets only those that a remedy
   * names.
   *
   * @return the policy with the exemptions
   */
  RollPolicy endCause(HaltReason reason, RollPolicy policy) {
    Set<Exemption> exemptions = new HashSet<>(policy.exemptions());
    if (reason instanceof HaltReason.BlockedTimeout(_, List<BlockedNode> blocked)) {
      blocked.stream()
          .filter(node -> requiresExemption(node.reason()))
          .forEach(node -> exemptions.add(new Exemption(node.nodeId(), node.reason().rule())));
      resolveLogDirDeadlock();
    }
    if (reason instanceof HaltReason.OutageForbidden(List<BlockedNode> blocked)) {
      blocked.forEach(node -> exemptions.add(new Exemption(node.nodeId(), SafetyRule.OUTAGE)));
    }
    if (reason instanceof HaltReason.UpToDateNodeDown(int nodeId, _)) {
      // A new roll need not start a node that was down before the abandoned roll began with it.
      SimNode node = cluster.nodes.get(nodeId);
      if (node.stoppedByCommand && node.wasDownBeforeStop && node.state == SimNode.State.DOWN) {
        cluster.restartByHand(node);
      }
    }
    exemptions.removeIf(
        exemption ->
            exemption.rule() != SafetyRule.OUTAGE
                && cluster.nodes.get(exemption.nodeId()).state == SimNode.State.UP);
    cluster.hasUnmanagedNode &= !(reason instanceof HaltReason.UnmanagedNodes);
    cluster.rejectsCredentials &= !(reason instanceof HaltReason.PermanentErrors);
    return SimRecords.withExemptions(policy, exemptions);
  }

  /** A roll repairs only the nodes that it has yet to verify. The operator restarts the others. */
  void restartForeignDefects(RollHistory history) {
    for (SimNode node : cluster.nodes) {
      // If this roll has passed a leader that holds back its followers, a halt must say so.
      boolean needsRemedy = node.defect.holdsBackFollowers() && node.startedByRoll;
      if (node.defect != SimNode.Defect.NONE
          && !needsRemedy
          && history.forNode(node.id).pendingRestart().isEmpty()) {
        cluster.restartByHand(node);
      }
      if (history.forNode(node.id).change().pending().isEmpty()) {
        cluster.clients.ifPresent(model -> model.repairByHand(node));
      }
    }
  }

  /**
   * Two brokers with a failed disk can each be needed for min ISR where the other is missing. No
   * restart is safe then, so the operator has to accept the outage.
   */
  private void resolveLogDirDeadlock() {
    List<SimNode> damaged =
        cluster.nodes.stream()
            .filter(node -> node.defect == SimNode.Defect.OFFLINE_LOG_DIR)
            .toList();
    if (damaged.size() > 1) {
      cluster.restartByHand(damaged.getFirst());
    }
  }

  private boolean requiresExemption(BlockReason reason) {
    return reason instanceof BlockReason.EligibleLeaderReplica
        || reason instanceof BlockReason.MetadataLogUnknown
        || (cluster.servingMask() == 0
            && (reason instanceof BlockReason.PartitionsUnknown
                || reason instanceof BlockReason.ReassignmentsUnknown));
  }
}
