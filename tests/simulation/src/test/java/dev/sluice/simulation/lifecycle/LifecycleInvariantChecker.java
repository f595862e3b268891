// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import dev.sluice.proxy.lifecycle.LifecycleEvent;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.proxy.lifecycle.LifecycleEvent.DrainRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.RemovalRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.RetryDue;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ShutdownRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.StartRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.SwitchRequested;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange.Retiring;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import java.time.Instant;
import java.util.Optional;

/**
 * Checks a cluster's transitions against an independent record of requests, failures and deadlines.
 */
final class LifecycleInvariantChecker {

  private final int maxRetries;
  private boolean stopRequested;
  private int failureCount;
  private Instant drainDeadline = Instant.MAX;

  /**
   * Creates a checker.
   *
   * @param maxRetries 0 for no retries, or {@code Integer.MAX_VALUE} for unlimited retries
   */
  LifecycleInvariantChecker(int maxRetries) {
    this.maxRetries = maxRetries;
  }

  boolean isExhausted() {
    return failureCount > maxRetries;
  }

  void onTransition(VirtualClusterState before, LifecycleEvent event, TransitionResult result) {
    var after =
        switch (result) {
          case TransitionResult.Transitioned transitioned -> transitioned.state();
          case TransitionResult.Updated updated -> updated.state();
          case TransitionResult.Ignored _, TransitionResult.Rejected _ -> before;
        };
    recordEvent(before, event, result, after);
    if (event instanceof PrepareFailed && !(result instanceof TransitionResult.Ignored)) {
      checkFailedPreparation(before, after);
    }
    if (before instanceof Stopped) {
      LifecycleInvariant.STOPPED_IS_FINAL.require(
          after.equals(before), () -> "state changed to " + after);
    } else if (after instanceof Stopped) {
      LifecycleInvariant.STOPS_ONLY_ON_REQUEST.require(
          stopRequested, () -> before + " stopped on " + event);
    }
    if (result instanceof TransitionResult.Transitioned) {
      checkTransition(before, event, after);
    }
  }

  private void checkFailedPreparation(VirtualClusterState before, VirtualClusterState after) {
    boolean unchanged = true;
    if (before instanceof Serving) {
      unchanged = after instanceof Serving && after.generation() == before.generation();
    } else if (before instanceof Initializing(_, _, Setup.Tentative(var stopReason), _)) {
      unchanged = after instanceof Stopped stopped && stopped.stopReason() == stopReason;
      stopRequested = true;
    }
    LifecycleInvariant.FAILED_PREPARATION_CHANGES_NOTHING.require(
        unchanged, () -> before + " became " + after);
  }

  void checkDeadline(VirtualClusterState state, Instant now) {
    boolean hasDeadline =
        state instanceof Draining
            || (state instanceof Serving serving && serving.change() instanceof Retiring);
    if (hasDeadline && now.isAfter(drainDeadline)) {
      throw LifecycleInvariant.DRAIN_ENDS_BY_DEADLINE.violation(
          state + " at " + now + ", after the deadline " + drainDeadline);
    }
  }

  private void checkTransition(
      VirtualClusterState before, LifecycleEvent event, VirtualClusterState after) {
    if (after instanceof Failed && !(before instanceof Failed)) {
      LifecycleInvariant.FAILURES_ARE_ISOLATED.require(
          before instanceof Initializing && event instanceof PrepareFailed,
          () -> before + " failed on " + event);
    }
    if (before instanceof Serving && !(after instanceof Serving)) {
      LifecycleInvariant.FAILURES_ARE_ISOLATED.require(
          requestsDrain(event), () -> before + " became " + after + " on " + event);
    }
    if (event instanceof RetryDue && after instanceof Initializing) {
      LifecycleInvariant.NO_RETRY_AFTER_EXHAUSTION.require(
          !isExhausted(), () -> "retried after " + failureCount + " failures");
    }
  }

  private static boolean requestsDrain(LifecycleEvent event) {
    return switch (event) {
      case DrainRequested _, RemovalRequested _, ShutdownRequested _ -> true;
      case SwitchRequested request -> request.mode() == SwitchMode.DRAIN;
      default -> false;
    };
  }

  private void recordEvent(
      VirtualClusterState before,
      LifecycleEvent event,
      TransitionResult result,
      VirtualClusterState after) {
    if (result instanceof TransitionResult.Rejected) {
      return;
    }
    boolean transitioned = result instanceof TransitionResult.Transitioned;
    switch (event) {
      case DrainRequested _, RemovalRequested _, ShutdownRequested _ -> stopRequested = true;
      case StartRequested _, ConfigurationAccepted _ -> failureCount = 0;
      case PrepareFailed _ when transitioned && after instanceof Failed -> failureCount++;
      default -> {}
    }
    if (transitioned || !(event instanceof SwitchRequested)) {
      deadlineOf(event).ifPresent(deadline -> drainDeadline = effectiveDeadline(before, deadline));
    }
  }

  /** Returns the new deadline. A drain in progress can only be shortened. */
  private Instant effectiveDeadline(VirtualClusterState before, Instant deadline) {
    return before instanceof Draining && drainDeadline.isBefore(deadline)
        ? drainDeadline
        : deadline;
  }

  private static Optional<Instant> deadlineOf(LifecycleEvent event) {
    return switch (event) {
      case DrainRequested(Instant deadline) -> Optional.of(deadline);
      case RemovalRequested(Instant deadline) -> Optional.of(deadline);
      case ShutdownRequested(Instant deadline) -> Optional.of(deadline);
      case SwitchRequested request -> Optional.of(request.deadline());
      default -> Optional.empty();
    };
  }
}
