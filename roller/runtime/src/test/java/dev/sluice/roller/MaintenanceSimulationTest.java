package dev.sluice.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.model.MaintenanceStep;
import java.util.EnumSet;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class MaintenanceSimulationTest {
  private static final long SEED_COUNT = Long.getLong("maintenanceSeeds", 150);

  @Test
  void shouldRunEachHookAndStopEachNodeOnceDespiteCrashesAndFailures() throws Exception {
    Set<String> covered = new TreeSet<>();
    for (long seed = 0; seed < SEED_COUNT; seed++) {
      var simulation = new MaintenanceSimulation(seed);
      try {
        simulation.run();
      } catch (AssertionError | RuntimeException e) {
        var tail =
            simulation.trace.stream().skip(Math.max(0, simulation.trace.size() - 20)).toList();
        throw new AssertionError("Seed " + seed + ": " + e + "\n" + String.join("\n", tail), e);
      }
      covered.addAll(simulation.covered);
    }
    assertThat(covered)
        .contains(
            "crash before write", "crash after write", "peer lags", "external restart", "election");
    for (var step : EnumSet.complementOf(EnumSet.of(MaintenanceStep.AWAIT_READY))) {
      assertThat(covered).contains("crash during " + step, "failure of " + step);
    }
  }
}
