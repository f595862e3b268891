package dev.sluice.simulation.roll;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.simulation.InvariantViolation;
import dev.sluice.simulation.roll.PlannerMutants.Mutant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the simulation detects faulty planners. */
class PlannerMutationTest {

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.roll.PlannerMutants#all")
  void shouldDetectMutantWithExpectedInvariant(Mutant mutant) {
    Optional<Long> failingSeed =
        LongStream.range(0, RollSimulationTest.DEFAULT_SEED_COUNT)
            .filter(
                seed ->
                    violatedInvariant(mutant, seed)
                        .filter(
                            violation ->
                                mutant.caughtBy().stream()
                                    .anyMatch(invariant -> invariant.name().equals(violation)))
                        .isPresent())
            .boxed()
            .findFirst();
    System.out.println("a planner that " + mutant + " is caught by seed " + failingSeed);
    assertThat(failingSeed).isPresent();
  }

  @Test
  void shouldHaveMutantForEveryInvariant() {
    EnumSet<RollInvariant> covered = EnumSet.noneOf(RollInvariant.class);
    PlannerMutants.all().forEach(mutant -> covered.addAll(mutant.caughtBy()));
    assertThat(covered).containsExactlyInAnyOrder(RollInvariant.values());
  }

  private static Optional<String> violatedInvariant(Mutant mutant, long seed) {
    try {
      new RollSimulation(seed, mutant.planner().get()).run();
      return Optional.empty();
    } catch (InvariantViolation violation) {
      return Optional.of(violation.invariant());
    }
  }
}
