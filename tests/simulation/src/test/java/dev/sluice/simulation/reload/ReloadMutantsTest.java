package dev.sluice.simulation.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.simulation.InvariantViolation;
import dev.sluice.simulation.reload.ReloadMutants.Mutant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the simulation detects deliberately injected bugs. */
class ReloadMutantsTest {

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.reload.ReloadMutants#all")
  void shouldDetectMutantWithExpectedInvariant(Mutant mutant) {
    var caught =
        LongStream.range(0, ReloadSimulationTest.DEFAULT_SEED_COUNT)
            .mapToObj(seed -> violatedInvariant(mutant, seed))
            .flatMap(Optional::stream)
            .filter(mutant.caughtBy().name()::equals)
            .findFirst();
    assertThat(caught).isPresent();
  }

  /** Excludes {@code RELEASED_ONCE}, which the lifecycle mutants cover. */
  @Test
  void shouldHaveMutantForEveryInvariant() {
    var caught = EnumSet.of(ReloadInvariant.RELEASED_ONCE);
    for (var mutant : ReloadMutants.all()) {
      caught.add(mutant.caughtBy());
    }
    assertThat(caught).containsExactlyInAnyOrder(ReloadInvariant.values());
  }

  private static Optional<String> violatedInvariant(Mutant mutant, long seed) {
    try {
      new ReloadSimulation(seed, mutant.logic()).run();
      return Optional.empty();
    } catch (InvariantViolation violation) {
      return Optional.of(violation.invariant());
    } catch (RuntimeException _) {
      return Optional.empty(); // A crash does not count as detection.
    }
  }
}
