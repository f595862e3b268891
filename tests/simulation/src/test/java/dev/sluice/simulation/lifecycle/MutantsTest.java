package dev.sluice.simulation.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.simulation.InvariantViolation;
import dev.sluice.simulation.lifecycle.Mutants.Mutant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the simulation detects deliberately injected bugs. */
class MutantsTest {

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.lifecycle.Mutants#all")
  void a_wrong_decision_is_caught_by_the_invariant_that_forbids_it(Mutant mutant) {
    var caught =
        LongStream.range(0, LifecycleSimulationTest.ORDINARY_SEEDS)
            .mapToObj(seed -> brokenBy(mutant, seed))
            .flatMap(Optional::stream)
            .filter(mutant.caughtBy().name()::equals)
            .findFirst();
    assertThat(caught).isPresent();
  }

  @Test
  void there_is_a_mutant_for_every_invariant() {
    var caught = EnumSet.noneOf(Invariant.class);
    for (var mutant : Mutants.all()) {
      caught.add(mutant.caughtBy());
    }
    assertThat(caught).containsExactlyInAnyOrder(Invariant.values());
  }

  @Test
  void the_sample_comes_by_every_reason_that_there_is() {
    var seen = EnumSet.of(TransitionReason.Code.FIRST_CONFIGURATION);
    Seeds.run(LongStream.range(0, LifecycleSimulationTest.ORDINARY_SEEDS), () -> new Notes(seen));
    assertThat(seen).containsExactlyInAnyOrder(TransitionReason.Code.values());
  }

  private record Notes(Set<TransitionReason.Code> seen) implements Decisions {
    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      var step = Decisions.super.on(cluster, state, event);
      seen.add(step.reason().code());
      return step;
    }
  }

  private static Optional<String> brokenBy(Mutant mutant, long seed) {
    try {
      new LifecycleSimulation(seed, mutant.decisions().get()).run();
      return Optional.empty();
    } catch (InvariantViolation broken) {
      return Optional.of(broken.invariant());
    }
  }
}
