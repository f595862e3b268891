package dev.sluice.simulation.reload;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the reload simulation over many seeds. */
class ReloadSimulationTest {

  /** The number of seeds in a regular build. Every mutant must be detected within them. */
  static final int DEFAULT_SEED_COUNT = 3_000;

  private static final int ACCEPTANCE_SEED_COUNT = 300_000;

  @Test
  void shouldHoldInvariantsForDefaultSeeds() {
    run(LongStream.range(0, DEFAULT_SEED_COUNT));
  }

  @Test
  @Tag("acceptance")
  void shouldHoldInvariantsForAcceptanceSeeds() {
    run(LongStream.range(DEFAULT_SEED_COUNT, DEFAULT_SEED_COUNT + ACCEPTANCE_SEED_COUNT));
  }

  private static void run(LongStream seeds) {
    seeds.forEach(ReloadSimulationTest::run);
  }

  private static void run(long seed) {
    var simulation = new ReloadSimulation(seed, ReloadUnderTest.REAL);
    try {
      simulation.run();
    } catch (RuntimeException e) {
      var lines = String.join("\n", simulation.trace().lastLines());
      throw new AssertionError("seed " + seed + ": " + e + "\n" + lines, e);
    }
  }
}
