package dev.sluice.planner;

import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/** Rolls a {@link MockCluster} in virtual time and records the decisions. */
final class RollTestDriver {

  private static final int MAX_DECISIONS = 2_000;

  final List<List<Integer>> batches = new ArrayList<>();
  final List<List<Integer>> reconfigurations = new ArrayList<>();
  final List<RollDecision.Execute> actions = new ArrayList<>();
  final List<RollDecision> decisions = new ArrayList<>();
  final MockCluster cluster;
  RollHistory history;

  private RollTestDriver(MockCluster cluster, RollHistory history) {
    this.cluster = cluster;
    this.history = history;
  }

  static RollTestDriver run(MockCluster cluster, RollPolicy policy) {
    return run(cluster, policy, RollHistory.EMPTY, (_, _) -> {});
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
    RollTestDriver roll = new RollTestDriver(cluster, history);
    for (int i = 0; i < MAX_DECISIONS; i++) {
      RollDecision decision = Planner.decide(cluster.snapshot(), roll.history, policy);
      roll.decisions.add(decision);
      roll.history = roll.history.after(decision);
      onDecision.accept(cluster, decision);
      switch (decision) {
        case RollDecision.Execute action -> {
          roll.actions.add(action);
          (action.stage() == RollStage.RECONFIGURE ? roll.reconfigurations : roll.batches)
              .add(List.copyOf(action.targets().keySet()));
          cluster.execute(action);
        }
        case RollDecision.Wait _ -> {}
        case RollDecision.Done _, RollDecision.Halt _ -> {
          return roll;
        }
      }
      cluster.advanceTime(Duration.ofSeconds(6));
    }
    throw new AssertionError(
        "The roll did not finish; last decision: " + roll.decisions.getLast().message());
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
    return lastDecision() instanceof RollDecision.Halt(_, _, HaltReason reason)
        ? reason
        : new HaltReason.BlockedTimeout(Duration.ZERO, List.of());
  }

  String lastMessage() {
    return lastDecision().message();
  }
}
