// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import dev.sluice.simulation.SeedRunner;
import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the lifecycle simulation over many seeds. */
class LifecycleSimulationTest {

  private static final int DEFAULT_SEED_COUNT = 300;
  private static final long FIRST_SEED_COUNT = DEFAULT_SEED_COUNT / 10;

  private static final int ACCEPTANCE_SEED_COUNT = 20_000;

  private final SeedRunner<LifecycleSimulation> runner = runner(LifecycleUnderTest.REAL.get());

  @Test
  void shouldHoldInvariantsForFirstSeeds() {
    runner.runAll(LongStream.range(0, FIRST_SEED_COUNT));
  }

  @Test
  @Tag("integration")
  void shouldHoldInvariantsForMoreSeeds() {
    runner.runAll(LongStream.range(FIRST_SEED_COUNT, DEFAULT_SEED_COUNT));
  }

  @Test
  void shouldHoldInvariantsForRegressionSeeds() throws IOException {
    runner.runRegressionSeeds("lifecycle");
  }

  @Test
  @Tag("acceptance")
  void shouldHoldInvariantsForAcceptanceSeeds() {
    runner.runAll(SeedRunner.acceptanceSeeds(ACCEPTANCE_SEED_COUNT));
  }

  @Test
  void shouldGiveSameTraceForSameSeed() {
    runner.assertRepeatable(LongStream.range(0, 5));
  }

  static SeedRunner<LifecycleSimulation> runner(LifecycleUnderTest logic) {
    return new SeedRunner<>(seed -> new LifecycleSimulation(seed, logic));
  }
}
