package dev.sluice.planner;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/** Rolls a {@link SimCluster} in virtual time and records the decisions. */
final class Roll {

  private static final int LOOKS_MAX = 2_000;

  final List<List<Integer>> batches = new ArrayList<>();
  final List<List<Integer>> changes = new ArrayList<>();
  final List<RollDecision.Act> acts = new ArrayList<>();
  final List<RollDecision> plans = new ArrayList<>();
  final SimCluster cluster;
  RollHistory memory;

  private Roll(SimCluster cluster, RollHistory memory) {
    this.cluster = cluster;
    this.memory = memory;
  }

  static Roll of(SimCluster cluster, RollPolicy policy) {
    return of(cluster, policy, RollHistory.EMPTY, (_, _) -> {});
  }

  static Roll of(SimCluster cluster) {
    return of(cluster, RollPolicy.DEFAULT);
  }

  /**
   * Runs the roll until it completes or halts.
   *
   * @param meanwhile called after each decision, before it is executed
   */
  static Roll of(
      SimCluster cluster,
      RollPolicy policy,
      RollHistory memory,
      BiConsumer<SimCluster, RollDecision> meanwhile) {
    Roll roll = new Roll(cluster, memory);
    for (int look = 0; look < LOOKS_MAX; look++) {
      RollDecision plan = Planner.next(cluster.view(), roll.memory, policy);
      roll.plans.add(plan);
      roll.memory = roll.memory.after(plan);
      meanwhile.accept(cluster, plan);
      switch (plan) {
        case RollDecision.Act act -> {
          roll.acts.add(act);
          (act.stage() == RollStage.RECONFIGURE ? roll.changes : roll.batches)
              .add(List.copyOf(act.targets().keySet()));
          cluster.perform(act);
        }
        case RollDecision.Hold _ -> {}
        case RollDecision.Done _, RollDecision.Halt _ -> {
          return roll;
        }
      }
      cluster.after(Duration.ofSeconds(6));
    }
    throw new AssertionError(
        "the roll did not end; its last plan: " + roll.plans.getLast().sentence());
  }

  RollDecision last() {
    return plans.getLast();
  }

  /** Returns the IDs of the restarted nodes, ordered by batch and then by ID. */
  List<Integer> order() {
    return batches.stream().flatMap(List::stream).toList();
  }

  boolean done() {
    return last() instanceof RollDecision.Done;
  }

  HaltReason halt() {
    return last() instanceof RollDecision.Halt(_, _, HaltReason why)
        ? why
        : new HaltReason.NothingMoved(Duration.ZERO, List.of());
  }

  String said() {
    return last().sentence();
  }
}
