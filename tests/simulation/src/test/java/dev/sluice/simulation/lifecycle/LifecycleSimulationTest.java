package dev.sluice.simulation.lifecycle;

import dev.sluice.simulation.SeedRunner;
import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the lifecycle simulation over many seeds. */
class LifecycleSimulationTest {

  /** The number of seeds in a regular build. Every mutant must be detected within them. */
  static final int DEFAULT_SEED_COUNT = 3_000;

  private static final int ACCEPTANCE_SEED_COUNT = 300_000;

  private final SeedRunner<LifecycleSimulation> runner = runner(LifecycleUnderTest.REAL.get());

  @Test
  void shouldHoldInvariantsForDefaultSeeds() {
    runner.runAll(LongStream.range(0, DEFAULT_SEED_COUNT));
  }

  @Test
  void shouldHoldInvariantsForRegressionSeeds() throws IOException {
    runner.runRegressionSeeds("lifecycle");
  }

  @Test
  @Tag("acceptance")
  void shouldHoldInvariantsForAcceptanceSeeds() {
    runner.runAll(LongStream.range(DEFAULT_SEED_COUNT, DEFAULT_SEED_COUNT + ACCEPTANCE_SEED_COUNT));
  }

  @Test
  void shouldMatchRecordedTraces() throws IOException {
    runner.assertRecordedTraces("lifecycle", 1, 2, 3, 4, 5);
  }

  static SeedRunner<LifecycleSimulation> runner(LifecycleUnderTest logic) {
    return new SeedRunner<>(seed -> new LifecycleSimulation(seed, logic));
  }
}
