package dev.sluice.lifecycle;

import static dev.sluice.lifecycle.Steps.because;
import static dev.sluice.lifecycle.Steps.notNewer;
import static dev.sluice.lifecycle.Steps.noted;
import static dev.sluice.lifecycle.Steps.outdated;
import static dev.sluice.lifecycle.Steps.refusedNow;
import static dev.sluice.lifecycle.Steps.stayed;

import dev.sluice.lifecycle.LifecycleEvent.BarrierOpened;
import dev.sluice.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.lifecycle.LifecycleEvent.DrainAsked;
import dev.sluice.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.lifecycle.LifecycleEvent.ReloadCancelled;
import dev.sluice.lifecycle.LifecycleEvent.RemovalAsked;
import dev.sluice.lifecycle.LifecycleEvent.RetryAsked;
import dev.sluice.lifecycle.LifecycleEvent.RetryDue;
import dev.sluice.lifecycle.LifecycleEvent.ShutdownAsked;
import dev.sluice.lifecycle.LifecycleEvent.SwitchAsked;
import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Ending;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.SetUp;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Transitions from the failed state, in which a virtual cluster holds no resources. */
final class FailedTransitions {

  private FailedTransitions() {}

  static TransitionResult on(Failed now, LifecycleEvent event) {
    return switch (event) {
      case ConfigurationAccepted(int generation) -> reconfigured(now, generation);
      case RetryAsked _ ->
          setUp(
              now,
              new Initializing(now.generation(), 1, new SetUp.Fresh(), now.barrier()),
              because(Code.RETRY_ASKED, "It is tried again, as asked."));
      case RetryDue(Instant scheduledFor) -> retryDue(now, scheduledFor);
      case RemovalAsked _ ->
          stopped(
              now, Ending.REMOVED, because(Code.REMOVED, "It was removed while it had failed."));
      case ShutdownAsked _ ->
          stopped(
              now,
              Ending.SHUT_DOWN,
              because(Code.SHUTDOWN, "The proxy shuts down while it had failed."));
      case BarrierOpened _ -> barrierOpened(now);
      case DrainAsked _ -> refusedNow("It has failed: nobody is served who could be drained.");
      case SwitchAsked _, ReloadCancelled _ ->
          refusedNow("It has failed: there is nothing beside it to switch to or to give up.");
      case Prepared _, PrepareFailed _, Quiesced _, DeadlinePassed _ -> outdated();
    };
  }

  private static TransitionResult reconfigured(Failed now, int generation) {
    if (generation <= now.generation()) {
      return notNewer(generation, now);
    }
    return setUp(
        now,
        new Initializing(generation, 1, new SetUp.Fresh(), now.barrier()),
        because(Code.CONFIGURATION_CHANGED, "It is tried with another configuration."));
  }

  /** Starts the currently scheduled retry and ignores stale timers. */
  private static TransitionResult retryDue(Failed now, Instant scheduledFor) {
    if (!now.recovery().equals(new RetryDecision.RetryAt(scheduledFor))) {
      return outdated();
    }
    int attempt = now.attempts() + 1;
    return Steps.moved(
        new Initializing(now.generation(), attempt, new SetUp.Fresh(), now.barrier()),
        because(Code.RETRY_DUE, "It is tried again: attempt " + attempt + "."),
        new LifecycleAction.PrepareGeneration(now.generation(), attempt));
  }

  private static TransitionResult setUp(Failed now, Initializing next, TransitionReason reason) {
    var actions = cancelled(now);
    actions.add(new LifecycleAction.PrepareGeneration(next.generation(), next.attempt()));
    return new TransitionResult.Moved(next, actions, reason);
  }

  private static TransitionResult stopped(Failed now, Ending ending, TransitionReason reason) {
    return new TransitionResult.Moved(
        new Stopped(now.generation(), ending, Optional.of(now.failure())), cancelled(now), reason);
  }

  private static TransitionResult barrierOpened(Failed now) {
    return now.barrier() == Barrier.OPEN
        ? stayed(Code.ALREADY_SO, "No barrier holds it back.")
        : noted(
            new Failed(now.failure(), now.recovery(), Barrier.OPEN),
            because(Code.BARRIER_OPENED, "Once retried it serves as soon as it is prepared."));
  }

  private static List<LifecycleAction> cancelled(Failed now) {
    var actions = new ArrayList<LifecycleAction>();
    if (now.recovery() instanceof RetryDecision.RetryAt) {
      actions.add(new LifecycleAction.CancelRetry());
    }
    return actions;
  }
}
