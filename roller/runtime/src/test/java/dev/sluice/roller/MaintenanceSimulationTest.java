package dev.sluice.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.roller.MaintenanceSimulation.Mutant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MaintenanceSimulationTest {
  private static final long SEED_COUNT = Long.getLong("maintenanceSeeds", 150);
  private static final long SAMPLE_SEED_COUNT = 10;

  @Test
  void shouldHoldInvariantsForSampleOfSeeds() throws Exception {
    runSeeds(SAMPLE_SEED_COUNT, seed -> new MaintenanceSimulation(seed, Mutant.NONE));
    runSeeds(
        SAMPLE_SEED_COUNT, seed -> new MaintenanceSimulation(seed, Mutant.NONE).withRollback());
  }

  @Test
  @Tag("integration")
  void shouldRunEachHookAndStopEachNodeOnceUnlessItNeedsRepair() throws Exception {
    Set<String> covered =
        runSeeds(SEED_COUNT, seed -> new MaintenanceSimulation(seed, Mutant.NONE));

    assertThat(covered)
        .contains("crash before write", "crash after write", "crash during the only command")
        .contains("peer lags", "external restart", "election");
    for (var defect : List.of("OFFLINE_LOG_DIR", "UNREACHABLE_FOR_FOLLOWERS")) {
      assertThat(covered)
          .contains("repair of " + defect, "repair of " + defect + " by one command");
    }
    for (var step :
        EnumSet.complementOf(EnumSet.of(MaintenanceStep.ROLLBACK, MaintenanceStep.AWAIT_READY))) {
      assertThat(covered).contains("crash during " + step, "failure of " + step);
    }
  }

  @Test
  @Tag("integration")
  void shouldRollBackFailedNodesOnceAndRestoreCluster() throws Exception {
    Set<String> covered =
        runSeeds(SEED_COUNT, seed -> new MaintenanceSimulation(seed, Mutant.NONE).withRollback());

    assertThat(covered)
        .contains("finished", "rollback of 1", "rollback of 2", "rollback did not help")
        .contains("crash during ROLLBACK", "failure of ROLLBACK", "crash after restoring")
        .contains("rollback after update", "rollback after failed start")
        .contains("rollback after BROKEN_LISTENER", "rollback after CANNOT_START")
        .contains("rollback after OFFLINE_LOG_DIR", "rollback after UNREACHABLE_FOR_FOLLOWERS");
  }

  @ParameterizedTest
  @Tag("integration")
  @CsvSource({
    "FORGETS_ROLLBACK, another node is changed after a rollback",
    "REPEATS_ROLLBACK_HOOK, second rollback",
    "FORGETS_ORIGINAL_CONFIGS, restored configs"
  })
  void shouldDetectRollbackMutant(Mutant mutant, String invariant) {
    var failures =
        LongStream.range(0, SEED_COUNT)
            .mapToObj(
                seed ->
                    catchThrowable(new MaintenanceSimulation(seed, mutant).withRollback()::run));

    assertThat(failures.anyMatch(failure -> String.valueOf(failure).contains(invariant))).isTrue();
  }

  @ParameterizedTest
  @Tag("integration")
  @CsvSource({
    "STARTS_COMMAND_WITHOUT_JOURNAL_ENTRY, journal entry of the command",
    "FORGETS_COMMAND_OF_EARLIER_ROLLER, concurrent command"
  })
  void shouldDetectMutant(Mutant mutant, String invariant) {
    var failures =
        LongStream.range(0, SEED_COUNT)
            .mapToObj(seed -> catchThrowable(new MaintenanceSimulation(seed, mutant)::run));

    assertThat(failures.anyMatch(failure -> String.valueOf(failure).contains(invariant))).isTrue();
  }

  /** Returns the faults and outcomes that occurred. */
  private static Set<String> runSeeds(long count, LongFunction<MaintenanceSimulation> factory)
      throws InterruptedException {
    Set<String> covered = new TreeSet<>();
    for (long seed = 0; seed < count; seed++) {
      var simulation = factory.apply(seed);
      try {
        simulation.run();
      } catch (AssertionError | RuntimeException e) {
        var tail =
            simulation.trace.stream().skip(Math.max(0, simulation.trace.size() - 20)).toList();
        throw new AssertionError("Seed " + seed + ": " + e + "\n" + String.join("\n", tail), e);
      }
      covered.addAll(simulation.covered);
    }
    return covered;
  }
}
