package dev.sluice.planner;

import java.time.Instant;
import java.util.Optional;

/**
 * The best that was seen of a server that is on its way back. Only getting further than ever
 * counts: a server that crashes and starts for ever makes none.
 *
 * @param stage how far it came
 * @param left what was left to do in that stage
 * @param at when it came that far
 */
public record RestartProgress(int stage, long left, Instant at) {

  static RestartProgress none(Instant at) {
    return new RestartProgress(0, Long.MAX_VALUE, at);
  }

  /** What the best is, once a condition was seen. */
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
