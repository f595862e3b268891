package dev.sluice.simulation.quiesce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.quiesce.QuiesceReason;
import dev.sluice.lifecycle.quiesce.QuiesceResult;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.simulation.Mutant;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the simulation detects deliberately injected bugs. */
@Tag("integration")
class QuiesceMutantsTest {

  private static final int SEED_COUNT = 3_000;

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.quiesce.QuiesceMutants#all")
  void shouldDetectMutantWithExpectedInvariant(Mutant<QuiesceUnderTest> mutant) {
    mutant.assertDetected(
        SEED_COUNT, seed -> new QuiesceSimulation(seed, mutant.logic(), false).run());
  }

  @Test
  void shouldHaveMutantForEveryInvariant() {
    Mutant.assertCovered(EnumSet.allOf(QuiesceInvariant.class), QuiesceMutants.all());
  }

  @Test
  void shouldCoverEveryReasonAndOutcome() {
    var reasons = EnumSet.noneOf(QuiesceReason.class);
    var outcomes = EnumSet.noneOf(QuiesceOutcome.class);
    QuiesceSimulationTest.runner(new RecordingLogic(reasons, outcomes))
        .runAll(
            LongStream.range(0, SEED_COUNT)
                .takeWhile(
                    _ ->
                        !EnumSet.complementOf(reasons).isEmpty()
                            || !EnumSet.complementOf(outcomes).isEmpty()));
    assertThat(reasons).containsExactlyInAnyOrder(QuiesceReason.values());
    assertThat(outcomes).containsExactlyInAnyOrder(QuiesceOutcome.values());
  }

  private record RecordingLogic(Set<QuiesceReason> reasons, Set<QuiesceOutcome> outcomes)
      implements QuiesceUnderTest {
    @Override
    public QuiesceResult handle(QuiesceState state, QuiesceEvent event) {
      var result = QuiesceUnderTest.super.handle(state, event);
      reasons.add(result.reason());
      switch (result.state()) {
        case QuiesceState.Closed(var report) -> outcomes.addAll(report.outcomes().keySet());
        case QuiesceState.Switched(_, var report) -> outcomes.addAll(report.outcomes().keySet());
        case QuiesceState.Open _, QuiesceState.Quiescing _ -> {}
      }
      return result;
    }
  }
}
