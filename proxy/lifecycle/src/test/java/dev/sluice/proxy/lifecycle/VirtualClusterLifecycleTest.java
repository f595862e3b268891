// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.LifecycleSamples.NOW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.proxy.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.proxy.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.StartRequested;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class VirtualClusterLifecycleTest {

  private static final Instant LATER = NOW.plusSeconds(1);

  @Test
  void shouldPrepareFirstGenerationOnStart() {
    var initial = VirtualClusterLifecycle.start("orders", Setup.FRESH, Barrier.OPEN, NOW);
    assertThat(initial.result().actions())
        .containsExactly(new LifecycleAction.PrepareGeneration(1, 1));
    assertThat(initial.snapshot().state().kind()).isEqualTo(Kind.INITIALIZING);
    assertThat(initial.snapshot().history()).isEqualTo(TransitionHistory.EMPTY);
  }

  @Test
  void shouldRecordTransitionDetails() {
    var serving = newSnapshot().handle(new Prepared(1, 1), LATER).snapshot();
    assertThat(serving.history().transitions())
        .containsExactly(
            new Transition(LATER, Kind.INITIALIZING, Kind.SERVING, serving.reason(), 1));
    assertThat(serving.since()).isEqualTo(LATER);
    assertThat(serving.hasServed()).isTrue();
  }

  @Test
  void shouldKeepHistoryAndTimestampOnUpdate() {
    var serving = newSnapshot().handle(new Prepared(1, 1), NOW).snapshot();
    var preparing = serving.handle(new ConfigurationAccepted(2), LATER).snapshot();
    assertThat(preparing.history()).isEqualTo(serving.history());
    assertThat(preparing.since()).isEqualTo(NOW);
  }

  @Test
  void shouldKeepLastFailureWhilePreviousGenerationServes() {
    var serving = newSnapshot().handle(new Prepared(1, 1), NOW).snapshot();
    var preparing = serving.handle(new ConfigurationAccepted(2), LATER).snapshot();
    var update =
        preparing.handle(
            new PrepareFailed(LifecycleSamples.failure(2), LifecycleSamples.EXHAUSTED), LATER);
    assertThat(update.snapshot().state().kind()).isEqualTo(Kind.SERVING);
    assertThat(update.snapshot().lastFailure()).contains(LifecycleSamples.failure(2));
  }

  @Test
  void shouldNotReuseNumberOfFailedGeneration() {
    var serving = newSnapshot().handle(new Prepared(1, 1), NOW).snapshot();
    var preparing =
        serving.handle(new ConfigurationAccepted(serving.nextGeneration()), LATER).snapshot();
    var update =
        preparing.handle(
            new PrepareFailed(LifecycleSamples.failure(2), LifecycleSamples.EXHAUSTED), LATER);
    assertThat(update.snapshot().nextGeneration()).isEqualTo(3);
  }

  @Test
  void shouldNotChangeWhenEventIsRejected() {
    var snapshot = newSnapshot();
    assertThat(snapshot.handle(new StartRequested(), LATER).snapshot()).isSameAs(snapshot);
  }

  @Test
  void shouldLimitHistoryButCountAllTransitions() {
    var snapshot = newSnapshot();
    for (int failures = 0; failures < 75; failures++) {
      snapshot =
          snapshot
              .handle(new PrepareFailed(failure(1), LifecycleSamples.EXHAUSTED), NOW)
              .snapshot();
      snapshot = snapshot.handle(new StartRequested(), LATER).snapshot();
    }
    assertThat(snapshot.history().transitions()).hasSize(TransitionHistory.MAX_SIZE);
    assertThat(snapshot.history().total()).isEqualTo(150);
    assertThat(snapshot.history().transitions().getLast().to()).isEqualTo(Kind.INITIALIZING);
  }

  @Test
  void shouldRecordPreviousRunOnRestart() {
    var stopped = newSnapshot().handle(new RemovalRequested(LATER), LATER).snapshot();
    var restarted = stopped.restart(Setup.FRESH, Barrier.OPEN, LATER.plusSeconds(1)).snapshot();
    assertThat(restarted.generation()).isEqualTo(1);
    var transitions = restarted.history().transitions();
    assertThat(transitions).hasSize(2).startsWith(stopped.history().transitions().getFirst());
    assertThat(transitions.getLast())
        .extracting(Transition::at, Transition::from, Transition::to)
        .containsExactly(restarted.since(), Kind.STOPPED, Kind.INITIALIZING);
    assertThat(restarted.previous())
        .contains(
            new VirtualClusterLifecycle.PreviousRun(LATER, StopReason.REMOVED, stopped.reason()));
  }

  @Test
  void shouldRejectRestartUnlessStopped() {
    var snapshot = newSnapshot();
    assertThatThrownBy(() -> snapshot.restart(Setup.FRESH, Barrier.OPEN, LATER))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("because it is initializing");
  }

  private static VirtualClusterLifecycle newSnapshot() {
    return VirtualClusterLifecycle.start("orders", Setup.FRESH, Barrier.OPEN, NOW).snapshot();
  }

  private static InitializationFailure failure(int generation) {
    return LifecycleSamples.failure(generation);
  }
}
