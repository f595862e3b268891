// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.snapshot.AccessReport;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.simulation.Mutant;
import dev.sluice.simulation.roll.PlannerUnderTest.Input;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the simulation detects a planner that overlooks each kind of control. */
@Tag("integration")
class SharedFaultSimulationTest {

  private static final int SEED_COUNT = 2_000;

  static Stream<Mutant<PlannerUnderTest>> mutants() {
    return Stream.of(
        mutant(
            "has no control for its own login",
            (_, checks) ->
                checks.withAccess(
                    new AccessReport(Optional.empty(), checks.access().canaries(), Set.of()))),
        mutant(
            "has no control for the canary's login",
            (_, checks) ->
                checks.withAccess(new AccessReport(checks.access().sluice(), Map.of(), Set.of()))),
        mutant("has no control for a follower", SharedFaultSimulationTest::withoutLagOfControls));
  }

  @ParameterizedTest
  @MethodSource("mutants")
  void shouldDetectBlameWithoutControl(Mutant<PlannerUnderTest> mutant) {
    mutant.assertDetected(
        SEED_COUNT,
        index -> {
          long seedWithGoodChange = 10 * index + 1;
          new RollSimulation(seedWithGoodChange, RollSimulation.Command.RUN, mutant.logic()).run();
        });
  }

  private static NodeChecks withoutLagOfControls(Input input, NodeChecks checks) {
    var followerLag = new HashMap<>(checks.followerLag());
    followerLag.keySet().removeIf(id -> input.history().forNode(id).change().pending().isEmpty());
    return new NodeChecks(
            checks.listeners(),
            checks.canaries(),
            checks.hook(),
            checks.storage(),
            checks.shutdown(),
            checks.lag(),
            followerLag,
            checks.coordinatorsLoaded())
        .withAccess(checks.access());
  }

  private static Mutant<PlannerUnderTest> mutant(
      String name, BiFunction<Input, NodeChecks, NodeChecks> mutation) {
    PlannerUnderTest planner =
        input -> {
          ClusterSnapshot actual = input.snapshot();
          SortedMap<Integer, NodeStatus> nodes = new TreeMap<>(actual.nodes());
          nodes.replaceAll((_, node) -> node.withChecks(mutation.apply(input, node.checks())));
          var snapshot =
              new ClusterSnapshot(
                  actual.now(),
                  nodes,
                  actual.quorum(),
                  actual.partitions(),
                  actual.reassignments(),
                  actual.obstacles());
          return new Input(snapshot, input.history(), input.policy());
        };
    return new Mutant<>(name, RollInvariant.NO_BLAME_FOR_OTHER_NODES_TROUBLE, planner);
  }
}
