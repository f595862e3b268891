package dev.sluice.simulation.reload;

import dev.sluice.simulation.SeedRunner;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the reload simulation over many seeds. */
class ReloadSimulationTest {

  private static final int DEFAULT_SEED_COUNT = 300;

  private static final int ACCEPTANCE_SEED_COUNT = 5_000;

  private final SeedRunner<ReloadSimulation> runner =
      new SeedRunner<>(seed -> new ReloadSimulation(seed, ReloadUnderTest.REAL));

  @Test
  void shouldHoldInvariantsForDefaultSeeds() {
    runner.runAll(LongStream.range(0, DEFAULT_SEED_COUNT));
  }

  /**
   * Replays past failures. In seed 6627 an initializing cluster did not wait for the owner of its
   * port. In 117356 it started serving its old configuration just as the port was released.
   */
  @Test
  void shouldHoldInvariantsForRegressionSeeds() {
    runner.runAll(LongStream.of(6627, 117356));
  }

  @Test
  @Tag("acceptance")
  void shouldHoldInvariantsForAcceptanceSeeds() {
    runner.runAll(SeedRunner.acceptanceSeeds(ACCEPTANCE_SEED_COUNT));
  }
}
