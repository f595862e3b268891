package dev.sluice.lifecycle.quiesce;

import dev.sluice.lifecycle.quiesce.ClientTraits.Courtesy;
import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.Way;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.WhenLate;

/** Applies phase changes, due local responses and close conditions after each event. */
final class QuiescePhaseRules {

  /** Keeps a window for closing between the wait for in-transit requests and the close margin. */
  private static final long LEEWAY = QuiesceLimits.SILENCE.toNanos() / 2;

  private QuiescePhaseRules() {}

  static void begin(QuiesceResultBuilder turn) {
    if (turn.terms.way().stays()) {
      if (mustStay(turn)) {
        turn.enter(QuiescePhase.STAYING, QuiesceReason.STAYS_FOR_NOW);
      } else {
        turn.stopReading(QuiescePhase.STILLING, QuiesceReason.STILLS);
      }
    } else if (!turn.greeted) {
      turn.enter(QuiescePhase.SHAKING_HANDS, QuiesceReason.HANDSHAKE_FIRST);
    } else if (turn.client.courtesy() == Courtesy.IGNORES) {
      turn.stopReading(QuiescePhase.UNREAD, QuiesceReason.DOES_NOT_PAUSE);
    } else {
      turn.enter(QuiescePhase.MARKED, QuiesceReason.MARKED);
    }
  }

  static void greet(QuiesceResultBuilder turn) {
    if (turn.phase == QuiescePhase.SHAKING_HANDS) {
      begin(turn);
    }
  }

  static void follow(QuiesceResultBuilder turn) {
    if (turn.phase == QuiescePhase.HALF_CLOSED) {
      endHalfClosed(turn);
    } else if (turn.phase != QuiescePhase.CLOSED && turn.phase != QuiescePhase.SWITCHED) {
      changePhase(turn);
      turn.head()
          .filter(head -> !turn.isBeingRead(head))
          .ifPresent(head -> answerInTurn(turn, head));
      readOn(turn);
      endIfQuiet(turn);
      endIfOverdue(turn);
    }
    if (turn.phase != QuiescePhase.CLOSED && turn.phase != QuiescePhase.SWITCHED) {
      turn.ringAt(QuiesceDeadlines.next(turn));
    }
  }

  /**
   * Returns whether a switch would disrupt a pending group request or a share consumer. Closing a
   * share consumer's upstream connection releases its acquired records; if that connection is kept,
   * a gap between requests is enough.
   */
  private static boolean mustStay(QuiesceResultBuilder turn) {
    boolean sharing =
        turn.client.sharing() && (turn.terms.way() == Way.IN_PLACE || !turn.inFlight.isEmpty());
    return sharing
        || turn.inFlight.stream()
            .anyMatch(
                each ->
                    each.request().kind() == Kind.GROUP_WAIT && each.stage() == Stage.FORWARDED);
  }

  /**
   * Returns whether a deferred switch turns into a close. On a retained upstream connection, an
   * outstanding response would block the client's later requests.
   */
  private static boolean hasToEnd(QuiesceResultBuilder turn) {
    return turn.client.sharing() || turn.terms.way() == Way.BETWEEN;
  }

  private static void changePhase(QuiesceResultBuilder turn) {
    boolean graceIsOver = turn.isPast(turn.terms.grace());
    if (turn.phase == QuiescePhase.STAYING) {
      if (!mustStay(turn)) {
        begin(turn);
      } else if (graceIsOver && hasToEnd(turn)) {
        turn.terms = turn.terms.lastPart();
        begin(turn);
      }
    } else if (turn.isIn(QuiescePhase.SHAKING_HANDS, QuiescePhase.MARKED, QuiescePhase.PAUSING)
        && graceIsOver) {
      turn.enter(QuiescePhase.REFUSING, QuiesceReason.GRACE_PASSED);
    } else if (turn.phase == QuiescePhase.MARKED && turn.pause.left(turn.at) > 0) {
      turn.enter(QuiescePhase.PAUSING, QuiesceReason.STAMPED);
    } else if (turn.phase == QuiescePhase.PAUSING && turn.pause.left(turn.at) == 0) {
      turn.enter(QuiescePhase.MARKED, QuiesceReason.MARKED);
    }
  }

  private static void answerInTurn(QuiesceResultBuilder turn, PendingRequest head) {
    if (head.stage() == Stage.HELD && turn.isPast(head.answerAt())) {
      answer(turn, head);
    } else if (head.stage() == Stage.FORWARDED && endsEarly(turn, head)) {
      turn.late.add(head);
      answer(turn, head);
    }
  }

