package dev.sluice.lifecycle;

import dev.sluice.lifecycle.LifecycleEvent.ConfigurationAccepted;
import dev.sluice.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Ending;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.SetUp;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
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
 * @param newestGeneration the highest accepted generation, even if it never served
 * @param hasServed whether the cluster has served since it started
 * @param lastFailure the last setup failure, even if the cluster kept serving
 * @param former how the previous lifecycle ended, if the cluster was restarted
 */
public record LifecycleSnapshot(
    String name,
    VirtualClusterState state,
    Instant since,
    TransitionReason reason,
    TransitionHistory history,
    int newestGeneration,
    boolean hasServed,
    Optional<InitializationFailure> lastFailure,
    Optional<Former> former) {

  /** Describes how the previous lifecycle ended. */
  public record Former(Instant endedAt, Ending ending, TransitionReason reason) {}

  /** A snapshot and the result that produced it. The caller must execute the result's actions. */
  public record Lived(LifecycleSnapshot life, TransitionResult step) {}

  /** Starts a lifecycle. The result contains the action that prepares generation 1. */
  public static Lived begin(String name, Barrier barrier, Instant at) {
    return begin(name, barrier, at, Optional.empty());
  }

  /**
   * Starts a new lifecycle under the same name.
   *
   * @throws IllegalStateException if the cluster is not stopped
   */
  public Lived beginAgain(Barrier barrier, Instant at) {
    if (!(state instanceof Stopped stopped)) {
      throw new IllegalStateException(
          "expected "
              + name
              + " to be stopped before it begins a new life, found "
              + state.kind().label()
              + "; wait until it is stopped");
    }
    return begin(name, barrier, at, Optional.of(new Former(since, stopped.ending(), reason)));
  }

  private static Lived begin(String name, Barrier barrier, Instant at, Optional<Former> former) {
    var reason =
        new TransitionReason(
            TransitionReason.Code.FIRST_CONFIGURATION, "Its first configuration is set up.");
    var state = new Initializing(1, 1, new SetUp.Fresh(), barrier);
    var life =
        new LifecycleSnapshot(
            name, state, at, reason, TransitionHistory.EMPTY, 1, false, Optional.empty(), former);
    return new Lived(
        life,
        new TransitionResult.Noted(
            state, List.of(new LifecycleAction.PrepareGeneration(1, 1)), reason));
  }

  /** Returns the next snapshot and the actions to execute. */
  public Lived on(LifecycleEvent event, Instant at) {
    var step = LifecycleStateMachine.on(state, event);
    return new Lived(after(step, event, at), step);
  }

  /** Returns the snapshot after a result that was computed elsewhere. */
  public LifecycleSnapshot after(TransitionResult step, LifecycleEvent event, Instant at) {
    return switch (step) {
      case TransitionResult.Moved moved -> moved(moved, event, at);
      case TransitionResult.Noted noted ->
          changed(noted.state(), noted.reason(), history, event, at);
      case TransitionResult.Stayed _, TransitionResult.Refused _ -> this;
    };
  }

  /** Returns the generation of the current state. */
  public int generation() {
    return state.generation();
  }

  /** Returns the generation number for the next {@link ConfigurationAccepted} event. */
  public int nextGeneration() {
    return newestGeneration + 1;
  }

  private LifecycleSnapshot moved(TransitionResult.Moved moved, LifecycleEvent event, Instant at) {
    var next = moved.state();
    var transition =
        new Transition(at, state.kind(), next.kind(), moved.reason(), next.generation());
    return changed(next, moved.reason(), history.with(transition), event, at);
  }

  private LifecycleSnapshot changed(
      VirtualClusterState next,
      TransitionReason why,
      TransitionHistory entries,
      LifecycleEvent event,
      Instant at) {
    return new LifecycleSnapshot(
        name,
        next,
        next.kind() == state.kind() ? since : at,
        why,
        entries,
        event instanceof ConfigurationAccepted(int accepted) ? accepted : newestGeneration,
        hasServed || next instanceof Serving,
        event instanceof PrepareFailed(InitializationFailure failure, _)
            ? Optional.of(failure)
            : lastFailure,
        former);
  }
}
