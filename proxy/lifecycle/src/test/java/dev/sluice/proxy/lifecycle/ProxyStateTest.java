// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.LifecycleSamples.DEADLINE;
import static dev.sluice.proxy.lifecycle.LifecycleSamples.LATER;
import static dev.sluice.proxy.lifecycle.LifecycleSamples.NOW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.lifecycle.Readiness.Policy;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Serve;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the overall proxy state, readiness and the startup barrier. */
class ProxyStateTest {

  private static final VirtualClusterState REMOVED =
      new Stopped(1, StopReason.REMOVED, Optional.empty());
  private static final VirtualClusterState SHUT_DOWN =
      new Stopped(1, StopReason.SHUT_DOWN, Optional.empty());

  @Test
  void shouldBeStartingUntilAnyClusterHasServed() {
    assertThat(proxyState("initializing", "failed (retry scheduled)"))
        .isEqualTo(ProxyState.STARTING);
  }

  @Test
  void shouldBePartialUnlessAllClustersServe() {
    assertThat(proxyState("serving", "serving (draining the previous)"))
        .isEqualTo(ProxyState.SERVING);
    assertThat(proxyState("serving", "failed (exhausted)")).isEqualTo(ProxyState.PARTIAL);
    assertThat(proxyState("serving", "stopped")).isEqualTo(ProxyState.PARTIAL);
  }

  @Test
  void shouldIgnoreRemovedClusters() {
    var snapshots = List.of(snapshot("a", sampleState("serving")), snapshot("b", REMOVED));
    assertThat(ProxyState.of(snapshots)).isEqualTo(ProxyState.SERVING);
  }

  @Test
  void shouldBeDrainingWhenNoClusterServesAndSomeDrain() {
    assertThat(proxyState("draining (shutdown)", "stopped")).isEqualTo(ProxyState.DRAINING);
  }

  @Test
  void shouldBeUnavailableWhenNoClusterServes() {
    assertThat(proxyState("failed (exhausted)")).isEqualTo(ProxyState.UNAVAILABLE);
    assertThat(proxyState("stopped")).isEqualTo(ProxyState.UNAVAILABLE);
    assertThat(proxyState()).isEqualTo(ProxyState.UNAVAILABLE);
  }

  @Test
  void shouldBeStoppedAfterShutdown() {
    var snapshots = List.of(snapshot("a", SHUT_DOWN), snapshot("b", sampleState("stopped")));
    assertThat(ProxyState.of(snapshots)).isEqualTo(ProxyState.STOPPED);
  }

  @Test
  void shouldApplyReadinessPolicy() {
    assertThat(readiness(Policy.ALL, NOW, "serving", "failed (exhausted)").ready()).isFalse();
    assertThat(readiness(Policy.ANY, NOW, "serving", "failed (exhausted)").ready()).isTrue();
    assertThat(readiness(Policy.ANY, NOW, "failed (exhausted)").ready()).isFalse();
  }

  @Test
  void shouldReportWhyClusterIsNotReady() {
    assertThat(readiness(Policy.ALL, NOW, "serving", "failed (exhausted)").reasons())
        .containsExactly("failed (exhausted) has failed: Because.");
  }

  @Test
  void shouldStayReadyUntilReloadDeadline() {
    assertThat(readiness(Policy.ALL, DEADLINE, "draining (reload)").ready()).isTrue();
    assertThat(readiness(Policy.ALL, LATER, "draining (reload)").ready()).isFalse();
    assertThat(readiness(Policy.ALL, LATER, "initializing (after a drain)").ready()).isTrue();
    assertThat(readiness(Policy.ALL, NOW, "initializing (added by a reload)").ready()).isFalse();
  }

  @Test
  void shouldIgnoreManuallyDrainedClustersForReadiness() {
    assertThat(readiness(Policy.ALL, NOW, "serving", "stopped", "draining (manual)").ready())
        .isTrue();
  }

  @Test
  void shouldNotBeReadyWhenShuttingDownOrEmpty() {
    assertThat(readiness(Policy.ANY, NOW, "serving", "draining (shutdown)").ready()).isFalse();
    assertThat(readiness(Policy.ALL, NOW).ready()).isFalse();
  }

  @Test
  void shouldOpenBarrierWhenAllClustersArePrepared() {
    assertThat(StartupBarrier.initialState(Serve.NONE)).isEqualTo(Barrier.CLOSED);
    assertThat(canOpenBarrier("initializing (prepared)", "initializing (prepared)", "stopped"))
        .isTrue();
    assertThat(canOpenBarrier("initializing (prepared)", "initializing (behind the barrier)"))
        .isFalse();
    assertThat(canOpenBarrier("initializing (prepared)", "failed (behind the barrier)")).isFalse();
  }

  @Test
  void shouldStartWithOpenBarrierWhenServingRemainingClusters() {
    assertThat(StartupBarrier.initialState(Serve.REMAINING)).isEqualTo(Barrier.OPEN);
  }

  private static boolean canOpenBarrier(String... stateNames) {
    return StartupBarrier.canOpen(Stream.of(stateNames).map(ProxyStateTest::sampleState).toList());
  }

  private static ProxyState proxyState(String... stateNames) {
    return ProxyState.of(snapshots(stateNames));
  }

  private static Readiness readiness(Policy policy, Instant now, String... stateNames) {
    return Readiness.of(policy, snapshots(stateNames), Map.of(), now);
  }

  private static List<VirtualClusterLifecycle> snapshots(String... stateNames) {
    return Stream.of(stateNames).map(name -> snapshot(name, sampleState(name))).toList();
  }

  private static VirtualClusterState sampleState(String name) {
    return LifecycleSamples.state(name);
  }

  private static VirtualClusterLifecycle snapshot(String name, VirtualClusterState state) {
    var reason = new TransitionReason(TransitionReason.Code.PREPARED, "Because.");
    boolean served = state.kind() == VirtualClusterState.Kind.SERVING;
    return new VirtualClusterLifecycle(
        name,
        state,
        NOW,
        reason,
        TransitionHistory.EMPTY,
        2,
        served,
        Optional.empty(),
        Optional.empty());
  }
}
