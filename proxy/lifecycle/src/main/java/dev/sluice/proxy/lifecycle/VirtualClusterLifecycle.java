// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.proxy.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * An immutable snapshot of a virtual cluster's lifecycle, which lasts from a start to the next
 * stop.
 *
 * @param name the virtual cluster name
 * @param since when the current kind of state was entered; a generation switch does not reset it
 * @param reason the reason for the last transition or update
 * @param latestGeneration the highest accepted generation, even if it never served
 * @param hasServed whether the cluster has served since it started
 * @param lastFailure the last setup failure, even if the cluster kept serving
 * @param previous how the previous lifecycle ended, if the cluster was restarted
 */
public record VirtualClusterLifecycle(
    String name,
    VirtualClusterState state,
    Instant since,
    TransitionReason reason,
    TransitionHistory history,
    int latestGeneration,
    boolean hasServed,
    Optional<InitializationFailure> lastFailure,
    Optional<PreviousRun> previous) {

  /** Describes how the previous lifecycle ended. */
  public record PreviousRun(Instant stoppedAt, StopReason stopReason, TransitionReason reason) {}

  /** A snapshot and the result that produced it. The caller must execute the result's actions. */
  public record Update(VirtualClusterLifecycle snapshot, TransitionResult result) {}

  /** Starts a lifecycle. The result contains the action that prepares generation 1. */
  public static Update start(String name, Setup setup, Barrier barrier, Instant at) {
    return start(name, setup, barrier, at, TransitionHistory.EMPTY, Optional.empty());
  }

  /** Returns the lifecycle of a cluster that an operator drained before this process took over. */
  public static VirtualClusterLifecycle drained(String name, Instant at) {
    var reason =
        new TransitionReason(TransitionReason.Code.DRAINED, "Drained in the previous process.");
    var state = new Stopped(1, StopReason.DRAINED, Optional.empty());
    return new VirtualClusterLifecycle(
        name,
        state,
        at,
        reason,
        TransitionHistory.EMPTY,
        1,
        false,
        Optional.empty(),
        Optional.empty());
  }

  /**
   * Starts a new lifecycle under the same name, which keeps the history and adds the start to it.
   *
   * @throws IllegalStateException if the cluster is not stopped
   */
  public Update restart(Setup setup, Barrier barrier, Instant at) {
    if (!(state instanceof Stopped stopped)) {
      throw new IllegalStateException(
          "Cannot start virtual cluster " + name + " because it " + state.kind().verbPhrase());
    }
    var previousRun = new PreviousRun(since, stopped.stopReason(), reason);
    var startReason =
        new TransitionReason(TransitionReason.Code.FIRST_CONFIGURATION, "Start requested.");
    var transition = new Transition(at, Kind.STOPPED, Kind.INITIALIZING, startReason, 1);
    return start(name, setup, barrier, at, history.append(transition), Optional.of(previousRun));
  }

  private static Update start(
      String name,
      Setup setup,
      Barrier barrier,
      Instant at,
      TransitionHistory history,
      Optional<PreviousRun> previous) {
    var reason =
        new TransitionReason(
            TransitionReason.Code.FIRST_CONFIGURATION, "Applying the initial configuration.");
    var state = new Initializing(1, 1, setup, barrier);
    var snapshot =
        new VirtualClusterLifecycle(
            name, state, at, reason, history, 1, false, Optional.empty(), previous);
    return new Update(
        snapshot,
        new TransitionResult.Updated(
            state, List.of(new LifecycleAction.PrepareGeneration(1, 1)), reason));
  }

  /** Returns the next snapshot and the actions to execute. */
  public Update handle(LifecycleEvent event, Instant at) {
    var result = LifecycleStateMachine.handle(state, event);
    return new Update(apply(result, event, at), result);
  }

  /** Returns the snapshot after a result that was computed elsewhere. */
  public VirtualClusterLifecycle apply(TransitionResult result, LifecycleEvent event, Instant at) {
    return switch (result) {
      case TransitionResult.Transitioned transitioned -> withTransition(transitioned, event, at);
      case TransitionResult.Updated updated ->
          withState(updated.state(), updated.reason(), history, event, at);
      case TransitionResult.Ignored _, TransitionResult.Rejected _ -> this;
    };
  }

  /** Returns the generation of the current state. */
  public int generation() {
    return state.generation();
  }

  /** Returns the generation number for the next {@link ConfigurationAccepted} event. */
  public int nextGeneration() {
    return latestGeneration + 1;
  }

  private VirtualClusterLifecycle withTransition(
      TransitionResult.Transitioned transitioned, LifecycleEvent event, Instant at) {
    var next = transitioned.state();
    var transition =
        new Transition(at, state.kind(), next.kind(), transitioned.reason(), next.generation());
    return withState(next, transitioned.reason(), history.append(transition), event, at);
  }

  private VirtualClusterLifecycle withState(
      VirtualClusterState next,
      TransitionReason nextReason,
      TransitionHistory nextHistory,
      LifecycleEvent event,
      Instant at) {
    var enteredAt = next.kind() == state.kind() ? since : at;
    boolean served = hasServed || next instanceof Serving;
    int latest = latestGeneration;
    if (event instanceof ConfigurationAccepted accepted) {
      latest = accepted.generation();
    }
    var failure = lastFailure;
    if (event instanceof PrepareFailed failed) {
      failure = Optional.of(failed.failure());
    }
    return new VirtualClusterLifecycle(
        name, next, enteredAt, nextReason, nextHistory, latest, served, failure, previous);
  }
}
