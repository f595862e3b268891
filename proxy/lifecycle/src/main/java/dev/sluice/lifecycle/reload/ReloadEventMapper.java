package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Setup;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import java.util.Optional;

/** Maps lifecycle transitions to reload events. */
public final class ReloadEventMapper {

  private ReloadEventMapper() {}

  /**
   * Returns the reload event for a transition, if any. Prepared events carry an unknown upstream
   * identity. Rejections are ignored because the command may have come from another caller.
   */
  public static Optional<ReloadEvent.ClusterEvent> fromTransition(
      String name, VirtualClusterState before, TransitionResult result) {
    return switch (result) {
      case TransitionResult.Rejected _, TransitionResult.Ignored _ -> Optional.empty();
      case TransitionResult.Transitioned(var after, _, var reason) ->
          mapTransition(name, before, after, reason.message());
      case TransitionResult.Updated(var after, _, var reason) ->
          mapUpdate(name, before, after, reason.code(), reason.message());
    };
  }

  /** Returns an event if the cluster rejected a command that the reload itself sent. */
  public static Optional<ReloadEvent.ClusterEvent> fromCommandResult(
      String name, TransitionResult result) {
    return result instanceof TransitionResult.Rejected(var reason)
        ? Optional.of(new ReloadEvent.Rejected(name, reason.message()))
        : Optional.empty();
  }

  private static Optional<ReloadEvent.ClusterEvent> mapTransition(
      String name, VirtualClusterState before, VirtualClusterState after, String message) {
    return switch (after) {
      case Serving(_, GenerationChange.None _) ->
          Optional.of(
              before instanceof Initializing(_, _, Setup.Rollback rollback, _)
                  ? new ReloadEvent.RolledBack(name, rollback.cause().cause())
                  : new ReloadEvent.Activated(name));
      case Failed _ -> Optional.of(new ReloadEvent.Failed(name, message));
      case Stopped _ -> Optional.of(new ReloadEvent.Stopped(name));
      case Serving _, Initializing _, Draining _ -> Optional.empty();
    };
  }

  private static Optional<ReloadEvent.ClusterEvent> mapUpdate(
      String name,
      VirtualClusterState before,
      VirtualClusterState after,
      Code code,
      String message) {
    if (isReady(after) && !isReady(before)) {
      return Optional.of(
          after instanceof Serving
              ? new ReloadEvent.Prepared(name, UpstreamClusterMatch.UNKNOWN)
              : new ReloadEvent.BarrierReached(name));
    }
    if (code == Code.PREPARE_FAILED_NEXT_GENERATION) {
      return Optional.of(new ReloadEvent.PrepareFailed(name, message));
    }
    return isRetiring(before) && !isRetiring(after)
        ? Optional.of(new ReloadEvent.Activated(name))
        : Optional.empty();
  }

  private static boolean isReady(VirtualClusterState state) {
    return state instanceof Serving(_, GenerationChange.Ready _)
        || (state instanceof Initializing initializing
            && initializing.barrier() == Barrier.REACHED);
  }

  private static boolean isRetiring(VirtualClusterState state) {
    return state instanceof Serving(_, GenerationChange.Retiring _);
  }
}
