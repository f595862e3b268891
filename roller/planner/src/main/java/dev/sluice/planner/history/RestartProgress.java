package dev.sluice.planner.history;

import dev.sluice.planner.model.NodeState;
import java.time.Instant;
import java.util.Optional;

/**
 * The furthest point that a restarting node has reached. Only passing that point counts as
 * progress, so a node in a crash loop makes none.
 *
 * @param stage the rank of the node's state; higher is closer to ready
 * @param remaining the work remaining in that state
 * @param reachedAt when the node reached this point
 */
public record RestartProgress(int stage, long remaining, Instant reachedAt) {

  private static final int CATCHING_UP_STAGE = 3;

  static RestartProgress none(Instant time) {
    return new RestartProgress(0, Long.MAX_VALUE, time);
  }

  /** Returns the furthest progress after observing the given state. */
  public static Optional<RestartProgress> after(
      Optional<RestartProgress> furthest, NodeState state, Instant time) {
    int stage = stage(state);
    if (stage == 0) {
      return furthest;
    }
    RestartProgress current = new RestartProgress(stage, remaining(state), time);
    return furthest.filter(previous -> !current.isAheadOf(previous)).or(() -> Optional.of(current));
  }

  private boolean isAheadOf(RestartProgress other) {
    return stage > other.stage || (stage == other.stage && remaining < other.remaining);
  }

  /** Returns whether the node has responded to requests. */
  public boolean hasServed() {
    return stage >= CATCHING_UP_STAGE;
  }

  /** Returns whether the node has met all conditions before the given one. */
  public boolean hasReached(NodeState.CatchingUp.Phase phase) {
    return stage >= stage(new NodeState.CatchingUp(phase, 0));
  }

  @SuppressWarnings("EnumOrdinal") // The phases are declared in the order of progress.
  private static int stage(NodeState state) {
    return switch (state) {
      case NodeState.Unknown _,
          NodeState.NotRunning _,
          NodeState.Stopping _,
          NodeState.NotReady _ ->
          0;
      case NodeState.Starting _ -> 1;
      case NodeState.Recovering _ -> 2;
      case NodeState.Faulty _ -> CATCHING_UP_STAGE;
      case NodeState.CatchingUp catchingUp -> CATCHING_UP_STAGE + catchingUp.phase().ordinal();
      case NodeState.Ready _ -> Integer.MAX_VALUE;
    };
  }

  private static long remaining(NodeState state) {
    return switch (state) {
      case NodeState.Recovering(int logs, int segments, _) -> ((long) logs << 32) + segments;
      case NodeState.CatchingUp catchingUp -> catchingUp.remaining();
      default -> 0;
    };
  }
}
