// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.batching.BatchSolver;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.pod.PodChecks;
import dev.sluice.roller.planner.safety.PartitionSafety;
import dev.sluice.roller.planner.safety.QuorumSafety;
import dev.sluice.roller.planner.safety.SafetyChecks;
import dev.sluice.roller.planner.verify.TrialRules;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Chooses which nodes of a stage are changed together. */
record BatchSelector(
    ClusterAssessment cluster, QuorumSafety quorum, SafetyChecks safety, TrialRules trials) {
  /**
   * Returns the next batch of a stage.
   *
   * @param allowed the nodes that are each safe to change alone, in order; not empty
   */
  List<NodeAssessment> select(RollStage stage, List<NodeAssessment> allowed) {
    return switch (stage) {
      case NOT_RUNNING -> selectNodesToStart(allowed);
      case NOT_READY -> quorum.isConfirmedLeaderless() ? allVoters(allowed) : firstAlone(allowed);
      case BROKER -> needsTrialBroker() ? firstAlone(allowed) : selectBrokers(allowed);
      case RECONFIGURE, CONTROLLER, COMBINED, ACTIVE_CONTROLLER -> firstAlone(allowed);
    };
  }

  /** Says why a batch has no room for another node of its stage that is safe to change alone. */
  String explainLimit(RollStage stage, int batchSize) {
    if (stage == RollStage.NOT_RUNNING) {
      return "controllers start first, and then at most maxParallel brokers at a time";
    }
    if (stage != RollStage.BROKER) {
      return "the nodes of this stage take turns";
    }
    if (hasOrderedBrokers()) {
      return "the brokers' StatefulSet is OrderedReady";
    }
    if (batchSize == batchLimit()) {
      return "maxParallel is " + batchLimit();
    }
    if (needsTrialBroker()) {
      return "the first broker tries the change alone";
    }
    return "its partitions may not be able to spare it together with that batch";
  }

  /**
   * Returns whether no dedicated broker has tried the change yet. The first broker restarts alone,
   * so that a bad change cannot break a whole batch. {@link TrialRules} says which brokers count.
   */
  boolean needsTrialBroker() {
    return cluster.nodes().stream().noneMatch(node -> !node.isController() && hasTriedChange(node));
  }

  private boolean hasTriedChange(NodeAssessment node) {
    NodeHistory nodeHistory = cluster.history().forNode(node.nodeId());
    Optional<Restart> pending = nodeHistory.pendingRestart();
    boolean onTrial = pending.isPresent() && nodeHistory.isValidTrial(pending.get());
    if (onTrial && node.isChanging()) {
      // The first broker is still restarting. A roll starts no batch meanwhile, so the caller is
      // predicting later batches, and assumes that this restart succeeds.
      return trials.wouldBeTrial(node.nodeId());
    }
    if (!node.isUpToDate()) {
      return false; // If the node has restarted at all, it has tried an earlier change.
    }
    boolean hasJustPassed = onTrial && node.change() instanceof NodeChange.Accepted;
    boolean hasPassed = hasJustPassed || cluster.history().hasProvenRestart(node.nodeId());
    return hasPassed && trials.isTrial(node.nodeId());
  }

  private List<NodeAssessment> selectNodesToStart(List<NodeAssessment> allowed) {
    boolean onlyBrokers = !allowed.getFirst().isController(); // Controllers are sorted first.
    if (onlyBrokers) {
      return allowed.subList(0, Math.min(batchLimit(), allowed.size()));
    }
    boolean quorumMayBeDown = quorum.isLost() || quorum.isUnknown() || quorum.lacksMajority();
    return quorumMayBeDown ? allVoters(allowed) : firstAlone(allowed);
  }

  /** Selects all voters of a quorum that is down, because one voter alone may not restore it. */
  private List<NodeAssessment> allVoters(List<NodeAssessment> allowed) {
    List<NodeAssessment> voters = new ArrayList<>();
    for (NodeAssessment node : allowed) {
      if (node.isController() && quorum.mayBeVoter(node.nodeId())) {
        voters.add(node);
      }
    }
    return voters.isEmpty() ? firstAlone(allowed) : voters;
  }

  /** Selects up to {@code maxParallel} brokers that every partition can spare at the same time. */
  private List<NodeAssessment> selectBrokers(List<NodeAssessment> allowed) {
    Optional<PartitionSafety> partitions = safety.partitions();
    if (partitions.isEmpty()) {
      // The partitions could not be described, so these brokers may restart only because the
      // operator has exempted them. They may share a partition, so restart one at a time.
      return firstAlone(allowed);
    }
    var constraints = partitions.get().batchConstraints(NodeAssessment.ids(allowed), batchLimit());
    int[] largestBatch = BatchSolver.solve(constraints).getFirst();
    List<NodeAssessment> batch = Arrays.stream(largestBatch).mapToObj(allowed::get).toList();
    return PodChecks.limitToJournalSize(batch, cluster.snapshot().knownPartitions());
  }

  private static List<NodeAssessment> firstAlone(List<NodeAssessment> allowed) {
    return List.of(allowed.getFirst());
  }

  /** Returns how many brokers may restart together. */
  int batchLimit() {
    return hasOrderedBrokers() ? 1 : cluster.policy().maxParallel();
  }

  boolean hasOrderedBrokers() {
    return PodChecks.hasOrderedBrokers(cluster.nodes());
  }
}
