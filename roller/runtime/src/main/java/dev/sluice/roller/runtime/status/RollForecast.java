// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.status;

import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.RollState;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.runtime.status.RollReport.Batch;
import dev.sluice.roller.runtime.status.RollReport.NodeAction;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The rest of a roll, timed by the batches that have completed so far.
 *
 * <p>A batch is expected to take the mean time of the completed ones. Brokers and dedicated
 * controllers are measured separately, because a controller has no partitions to catch up on and
 * says little about a broker. So are config updates, which take at least {@code minReadyTime}.
 * Waits, such as for a blocked node or a hook, are not predicted.
 *
 * @param batchInProgress whether the last batch of the report is still running
 * @param steps the batches that have not started
 * @param blocked the nodes that require an action but are in no batch
 * @param timeLeft empty if nothing remains, the roll has halted, or no comparable batch has
 *     completed yet
 */
public record RollForecast(
    boolean batchInProgress,
    List<RollPlan.Step> steps,
    List<BlockedNode> blocked,
    Optional<Duration> timeLeft) {

  public RollForecast {
    steps = List.copyOf(steps);
    blocked = List.copyOf(blocked);
  }

  /** Computes the forecast at the time of the decision. This is a pure function. */
  public static RollForecast of(RollDecision decision, RollReport report, RollPlan plan) {
    Optional<Batch> current = currentBatch(decision, report);
    // The plan may predate the start of the current batch, and so still list that batch's nodes.
    Set<Integer> startedIds = new HashSet<>(current.map(RollForecast::nodeIds).orElse(List.of()));
    if (decision instanceof RollDecision.Wait(_, _, WaitReason.RestartInProgress(var nodes))) {
      nodes.forEach(node -> startedIds.add(node.nodeId()));
    }
    List<RollPlan.Step> steps = stepsWithout(startedIds, plan);

    Set<Integer> scheduledIds = new HashSet<>(startedIds);
    steps.forEach(step -> scheduledIds.addAll(step.targets().keySet()));
    List<BlockedNode> blocked =
        plan.blocked().stream().filter(node -> !scheduledIds.contains(node.nodeId())).toList();

    Optional<Duration> timeLeft = Optional.empty();
    if (!(decision instanceof RollDecision.Halt)) {
      var times = new BatchTimes(decision.nodes(), report.batches());
      timeLeft = estimateTimeLeft(times, current, steps, blocked, decision.time());
    }
    return new RollForecast(current.isPresent(), steps, blocked, timeLeft);
  }

  private static List<RollPlan.Step> stepsWithout(Set<Integer> nodeIds, RollPlan plan) {
    List<RollPlan.Step> steps = new ArrayList<>();
    for (RollPlan.Step step : plan.steps()) {
      var targets = new TreeMap<>(step.targets());
      targets.keySet().removeAll(nodeIds);
      if (!targets.isEmpty()) {
        steps.add(new RollPlan.Step(step.stage(), targets, step.conflicts(), step.outages()));
      }
    }
    return steps;
  }

  /** Adds up the rest of the current batch, the planned batches and the blocked nodes. */
  private static Optional<Duration> estimateTimeLeft(
      BatchTimes times,
      Optional<Batch> current,
      List<RollPlan.Step> steps,
      List<BlockedNode> blocked,
      Instant now) {
    List<Optional<Duration>> estimates = new ArrayList<>();
    if (current.isPresent()) {
      Duration elapsed = Duration.between(current.get().startedAt(), now);
      Optional<Duration> expected = times.perBatch(current.get().stage(), nodeIds(current.get()));
      estimates.add(expected.map(mean -> remainder(mean, elapsed)));
    }
    for (RollPlan.Step step : steps) {
      estimates.add(times.perBatch(step.stage(), step.targets().keySet()));
    }
    Set<Integer> waitingIds = new HashSet<>();
    for (BlockedNode node : blocked) {
      if (!(node.reason() instanceof BlockReason.Skipped)) {
        waitingIds.add(node.nodeId());
      }
    }
    waitingIds.forEach(nodeId -> estimates.add(times.perNode(nodeId)));
    return sum(estimates);
  }

  /** Returns the report's last batch if that batch is still running. */
  private static Optional<Batch> currentBatch(RollDecision decision, RollReport report) {
    if (report.batches().isEmpty()
        || !(RollState.of(decision) instanceof RollState.Rolling(var rollingIds))) {
      return Optional.empty();
    }
    var last = report.batches().getLast();
    boolean running;
    if (decision instanceof RollDecision.Execute) {
      // The planner has chosen a batch, but the report lists that batch only once it has started.
      running = last.startedAt().equals(decision.time());
    } else {
      running = !Collections.disjoint(rollingIds, nodeIds(last));
    }
    return running ? Optional.of(last) : Optional.empty();
  }

  private static List<Integer> nodeIds(Batch batch) {
    return batch.actions().stream().map(NodeAction::nodeId).toList();
  }

  private static Duration remainder(Duration expected, Duration elapsed) {
    return elapsed.compareTo(expected) < 0 ? expected.minus(elapsed) : Duration.ZERO;
  }

  /** Returns the sum, or empty if there are no parts or one of them is unknown. */
  private static Optional<Duration> sum(List<Optional<Duration>> parts) {
    if (parts.stream().anyMatch(Optional::isEmpty)) {
      return Optional.empty();
    }
    return parts.stream().flatMap(Optional::stream).reduce(Duration::plus);
  }

  /** The durations of the completed batches. */
  private static final class BatchTimes {

    private final Set<Integer> controllerIds;
    private final List<Batch> restarts = new ArrayList<>();
    private final List<Batch> updates = new ArrayList<>();

    BatchTimes(List<NodeAssessment> nodes, List<Batch> batches) {
      controllerIds =
          nodes.stream()
              .filter(node -> !node.isBroker())
              .map(NodeAssessment::nodeId)
              .collect(Collectors.toSet());
      for (Batch batch : batches) {
        if (batch.duration().isEmpty()) {
          continue;
        }
        if (batch.stage() == RollStage.RECONFIGURE) {
          updates.add(batch);
        } else {
          restarts.add(batch);
        }
      }
    }

    Optional<Duration> perBatch(RollStage stage, Collection<Integer> nodeIds) {
      var samples = stage == RollStage.RECONFIGURE ? updates : comparableTo(nodeIds);
      return total(samples).map(total -> total.dividedBy(samples.size()));
    }

    /** A blocked node has no batch yet, so it is assumed to join one of the usual size. */
    Optional<Duration> perNode(int nodeId) {
      var samples = comparableTo(List.of(nodeId));
      int nodeCount = samples.stream().mapToInt(batch -> batch.actions().size()).sum();
      return total(samples).map(total -> total.dividedBy(nodeCount));
    }

    private List<Batch> comparableTo(Collection<Integer> nodeIds) {
      boolean controllers = controllerIds.containsAll(nodeIds);
      return restarts.stream()
          .filter(batch -> controllerIds.containsAll(nodeIds(batch)) == controllers)
          .toList();
    }

    private static Optional<Duration> total(List<Batch> batches) {
      return sum(batches.stream().map(Batch::duration).toList());
    }
  }
}
