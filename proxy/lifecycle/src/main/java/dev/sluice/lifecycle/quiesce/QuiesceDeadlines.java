package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;

/** Computes when a quiescing connection's timer must fire. */
final class QuiesceDeadlines {

  private QuiesceDeadlines() {}

  /** Returns the next time a rule may apply without I/O, no later than the drain deadline. */
  static long next(QuiesceResultBuilder builder) {
    long next = builder.options.deadline();
    next = earliestPending(builder, next, builder.options.graceDeadline());
    if (builder.phase == QuiescePhase.HALF_CLOSED) {
      long closeAt = QuiescePhaseRules.halfCloseDeadline(builder);
      // After that time, the timer lets the runtime poll whether the output was acknowledged.
      long pollAt = builder.now + QuiesceLimits.HALF_CLOSE_TIMEOUT.toNanos();
      return earliestPending(builder, next, builder.isPast(closeAt) ? pollAt : closeAt);
    }
    var head = builder.head();
    if (head.filter(pending -> QuiescePhaseRules.needsImmediateTimer(builder, pending))
        .isPresent()) {
      return builder.now;
    }
    if (head.isPresent()) {
      var stage = head.get().stage();
      if (stage == Stage.HELD) {
        next = earliestPending(builder, next, head.get().respondAt());
      } else if (stage == Stage.FORWARDED && head.get().request().kind() == Kind.FETCH) {
        next = earliestPending(builder, next, QuiescePhaseRules.fetchDeadline(builder));
        next = earliestPending(builder, next, QuiescePhaseRules.longFetchDeadline(head.get()));
      }
    }
    if (builder.throttle instanceof ThrottleState.Active(_, long until, _)) {
      next = earliestPending(builder, next, until);
      next = earliestPending(builder, next, until - QuiesceLimits.CLOSE_MARGIN.toNanos() + 1);
    }
    if (builder.phase == QuiescePhase.AWAITING_COMMIT) {
      next = earliestPending(builder, next, QuiescePhaseRules.commitWaitDeadline(builder));
    }
    if (builder.phase == QuiescePhase.AWAITING_THROTTLE) {
      next = earliestPending(builder, next, QuiescePhaseRules.throttleWaitDeadline(builder));
    }
    if (builder.isEmpty() && builder.atFrameBoundary) {
      next = earliestPending(builder, next, QuiescePhaseRules.idleAt(builder));
      next = earliestPending(builder, next, QuiescePhaseRules.earliestCloseAt(builder));
    }
    return next;
  }

  /** Returns the earlier time, ignoring a candidate that has already passed. */
  private static long earliestPending(QuiesceResultBuilder builder, long current, long candidate) {
    return builder.isPast(candidate) || candidate - current > 0 ? current : candidate;
  }
}
