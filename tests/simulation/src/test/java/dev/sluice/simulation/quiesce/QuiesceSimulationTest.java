// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.quiesce;

import dev.sluice.simulation.Mutant;
import dev.sluice.simulation.SeedRunner;
import java.util.EnumSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the quiesce simulation over many seeds. */
class QuiesceSimulationTest {

  private static final int DEFAULT_SEED_COUNT = 1_000;
  private static final long FIRST_SEED_COUNT = DEFAULT_SEED_COUNT / 10;

  private static final int ACCEPTANCE_SEED_COUNT = 50_000;

  private final SeedRunner<QuiesceSimulation> runner = runner(QuiesceUnderTest.REAL);

  @Test
  void shouldHoldInvariantsForFirstSeeds() {
    runner.runAll(LongStream.range(0, FIRST_SEED_COUNT));
  }

  @Test
  @Tag("integration")
  void shouldHoldInvariantsForMoreSeeds() {
    runner.runAll(LongStream.range(FIRST_SEED_COUNT, DEFAULT_SEED_COUNT));
  }

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.quiesce.QuiesceMutants#all")
  @Tag("integration")
  void shouldDetectMutant(Mutant<QuiesceUnderTest> mutant) {
    mutant.assertDetected(
        DEFAULT_SEED_COUNT, seed -> new QuiesceSimulation(seed, mutant.logic(), false).run());
  }

  /** The order of responses is a property of the simulated path, which no decision can break. */
  @Test
  void shouldHaveMutantForEveryInvariant() {
    Mutant.assertCovered(
        EnumSet.complementOf(EnumSet.of(QuiesceInvariant.RESPONSES_IN_ORDER)),
        QuiesceMutants.all());
  }

  @Test
  @Tag("acceptance")
  void shouldHoldInvariantsForAcceptanceSeeds() {
    runner.runAll(SeedRunner.acceptanceSeeds(ACCEPTANCE_SEED_COUNT));
  }

  @Test
  void shouldGiveSameTraceForSameSeed() {
    runner.assertRepeatable(LongStream.range(0, 20));
  }

  static SeedRunner<QuiesceSimulation> runner(QuiesceUnderTest logic) {
    return new SeedRunner<>(
        seed -> new QuiesceSimulation(seed, logic, false),
        seed -> new QuiesceSimulation(seed, logic, true));
  }
}
