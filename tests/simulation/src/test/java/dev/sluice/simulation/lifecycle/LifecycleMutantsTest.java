// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.lifecycle.LifecycleEvent;
import dev.sluice.proxy.lifecycle.TransitionReason;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.simulation.Mutant;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that the simulation detects deliberately injected bugs. */
@Tag("integration")
class LifecycleMutantsTest {

  private static final int SEED_COUNT = 3_000;

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.lifecycle.LifecycleMutants#all")
  void shouldDetectMutantWithExpectedInvariant(Mutant<Supplier<LifecycleUnderTest>> mutant) {
    mutant.assertDetected(
        SEED_COUNT, seed -> new LifecycleSimulation(seed, mutant.logic().get()).run());
  }

  @Test
  void shouldHaveMutantForEveryInvariant() {
    Mutant.assertCovered(EnumSet.allOf(LifecycleInvariant.class), LifecycleMutants.all());
  }

  @Test
  void shouldCoverEveryReasonCode() {
    var seen = EnumSet.of(TransitionReason.Code.FIRST_CONFIGURATION);
    LifecycleSimulationTest.runner(new RecordingLogic(seen))
        .runAll(LongStream.range(0, SEED_COUNT));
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
}
