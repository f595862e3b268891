package dev.sluice.planner;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * All remaining steps of a roll, assuming that nothing else changes in the cluster.
 *
 * @param next the current decision, which may be a halt even if there are steps
 * @param steps the steps in execution order
 * @param estimate the estimated duration of all steps
 * @param blocked the nodes that require an action but are in no step
 */
public record RollPlan(
    RollDecision next, List<Step> steps, Duration estimate, List<BlockedNode> blocked) {

  public RollPlan {
    steps = List.copyOf(steps);
    blocked = List.copyOf(blocked);
  }

  /**
   * A batch of actions that run concurrently.
   *
   * @param estimate the estimated time until all target nodes are ready
   * @param limiting the nodes that could not join, fewest conflicts first; empty if the batch is
   *     full or no nodes remain
   */
  public record Step(
      RollStage stage,
      SortedMap<Integer, RequiredAction> targets,
      Duration estimate,
      List<Limiting> limiting) {
    public Step {
      targets = Collections.unmodifiableSortedMap(new TreeMap<>(targets));
      limiting = List.copyOf(limiting);
    }
  }

  /**
   * A node that cannot join a batch, and the partitions that prevent it.
   *
   * @param topics a sample of the conflicting partitions
   * @param partitions the total number of conflicting partitions
   */
  public record Limiting(int server, SortedMap<String, List<Integer>> topics, int partitions) {
    public Limiting {
      topics = Collections.unmodifiableSortedMap(new TreeMap<>(topics));
    }

    public String sentence() {
      return "server %d cannot join because of %s: %s"
          .formatted(
              server,
              PlanFormat.count(partitions, "partition"),
              topics.entrySet().stream()
                  .map(each -> each.getKey() + " " + PlanFormat.set(each.getValue()))
                  .collect(Collectors.joining(", ")));
    }
  }
}
