package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;

/** Computes when a quiescing connection's timer must fire. */
final class QuiesceDeadlines {

  private QuiesceDeadlines() {}

  /** Returns the next time a rule may apply without I/O, no later than the drain deadline. */
  static long next(QuiesceResultBuilder turn) {
    long next = turn.terms.deadline();
    next = sooner(turn, next, turn.terms.grace());
    if (turn.phase == QuiescePhase.HALF_CLOSED) {
      return sooner(turn, next, turn.phaseSince() + QuiesceLimits.LINGER.toNanos());
    }
    var head = turn.head();
    if (head.filter(each -> QuiescePhaseRules.answersAtOnce(turn, each)).isPresent()) {
      return turn.at;
    }
    if (head.isPresent()) {
      var stage = head.get().stage();
      if (stage == Stage.HELD) {
        next = sooner(turn, next, head.get().answerAt());
      } else if (stage == Stage.FORWARDED && head.get().request().kind() == Kind.POLL) {
        next = sooner(turn, next, QuiescePhaseRules.pollsEndBy(turn));
      }
    }
    if (turn.pause instanceof ThrottleState.Running(_, long until)) {
      next = sooner(turn, next, until);
      next = sooner(turn, next, until - QuiesceLimits.CLOSE_MARGIN.toNanos() + 1);
    }
    if (turn.phase == QuiescePhase.MARKED) {
      next = sooner(turn, next, QuiescePhaseRules.patienceEndsAt(turn));
    }
    if (turn.isEmpty() && turn.whole) {
      next = sooner(turn, next, QuiescePhaseRules.idleAt(turn));
      next = sooner(turn, next, QuiescePhaseRules.silentAt(turn));
    }
    return next;
  }

  /** Returns the earlier time, ignoring a candidate that has already passed. */
  private static long sooner(QuiesceResultBuilder turn, long one, long other) {
    return turn.isPast(other) || other - one > 0 ? one : other;
  }
}
