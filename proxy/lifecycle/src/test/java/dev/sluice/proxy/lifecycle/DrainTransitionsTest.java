// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.LifecycleSamples.DEADLINE;
import static dev.sluice.proxy.lifecycle.LifecycleSamples.EARLIER;
import static dev.sluice.proxy.lifecycle.LifecycleSamples.LATER;
import static dev.sluice.proxy.lifecycle.TransitionTester.when;

import dev.sluice.proxy.lifecycle.LifecycleAction.AbortSetup;
import dev.sluice.proxy.lifecycle.LifecycleAction.ChangePurpose;
import dev.sluice.proxy.lifecycle.LifecycleAction.ForceCloseConnections;
import dev.sluice.proxy.lifecycle.LifecycleAction.Quiesce;
import dev.sluice.proxy.lifecycle.LifecycleAction.ReleaseAll;
import dev.sluice.proxy.lifecycle.LifecycleAction.TightenDeadline;
import dev.sluice.proxy.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.DrainRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.proxy.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ShutdownRequested;
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the transitions that drain and stop a virtual cluster. */
class DrainTransitionsTest {

  @Test
  void shouldDrainOnManualRequest() {
    when("serving", new DrainRequested(DEADLINE))
        .assertState(draining(new DrainPurpose.Manual()))
        .assertActions(new Quiesce(2, new DrainPurpose.Manual(), DEADLINE));
  }

  @Test
  void shouldEnterDrainingWhenTimeoutIsZero() {
    when("serving", new DrainRequested(LifecycleSamples.NOW))
        .assertState(new Draining(2, new DrainPurpose.Manual(), LifecycleSamples.NOW))
        .assertActions(new Quiesce(2, new DrainPurpose.Manual(), LifecycleSamples.NOW));
  }

  @Test
  void shouldAbortPreparedGenerationAndDrainOnRemoval() {
    when("serving (next is ready)", new RemovalRequested(DEADLINE))
        .assertState(draining(new DrainPurpose.Removal()))
        .assertActions(new AbortSetup(3), new Quiesce(2, new DrainPurpose.Removal(), DEADLINE));
  }

  @Test
  void shouldDrainOnShutdown() {
    when("serving", new ShutdownRequested(DEADLINE))
        .assertState(draining(new DrainPurpose.Shutdown()))
        .assertActions(new Quiesce(2, new DrainPurpose.Shutdown(), DEADLINE));
  }

  @Test
  void shouldStopWhenManualDrainCompletesOrTimesOut() {
    when("draining (manual)", new Quiesced(2))
        .assertState(new Stopped(2, StopReason.DRAINED, Optional.empty()))
        .assertActions(new ReleaseAll());
    when("draining (manual)", new DeadlinePassed(DEADLINE))
        .assertState(new Stopped(2, StopReason.DRAINED, Optional.empty()))
        .assertActions(new ForceCloseConnections(2), new ReleaseAll());
  }

  @Test
  void shouldStopWhenRemovalDrainCompletesOrTimesOut() {
    when("draining (removal)", new Quiesced(2))
        .assertState(new Stopped(2, StopReason.REMOVED, Optional.empty()))
        .assertActions(new ReleaseAll());
    when("draining (removal)", new DeadlinePassed(DEADLINE))
        .assertState(new Stopped(2, StopReason.REMOVED, Optional.empty()))
        .assertActions(new ForceCloseConnections(2), new ReleaseAll());
  }

  @Test
  void shouldStopWhenShutdownDrainCompletesOrTimesOut() {
    when("draining (shutdown)", new Quiesced(2))
        .assertState(new Stopped(2, StopReason.SHUT_DOWN, Optional.empty()))
        .assertActions(new ReleaseAll());
    when("draining (shutdown)", new DeadlinePassed(DEADLINE))
        .assertState(new Stopped(2, StopReason.SHUT_DOWN, Optional.empty()))
        .assertActions(new ForceCloseConnections(2), new ReleaseAll());
  }

  @Test
  void shouldSupersedeReloadDrainOnRemoval() {
    when("draining (reload)", new RemovalRequested(LATER))
        .assertState(draining(new DrainPurpose.Removal()))
        .assertActions(new AbortSetup(3), new ChangePurpose(new DrainPurpose.Removal()));
  }

  @Test
  void shouldSupersedeAndShortenReloadDrainOnShutdown() {
    when("draining (reload)", new ShutdownRequested(EARLIER))
        .assertState(new Draining(2, new DrainPurpose.Shutdown(), EARLIER))
        .assertActions(
            new AbortSetup(3),
            new ChangePurpose(new DrainPurpose.Shutdown()),
            new TightenDeadline(EARLIER));
  }

  @Test
  void shouldSupersedeManualDrainOnRemovalOrShutdown() {
    when("draining (manual)", new RemovalRequested(LATER))
        .assertState(draining(new DrainPurpose.Removal()))
        .assertActions(new ChangePurpose(new DrainPurpose.Removal()));
    when("draining (manual)", new ShutdownRequested(LATER))
        .assertState(draining(new DrainPurpose.Shutdown()))
        .assertActions(new ChangePurpose(new DrainPurpose.Shutdown()));
  }

  @Test
  void shouldSupersedeRemovalDrainOnShutdown() {
    when("draining (removal)", new ShutdownRequested(LATER))
        .assertState(draining(new DrainPurpose.Shutdown()))
        .assertActions(new ChangePurpose(new DrainPurpose.Shutdown()));
  }

  private static Draining draining(DrainPurpose purpose) {
    return new Draining(2, purpose, DEADLINE);
  }
}
