package dev.sluice.simulation.lifecycle;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.lifecycle.LifecycleEvent.DrainAsked;
import dev.sluice.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.lifecycle.LifecycleEvent.RemovalAsked;
import dev.sluice.lifecycle.LifecycleEvent.RetryAsked;
import dev.sluice.lifecycle.LifecycleEvent.RetryDue;
import dev.sluice.lifecycle.LifecycleEvent.ShutdownAsked;
import dev.sluice.lifecycle.LifecycleEvent.SwitchAsked;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Change.Leaving;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import java.time.Instant;
import java.util.Optional;

/**
 * Checks a cluster's transitions against an independent record of requests, failures and deadlines.
 */
final class Witness {

  private final int maxRetries;
  private boolean endAsked;
  private int failuresSinceAsked;
  private Instant promise = Instant.MAX;

  /**
   * Creates a checker.
   *
   * @param maxRetries 0 for no retries, or {@code Integer.MAX_VALUE} for unlimited retries
   */
  Witness(int maxRetries) {
    this.maxRetries = maxRetries;
  }

  boolean isExhausted() {
    return failuresSinceAsked > maxRetries;
  }

  void saw(VirtualClusterState before, LifecycleEvent event, TransitionResult step) {
    var after = step.stateAfter(before);
    writeDown(before, event, step, after);
    if (before instanceof Stopped) {
      Invariant.STOPPED_IS_FINAL.require(after.equals(before), () -> "it became " + after);
    } else if (after instanceof Stopped) {
      Invariant.A_RELOAD_NEVER_STOPS.require(endAsked, () -> before + " stopped on " + event);
    }
    if (step instanceof TransitionResult.Moved) {
      checkMove(before, event, after);
    }
  }

  void looked(VirtualClusterState state, Instant now) {
    boolean bound =
        state instanceof Draining
            || (state instanceof Serving serving && serving.change() instanceof Leaving);
    if (bound && now.isAfter(promise)) {
      throw Invariant.A_DRAIN_ENDS_BY_ITS_DEADLINE.broken(
          state + " at " + now + ", promised for " + promise);
    }
  }

  private void checkMove(
      VirtualClusterState before, LifecycleEvent event, VirtualClusterState after) {
    if (after instanceof Failed && !(before instanceof Failed)) {
      Invariant.FAILURES_STAY_AT_HOME.require(
          before instanceof Initializing && event instanceof PrepareFailed,
          () -> before + " failed on " + event);
    }
    if (before instanceof Serving && !(after instanceof Serving)) {
      Invariant.FAILURES_STAY_AT_HOME.require(
          asksToLeaveServing(event), () -> before + " became " + after + " on " + event);
    }
    if (event instanceof RetryDue && after instanceof Initializing) {
      Invariant.NO_RETRY_AFTER_EXHAUSTION.require(
          !isExhausted(), () -> "retried after " + failuresSinceAsked + " failures");
    }
  }

  private static boolean asksToLeaveServing(LifecycleEvent event) {
    return switch (event) {
      case DrainAsked _, RemovalAsked _, ShutdownAsked _ -> true;
      case SwitchAsked asked -> asked.way() == Way.DRAIN;
      default -> false;
    };
  }

  private void writeDown(
      VirtualClusterState before,
      LifecycleEvent event,
      TransitionResult step,
      VirtualClusterState after) {
    if (step instanceof TransitionResult.Refused) {
      return;
    }
    boolean moved = step instanceof TransitionResult.Moved;
    switch (event) {
      case DrainAsked _, RemovalAsked _, ShutdownAsked _ -> endAsked = true;
      case RetryAsked _, ConfigurationAccepted _ -> failuresSinceAsked = 0;
      case PrepareFailed _ when moved && after instanceof Failed -> failuresSinceAsked++;
      default -> {}
    }
    if (moved || !(event instanceof SwitchAsked)) {
      deadline(event).ifPresent(given -> promise = nearer(before, given));
    }
  }

  /** Returns the new deadline. A drain in progress can only be shortened. */
  private Instant nearer(VirtualClusterState before, Instant given) {
    return before instanceof Draining && promise.isBefore(given) ? promise : given;
  }

  private static Optional<Instant> deadline(LifecycleEvent event) {
    return switch (event) {
      case DrainAsked(Instant given) -> Optional.of(given);
      case RemovalAsked(Instant given) -> Optional.of(given);
      case ShutdownAsked(Instant given) -> Optional.of(given);
      case SwitchAsked asked -> Optional.of(asked.deadline());
      default -> Optional.empty();
    };
  }
}
