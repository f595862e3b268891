package dev.sluice.simulation.quiesce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.simulation.SeedRunner;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the quiesce simulation over many seeds. */
class QuiesceSimulationTest {

  private static final int DEFAULT_SEED_COUNT = 300;

  private static final int ACCEPTANCE_SEED_COUNT = 4_000;

  private final SeedRunner<QuiesceSimulation> runner = runner(QuiesceUnderTest.REAL.get());

  @Test
  void shouldHoldInvariantsForDefaultSeeds() {
    runner.runAll(LongStream.range(0, DEFAULT_SEED_COUNT));
  }

  /**
   * Replays past failures. In seed 74 a response overtook a held request, in 533 a switch failed,
   * in 37553 output was shut down before a deferred request was read, and in 186419 a long throttle
   * time delayed the close until just before a commit.
   */
  @Test
  void shouldHoldInvariantsForRegressionSeeds() {
    runner.runAll(LongStream.of(74, 533, 37553, 186419));
  }

  @Test
  @Tag("acceptance")
  void shouldHoldInvariantsForAcceptanceSeeds() {
    runner.runAll(SeedRunner.acceptanceSeeds(ACCEPTANCE_SEED_COUNT));
  }

  @Test
  void shouldBeDeterministicForSameSeed() {
    for (long seed = 0; seed < 20; seed++) {
      assertThat(runner.traceHash(seed)).isEqualTo(runner.traceHash(seed));
    }
  }

  static SeedRunner<QuiesceSimulation> runner(QuiesceUnderTest logic) {
    return new SeedRunner<>(
        seed -> new QuiesceSimulation(seed, logic, false),
        seed -> new QuiesceSimulation(seed, logic, true));
  }
}
