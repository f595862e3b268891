// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.planner.model.AvailabilityWarning;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.Outage;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.simulation.SeedRunner;
import dev.sluice.simulation.roll.RollSimulation.Command;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the planner in seeded simulations with fault injection. */
class RollSimulationTest {

  private static final long DEFAULT_SEED_COUNT = 50;
  private static final long FIRST_SEED_COUNT = DEFAULT_SEED_COUNT / 10;
  private static final long ACCEPTANCE_SEED_COUNT = 10_000;

  /**
   * States and reasons that need options which this simulation lacks. Failed rechecks are counted
   * as dropped decisions instead. The reasons about shared hosts are left to {@link
   * HostSimulationTest} and the planner's unit tests. Only {@link EvictionSimulation} has pods, and
   * its mutation {@code ROLL_IGNORES_CORDONS} fails without the wait for Kubernetes. Only scripts
   * and drains are held by a roll, and their mutants fail without that.
   */
  private static final Set<Class<?>> EXCLUDED_FROM_COVERAGE =
      Set.of(
          BlockReason.HeldByRoll.class,
          BlockReason.HostUnknown.class,
          BlockReason.OnlyCopy.class,
          BlockReason.SharedHost.class,
          BlockReason.Skipped.class,
          BlockReason.StaleDecision.class,
          BlockReason.UncheckedPod.class,
          BlockReason.UnsafeBatch.class,
          BlockReason.WaitsForKubernetes.class);

  private static SeedRunner<RollSimulation> runner(Command command) {
    return new SeedRunner<>(seed -> new RollSimulation(seed, command, PlannerUnderTest.REAL));
  }

  @Test
  @Tag("acceptance")
  void shouldPreserveInvariantsAndCoverAllOutcomes() {
    Set<String> covered = new ConcurrentSkipListSet<>();
    var recordingRunner =
        new SeedRunner<>(
            seed ->
                new RollSimulation(
                    seed,
                    Command.RUN,
                    PlannerUnderTest.REAL,
                    decision -> recordCoverage(decision, covered)));
    SeedRunner.acceptanceSeeds(ACCEPTANCE_SEED_COUNT)
        .mapToObj(recordingRunner::run)
        .forEach(
            simulation -> {
              if (simulation.droppedDecisions() > 0) {
                covered.add("dropped");
              }
            });
    assertThat(covered).containsAll(expectedCoverage()).contains("dropped");
  }

  @Test
  @Tag("acceptance")
  void shouldPreserveInvariantsWhileServing() {
    runner(Command.SERVE).runAll(SeedRunner.acceptanceSeeds(ACCEPTANCE_SEED_COUNT));
  }

