package dev.sluice.simulation.lifecycle;

import dev.sluice.lifecycle.FailurePolicy;
import dev.sluice.lifecycle.FailurePolicy.Aftermath;
import dev.sluice.lifecycle.LifecycleAction;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.lifecycle.LifecycleEvent.RetryAsked;
import dev.sluice.lifecycle.LifecycleEvent.ShutdownAsked;
import dev.sluice.lifecycle.RetryDecision;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Change;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Ending;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Purpose;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.SetUp;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Deliberately faulty implementations that the simulation must detect. */
final class Mutants {

  /**
   * A faulty implementation.
   *
   * @param name a description of the bug
   * @param caughtBy the invariant expected to detect it
   */
  record Mutant(String name, Invariant caughtBy, Supplier<Decisions> decisions) {
    @Override
    public String toString() {
      return name;
    }
  }

  private Mutants() {}

  static List<Mutant> all() {
    return List.of(
        new Mutant(
            "a quiesced reload stops", Invariant.A_RELOAD_NEVER_STOPS, QuiescedReloadStops::new),
        new Mutant(
            "a stopped cluster is retried", Invariant.STOPPED_IS_FINAL, StoppedIsRetried::new),
        new Mutant(
            "a failure releases nothing",
            Invariant.FAILED_HOLDS_NOTHING,
            () -> new Forgets(LifecycleAction.ReleaseEverything.class::isInstance)),
        new Mutant(
            "an old generation is not released",
            Invariant.RELEASED_ONCE,
            () -> new Forgets(LifecycleAction.ReleaseGeneration.class::isInstance)),
        new Mutant(
            "an abandoned set up is not released",
            Invariant.RELEASED_ONCE,
            () -> new Forgets(LifecycleAction.AbandonSetUp.class::isInstance)),
        new Mutant(
            "an old generation is released twice", Invariant.RELEASED_ONCE, ReleasesTwice::new),
        new Mutant(
            "a failure takes another cluster down",
            Invariant.FAILURES_STAY_AT_HOME,
            FailureSpreads::new),
        new Mutant(
            "a deadline is ignored", Invariant.A_DRAIN_ENDS_BY_ITS_DEADLINE, IgnoresDeadline::new),
        new Mutant(
            "a shutdown does not shorten a drain",
            Invariant.A_DRAIN_ENDS_BY_ITS_DEADLINE,
            IgnoresNearerDeadline::new),
        new Mutant(
            "the barrier opens for the first",
            Invariant.NOBODY_BEFORE_THE_BARRIER,
            OpensForAny::new),
        new Mutant(
            "the barrier is overlooked",
            Invariant.NOBODY_BEFORE_THE_BARRIER,
            OverlooksBarrier::new),
        new Mutant("the barrier never opens", Invariant.EVERYTHING_SETTLES, NeverOpens::new),
        new Mutant(
            "retries are never exhausted",
            Invariant.NO_RETRY_AFTER_EXHAUSTION,
            RetriesForEver::new),
        new Mutant(
            "the proxy goes down at any failure", Invariant.DOWN_ONLY_BY_POLICY, DownAtOnce::new),
        new Mutant("the proxy never goes down", Invariant.EVERYTHING_SETTLES, NeverDown::new),
        new Mutant(
            "a generation serves before it is prepared",
            Invariant.ONLY_PREPARED_ONES_SERVE,
            SwitchesTooEarly::new),
        new Mutant(
            "a late answer is believed",
            Invariant.ONLY_PREPARED_ONES_SERVE,
            BelievesLateAnswers::new),
        new Mutant(
            "a due retry is forgotten",
            Invariant.EVERYTHING_SETTLES,
            () -> new Forgets(LifecycleAction.ScheduleRetry.class::isInstance)));
  }

  private static TransitionResult as(
      TransitionResult step, VirtualClusterState state, LifecycleAction... actions) {
    return new TransitionResult.Moved(state, List.of(actions), step.reason());
  }