  /** Resumes a request that was deferred behind held requests. */
  private static void readOn(QuiesceResultBuilder turn) {
    if (!(turn.parked instanceof DeferredRequest.Nothing)
        && !turn.has(Stage.HELD)
        && !turn.isIn(QuiescePhase.STILLING, QuiescePhase.STILL, QuiescePhase.UNREAD)) {
      turn.resumeReading();
    }
  }

  /**
   * Returns whether an early response is due for the request being read. It is sent on the next
   * timer event so that the runtime can register the request first.
   */
  static boolean answersAtOnce(QuiesceResultBuilder turn, PendingRequest head) {
    return turn.isBeingRead(head) && head.stage() == Stage.FORWARDED && endsEarly(turn, head);
  }

  private static boolean endsEarly(QuiesceResultBuilder turn, PendingRequest head) {
    if (head.request().whenLate() != WhenLate.ANSWERED) {
      return false;
    }
    return switch (head.request().kind()) {
      case POLL ->
          !turn.isIn(QuiescePhase.STAYING)
              && (turn.isPast(pollsEndBy(turn)) || head.outlasts(pollsEndBy(turn)));
      case GROUP_WAIT -> turn.isPast(turn.terms.grace());
      case ORDINARY, SHARE_POLL, SHARING, HANDSHAKE -> false;
    };
  }

  /** Returns when a fetch must complete. The limit is short while reads are suspended. */
  static long pollsEndBy(QuiesceResultBuilder turn) {
    return turn.isIn(QuiescePhase.STILLING, QuiescePhase.UNREAD)
        ? turn.phaseSince() + QuiesceLimits.IN_PLACE_BUDGET.toNanos()
        : turn.terms.pollsEndBy();
  }

  private static void answer(QuiesceResultBuilder turn, PendingRequest head) {
    var request = head.request();
    turn.advance(head, Stage.ANSWERING);
    boolean asks =
        request.carriesThrottle()
            && turn.terms.way() == Way.PAUSE_AND_CLOSE
            && (request.isPoll() || turn.needsPause());
    long throttle = asks ? turn.pauseLength() : 0;
    if (asks) {
      turn.pause = new ThrottleState.Asked(request.number(), throttle);
      turn.tally.stamp();
    }
    if (request.isPoll()) {
      turn.tally.earlyAnswer();
    } else {
      turn.tally.refused(request);
    }
    turn.act(
        request.isPoll() ? QuiesceReason.ENDS_POLL : QuiesceReason.REFUSES,
        new QuiesceAction.Answer(request.number(), throttle));
  }

  private static void endIfQuiet(QuiesceResultBuilder turn) {
    if (!turn.isEmpty()) {
      endAmongOneWays(turn);
      return;
    }
    if (turn.clientEnded) {
      turn.countUnanswered();
      turn.close(QuiesceOutcome.CLIENT_LEFT, QuiesceReason.CLIENT_LEFT);
    } else if (turn.upstreamEnded) {
      turn.finish(QuiesceOutcome.UPSTREAM_LOST, QuiesceReason.UPSTREAM_LOST);
    } else if (turn.whole) {
      endWhole(turn);
    }
  }

  /**
   * Half-closes a client that sends {@code acks=0} requests continuously, and so is never idle and
   * cannot be throttled. This is safe because such requests are still forwarded afterwards.
   */
  private static void endAmongOneWays(QuiesceResultBuilder turn) {
    if (!turn.inFlight.isEmpty() || turn.clientEnded || turn.upstreamEnded) {
      return;
    }
    if (cannotBeAsked(turn)) {
      turn.finish(QuiesceOutcome.QUIESCED, QuiesceReason.CANNOT_BE_ASKED);
    } else if (turn.phase == QuiescePhase.REFUSING) {
      turn.finish(refusedOrNot(turn), QuiesceReason.EMPTY);
    }
  }

  private static boolean cannotBeAsked(QuiesceResultBuilder turn) {
    return turn.phase == QuiescePhase.MARKED && turn.isPast(patienceEndsAt(turn));
  }

  /** Returns when to stop waiting for a response that supports throttling. */
  static long patienceEndsAt(QuiesceResultBuilder turn) {
    return turn.phaseSince() + patience(turn);
  }

  private static long patience(QuiesceResultBuilder turn) {
    return QuiesceLimits.PATIENCE_IN_PAUSES * turn.pauseLength();
  }

