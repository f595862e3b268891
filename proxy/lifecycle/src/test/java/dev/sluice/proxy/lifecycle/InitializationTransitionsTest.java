// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import static dev.sluice.proxy.lifecycle.LifecycleSamples.EXHAUSTED;
import static dev.sluice.proxy.lifecycle.LifecycleSamples.LATER;
import static dev.sluice.proxy.lifecycle.LifecycleSamples.RETRY_LATER;
import static dev.sluice.proxy.lifecycle.LifecycleSamples.RETRY_TIME;
import static dev.sluice.proxy.lifecycle.LifecycleSamples.failure;
import static dev.sluice.proxy.lifecycle.TransitionTester.when;

import dev.sluice.proxy.lifecycle.LifecycleAction.AbortSetup;
import dev.sluice.proxy.lifecycle.LifecycleAction.AdmitClients;
import dev.sluice.proxy.lifecycle.LifecycleAction.CancelRetry;
import dev.sluice.proxy.lifecycle.LifecycleAction.PrepareGeneration;
import dev.sluice.proxy.lifecycle.LifecycleAction.ReleaseAll;
import dev.sluice.proxy.lifecycle.LifecycleAction.ScheduleRetry;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ConnectionsAllowed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.proxy.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.RetryDue;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ShutdownRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.StartRequested;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the initialization, failure and retry transitions. */
class InitializationTransitionsTest {

  @Test
  void shouldServeWhenPrepared() {
    when("initializing", new Prepared(2, 1))
        .assertState(new Serving(2, GenerationChange.NONE))
        .assertActions(new AdmitClients(2));
  }

  @Test
  void shouldServeWhenBarrierOpens() {
    when("initializing (prepared)", new ConnectionsAllowed())
        .assertState(new Serving(2, GenerationChange.NONE))
        .assertActions(new AdmitClients(2));
  }

  @Test
  void shouldReleaseResourcesAndScheduleRetryOnFailure() {
    when("initializing", new PrepareFailed(failure(2), RETRY_LATER))
        .assertState(new Failed(failure(2), RETRY_LATER, VirtualClusterState.Barrier.OPEN))
        .assertActions(new ReleaseAll(), new ScheduleRetry(RETRY_TIME));
  }

  @Test
  void shouldKeepCauseWhenRetriesAreExhausted() {
    when("initializing", new PrepareFailed(failure(2), EXHAUSTED))
        .assertState(new Failed(failure(2), EXHAUSTED, VirtualClusterState.Barrier.OPEN))
        .assertActions(new ReleaseAll());
  }

  @Test
  void shouldRestartSetupWhenNewerConfigArrives() {
    when("initializing", new ConfigurationAccepted(4))
        .assertState(initializing(4))
        .assertActions(new AbortSetup(2), new PrepareGeneration(4, 1));
  }

  @Test
  void shouldAbortSetupOnRemoval() {
    when("initializing", new RemovalRequested(LATER))
        .assertState(new Stopped(2, StopReason.REMOVED, Optional.empty()))
        .assertActions(new ReleaseAll());
  }

  @Test
  void shouldAbortSetupOnShutdown() {
    when("initializing", new ShutdownRequested(LATER))
        .assertState(new Stopped(2, StopReason.SHUT_DOWN, Optional.empty()))
        .assertActions(new ReleaseAll());
  }

  @Test
  void shouldResetAttemptsOnManualRetry() {
    when("failed (exhausted)", new StartRequested())
        .assertState(initializing(2))
        .assertActions(new PrepareGeneration(2, 1));
  }

  @Test
  void shouldIncrementAttemptWhenRetryIsDue() {
    var secondAttempt =
        new Initializing(
            2, 2, new VirtualClusterState.Setup.Fresh(), VirtualClusterState.Barrier.OPEN);
    when("failed (retry scheduled)", new RetryDue(RETRY_TIME))
        .assertState(secondAttempt)
        .assertActions(new PrepareGeneration(2, 2));
  }

  @Test
  void shouldCancelRetryWhenConfigChanges() {
    when("failed (retry scheduled)", new ConfigurationAccepted(4))
        .assertState(initializing(4))
        .assertActions(new CancelRetry(), new PrepareGeneration(4, 1));
  }

  @Test
  void shouldKeepFailureAfterRemoval() {
    when("failed (retry scheduled)", new RemovalRequested(LATER))
        .assertState(new Stopped(2, StopReason.REMOVED, Optional.of(failure(2))))
        .assertActions(new CancelRetry());
  }

  @Test
  void shouldKeepFailureAfterShutdown() {
    when("failed (exhausted)", new ShutdownRequested(LATER))
        .assertState(new Stopped(2, StopReason.SHUT_DOWN, Optional.of(failure(2))))
        .assertActions();
  }

  private static Initializing initializing(int generation) {
    return new Initializing(
        generation, 1, new VirtualClusterState.Setup.Fresh(), VirtualClusterState.Barrier.OPEN);
  }
}
