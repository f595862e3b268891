package dev.sluice.simulation.reload;

import dev.sluice.simulation.SeedRunner;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the reload simulation over many seeds. */
class ReloadSimulationTest {

  /** The number of seeds in a regular build. Every mutant must be detected within them. */
  static final int DEFAULT_SEED_COUNT = 3_000;

  private static final int ACCEPTANCE_SEED_COUNT = 300_000;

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
    runner.runAll(LongStream.range(DEFAULT_SEED_COUNT, DEFAULT_SEED_COUNT + ACCEPTANCE_SEED_COUNT));
  }
}
