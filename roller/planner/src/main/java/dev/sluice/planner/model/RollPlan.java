package dev.sluice.planner.model;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * All remaining steps of a roll, assuming that nothing else changes in the cluster.
 *
 * @param nextDecision the current decision, which may be a halt even if there are steps
 * @param steps the steps in execution order
 * @param estimatedDuration the estimated duration of all steps
 * @param blocked the nodes that require an action but are in no step
 */
public record RollPlan(
    RollDecision nextDecision,
    List<Step> steps,
    Duration estimatedDuration,
    List<BlockedNode> blocked) {

  public RollPlan {
    steps = List.copyOf(steps);
    blocked = List.copyOf(blocked);
  }

  /**
   * A batch of actions that run concurrently.
   *
   * @param estimatedDuration the estimated time until all target nodes are ready
   * @param conflicts the nodes that could not join, fewest conflicts first; empty if the batch is
   *     full or no nodes remain
   */
  public record Step(
      RollStage stage,
      SortedMap<Integer, RequiredAction> targets,
      Duration estimatedDuration,
      List<BatchConflict> conflicts) {
    public Step {
      targets = Collections.unmodifiableSortedMap(new TreeMap<>(targets));
      conflicts = List.copyOf(conflicts);
    }
  }

  /**
   * A node that cannot join a batch, and the partitions that prevent it.
   *
   * @param partitionsByTopic a sample of the conflicting partitions
   * @param partitionCount the total number of conflicting partitions
   */
  public record BatchConflict(
      int nodeId, SortedMap<String, List<Integer>> partitionsByTopic, int partitionCount) {
    public BatchConflict {
      partitionsByTopic = Collections.unmodifiableSortedMap(new TreeMap<>(partitionsByTopic));
    }

    public String message() {
      return "node %d cannot join this batch because of %s: %s"
          .formatted(
              nodeId,
              PlannerMessageFormat.count(partitionCount, "partition"),
              partitionsByTopic.entrySet().stream()
                  .map(entry -> entry.getKey() + " " + PlannerMessageFormat.set(entry.getValue()))
                  .collect(Collectors.joining(", ")));
    }
  }
}
