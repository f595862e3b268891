package dev.sluice.planner.model;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;

/** A node and the reason why its required action is blocked. */
public record BlockedNode(int nodeId, BlockReason reason) {

  public String message() {
    return summarize(List.of(this));
  }

  /** Gives each cause once, however many nodes and partitions it affects. */
  public static String summarize(List<BlockedNode> blockedNodes) {
    Map<String, List<BlockedNode>> byCause = new LinkedHashMap<>();
    List<PartitionIsrStatus> partitions = new ArrayList<>();
    for (BlockedNode node : blockedNodes) {
      byCause.computeIfAbsent(node.cause(), _ -> new ArrayList<>()).add(node);
      partitions.addAll(node.reason.examples());
    }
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
