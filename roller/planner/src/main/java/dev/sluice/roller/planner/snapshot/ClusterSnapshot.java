// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import dev.sluice.roller.planner.snapshot.Observed.Known;
import java.time.Instant;
import java.util.Collections;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The observed state of a cluster.
 *
 * @param now the time of the decision
 * @param nodes the node statuses by node ID
 * @param partitions the partitions of all topics, which are read after the nodes have been probed
 */
public record ClusterSnapshot(
    Instant now,
    SortedMap<Integer, NodeStatus> nodes,
    Observed<QuorumStatus> quorum,
    Observed<PartitionTable> partitions,
    Observed<Reassignments> reassignments,
    Obstacles obstacles) {
  /**
   * Creates a snapshot.
   *
   * @throws IllegalArgumentException if a node's status is stored under another ID
   */
  public ClusterSnapshot {
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
    nodes.forEach(
        (id, node) -> {
          if (id != node.id()) {
            throw new IllegalArgumentException(
                "Status of node " + node.id() + " is stored under node ID " + id);
          }
        });
  }

  /** Returns the status of a node that is known to be in the snapshot. */
  public NodeStatus node(int nodeId) {
    return Objects.requireNonNull(nodes.get(nodeId));
  }

  /** Returns whether the quorum is known to have a leader, without which no ISR can change. */
  public boolean hasActiveController() {
    return quorum instanceof Known<QuorumStatus>(var status, _) && status.leader().isPresent();
  }

  /** Returns the partitions, or none if they could not be described. */
  public PartitionTable knownPartitions() {
    return partitions.toOptional().orElse(PartitionTable.EMPTY);
  }

  /** Returns the reassignments, or none if they could not be listed. */
  public Reassignments knownReassignments() {
    return reassignments.toOptional().orElse(Reassignments.NONE);
  }

  /** Returns whether the node is in the snapshot, and Kafka shows that it serves. */
  public boolean servesRequests(int nodeId) {
    return nodes.containsKey(nodeId) && node(nodeId).servesRequests();
  }

  /** Returns whether the node serves, and has no log directory that is known to be offline. */
  public boolean servesAllItsLogs(int nodeId) {
    return servesRequests(nodeId) && node(nodeId).server().knownOfflineLogDirs().isEmpty();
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
        obstacles);
  }

  public ClusterSnapshot withPartitions(Observed<PartitionTable> newPartitions) {
    return new ClusterSnapshot(now, nodes, quorum, newPartitions, reassignments, obstacles);
  }

  public ClusterSnapshot withPause(Pause pause) {
    return withObstacles(obstacles.withPause(pause));
  }

  public ClusterSnapshot withObstacles(Obstacles newObstacles) {
    return new ClusterSnapshot(now, nodes, quorum, partitions, reassignments, newObstacles);
  }
}
