// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.LifecycleSamples.DEADLINE;
import static dev.sluice.proxy.lifecycle.LifecycleSamples.RETRY_LATER;
import static dev.sluice.proxy.lifecycle.LifecycleSamples.failure;
import static dev.sluice.proxy.lifecycle.TransitionTester.when;

import dev.sluice.proxy.lifecycle.LifecycleAction.AdmitClients;
import dev.sluice.proxy.lifecycle.LifecycleAction.ForceCloseConnections;
import dev.sluice.proxy.lifecycle.LifecycleAction.InstallGeneration;
import dev.sluice.proxy.lifecycle.LifecycleAction.Quiesce;
import dev.sluice.proxy.lifecycle.LifecycleAction.ReleaseAll;
import dev.sluice.proxy.lifecycle.LifecycleAction.ReleaseGeneration;
import dev.sluice.proxy.lifecycle.LifecycleAction.SwitchGeneration;
import dev.sluice.proxy.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.proxy.lifecycle.LifecycleEvent.SwitchRequested;
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the transitions of a virtual cluster during a reload. */
class ReloadTransitionsTest {

  private static final DrainPurpose RELOAD = new DrainPurpose.Reload(3);

  @Test
  void shouldKeepServingWhenSwitchingInPlace() {
    when("serving (next is ready)", switchRequested(SwitchMode.IN_PLACE))
        .assertState(
            new Serving(3, new GenerationChange.Retiring(2, SwitchMode.IN_PLACE, DEADLINE)))
        .assertActions(
            new SwitchGeneration(2, 3, SwitchMode.IN_PLACE, DEADLINE, /* restart= */ false));
  }

  @Test
  void shouldKeepServingDuringHandover() {
    when("serving (next is ready)", switchRequested(SwitchMode.HANDOVER))
        .assertState(
            new Serving(3, new GenerationChange.Retiring(2, SwitchMode.HANDOVER, DEADLINE)))
        .assertActions(
            new SwitchGeneration(2, 3, SwitchMode.HANDOVER, DEADLINE, /* restart= */ false));
  }

  @Test
  void shouldSwitchInTheSameWayForRestart() {
    when(
            "serving (next is ready)",
            new SwitchRequested(3, SwitchMode.IN_PLACE, DEADLINE, true, "Restarted."))
        .assertState(
            new Serving(3, new GenerationChange.Retiring(2, SwitchMode.IN_PLACE, DEADLINE)))
        .assertActions(
            new SwitchGeneration(2, 3, SwitchMode.IN_PLACE, DEADLINE, /* restart= */ true));
  }

  @Test
  void shouldDrainWhenSwitchModeIsDrain() {
    when("serving (next is ready)", switchRequested(SwitchMode.DRAIN))
        .assertState(new Draining(2, RELOAD, DEADLINE))
        .assertActions(new Quiesce(2, RELOAD, DEADLINE));
  }

  @Test
  void shouldInstallGenerationWhenQuiesced() {
    when("draining (reload)", new Quiesced(2))
        .assertState(LifecycleSamples.state("initializing (after a drain)"))
        .assertActions(new InstallGeneration(3));
  }

  @Test
  void shouldForceCloseAndInstallGenerationAtDeadline() {
    when("draining (reload)", new DeadlinePassed(DEADLINE))
        .assertState(LifecycleSamples.state("initializing (after a drain)"))
        .assertActions(new ForceCloseConnections(2), new InstallGeneration(3));
  }

  @Test
  void shouldStopWithoutFailingWhenAddedClusterCannotStart() {
    when("initializing (added by a reload)", new PrepareFailed(failure(2), RETRY_LATER))
        .assertState(
            new VirtualClusterState.Stopped(
                2, VirtualClusterState.StopReason.REMOVED, Optional.empty()))
        .assertActions(new ReleaseAll());
  }

  @Test
  void shouldReleaseDrainedGenerationAfterInstall() {
    when("initializing (after a drain)", new Prepared(3, 1))
        .assertState(new Serving(3, GenerationChange.NONE))
        .assertActions(new AdmitClients(3), new ReleaseGeneration(2));
  }

  private static LifecycleEvent switchRequested(SwitchMode mode) {
    return new SwitchRequested(3, mode, DEADLINE, false, "Changed limits.");
  }
}
