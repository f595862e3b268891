package dev.sluice.lifecycle;

import static dev.sluice.lifecycle.Steps.because;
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
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Ending;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Purpose;
import dev.sluice.lifecycle.VirtualClusterState.Purpose.Person;
import dev.sluice.lifecycle.VirtualClusterState.Purpose.Reload;
import dev.sluice.lifecycle.VirtualClusterState.Purpose.Removal;
import dev.sluice.lifecycle.VirtualClusterState.Purpose.Shutdown;
import dev.sluice.lifecycle.VirtualClusterState.SetUp;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Transitions from the draining state. */
final class DrainingTransitions {

  private DrainingTransitions() {}

  static TransitionResult on(Draining now, LifecycleEvent event) {
    return switch (event) {
      case Quiesced(int generation) when generation == now.generation() ->
          ended(now, because(Code.QUIESCED, "No connection is left."), List.of());
      case DeadlinePassed(Instant deadline) when !deadline.isBefore(now.deadline()) ->
          ended(
              now,
              because(Code.DEADLINE_PASSED, "The time is up: what was left is cut."),
              List.of(new LifecycleAction.CutConnections(now.generation())));
      case DrainAsked(Instant deadline) -> drainAsked(now, deadline);
      case RemovalAsked(Instant deadline) ->
          asked(now, new Removal(), deadline, because(Code.REMOVED, "It is no longer configured."));
      case ShutdownAsked(Instant deadline) ->
          asked(now, new Shutdown(), deadline, because(Code.SHUTDOWN, "The proxy shuts down."));
      case ConfigurationAccepted _ ->
          refusedBy(now, "It drains: ask again when the drain has ended.");
      case SwitchAsked _, ReloadCancelled _ -> reloadWentOn(now);
      case RetryAsked _ -> refusedBy(now, "It drains: there is nothing to retry.");
      case BarrierOpened _ -> stayed(Code.ALREADY_SO, "It has served already.");
      case Quiesced _, DeadlinePassed _, Prepared _, PrepareFailed _, RetryDue _ -> outdated();
    };
  }

  private static TransitionResult ended(
      Draining now, TransitionReason reason, List<LifecycleAction> first) {
    var actions = new ArrayList<>(first);
    return switch (now.purpose()) {
      case Reload(int next, var fallback) -> {
        actions.add(new LifecycleAction.InstallGeneration(next));
        var until = now.deadline().plus(SetUp.HOLD_BEYOND_DRAIN);
        var setUp = new SetUp.AfterDrain(now.generation(), fallback, until);
        yield new TransitionResult.Moved(
            new Initializing(next, 1, setUp, Barrier.OPEN), actions, reason);
      }
      case Person _ -> stopped(now, Ending.DRAINED, actions, reason);
      case Removal _ -> stopped(now, Ending.REMOVED, actions, reason);
      case Shutdown _ -> stopped(now, Ending.SHUT_DOWN, actions, reason);
    };
  }

  private static TransitionResult stopped(
      Draining now, Ending ending, List<LifecycleAction> actions, TransitionReason reason) {
    actions.add(new LifecycleAction.ReleaseEverything());
    return new TransitionResult.Moved(
        new Stopped(now.generation(), ending, Optional.empty()), actions, reason);
  }

  private static TransitionResult drainAsked(Draining now, Instant deadline) {
    return now.isUnderReload()
        ? refused(Code.UNDER_RELOAD, "A reload of it is under way: ask again when it has ended.")
        : asked(
            now,
            new Person(),
            deadline,
            because(Code.DRAIN_ASKED, "A person asked for the drain."));
  }

  /** Merges a request into the current drain: the higher priority and the earlier deadline win. */
  private static TransitionResult asked(
      Draining now, Purpose purpose, Instant deadline, TransitionReason reason) {
    boolean stronger = purpose.strength() > now.purpose().strength();
    boolean nearer = deadline.isBefore(now.deadline());
    var kept = stronger ? purpose : now.purpose();
    var actions = new ArrayList<LifecycleAction>();
    if (stronger && now.purpose() instanceof Reload(int next, _)) {
      actions.add(new LifecycleAction.AbandonSetUp(next));
    }
    if (stronger) {
      actions.add(new LifecycleAction.ChangePurpose(purpose));
    }
    if (nearer) {
      actions.add(new LifecycleAction.TightenDeadline(deadline));
    }
    var next = new Draining(now.generation(), kept, nearer ? deadline : now.deadline());
    if (stronger) {
      return new TransitionResult.Moved(next, actions, reason);
    }
    return nearer
        ? new TransitionResult.Noted(
            next, actions, because(Code.DEADLINE_TIGHTENED, "It has to be drained sooner."))
        : stayed(Code.ALREADY_SO, "It drains already, and as soon as that.");
  }

  /** Rejects a repeated reload command, or ignores it if another drain superseded the reload. */
  private static TransitionResult reloadWentOn(Draining now) {
    return now.purpose() instanceof Reload
        ? refusedNow("The switch is under way: it is not asked for twice, and not undone.")
        : outdated();
  }
}
