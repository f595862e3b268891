package dev.sluice.simulation.quiesce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.quiesce.QuiesceReason;
import dev.sluice.lifecycle.quiesce.QuiesceResult;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.simulation.InvariantViolation;
import dev.sluice.simulation.quiesce.QuiesceMutants.Mutant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the simulation detects deliberately injected bugs. */
class QuiesceMutantsTest {

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.quiesce.QuiesceMutants#all")
  void a_wrong_decision_is_caught_by_the_invariant_that_forbids_it(Mutant mutant) {
    var caught =
        LongStream.range(0, QuiesceSimulationTest.ORDINARY_SEEDS)
            .mapToObj(seed -> brokenBy(mutant, seed))
            .flatMap(Optional::stream)
            .filter(mutant.caughtBy().name()::equals)
            .findFirst();
    assertThat(caught).isPresent();
  }

  @Test
  void there_is_a_mutant_for_every_invariant() {
    var caught = EnumSet.noneOf(QuiesceInvariant.class);
    for (var mutant : QuiesceMutants.all()) {
      caught.add(mutant.caughtBy());
    }
    assertThat(caught).containsExactlyInAnyOrder(QuiesceInvariant.values());
  }

  @Test
  void the_sample_comes_by_every_reason_and_every_outcome() {
    var reasons = EnumSet.noneOf(QuiesceReason.class);
    var outcomes = EnumSet.noneOf(QuiesceOutcome.class);
    QuiesceSeeds.run(
        LongStream.range(0, QuiesceSimulationTest.ORDINARY_SEEDS),
        () -> new Notes(reasons, outcomes));
    assertThat(reasons).containsExactlyInAnyOrder(QuiesceReason.values());
    assertThat(outcomes).containsExactlyInAnyOrder(QuiesceOutcome.values());
  }

  private record Notes(Set<QuiesceReason> reasons, Set<QuiesceOutcome> outcomes)
      implements QuiesceDecisions {
    @Override
    public QuiesceResult on(QuiesceState state, QuiesceEvent event) {
      var step = QuiesceDecisions.super.on(state, event);
      reasons.add(step.because());
      switch (step.state()) {
        case QuiesceState.Closed(var report) -> outcomes.addAll(report.outcomes().keySet());
        case QuiesceState.Switched(_, var report) -> outcomes.addAll(report.outcomes().keySet());
        case QuiesceState.Open _, QuiesceState.Quieting _ -> {}
      }
      return step;
    }
  }

  private static Optional<String> brokenBy(Mutant mutant, long seed) {
    try {
      new QuiesceSimulation(seed, mutant.decisions(), false).run();
      return Optional.empty();
    } catch (InvariantViolation broken) {
      return Optional.of(broken.invariant());
    }
  }
}
