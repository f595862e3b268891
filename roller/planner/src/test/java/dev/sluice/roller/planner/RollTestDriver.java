// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Rolls a {@link MockCluster} in virtual time and records the decisions. */
final class RollTestDriver {

  static final Duration POLL_INTERVAL = Duration.ofSeconds(6);

  private static final int MAX_DECISIONS = 2_000;

  final List<List<Integer>> batches = new ArrayList<>();
  final List<List<Integer>> reconfigurations = new ArrayList<>();
  final List<RollDecision.Execute> actions = new ArrayList<>();
  final List<RollDecision> decisions = new ArrayList<>();
  final List<String> explanations = new ArrayList<>();
  final MockCluster cluster;
  RollHistory history;
  private final RollPolicy policy;

  /** Creates a roll that the test advances with {@link #step} and {@link #finish}. */
  RollTestDriver(MockCluster cluster, RollPolicy policy, RollHistory history) {
    this.cluster = cluster;
    this.policy = policy;
    this.history = history;
    cluster.forgetLag();
  }

  /** Returns a roll that has executed its first batch. */
  static RollTestDriver begin(MockCluster cluster, RollPolicy policy) {
    RollTestDriver roll = new RollTestDriver(cluster, policy, RollHistory.EMPTY);
    assertThat(roll.step()).isInstanceOf(RollDecision.Execute.class);
    return roll;
  }

  static RollTestDriver run(MockCluster cluster, RollPolicy policy) {
    return run(cluster, policy, RollHistory.EMPTY, (_, _) -> {});
  }

  /** Runs the rest of a roll whose first broker has already passed. */
  static RollTestDriver runAfterFirstBroker(MockCluster cluster, RollPolicy policy) {
    return run(cluster, policy, cluster.passFirstBroker(), (_, _) -> {});
  }

  static RollTestDriver run(MockCluster cluster) {
    return run(cluster, RollPolicy.DEFAULT);
  }

  /**
   * Runs the roll until it completes or halts.
   *
   * @param onDecision called after each decision, before it is executed
   */
  static RollTestDriver run(
      MockCluster cluster,
      RollPolicy policy,
      RollHistory history,
      BiConsumer<MockCluster, RollDecision> onDecision) {
    return new RollTestDriver(cluster, policy, history).finish(onDecision);
  }

  /** Returns the next run of this halted roll. */
  RollTestDriver resume() {
    return new RollTestDriver(cluster, policy, history.afterRetry());
  }

  /**
   * Returns the next run of this halted roll, with a waiver for everything that it offers one for.
   */
  RollTestDriver resumeWithWaivers() {
    return new RollTestDriver(
        cluster, policy, history.afterWaivers(history.waivable().keySet()).afterRetry());
  }

  /** Continues until the roll completes or halts. */
  RollTestDriver finish() {
    return finish((_, _) -> {});
  }

  private RollTestDriver finish(BiConsumer<MockCluster, RollDecision> onDecision) {
    for (int i = 0; i < MAX_DECISIONS; i++) {
      RollDecision decision = step(onDecision);
      if (decision instanceof RollDecision.Done || decision instanceof RollDecision.Halt) {
        return this;
      }
    }
    throw new AssertionError("The roll did not finish; last decision: " + lastMessage());
  }

  /** Makes decisions for the given time, none of which may end the roll. */
  RollTestDriver runFor(Duration duration) {
    Instant end = cluster.now.plus(duration);
    while (cluster.now.isBefore(end)) {
      assertThat(step()).isNotInstanceOfAny(RollDecision.Done.class, RollDecision.Halt.class);
    }
    return this;
  }

  /** Makes and executes one decision. */
  RollDecision step() {
    return step((_, _) -> {});
  }

  private RollDecision step(BiConsumer<MockCluster, RollDecision> onDecision) {
    ClusterSnapshot snapshot = cluster.snapshot();
    RollHistory tracked = Planner.track(snapshot, history, policy);
    RollDecision decision = Planner.decide(snapshot, tracked, policy);
    decisions.add(decision);
    Map<Integer, String> reasons = Planner.explain(decision, snapshot, tracked, policy);
    assertThat(reasons.keySet()).containsAll(snapshot.nodes().keySet());
    reasons.forEach((nodeId, reason) -> explanations.add("Node " + nodeId + " " + reason));
    history = tracked.after(decision);
    onDecision.accept(cluster, decision);
    if (decision instanceof RollDecision.Execute action) {
      assertThat(Planner.recheck(action, snapshot, tracked, policy)).isEmpty();
      actions.add(action);
      (action.stage() == RollStage.RECONFIGURE ? reconfigurations : batches)
          .add(List.copyOf(action.targets().keySet()));
      cluster.execute(action);
      for (int id : history.inMaintenance().keySet()) {
        history =
            history.after(id, new NodeEvent.StepEnded(cluster.now, new StepResult.Succeeded()));
      }
    }
    cluster.advanceTime(POLL_INTERVAL);
    return decision;
  }

  /** Returns the history after every step that a snapshot allows. */
  static RollHistory takeSteps(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    return Planner.nextStep(snapshot, history, policy)
        .map(
            step ->
                history
                    .afterObservation(step.observed(), snapshot.now())
                    .after(step.node().nodeId(), step.event()))
        .map(next -> takeSteps(snapshot, next, policy))
        .orElse(history);
  }

  /** Returns the state of a node at the last decision. */
  NodeState stateOf(int nodeId) {
    return lastDecision().nodes().stream()
        .filter(node -> node.nodeId() == nodeId)
        .findFirst()
        .orElseThrow()
        .state();
  }

  /** Returns why the last decision had to wait. */
  WaitReason waitReason() {
    assertThat(lastDecision()).isInstanceOf(RollDecision.Wait.class);
    return ((RollDecision.Wait) lastDecision()).reason();
  }

  /** Returns the rules that blocked all actions at the last decision. */
  List<SafetyRule> blockingRules() {
    assertThat(waitReason()).isInstanceOf(WaitReason.AllBlocked.class);
    return ((WaitReason.AllBlocked) waitReason())
        .blocked().stream().map(node -> node.reason().rule()).toList();
  }

  RollDecision lastDecision() {
    return decisions.getLast();
  }

  /** Returns the IDs of the restarted nodes, ordered by batch and then by ID. */
  List<Integer> restartOrder() {
    return batches.stream().flatMap(List::stream).toList();
  }

  boolean isDone() {
    return lastDecision() instanceof RollDecision.Done;
  }

  HaltReason haltReason() {
    assertThat(lastDecision()).isInstanceOf(RollDecision.Halt.class);
    return ((RollDecision.Halt) lastDecision()).reason();
  }

  List<Remedy> remedies() {
    assertThat(lastDecision()).isInstanceOf(RollDecision.Halt.class);
    return ((RollDecision.Halt) lastDecision()).remedies();
  }

  String lastMessage() {
    return lastDecision().message();
  }
}