  private static final class QuiescedReloadStops implements Decisions {
    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      var real = Decisions.super.on(cluster, state, event);
      return state instanceof Draining(int generation, Purpose.Reload _, _)
              && event instanceof Quiesced
          ? as(
              real,
              new Stopped(generation, Ending.DRAINED, Optional.empty()),
              new LifecycleAction.ReleaseEverything())
          : real;
    }
  }

  private static final class StoppedIsRetried implements Decisions {
    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      var real = Decisions.super.on(cluster, state, event);
      return state instanceof Stopped && event instanceof RetryAsked
          ? as(
              real,
              new Initializing(state.generation(), 1, new SetUp.Fresh(), Barrier.OPEN),
              new LifecycleAction.PrepareGeneration(state.generation(), 1))
          : real;
    }
  }

  private record Forgets(Predicate<LifecycleAction> what) implements Decisions {
    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      return withActions(
          Decisions.super.on(cluster, state, event),
          actions -> actions.stream().filter(what.negate()).toList());
    }
  }

  private static final class ReleasesTwice implements Decisions {
    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      return withActions(
          Decisions.super.on(cluster, state, event),
          actions -> {
            var doubled = new ArrayList<LifecycleAction>(actions);
            actions.stream()
                .filter(LifecycleAction.ReleaseGeneration.class::isInstance)
                .forEach(doubled::add);
            return doubled;
          });
    }
  }

  private static final class FailureSpreads implements Decisions {
    private Optional<String> failed = Optional.empty();
    private Optional<Failed> failure = Optional.empty();

    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      var real = Decisions.super.on(cluster, state, event);
      if (real instanceof TransitionResult.Moved(Failed entered, _, _)) {
        failed = Optional.of(cluster);
        failure = Optional.of(entered);
      }
      return state instanceof Serving && failed.filter(name -> !name.equals(cluster)).isPresent()
          ? as(real, failure.orElseThrow(), new LifecycleAction.ReleaseEverything())
          : real;
    }
  }

  private static final class IgnoresDeadline implements Decisions {
    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      var real = Decisions.super.on(cluster, state, event);
      return event instanceof DeadlinePassed ? new TransitionResult.Stayed(real.reason()) : real;
    }
  }

  private static final class IgnoresNearerDeadline implements Decisions {
    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      return state instanceof Draining draining && event instanceof ShutdownAsked
          ? Decisions.super.on(cluster, state, new ShutdownAsked(draining.deadline()))
          : Decisions.super.on(cluster, state, event);
    }
  }

  private static final class OpensForAny implements Decisions {
    @Override
    public boolean opensBarrier(Collection<VirtualClusterState> states) {
      return states.stream().anyMatch(state -> Decisions.super.opensBarrier(List.of(state)));
    }
  }

  private static final class NeverOpens implements Decisions {
    @Override
    public boolean opensBarrier(Collection<VirtualClusterState> states) {
      return false;
    }
  }

  private static final class OverlooksBarrier implements Decisions {
    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      return state instanceof Initializing(int generation, int attempt, SetUp setUp, _)
              && event instanceof Prepared
          ? Decisions.super.on(
              cluster, new Initializing(generation, attempt, setUp, Barrier.OPEN), event)
          : Decisions.super.on(cluster, state, event);
    }
  }

  private static final class RetriesForEver implements Decisions {
    @Override
    public RetryDecision recoveryAfter(
        FailurePolicy policy, int attempt, Instant at, double chance) {
      return new RetryDecision.RetryAt(at.plusMillis(500));
    }
  }

  private static final class DownAtOnce implements Decisions {
    @Override
    public Aftermath after(FailurePolicy policy, TransitionResult step) {
      var real = Decisions.super.after(policy, step);
      return new Aftermath(real.escalations(), !real.escalations().isEmpty(), real.cause());
    }
  }

  private static final class NeverDown implements Decisions {
    @Override
    public Aftermath after(FailurePolicy policy, TransitionResult step) {
      return Aftermath.NOTHING;
    }
  }

  private static final class SwitchesTooEarly implements Decisions {
    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      var real = Decisions.super.on(cluster, state, event);
      return real
              instanceof TransitionResult.Noted(Serving(int now, Change.Preparing(int next)), _, _)
          ? as(
              real,
              new Serving(next, new Change.Leaving(now, Way.HANDOVER, Instant.MAX)),
              new LifecycleAction.PrepareGeneration(next, 1),
              new LifecycleAction.TakeOver(now, next, Way.HANDOVER, Instant.MAX))
          : real;
    }
  }

  private static final class BelievesLateAnswers implements Decisions {
    @Override
    public TransitionResult on(String cluster, VirtualClusterState state, LifecycleEvent event) {
      return state instanceof Initializing now && event instanceof Prepared
          ? Decisions.super.on(cluster, state, new Prepared(now.generation(), now.attempt()))
          : Decisions.super.on(cluster, state, event);
    }
  }

  private interface Edit {
    List<LifecycleAction> edited(List<LifecycleAction> actions);
  }

  private static TransitionResult withActions(TransitionResult step, Edit edit) {
    return switch (step) {
      case TransitionResult.Moved(var state, var actions, var reason) ->
          new TransitionResult.Moved(state, edit.edited(actions), reason);
      case TransitionResult.Noted(var state, var actions, var reason) ->
          new TransitionResult.Noted(state, edit.edited(actions), reason);
      case TransitionResult.Stayed _, TransitionResult.Refused _ -> step;
    };
  }
}
