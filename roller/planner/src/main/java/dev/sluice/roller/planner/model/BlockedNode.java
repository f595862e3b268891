// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;

/** A node and the reason why its required action is blocked. */
public record BlockedNode(int nodeId, BlockReason reason) {

  public String message() {
    return summarize(List.of(this));
  }

  /** Returns the nodes that the given rule blocks. */
  public static List<BlockedNode> filter(SafetyRule rule, List<BlockedNode> blockedNodes) {
    return blockedNodes.stream().filter(node -> node.reason.rule() == rule).toList();
  }

  /** Gives each cause once, however many nodes and partitions it affects. */
  public static String summarize(List<BlockedNode> blockedNodes) {
    return summarize(blockedNodes, blockedNodes);
  }

  /**
   * Like {@link #summarize(List)}, but gives only the state of the nodes that the partitions are
   * waiting for. Returns empty if that leaves nothing to say.
   */
  public static Optional<String> summarizeWithoutPartitions(List<BlockedNode> blockedNodes) {
    List<BlockedNode> described =
        blockedNodes.stream().filter(node -> node.reason.examples().isEmpty()).toList();
    String summary = summarize(blockedNodes, described);
    return summary.isEmpty() ? Optional.empty() : Optional.of(summary);
  }

  private static String summarize(List<BlockedNode> blockedNodes, List<BlockedNode> described) {
    Map<String, List<BlockedNode>> byCause = new LinkedHashMap<>();
    for (BlockedNode node : described) {
      byCause.computeIfAbsent(node.cause(), _ -> new ArrayList<>()).add(node);
    }
    List<PartitionIsrStatus> partitions = new ArrayList<>();
    blockedNodes.forEach(node -> partitions.addAll(node.reason.examples()));
    SortedMap<Integer, String> unavailable = PartitionIsrStatus.describeUnavailable(partitions);
    for (BlockedNode node : blockedNodes) {
      if (node.reason instanceof BlockReason.UnsafeState) {
        unavailable.remove(node.nodeId); // The node's own clause gives its state.
      }
    }
    List<String> clauses = new ArrayList<>();
    byCause.values().forEach(group -> clauses.add(describeGroup(group)));
    clauses.addAll(unavailable.values());
    return String.join("; ", clauses);
  }

  /** Returns whether one rule blocks both nodes because their partitions lack the same replicas. */
  public boolean awaitsSameReplicasAs(BlockedNode other) {
    Set<Integer> missingIds = missingReplicaIds();
    if (missingIds.isEmpty()) {
      return false;
    }
    return reason.rule() == other.reason.rule() && missingIds.equals(other.missingReplicaIds());
  }

  private Set<Integer> missingReplicaIds() {
    return PartitionIsrStatus.describeUnavailable(reason.examples()).keySet();
  }

  /** Brokers that one rule blocks for different partitions count as having the same cause. */
  private String cause() {
    boolean namesPartitions =
        !reason.examples().isEmpty() || reason instanceof BlockReason.ReassignmentInProgress;
    return namesPartitions ? reason.rule().name() : reason.message();
  }

  private static String describeGroup(List<BlockedNode> group) {
    BlockedNode first = group.getFirst();
    String clause = "node " + first.nodeId + " " + first.reason.message();
    Set<Integer> otherIds = new TreeSet<>();
    group.forEach(node -> otherIds.add(node.nodeId));
    otherIds.remove(first.nodeId);
    if (otherIds.isEmpty()) {
      return clause;
    }
    return clause + " (likewise " + PlannerMessageFormat.nodes(otherIds) + ")";
  }

  static String formatSuffix(List<BlockedNode> blockedNodes) {
    return blockedNodes.isEmpty() ? "" : ": " + summarize(blockedNodes);
  }
}
