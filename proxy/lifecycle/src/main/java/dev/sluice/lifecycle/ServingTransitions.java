package dev.sluice.lifecycle;

import static dev.sluice.lifecycle.Steps.because;
import static dev.sluice.lifecycle.Steps.moved;
import static dev.sluice.lifecycle.Steps.notNewer;
import static dev.sluice.lifecycle.Steps.noted;
import static dev.sluice.lifecycle.Steps.outdated;
import static dev.sluice.lifecycle.Steps.refused;
import static dev.sluice.lifecycle.Steps.refusedBy;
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
import dev.sluice.lifecycle.VirtualClusterState.Change;
import dev.sluice.lifecycle.VirtualClusterState.Change.Leaving;
import dev.sluice.lifecycle.VirtualClusterState.Change.None;
import dev.sluice.lifecycle.VirtualClusterState.Change.Preparing;
import dev.sluice.lifecycle.VirtualClusterState.Change.Ready;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Purpose;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import java.time.Instant;
import java.util.List;

/** Transitions from the serving state. */
final class ServingTransitions {

  private ServingTransitions() {}

  static TransitionResult on(Serving now, LifecycleEvent event) {
    return switch (event) {
      case ConfigurationAccepted(int generation) -> accepted(now, generation);
      case Prepared(int generation, int attempt) -> preparedBeside(now, generation, attempt);
      case PrepareFailed(InitializationFailure failure, _) -> failedBeside(now, failure);
      case SwitchAsked asked -> switched(now, asked);
      case ReloadCancelled(int generation) -> cancelled(now, generation);
      case Quiesced(int generation) -> formerLeft(now, generation);
      case DeadlinePassed(Instant deadline) -> formerOverdue(now, deadline);
      case DrainAsked(Instant deadline) -> drainAsked(now, deadline);
      case RemovalAsked(Instant deadline) ->
          draining(
              now,
              new Purpose.Removal(),
              deadline,
              because(Code.REMOVED, "It is no longer configured."));
      case ShutdownAsked(Instant deadline) ->
          draining(
              now,
              new Purpose.Shutdown(),
              deadline,
              because(Code.SHUTDOWN, "The proxy shuts down."));
      case RetryAsked _ -> refusedBy(now, "It serves: there is nothing to retry.");
      case BarrierOpened _ -> stayed(Code.ALREADY_SO, "It serves already.");
      case RetryDue _ -> outdated();
    };
  }

  private static TransitionResult accepted(Serving now, int generation) {
    if (now.isUnderReload()) {
      return refused(
          Code.UNDER_RELOAD,
          "A reload or restart of it is under way: ask again when it has ended.");
    }
    if (generation <= now.generation()) {
      return notNewer(generation, now);
    }
    return noted(
        new Serving(now.generation(), new Preparing(generation)),
        because(
            Code.PREPARING_BESIDE,
            "Generation " + generation + " is prepared while " + now.generation() + " serves."),
        new LifecycleAction.PrepareGeneration(generation, 1));
  }

  private static TransitionResult preparedBeside(Serving now, int generation, int attempt) {
    if (!now.change().equals(new Preparing(generation)) || attempt != 1) {
      return outdated();
    }
    return noted(
        new Serving(now.generation(), new Ready(generation)),
        because(Code.PREPARED_BESIDE, "Generation " + generation + " is prepared."));
  }

  private static TransitionResult failedBeside(Serving now, InitializationFailure failure) {
    if (!now.change().equals(new Preparing(failure.generation())) || failure.attempt() != 1) {
      return outdated();
    }
    return noted(
        new Serving(now.generation(), Change.NONE),
        because(
            Code.PREPARE_FAILED_BESIDE,
            "Generation " + now.generation() + " goes on serving: " + failure.cause()),
        new LifecycleAction.AbandonSetUp(failure.generation()));
  }

