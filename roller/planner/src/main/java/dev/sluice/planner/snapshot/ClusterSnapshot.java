package dev.sluice.planner.snapshot;

import dev.sluice.planner.config.ConfigChange;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The observed state of a cluster.
 *
 * @param now the time of the decision
 * @param nodes the node statuses by node ID
 * @param quorum the metadata quorum
 * @param partitions the partitions of all topics; missing unless the decision needs them
 * @param reassignments the reassignments in progress
 * @param concurrentRoll the name of another tool or operator that is restarting nodes
 * @param missingAcls missing cluster ACLs that make observations fail, so that retrying is futile
 * @param permanentErrors authentication, authorization and version errors that have persisted
 * @param estimatedChanges by node ID, the destructive changes in the desired file of a node whose
 *     configuration cannot be read, relative to its running peers
 * @param unmanagedNodes by node ID, why a member of the cluster is not among the nodes
 */
public record ClusterSnapshot(
    Instant now,
    SortedMap<Integer, NodeStatus> nodes,
    Observed<QuorumStatus> quorum,
    Observed<PartitionTable> partitions,
    Observed<Reassignments> reassignments,
    Optional<String> concurrentRoll,
    List<String> missingAcls,
    List<String> permanentErrors,
    Map<Integer, List<ConfigChange>> estimatedChanges,
    Map<Integer, String> unmanagedNodes) {

  public ClusterSnapshot(
      Instant now,
      SortedMap<Integer, NodeStatus> nodes,
      Observed<QuorumStatus> quorum,
      Observed<PartitionTable> partitions,
      Observed<Reassignments> reassignments,
      Optional<String> concurrentRoll) {
    this(
        now,
        nodes,
        quorum,
        partitions,
        reassignments,
        concurrentRoll,
        List.of(),
        List.of(),
        Map.of(),
        Map.of());
  }

  public ClusterSnapshot {
    Objects.requireNonNull(now, "now");
    Objects.requireNonNull(quorum, "quorum");
    Objects.requireNonNull(partitions, "partitions");
    Objects.requireNonNull(reassignments, "reassignments");
    Objects.requireNonNull(concurrentRoll, "concurrentRoll");
    missingAcls = List.copyOf(missingAcls);
    permanentErrors = List.copyOf(permanentErrors);
    estimatedChanges = Map.copyOf(estimatedChanges);
    unmanagedNodes = Collections.unmodifiableMap(new TreeMap<>(unmanagedNodes));
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
    nodes.forEach(
        (id, node) -> {
          if (id != node.id()) {
            throw new IllegalArgumentException(
                "Status of node " + node.id() + " is stored under node ID " + id);
          }
        });
  }

  /** Returns a copy in which observations made before the cutoff are missing. */
  public ClusterSnapshot expireBefore(Instant cutoff) {
    SortedMap<Integer, NodeStatus> freshNodes = new TreeMap<>();
    nodes.forEach((id, node) -> freshNodes.put(id, node.expireBefore(cutoff)));
    return new ClusterSnapshot(
        now,
        freshNodes,
        quorum.expireBefore(cutoff),
        partitions.expireBefore(cutoff),
        reassignments.expireBefore(cutoff),
        concurrentRoll,
        missingAcls,
        permanentErrors,
        estimatedChanges,
        unmanagedNodes);
  }

  public ClusterSnapshot withPartitions(Observed<PartitionTable> newPartitions) {
    return new ClusterSnapshot(
        now,
        nodes,
        quorum,
        newPartitions,
        reassignments,
        concurrentRoll,
        missingAcls,
        permanentErrors,
        estimatedChanges,
        unmanagedNodes);
  }

  public ClusterSnapshot withUnmanagedNodes(Map<Integer, String> reasons) {
    return new ClusterSnapshot(
        now,
        nodes,
        quorum,
        partitions,
        reassignments,
        concurrentRoll,
        missingAcls,
        permanentErrors,
        estimatedChanges,
        reasons);
  }
}
