package dev.sluice.simulation.reload;

import dev.sluice.simulation.InvariantViolation;
import dev.sluice.simulation.Mutant;
import java.util.EnumSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the simulation detects deliberately injected bugs. */
@Tag("integration")
class ReloadMutantsTest {

  private static final int SEED_COUNT = 3_000;

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.reload.ReloadMutants#all")
  void shouldDetectMutantWithExpectedInvariant(Mutant<ReloadUnderTest> mutant) {
    mutant.assertDetected(SEED_COUNT, seed -> runIgnoringCrashes(seed, mutant.logic()));
  }

  /** Excludes {@code RELEASED_ONCE}, which the lifecycle mutants cover. */
  @Test
  void shouldHaveMutantForEveryInvariant() {
    Mutant.assertCovered(
        EnumSet.complementOf(EnumSet.of(ReloadInvariant.RELEASED_ONCE)), ReloadMutants.all());
  }

  private static void runIgnoringCrashes(long seed, ReloadUnderTest logic) {
    try {
      new ReloadSimulation(seed, logic).run();
    } catch (InvariantViolation violation) {
      throw violation;
    } catch (RuntimeException _) {
      // A crash does not count as detection.
    }
  }
}
