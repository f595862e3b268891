// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.simulation.Mutant;
import java.util.EnumSet;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the simulation detects faulty planners. */
@Tag("integration")
class PlannerMutantsTest {

  private static final int SEED_COUNT = 20_000;

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.roll.PlannerMutants#all")
  void shouldDetectMutantWithExpectedInvariant(Mutant<Supplier<PlannerUnderTest>> mutant) {
    boolean needsPauses = mutant.caughtBy().contains(RollInvariant.PAUSE_ALLOWS_ONLY_REPAIRS);
    var command = needsPauses ? RollSimulation.Command.SERVE : RollSimulation.Command.RUN;
    mutant.assertDetected(
        SEED_COUNT, seed -> new RollSimulation(seed, command, mutant.logic().get()).run());
  }

  @Test
  void shouldHaveMutantForEveryInvariant() {
    Mutant.assertCovered(EnumSet.allOf(RollInvariant.class), PlannerMutants.all());
  }
}
