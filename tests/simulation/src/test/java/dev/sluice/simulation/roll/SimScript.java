// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.OtherRoll;
import java.util.List;
import java.util.Set;

/** A script that restarts a node whenever {@code roll check} says yes. */
final class SimScript {
  private final SimKafkaCluster cluster;
  private final SimRoller roller;
  private final RollOutcomeChecker outcomeChecker;
  private final PlannerUnderTest planner;
  private boolean enabled = true;

  SimScript(
      SimKafkaCluster cluster,
      SimRoller roller,
      RollOutcomeChecker outcomeChecker,
      PlannerUnderTest planner) {
    this.cluster = cluster;
    this.roller = roller;
    this.outcomeChecker = outcomeChecker;
    this.planner = planner;
  }

  void start() {
    cluster.time.schedule(
        cluster.random.durationMs(1_000, 30_000),
        () -> {
          if (enabled) {
            restartIfAllowed(cluster.random.oneOf(cluster.nodes));
            start();
          }
        });
  }

  void end() {
    enabled = false;
  }

  private void restartIfAllowed(SimNode node) {
    RollPolicy policy = cluster.faults.policy();
    ClusterSnapshot snapshot =
        new SimObserver(cluster, List.of())
            .withoutCanary()
            .start(RollHistory.EMPTY, policy, /* mayTear= */ false)
            .complete();
    List<OtherRoll> rolls = planner.otherRolls(roller.marks().otherRolls());
    snapshot = snapshot.withObstacles(snapshot.obstacles().withOtherRolls(rolls));
    if (!Planner.checkStop(Set.of(node.id), snapshot, policy).isSafe() || !node.isServing()) {
      return;
    }

    RollInvariant.CHECK_KNOWS_ROLL.require(
        !roller.isRunning(), () -> "approved " + node + " during a roll");
    boolean othersAreVerified =
        cluster.nodes.stream().noneMatch(other -> outcomeChecker.hasUnverifiedChange(other.id));
    RollInvariant.CHECK_KNOWS_ROLL.require(
        othersAreVerified
            || roller.marks().marks().stream().anyMatch(mark -> mark.failedIds().contains(node.id)),
        () -> "approved " + node + " before the roll had verified its change");
    cluster.restartByHand(node);
  }
}