  @ParameterizedTest
  @EnumSource
  void shouldPreserveInvariantsForFirstSeeds(Command command) {
    runner(command).runAll(LongStream.range(0, FIRST_SEED_COUNT));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("integration")
  void shouldPreserveInvariantsForMoreSeeds(Command command) {
    runner(command).runAll(LongStream.range(FIRST_SEED_COUNT, DEFAULT_SEED_COUNT));
  }

  @Test
  @Tag("integration")
  void shouldPreserveInvariantsIfRollerOrLeaderDiesBetweenSlices() {
    var runner = runner(Command.RUN);

    assertThat(
            LongStream.range(0, 300)
                .filter(RollSimulation::hasSlices)
                .mapToObj(runner::run)
                .flatMap(simulation -> simulation.faultsBetweenSlices().stream()))
        .contains("roller", "leader");
  }

  @ParameterizedTest
  @EnumSource
  @Tag("integration")
  void shouldPassRegressionSeeds(Command command) throws IOException {
    runner(command).runRegressionSeeds("roll");
  }

  @ParameterizedTest
  @EnumSource
  @Tag("integration")
  void shouldGiveSameTraceForSameSeed(Command command) {
    runner(command).assertRepeatable(LongStream.range(0, 5));
  }

  private static void recordCoverage(RollDecision decision, Set<String> covered) {
    covered.add(decision.getClass().getSimpleName());
    for (NodeAssessment node : decision.nodes()) {
      covered.add(node.state().getClass().getSimpleName());
      covered.add(node.requiredAction().getClass().getSimpleName());
      covered.add(node.change().getClass().getSimpleName());
      if (node.isSoaking()) {
        covered.add("soaking");
      }
      if (node.state() instanceof NodeState.Recovering recovering
          && recovering.stalledFor().isPresent()) {
        covered.add("stalled");
      }
    }
    switch (decision) {
      case RollDecision.Execute action -> {
        covered.add(action.stage().name());
        action.warnings().forEach(warning -> covered.add(warning.getClass().getSimpleName()));
        action.outages().forEach(outage -> covered.add(outage.type().name()));
        recordCoverage(action.blocked(), covered);
        if (action.targets().size() > 1) {
          covered.add(action.stage() + " together");
        }
        action
            .targets()
            .values()
            .forEach(requiredAction -> recordRestartReasons(requiredAction, covered));
      }
      case RollDecision.Wait wait -> {
        covered.add(wait.reason().getClass().getSimpleName());
        if (wait.reason() instanceof WaitReason.AllBlocked(List<BlockedNode> blocked)) {
          recordCoverage(blocked, covered);
        }
      }
      case RollDecision.Halt halt -> {
        covered.add(halt.reason().getClass().getSimpleName());
        if (halt.message().contains(DesiredConfig.VOTERS_KEY)) {
          // The planner halts for this reason instead of reporting the node as blocked.
          covered.add(BlockReason.UnsafeVoterChange.class.getSimpleName());
        }
        if (halt.reason() instanceof HaltReason.RestartFailed failed) {
          covered.add(failed.type().name());
        }
        if (halt.reason() instanceof HaltReason.Incidents(List<Incident> incidents)) {
          incidents.forEach(incident -> covered.add("incident " + incident.type()));
        }
      }
      case RollDecision.Done _ -> {}
    }
  }

  private static void recordCoverage(List<BlockedNode> blocked, Set<String> covered) {
    blocked.forEach(node -> covered.add(node.reason().getClass().getSimpleName()));
  }

  private static void recordRestartReasons(RequiredAction requiredAction, Set<String> covered) {
    if (requiredAction instanceof RequiredAction.Restart(List<RestartReason> reasons)) {
      reasons.forEach(reason -> covered.add(reason.getClass().getSimpleName()));
    }
  }

  /** Returns every outcome that the simulation must reach. */
  private static List<String> expectedCoverage() {
    List<String> expected = new ArrayList<>();
    Stream.of(
            NodeState.class,
            NodeChange.class,
            RequiredAction.class,
            AvailabilityWarning.class,
            BlockReason.class)
        .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
        .filter(type -> !EXCLUDED_FROM_COVERAGE.contains(type))
        .forEach(type -> expected.add(type.getSimpleName()));
    Stream.of(Outage.Type.values()).forEach(type -> expected.add(type.name()));
    Stream.of(Incident.Type.values())
        .filter(type -> type != Incident.Type.NODE_DOWN) // It halts no roll.
        .forEach(type -> expected.add("incident " + type));
    Stream.of(RollStage.values()).forEach(stage -> expected.add(stage.name()));
    expected.add(Failure.Type.STORAGE_LOST.name());
    expected.addAll(
        List.of(
            HaltReason.RestartFailed.class.getSimpleName(),
            HaltReason.Incidents.class.getSimpleName(),
            HaltReason.CheckFailsBeforeChange.class.getSimpleName(),
            HaltReason.MissingAcls.class.getSimpleName(),
            HaltReason.PermanentErrors.class.getSimpleName(),
            HaltReason.UnmanagedNodes.class.getSimpleName(),
            HaltReason.RestartLoop.class.getSimpleName(),
            HaltReason.ConfigRejected.class.getSimpleName(),
            HaltReason.TooManyReconfigurations.class.getSimpleName(),
            HaltReason.TooManyRestarts.class.getSimpleName(),
            HaltReason.UpToDateNodeDown.class.getSimpleName(),
            WaitReason.RestartInProgress.class.getSimpleName(),
            WaitReason.AllBlocked.class.getSimpleName(),
            RestartReason.RevisionChanged.class.getSimpleName(),
            WaitReason.ConcurrentRoll.class.getSimpleName(),
            WaitReason.ClusterDegraded.class.getSimpleName(),
            RestartReason.Requested.class.getSimpleName(),
            RestartReason.Repair.class.getSimpleName(),
            RestartReason.NotServing.class.getSimpleName(),
            RestartReason.ReconfigurationFailed.class.getSimpleName(),
            "soaking",
            "BROKER together",
            "NOT_RUNNING together"));
    return expected;
  }
}