  private static void endWhole(QuiesceResultBuilder turn) {
    switch (turn.phase) {
      case STILLING ->
          turn.enter(QuiescePhase.STILL, QuiesceReason.STILL, new QuiesceAction.Switch());
      case UNREAD -> turn.finish(QuiesceOutcome.CLOSED_UNREAD, QuiesceReason.EMPTY);
      case SHAKING_HANDS, MARKED -> {
        if (turn.isPast(idleAt(turn))) {
          turn.finish(QuiesceOutcome.QUIESCED, QuiesceReason.IDLE);
        } else if (cannotBeAsked(turn)) {
          turn.finish(QuiesceOutcome.QUIESCED, QuiesceReason.CANNOT_BE_ASKED);
        }
      }
      case PAUSING -> endInPause(turn);
      case REFUSING -> {
        if (pausesWell(turn)) {
          endInPause(turn);
        } else {
          turn.finish(refusedOrNot(turn), QuiesceReason.EMPTY);
        }
      }
      case OPEN, STAYING, STILL, SWITCHED, HALF_CLOSED, CLOSED -> {}
    }
  }

  private static QuiesceOutcome refusedOrNot(QuiesceResultBuilder turn) {
    return turn.tally.hasRefused() ? QuiesceOutcome.REFUSED_THEN_QUIESCED : QuiesceOutcome.QUIESCED;
  }

  private static void endInPause(QuiesceResultBuilder turn) {
    if (turn.pause instanceof ThrottleState.Running(_, long until)
        && turn.isPast(silentAt(turn))
        && until - turn.at >= QuiesceLimits.CLOSE_MARGIN.toNanos()) {
      turn.finish(refusedOrNot(turn), QuiesceReason.SILENT);
    }
  }

  /**
   * Returns whether the client has sent nothing since it saw the throttle. Only such clients are
   * waited for after the grace period.
   */
  static boolean pausesWell(QuiesceResultBuilder turn) {
    return turn.pause instanceof ThrottleState.Running(long since, long until)
        && until - turn.at >= QuiesceLimits.CLOSE_MARGIN.toNanos()
        && turn.readAt - since <= turn.client.stragglers();
  }

  /**
   * Returns when the quiet period has elapsed and in-transit requests must have arrived.
   *
   * <p>A busy client sees both the throttle and the EOF late, so waiting until the middle of the
   * throttle period gives it equal time for each.
   */
  static long silentAt(QuiesceResultBuilder turn) {
    long silent = turn.readAt + QuiesceLimits.SILENCE.toNanos();
    if (!(turn.pause instanceof ThrottleState.Running(long since, long until))) {
      return silent;
    }
    long most = until - since - QuiesceLimits.CLOSE_MARGIN.toNanos() - LEEWAY;
    long late = Math.max(turn.client.stragglers(), (until - since) / 2);
    long arrived = since + Math.min(late, most);
    return arrived - silent > 0 ? arrived : silent;
  }

  /**
   * Returns when the connection becomes idle. Time spent throttled does not count, because the
   * client sends again right afterwards.
   */
  static long idleAt(QuiesceResultBuilder turn) {
    if (turn.phase == QuiescePhase.SHAKING_HANDS) {
      return turn.movedAt + QuiesceLimits.HANDSHAKE_PATIENCE.toNanos();
    }
    long since = turn.movedAt;
    if (turn.pause instanceof ThrottleState.Running(_, long until)) {
      long awake = until + turn.client.stragglers();
      since = awake - since > 0 ? awake : since;
    }
    return since + patience(turn);
  }

  private static void endIfOverdue(QuiesceResultBuilder turn) {
    if (!turn.isPast(turn.terms.deadline())
        || turn.isIn(QuiescePhase.HALF_CLOSED, QuiescePhase.CLOSED, QuiescePhase.SWITCHED)) {
      return;
    }
    boolean cuts =
        !turn.inFlight.isEmpty()
            || turn.oneWays > 0
            || !turn.whole
            || !(turn.parked instanceof DeferredRequest.Nothing);
    turn.countLeft();
    turn.close(
        cuts ? QuiesceOutcome.FORCED : QuiesceOutcome.CLOSED_UNREAD, QuiesceReason.DEADLINE_PASSED);
  }

  private static void endHalfClosed(QuiesceResultBuilder turn) {
    if (turn.clientEnded && turn.oneWays == 0) {
      turn.close(QuiesceOutcome.QUIESCED, QuiesceReason.ENDS_MET);
    } else if (turn.isPast(turn.terms.deadline())) {
      turn.tally.oneWaysLost(turn.oneWays);
      turn.close(QuiesceOutcome.FORCED, QuiesceReason.DEADLINE_PASSED);
    } else if (turn.isPast(turn.phaseSince() + QuiesceLimits.LINGER.toNanos())) {
      turn.tally.oneWaysLost(turn.oneWays);
      turn.close(QuiesceOutcome.FORCED, QuiesceReason.LINGERED);
    }
  }
}
