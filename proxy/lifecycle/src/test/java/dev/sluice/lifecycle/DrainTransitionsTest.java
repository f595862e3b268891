package dev.sluice.lifecycle;

import static dev.sluice.lifecycle.LifecycleSamples.DEADLINE;
import static dev.sluice.lifecycle.LifecycleSamples.EARLIER;
import static dev.sluice.lifecycle.LifecycleSamples.LATER;

import dev.sluice.lifecycle.LifecycleAction.AbortSetup;
import dev.sluice.lifecycle.LifecycleAction.ChangePurpose;
import dev.sluice.lifecycle.LifecycleAction.ForceCloseConnections;
import dev.sluice.lifecycle.LifecycleAction.Quiesce;
import dev.sluice.lifecycle.LifecycleAction.ReleaseAll;
import dev.sluice.lifecycle.LifecycleAction.TightenDeadline;
import dev.sluice.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.lifecycle.LifecycleEvent.DrainRequested;
import dev.sluice.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.lifecycle.LifecycleEvent.ShutdownRequested;
import dev.sluice.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the transitions that drain and stop a virtual cluster. */
class DrainTransitionsTest {

  final TransitionTester tester = new TransitionTester();

  @Test
  void shouldDrainOnManualRequest() {
    tester
        .when("serving", new DrainRequested(DEADLINE))
        .assertState(draining(new DrainPurpose.Manual()))
        .assertActions(new Quiesce(2, new DrainPurpose.Manual(), DEADLINE));
  }

  @Test
  void shouldEnterDrainingWhenTimeoutIsZero() {
    tester
        .when("serving", new DrainRequested(LifecycleSamples.NOW))
        .assertState(new Draining(2, new DrainPurpose.Manual(), LifecycleSamples.NOW))
        .assertActions(new Quiesce(2, new DrainPurpose.Manual(), LifecycleSamples.NOW));
  }

  @Test
  void shouldAbortPreparedGenerationAndDrainOnRemoval() {
    tester
        .when("serving (next is ready)", new RemovalRequested(DEADLINE))
        .assertState(draining(new DrainPurpose.Removal()))
        .assertActions(new AbortSetup(3), new Quiesce(2, new DrainPurpose.Removal(), DEADLINE));
  }

  @Test
  void shouldDrainOnShutdown() {
    tester
        .when("serving", new ShutdownRequested(DEADLINE))
        .assertState(draining(new DrainPurpose.Shutdown()))
        .assertActions(new Quiesce(2, new DrainPurpose.Shutdown(), DEADLINE));
  }

  @Test
  void shouldStopWhenManualDrainCompletesOrTimesOut() {
    tester
        .when("draining (manual)", new Quiesced(2))
        .assertState(new Stopped(2, StopReason.DRAINED, Optional.empty()))
        .assertActions(new ReleaseAll());
    tester
        .when("draining (manual)", new DeadlinePassed(DEADLINE))
        .assertState(new Stopped(2, StopReason.DRAINED, Optional.empty()))
        .assertActions(new ForceCloseConnections(2), new ReleaseAll());
  }

  @Test
  void shouldStopWhenRemovalDrainCompletesOrTimesOut() {
    tester
        .when("draining (removal)", new Quiesced(2))
        .assertState(new Stopped(2, StopReason.REMOVED, Optional.empty()))
        .assertActions(new ReleaseAll());
    tester
        .when("draining (removal)", new DeadlinePassed(DEADLINE))
        .assertState(new Stopped(2, StopReason.REMOVED, Optional.empty()))
        .assertActions(new ForceCloseConnections(2), new ReleaseAll());
  }

  @Test
  void shouldStopWhenShutdownDrainCompletesOrTimesOut() {
    tester
        .when("draining (shutdown)", new Quiesced(2))
        .assertState(new Stopped(2, StopReason.SHUT_DOWN, Optional.empty()))
        .assertActions(new ReleaseAll());
    tester
        .when("draining (shutdown)", new DeadlinePassed(DEADLINE))
        .assertState(new Stopped(2, StopReason.SHUT_DOWN, Optional.empty()))
        .assertActions(new ForceCloseConnections(2), new ReleaseAll());
  }

  @Test
  void shouldSupersedeReloadDrainOnRemoval() {
    tester
        .when("draining (reload)", new RemovalRequested(LATER))
        .assertState(draining(new DrainPurpose.Removal()))
        .assertActions(new AbortSetup(3), new ChangePurpose(new DrainPurpose.Removal()));
  }

  @Test
  void shouldSupersedeAndShortenReloadDrainOnShutdown() {
    tester
        .when("draining (reload)", new ShutdownRequested(EARLIER))
        .assertState(new Draining(2, new DrainPurpose.Shutdown(), EARLIER))
        .assertActions(
            new AbortSetup(3),
            new ChangePurpose(new DrainPurpose.Shutdown()),
            new TightenDeadline(EARLIER));
  }

  @Test
  void shouldSupersedeManualDrainOnRemovalOrShutdown() {
    tester
        .when("draining (manual)", new RemovalRequested(LATER))
        .assertState(draining(new DrainPurpose.Removal()))
        .assertActions(new ChangePurpose(new DrainPurpose.Removal()));
    tester
        .when("draining (manual)", new ShutdownRequested(LATER))
        .assertState(draining(new DrainPurpose.Shutdown()))
        .assertActions(new ChangePurpose(new DrainPurpose.Shutdown()));
  }

  @Test
  void shouldSupersedeRemovalDrainOnShutdown() {
    tester
        .when("draining (removal)", new ShutdownRequested(LATER))
        .assertState(draining(new DrainPurpose.Shutdown()))
        .assertActions(new ChangePurpose(new DrainPurpose.Shutdown()));
  }

  private static Draining draining(DrainPurpose purpose) {
    return new Draining(2, purpose, DEADLINE);
  }
}
