// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import dev.sluice.proxy.lifecycle.LifecycleAction;
import dev.sluice.proxy.lifecycle.LifecycleEvent;
import dev.sluice.proxy.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.proxy.lifecycle.LifecycleEvent.ShutdownRequested;
import dev.sluice.proxy.lifecycle.LifecycleEvent.StartRequested;
import dev.sluice.proxy.lifecycle.RetryDecision;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.simulation.Mutant;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Deliberately faulty implementations that the simulation must detect. */
final class LifecycleMutants {

  private LifecycleMutants() {}

  static List<Mutant<Supplier<LifecycleUnderTest>>> all() {
    return List.of(
        new Mutant<>(
            "a quiesced reload stops",
            LifecycleInvariant.STOPS_ONLY_ON_REQUEST,
            QuiescedReloadStops::new),
        new Mutant<>(
            "a cluster that a reload adds falls under the failure policy",
            LifecycleInvariant.FAILED_PREPARATION_CHANGES_NOTHING,
            AddedClusterFails::new),
        new Mutant<>(
            "a failed preparation drains the serving generation",
            LifecycleInvariant.FAILED_PREPARATION_CHANGES_NOTHING,
            FailedPreparationDrains::new),
        new Mutant<>(
            "a stopped cluster is retried",
            LifecycleInvariant.STOPPED_IS_FINAL,
            StoppedIsRetried::new),
        new Mutant<>(
            "a failure releases nothing",
            LifecycleInvariant.NO_RESOURCES_WHEN_INACTIVE,
            () -> new DropsAction(LifecycleAction.ReleaseAll.class::isInstance)),
        new Mutant<>(
            "an old generation is not released",
            LifecycleInvariant.RELEASED_ONCE,
            () -> new DropsAction(LifecycleAction.ReleaseGeneration.class::isInstance)),
        new Mutant<>(
            "an aborted setup is not released",
            LifecycleInvariant.RELEASED_ONCE,
            () -> new DropsAction(LifecycleAction.AbortSetup.class::isInstance)),
        new Mutant<>(
            "an old generation is released twice",
            LifecycleInvariant.RELEASED_ONCE,
            ReleasesTwice::new),
        new Mutant<>(
            "a failure takes another cluster down",
            LifecycleInvariant.FAILURES_ARE_ISOLATED,
            FailureSpreads::new),
        new Mutant<>(
            "a deadline is ignored",
            LifecycleInvariant.DRAIN_ENDS_BY_DEADLINE,
            IgnoresDeadline::new),
        new Mutant<>(
            "a shutdown does not shorten a drain",
            LifecycleInvariant.DRAIN_ENDS_BY_DEADLINE,
            IgnoresEarlierDeadline::new),
        new Mutant<>(
            "the barrier opens after the first cluster",
            LifecycleInvariant.NO_CLIENTS_BEFORE_BARRIER,
            OpensBarrierEarly::new),
        new Mutant<>(
            "the barrier is ignored",
            LifecycleInvariant.NO_CLIENTS_BEFORE_BARRIER,
            IgnoresBarrier::new),
        new Mutant<>(
            "the barrier never opens",
            LifecycleInvariant.EVENTUALLY_CONVERGES,
            NeverOpensBarrier::new),
        new Mutant<>(
            "retries are never exhausted",
            LifecycleInvariant.NO_RETRY_AFTER_EXHAUSTION,
            RetriesForever::new),
        new Mutant<>(
            "the proxy shuts down on any failure",
            LifecycleInvariant.SHUTDOWN_ONLY_BY_POLICY,
            ShutsDownOnAnyFailure::new),
        new Mutant<>(
            "the proxy never shuts down",
            LifecycleInvariant.EVENTUALLY_CONVERGES,
            NeverShutsDown::new),
        new Mutant<>(
            "a generation serves before it is prepared",
            LifecycleInvariant.ONLY_PREPARED_GENERATIONS_SERVE,
            SwitchesTooEarly::new),
        new Mutant<>(
            "a stale event is accepted",
            LifecycleInvariant.ONLY_PREPARED_GENERATIONS_SERVE,
            AcceptsStaleEvents::new),
        new Mutant<>(
            "a retry is never scheduled",
            LifecycleInvariant.EVENTUALLY_CONVERGES,
            () -> new DropsAction(LifecycleAction.ScheduleRetry.class::isInstance)));
  }

  private static TransitionResult transitionTo(
      TransitionResult result, VirtualClusterState state, LifecycleAction... actions) {
    return new TransitionResult.Transitioned(state, List.of(actions), result.reason());
  }

