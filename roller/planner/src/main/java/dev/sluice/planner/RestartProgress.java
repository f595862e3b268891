package dev.sluice.planner;

import java.time.Instant;
import java.util.Optional;

/**
 * The furthest point that a restarting node has reached. Only passing that point counts as
 * progress, so a node in a crash loop makes none.
 *
 * @param stage the rank of the node's state; higher is closer to ready
 * @param left the work remaining in that state
 * @param at when the node reached this point
 */
public record RestartProgress(int stage, long left, Instant at) {

  static RestartProgress none(Instant at) {
    return new RestartProgress(0, Long.MAX_VALUE, at);
  }

  /** Returns the furthest progress after observing the given state. */
  static Optional<RestartProgress> after(
      Optional<RestartProgress> best, NodeState seen, Instant at) {
    int stage = stage(seen);
    if (stage == 0) {
      return best;
    }
    RestartProgress now = new RestartProgress(stage, left(seen), at);
    return best.filter(known -> !now.furtherThan(known)).or(() -> Optional.of(now));
  }

  private boolean furtherThan(RestartProgress other) {
    return stage > other.stage || (stage == other.stage && left < other.left);
  }

  private static int stage(NodeState condition) {
    return switch (condition) {
      case NodeState.Unknown _, NodeState.NotRunning _, NodeState.NotReady _ -> 0;
      case NodeState.Starting _ -> 1;
      case NodeState.Recovering _ -> 2;
      case NodeState.CatchingUp _ -> 3;
      case NodeState.Steady _ -> 4;
    };
  }

  private static long left(NodeState condition) {
    return switch (condition) {
      case NodeState.Recovering(int logs, int segments, _) -> ((long) logs << 32) + segments;
      case NodeState.CatchingUp(boolean fenced, int lacking, _) ->
          fenced || lacking < 0 ? Long.MAX_VALUE - 1 : lacking;
      case NodeState.Unknown _,
          NodeState.NotRunning _,
          NodeState.Starting _,
          NodeState.NotReady _,
          NodeState.Steady _ ->
          0;
    };
  }
}
