package dev.sluice.simulation.quiesce;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the quiesce simulation over many seeds. */
class QuiesceSimulationTest {

  /** The number of seeds in a regular build. Every mutant must be detected within them. */
  static final int ORDINARY_SEEDS = 3_000;

  private static final int MANY_SEEDS = 200_000;

  @Test
  void a_sample_of_seeds_breaks_nothing() {
    QuiesceSeeds.run(LongStream.range(0, ORDINARY_SEEDS), QuiesceDecisions.REAL);
  }

  /**
   * Replays past failures. In seed 74 a response overtook a held request, in 533 a switch failed,
   * and in 37553 output was shut down before a deferred request was read.
   */
  @Test
  void seeds_that_once_failed_break_nothing() {
    QuiesceSeeds.run(LongStream.of(74, 533, 37553), QuiesceDecisions.REAL);
  }

  @Test
  @Tag("acceptance")
  void many_seeds_break_nothing() {
    QuiesceSeeds.run(
        LongStream.range(ORDINARY_SEEDS, ORDINARY_SEEDS + MANY_SEEDS), QuiesceDecisions.REAL);
  }

  @Test
  void a_seed_gives_the_same_run_again() {
    for (long seed = 0; seed < 20; seed++) {
      assertThat(QuiesceSeeds.hash(seed)).isEqualTo(QuiesceSeeds.hash(seed));
    }
  }
}