  private static final class QuiescedReloadStops implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      var original = LifecycleUnderTest.super.handle(cluster, state, event);
      return state instanceof Draining(int generation, DrainPurpose.Reload _, _)
              && event instanceof Quiesced
          ? transitionTo(
              original,
              new Stopped(generation, StopReason.DRAINED, Optional.empty()),
              new LifecycleAction.ReleaseAll())
          : original;
    }
  }

  private static final class AddedClusterFails implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      return LifecycleUnderTest.super.handle(
          cluster,
          state instanceof Initializing(int generation, int attempt, Setup.Tentative _, var barrier)
              ? new Initializing(generation, attempt, Setup.FRESH, barrier)
              : state,
          event);
    }
  }

  private static final class FailedPreparationDrains implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      return LifecycleUnderTest.super.handle(
          cluster,
          state,
          state instanceof Serving && event instanceof LifecycleEvent.PrepareFailed
              ? new LifecycleEvent.RemovalRequested(Instant.MAX)
              : event);
    }
  }

  private static final class StoppedIsRetried implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      var original = LifecycleUnderTest.super.handle(cluster, state, event);
      return state instanceof Stopped && event instanceof StartRequested
          ? transitionTo(
              original,
              new Initializing(state.generation(), 1, Setup.FRESH, Barrier.OPEN),
              new LifecycleAction.PrepareGeneration(state.generation(), 1))
          : original;
    }
  }

  private record DropsAction(Predicate<LifecycleAction> predicate) implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      return withActions(
          LifecycleUnderTest.super.handle(cluster, state, event),
          actions -> actions.stream().filter(predicate.negate()).toList());
    }
  }

  private static final class ReleasesTwice implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      return withActions(
          LifecycleUnderTest.super.handle(cluster, state, event),
          actions -> {
            var doubled = new ArrayList<LifecycleAction>(actions);
            actions.stream()
                .filter(LifecycleAction.ReleaseGeneration.class::isInstance)
                .forEach(doubled::add);
            return doubled;
          });
    }
  }

  private static final class FailureSpreads implements LifecycleUnderTest {
    private Optional<String> failedCluster = Optional.empty();
    private Optional<Failed> failure = Optional.empty();

    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      var original = LifecycleUnderTest.super.handle(cluster, state, event);
      if (original instanceof TransitionResult.Transitioned(Failed entered, _, _)) {
        failedCluster = Optional.of(cluster);
        failure = Optional.of(entered);
      }
      return state instanceof Serving
              && failedCluster.filter(name -> !name.equals(cluster)).isPresent()
          ? transitionTo(original, failure.orElseThrow(), new LifecycleAction.ReleaseAll())
          : original;
    }
  }

  private static final class IgnoresDeadline implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      var original = LifecycleUnderTest.super.handle(cluster, state, event);
      return event instanceof DeadlinePassed
          ? new TransitionResult.Ignored(original.reason())
          : original;
    }
  }

  private static final class IgnoresEarlierDeadline implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      return state instanceof Draining draining && event instanceof ShutdownRequested
          ? LifecycleUnderTest.super.handle(
              cluster, state, new ShutdownRequested(draining.deadline()))
          : LifecycleUnderTest.super.handle(cluster, state, event);
    }
  }

  private static final class OpensBarrierEarly implements LifecycleUnderTest {
    @Override
    public boolean canOpenBarrier(Collection<VirtualClusterState> states) {
      return states.stream()
          .anyMatch(state -> LifecycleUnderTest.super.canOpenBarrier(List.of(state)));
    }
  }

  private static final class NeverOpensBarrier implements LifecycleUnderTest {
    @Override
    public boolean canOpenBarrier(Collection<VirtualClusterState> states) {
      return false;
    }
  }

  private static final class IgnoresBarrier implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      return state instanceof Initializing(int generation, int attempt, Setup setup, _)
              && event instanceof Prepared
          ? LifecycleUnderTest.super.handle(
              cluster, new Initializing(generation, attempt, setup, Barrier.OPEN), event)
          : LifecycleUnderTest.super.handle(cluster, state, event);
    }
  }

  private static final class RetriesForever implements LifecycleUnderTest {
    @Override
    public RetryDecision decideRetry(
        VirtualClusterFailurePolicy policy, int attempt, Instant at, double jitter) {
      return new RetryDecision.RetryAt(at.plusMillis(500));
    }
  }

  private static final class ShutsDownOnAnyFailure implements LifecycleUnderTest {
    @Override
    public boolean requiresShutdown(VirtualClusterFailurePolicy policy, VirtualClusterState state) {
      return state instanceof Failed;
    }
  }

  private static final class NeverShutsDown implements LifecycleUnderTest {
    @Override
    public boolean requiresShutdown(VirtualClusterFailurePolicy policy, VirtualClusterState state) {
      return false;
    }
  }

  private static final class SwitchesTooEarly implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      var original = LifecycleUnderTest.super.handle(cluster, state, event);
      return original
              instanceof
              TransitionResult.Updated(
                  Serving(int current, GenerationChange.Preparing(int next)),
                  _,
                  _)
          ? transitionTo(
              original,
              new Serving(
                  next, new GenerationChange.Retiring(current, SwitchMode.HANDOVER, Instant.MAX)),
              new LifecycleAction.PrepareGeneration(next, 1),
              new LifecycleAction.SwitchGeneration(
                  current, next, SwitchMode.HANDOVER, Instant.MAX, false))
          : original;
    }
  }

  private static final class AcceptsStaleEvents implements LifecycleUnderTest {
    @Override
    public TransitionResult handle(
        String cluster, VirtualClusterState state, LifecycleEvent event) {
      return state instanceof Initializing current && event instanceof Prepared
          ? LifecycleUnderTest.super.handle(
              cluster, state, new Prepared(current.generation(), current.attempt()))
          : LifecycleUnderTest.super.handle(cluster, state, event);
    }
  }

  private interface ActionRewriter {
    List<LifecycleAction> rewrite(List<LifecycleAction> actions);
  }

  private static TransitionResult withActions(TransitionResult result, ActionRewriter rewriter) {
    return switch (result) {
      case TransitionResult.Transitioned(var state, var actions, var reason) ->
          new TransitionResult.Transitioned(state, rewriter.rewrite(actions), reason);
      case TransitionResult.Updated(var state, var actions, var reason) ->
          new TransitionResult.Updated(state, rewriter.rewrite(actions), reason);
      case TransitionResult.Ignored _, TransitionResult.Rejected _ -> result;
    };
  }
}
