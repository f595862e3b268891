package dev.sluice.simulation.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.simulation.InvariantViolation;
import dev.sluice.simulation.lifecycle.LifecycleMutants.Mutant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the simulation detects deliberately injected bugs. */
class LifecycleMutantsTest {

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.lifecycle.LifecycleMutants#all")
  void shouldDetectMutantWithExpectedInvariant(Mutant mutant) {
    var caught =
        LongStream.range(0, LifecycleSimulationTest.DEFAULT_SEED_COUNT)
            .mapToObj(seed -> violatedInvariant(mutant, seed))
            .flatMap(Optional::stream)
            .filter(mutant.caughtBy().name()::equals)
            .findFirst();
    assertThat(caught).isPresent();
  }

  @Test
  void shouldHaveMutantForEveryInvariant() {
    var caught = EnumSet.noneOf(LifecycleInvariant.class);
    for (var mutant : LifecycleMutants.all()) {
      caught.add(mutant.caughtBy());
    }
    assertThat(caught).containsExactlyInAnyOrder(LifecycleInvariant.values());
  }

  @Test
  void shouldCoverEveryReasonCode() {
    var seen = EnumSet.of(TransitionReason.Code.FIRST_CONFIGURATION);
    LifecycleSeedRunner.run(
        LongStream.range(0, LifecycleSimulationTest.DEFAULT_SEED_COUNT),
        () -> new RecordingLogic(seen));
    assertThat(seen).containsExactlyInAnyOrder(TransitionReason.Code.values());
  }

  private record RecordingLogic(Set<TransitionReason.Code> seen) implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      var result = LifecycleUnderTest.super.handle(cluster, state, event);
      seen.add(result.reason().code());
      return result;
    }
  }

  private static Optional<String> violatedInvariant(Mutant mutant, long seed) {
    try {
      new LifecycleSimulation(seed, mutant.logic().get()).run();
      return Optional.empty();
    } catch (InvariantViolation violation) {
      return Optional.of(violation.invariant());
    }
  }
}
