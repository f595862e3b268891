package dev.sluice.simulation.switchover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.simulation.Mutant;
import dev.sluice.simulation.SeedRunner;
import java.util.EnumSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the switchover simulation over many seeds. */
class CutoverSimulationTest {

  private static final int DEFAULT_SEED_COUNT = 10_000;
  private static final int ACCEPTANCE_SEED_COUNT = 100_000;

  private final SeedRunner<CutoverSimulation> runner =
      new SeedRunner<>(
          seed -> new CutoverSimulation(seed, CutoverUnderTest.REAL, false),
          seed -> new CutoverSimulation(seed, CutoverUnderTest.REAL, true));

  @Test
  void shouldHoldInvariantsForDefaultSeeds() {
    long commits =
        LongStream.range(0, DEFAULT_SEED_COUNT)
            .filter(seed -> runner.run(seed).hasCommittedUnderFaults())
            .count();

    assertThat(commits)
        .as("runs that commit despite faults")
        .isBetween(DEFAULT_SEED_COUNT / 5L, DEFAULT_SEED_COUNT * 4 / 5L);
  }

  @Test
  @Tag("acceptance")
  void shouldHoldInvariantsForAcceptanceSeeds() {
    runner.runAll(SeedRunner.acceptanceSeeds(ACCEPTANCE_SEED_COUNT));
  }

  @ParameterizedTest
  @Tag("integration")
  @MethodSource("dev.sluice.simulation.switchover.CutoverMutants#all")
  void shouldDetectMutant(Mutant<CutoverUnderTest> mutant) {
    mutant.assertDetected(
        ACCEPTANCE_SEED_COUNT, seed -> new CutoverSimulation(seed, mutant.logic(), false).run());
  }

  @Test
  void shouldHaveMutantForEveryInvariant() {
    Mutant.assertCovered(EnumSet.allOf(CutoverInvariant.class), CutoverMutants.all());
  }

  @Test
  void shouldBeDeterministicForSameSeed() {
    for (long seed = 0; seed < 20; seed++) {
      assertThat(runner.traceHash(seed)).isEqualTo(runner.traceHash(seed));
    }
  }
}
