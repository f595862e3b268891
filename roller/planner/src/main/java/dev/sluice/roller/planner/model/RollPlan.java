// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * All remaining steps of a roll, assuming that nothing else changes in the cluster.
 *
 * @param nextDecision the current decision, which may be a halt even if there are steps
 * @param steps the steps in execution order
 * @param blocked the nodes that require an action but are in no step
 * @param parallelismHint present if only the policy keeps the brokers from needing half the batches
 * @param warnings the nodes that may stay down, the offline log directories and unavailable
 *     partitions that the cluster has now, and the hosts that a hook could take down unchecked
 */
public record RollPlan(
    RollDecision nextDecision,
    List<Step> steps,
    List<BlockedNode> blocked,
    Optional<ParallelismHint> parallelismHint,
    List<String> warnings) {

  public RollPlan {
    steps = List.copyOf(steps);
    blocked = List.copyOf(blocked);
  }

  /**
   * Returns whether the roll would halt now, a changed node fails a check, or a selected node is
   * blocked or unknown.
   */
  public boolean isBlocked() {
    return nextDecision instanceof RollDecision.Halt
        || nextDecision.nodes().stream().anyMatch(node -> node.failedCheck().isPresent())
        || (nextDecision instanceof RollDecision.Wait wait && wait.reason().isBlocked())
        || nextDecision instanceof RollDecision.Wait(_, _, WaitReason.WaitsForKubernetes _)
        || blocked.stream().anyMatch(node -> !(node.reason() instanceof BlockReason.Skipped));
  }

  /**
   * A batch of actions that run concurrently.
   *
   * @param conflicts the nodes that could not join, fewest conflicts first; empty if the batch is
   *     full or no nodes remain
   */
  public record Step(
      RollStage stage,
      SortedMap<Integer, RequiredAction> targets,
      List<BatchConflict> conflicts,
      List<Outage> outages) {
    public Step {
      targets = Collections.unmodifiableSortedMap(new TreeMap<>(targets));
      conflicts = List.copyOf(conflicts);
      outages = List.copyOf(outages);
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

  /** A value of {@code maxParallel} that shortens the roll, and the resulting number of batches. */
  public record ParallelismHint(int maxParallel, int brokerCount, int batchCount) {}
}
