package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.TransitionReason.Code;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Change;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.SetUp;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import java.util.Optional;

/** Maps lifecycle transitions to reload events. */
public final class ReloadEventMapper {

  private ReloadEventMapper() {}

  /**
   * Returns the reload event for a transition, if any. Prepared events carry an unknown upstream
   * identity. Rejections are ignored because the command may have come from another caller.
   */
  public static Optional<ReloadEvent.OfCluster> of(
      String name, VirtualClusterState before, TransitionResult step) {
    return switch (step) {
      case TransitionResult.Refused _, TransitionResult.Stayed _ -> Optional.empty();
      case TransitionResult.Moved(var after, _, var reason) ->
          moved(name, before, after, reason.sentence());
      case TransitionResult.Noted(var after, _, var reason) ->
          noted(name, before, after, reason.code(), reason.sentence());
    };
  }

  /** Returns an event if the cluster rejected a command that the reload itself sent. */
  public static Optional<ReloadEvent.OfCluster> ofAnswer(String name, TransitionResult answer) {
    return answer instanceof TransitionResult.Refused(var reason)
        ? Optional.of(new ReloadEvent.Refused(name, reason.sentence()))
        : Optional.empty();
  }

  private static Optional<ReloadEvent.OfCluster> moved(
      String name, VirtualClusterState before, VirtualClusterState after, String why) {
    return switch (after) {
      case Serving(_, Change.None _) ->
          Optional.of(
              before instanceof Initializing(_, _, SetUp.RollBack back, _)
                  ? new ReloadEvent.RolledBack(name, back.cause().cause())
                  : new ReloadEvent.Served(name));
      case Failed _ -> Optional.of(new ReloadEvent.Failed(name, why));
      case Stopped _ -> Optional.of(new ReloadEvent.Gone(name));
      case Serving _, Initializing _, Draining _ -> Optional.empty();
    };
  }

  private static Optional<ReloadEvent.OfCluster> noted(
      String name, VirtualClusterState before, VirtualClusterState after, Code code, String why) {
    if (isReady(after) && !isReady(before)) {
      return Optional.of(
          after instanceof Serving
              ? new ReloadEvent.Prepared(name, UpstreamIdentity.UNKNOWN)
              : new ReloadEvent.BarrierReached(name));
    }
    if (code == Code.PREPARE_FAILED_BESIDE) {
      return Optional.of(new ReloadEvent.PrepareFailed(name, why));
    }
    return isLeaving(before) && !isLeaving(after)
        ? Optional.of(new ReloadEvent.Served(name))
        : Optional.empty();
  }

  private static boolean isReady(VirtualClusterState state) {
    return state instanceof Serving(_, Change.Ready _)
        || (state instanceof Initializing now && now.barrier() == Barrier.REACHED);
  }

  private static boolean isLeaving(VirtualClusterState state) {
    return state instanceof Serving(_, Change.Leaving _);
  }
}
