// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.health;

import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.journal.ClusterHealth;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.verify.ClientChecks;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Finds the ways in which the roll has left the cluster less healthy than its baseline, or may
 * have. The roll does not finish while there is such a <em>regression</em>.
 */
public final class RegressionDetector {

  private final ClusterAssessment cluster;
  private final ClusterSnapshot snapshot;
  private final ClusterHealth before;
  private final RollInvolvement involvement;

  public RegressionDetector(ClusterAssessment cluster) {
    this.cluster = cluster;
    this.snapshot = cluster.snapshot();
    this.before = cluster.history().health().tolerated();
    this.involvement = new RollInvolvement(cluster);
  }

  public List<String> findAll() {
    if (cluster.history().lastActionAt().isEmpty()) {
      return List.of();
    }
    if (snapshot.quorum() instanceof Missing<QuorumStatus>(String reason)) {
      return List.of("the metadata quorum cannot be described: " + reason);
    }
    if (snapshot.partitions() instanceof Missing<PartitionTable>(String reason)) {
      return List.of("the partitions cannot be described: " + reason);
    }
    List<String> problems = new ArrayList<>();
    cluster.nodes().forEach(node -> find(node).ifPresent(problems::add));
    QuorumStatus quorum = snapshot.quorum().toOptional().orElseThrow();
    for (QuorumStatus.Replica voter : quorum.voters()) {
      int id = voter.id();
      if (!quorum.isCaughtUp(id)
          && !before.laggingVoters().contains(id)
          && involvement.involves(id)) {
        problems.add("voter " + id + " is not caught up with the metadata quorum");
      }
    }
    problems.addAll(describeUnavailable(before, involvement::inOutageOf));
    ClientChecks.findCanaryFailure(snapshot).ifPresent(problems::add);
    return problems;
  }

  /** A node that the roll is involved with must serve and be in sync, if it has ever done so. */
  public Optional<String> find(NodeAssessment node) {
    int nodeId = node.nodeId();
    PartitionTable table = snapshot.knownPartitions();
    boolean hidden = node.seemsActive() && cluster.policy().mayHidePartitions(table, nodeId);
    if (hidden || snapshot.partitions() instanceof Missing<?>) {
      return Optional.of("the partitions of node " + nodeId + " cannot be checked");
    }
    boolean mustServe =
        before.activeNodes().contains(nodeId)
            || cluster.history().forNode(nodeId).lastRestart().isPresent();
    if (!mustServe || !involvement.involves(nodeId)) {
      return Optional.empty();
    }
    if (!node.seemsActive()) {
      return Optional.of("node " + nodeId + " is " + node.state().message());
    }
    int outOfSync = before.newlyOutOfSync(table, snapshot.knownReassignments(), nodeId).count();
    if (outOfSync > 0) {
      String count = PlannerMessageFormat.count(outOfSync, "partition");
      return Optional.of("node " + nodeId + " has left the ISR of " + count);
    }
    if (!node.followers().awaitedIds().isEmpty()) {
      return Optional.of("node " + nodeId + " was changed, and " + node.followers().describe());
    }
    return Optional.empty();
  }

  /**
   * Describes the nodes that may stay down, the offline log directories and the unavailable
   * partitions, whatever their cause.
   */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>(ReadinessCheck.of(cluster).warnings());
    for (NodeAssessment node : cluster.nodes()) {
      for (String dir : node.server().knownOfflineLogDirs()) {
        warnings.add("log directory " + dir + " of node " + node.nodeId() + " is offline");
      }
    }
    warnings.addAll(describeUnavailable(ClusterHealth.PERFECT, _ -> true));
    return warnings;
  }

  private List<String> describeUnavailable(
      ClusterHealth tolerated, Predicate<PartitionCursor> isRelevant) {
    PartitionTable table = snapshot.knownPartitions();
    PartitionSet offline =
        tolerated.offline().findNew(table, PartitionCursor::isOffline, isRelevant);
    Predicate<PartitionCursor> online = isRelevant.and(partition -> !partition.isOffline());
    PartitionSet readable =
        tolerated.underMinIsr().findNew(table, PartitionCursor::isUnderMinIsr, online);
    List<String> problems = new ArrayList<>();
    if (!offline.isEmpty()) {
      problems.add("no leader for " + offline.describe());
    }
    if (!readable.isEmpty()) {
      problems.add("fewer in-sync replicas than min.insync.replicas for " + readable.describe());
    }
    return problems;
  }
}