  private static TransitionResult switched(Serving now, SwitchAsked asked) {
    int next = asked.generation();
    if (!now.change().equals(new Ready(next))) {
      return refusedNow("Generation " + next + " is not prepared beside the one that serves.");
    }
    return switch (asked.way()) {
      case IN_PLACE ->
          tookOver(
              now,
              asked,
              because(
                  Code.SWITCHED_IN_PLACE,
                  "Generation " + next + " serves on the same connections."));
      case HANDOVER ->
          tookOver(
              now,
              asked,
              because(Code.HANDED_OVER, "Generation " + next + " serves whoever arrives."));
      case DRAIN -> {
        var purpose = new Purpose.Reload(next, asked.fallback());
        yield moved(
            new Draining(now.generation(), purpose, asked.deadline()),
            because(
                Code.RELOAD_NEEDS_DRAIN,
                "Generations " + now.generation() + " and " + next + " must not serve together."),
            new LifecycleAction.Quiesce(now.generation(), purpose, asked.deadline()));
      }
    };
  }

  private static TransitionResult tookOver(
      Serving now, SwitchAsked asked, TransitionReason reason) {
    return moved(
        new Serving(
            asked.generation(), new Leaving(now.generation(), asked.way(), asked.deadline())),
        reason,
        new LifecycleAction.TakeOver(
            now.generation(), asked.generation(), asked.way(), asked.deadline()));
  }

  private static TransitionResult cancelled(Serving now, int generation) {
    return switch (now.change()) {
      case Preparing(int next) when next == generation -> givenUp(now, next);
      case Ready(int next) when next == generation -> givenUp(now, next);
      case Leaving _ ->
          refused(Code.UNDER_RELOAD, "The new generation has taken over: that is not undone.");
      case None _, Preparing _, Ready _ -> outdated();
    };
  }

  private static TransitionResult givenUp(Serving now, int next) {
    return noted(
        new Serving(now.generation(), Change.NONE),
        because(Code.RELOAD_CANCELLED, "Generation " + now.generation() + " goes on serving."),
        new LifecycleAction.AbandonSetUp(next));
  }

  private static TransitionResult formerLeft(Serving now, int generation) {
    if (!(now.change() instanceof Leaving(int former, _, _)) || former != generation) {
      return outdated();
    }
    return noted(
        new Serving(now.generation(), Change.NONE),
        because(Code.FORMER_LEFT, "No connection of generation " + former + " is left."),
        new LifecycleAction.ReleaseGeneration(former));
  }

  private static TransitionResult formerOverdue(Serving now, Instant passed) {
    if (!(now.change() instanceof Leaving(int former, _, Instant deadline))
        || passed.isBefore(deadline)) {
      return outdated();
    }
    return noted(
        new Serving(now.generation(), Change.NONE),
        because(Code.FORMER_CUT, "What was left of generation " + former + " is cut."),
        new LifecycleAction.CutConnections(former),
        new LifecycleAction.ReleaseGeneration(former));
  }

  private static TransitionResult drainAsked(Serving now, Instant deadline) {
    if (now.isUnderReload()) {
      return refused(
          Code.UNDER_RELOAD,
          "A reload or restart of it is under way: ask again when it has ended.");
    }
    return draining(
        now,
        new Purpose.Person(),
        deadline,
        because(Code.DRAIN_ASKED, "A person asked for the drain."));
  }

  /** Aborts any pending generation. The drain includes connections of a retiring generation. */
  private static TransitionResult draining(
      Serving now, Purpose purpose, Instant deadline, TransitionReason reason) {
    var quiesce = new LifecycleAction.Quiesce(now.generation(), purpose, deadline);
    List<LifecycleAction> actions =
        switch (now.change()) {
          case None _, Leaving _ -> List.of(quiesce);
          case Preparing(int next) -> List.of(new LifecycleAction.AbandonSetUp(next), quiesce);
          case Ready(int next) -> List.of(new LifecycleAction.AbandonSetUp(next), quiesce);
        };
    return new TransitionResult.Moved(
        new Draining(now.generation(), purpose, deadline), actions, reason);
  }
}
