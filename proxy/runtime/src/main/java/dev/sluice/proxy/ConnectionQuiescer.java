package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.ClientTraits;
import dev.sluice.lifecycle.quiesce.PendingRequest;
import dev.sluice.lifecycle.quiesce.QuiesceAction;
import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.QuiesceStateMachine;
import dev.sluice.lifecycle.quiesce.RequestSummary;
import dev.sluice.protocol.ThrottleSupport;
import io.netty.util.concurrent.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Hosts the going quiet of one connection: tells it what happens, and obeys. It is there from the
 * mark on, until the connection is closed or switched. Belongs to the connection's event loop.
 */
final class ConnectionQuiescer {

  /** What becomes of a request whose header was read. */
  enum Verdict {
    FORWARD,
    /** It is kept whole; the proxy will answer it. */
    HOLD,
    /** It is read to its end and forgotten. */
    DISCARD,
    /** It stays unread. */
    PARK
  }

  /** What becomes of a response, in milliseconds of a pause to stamp; else one of these. */
  static final int PASS = 0;

  static final int DROP = -1;

  private final ClientConnection connection;
  private final Queue<QuiesceEvent> untold = new ArrayDeque<>(2);

  private QuiesceState state = QuiesceStateMachine.OPEN;
  private boolean telling;
  private @Nullable Future<?> timer;
  private Verdict verdict = Verdict.FORWARD;
  private int throttleMillis = PASS;

  /** Who served before the switch, until that is told. */
  private @Nullable Generation former;

  ConnectionQuiescer(ClientConnection connection) {
    this.connection = connection;
  }

  /** Whether it goes quiet, and has not yet. */
  boolean isUnderWay() {
    return state instanceof QuiesceState.Quieting;
  }

  /** Returns whether a state machine transition is being applied further up the call stack. */
  boolean isDispatching() {
    return telling;
  }

  /** What it came to, once it is over; else what is counted so far. */
  QuiesceReport report() {
    return switch (state) {
      case QuiesceState.Open _ -> QuiesceReport.NONE;
      case QuiesceState.Quieting now -> now.report();
      case QuiesceState.Switched now -> now.report();
      case QuiesceState.Closed now -> now.report();
    };
  }

  /** The connection is to go quiet; if it is on its way, sooner or in a stronger way. */
  void mark(QuiesceOptions terms, boolean whole, boolean greeted) {
    long now = System.nanoTime();
    if (isUnderWay()) {
      tell(new QuiesceEvent.TermsTightened(now, terms));
      return;
    }
    tell(
        new QuiesceEvent.Marked(
            now,
            terms,
            client(),
            inFlight(),
            connection.brokerSide().oneWayPending(),
            connection.movedAt(),
            whole,
            greeted));
  }

  private ClientTraits client() {
    var client = connection.introduction().describe(connection.client());
    boolean asked = connection.generation().spec().drain().manner() != DrainStrategy.UNREAD;
    return asked ? client : client.thatIgnoresPauses();
  }

  private List<PendingRequest> inFlight() {
    var inFlight = connection.inFlight();
    var list = new ArrayList<PendingRequest>();
    for (long at = inFlight.writtenPosition(); at < inFlight.nextPosition(); at++) {
      var stage =
          inFlight.isAnswered(at)
              ? PendingRequest.Stage.ANSWERED
              : at < inFlight.duePosition()
                  ? PendingRequest.Stage.ANSWERING
                  : PendingRequest.Stage.FORWARDED;
      list.add(PendingRequest.of(RequestClassifier.of(at, inFlight), stage, inFlight.askedAt(at)));
    }
    return list;
  }

  // ---- what is told --------------------------------------------------------------------------

  /** The header of a request was read. */
  Verdict requestRead(RequestSummary request) {
    return judge(new QuiesceEvent.RequestRead(System.nanoTime(), request));
  }

  /** The header of a request was read that gets no answer. */
  Verdict oneWayRead() {
    return judge(new QuiesceEvent.OneWayRead(System.nanoTime()));
  }

  /** What was read is taken in: what follows from that may be told. */
  void takenIn() {
    if (!telling) {
      tellUntil(null);
    }
  }

  void bytesRead(boolean whole) {
    tell(new QuiesceEvent.BytesRead(System.nanoTime(), whole));
  }

  void oneWaysWritten(int count) {
    tell(new QuiesceEvent.OneWaysWritten(System.nanoTime(), count));
  }

  /** The header of a response has come; returns milliseconds to stamp, {@link #PASS} or DROP. */
  int responseCame(long number, short key, short version) {
    boolean carries =
        ThrottleSupport.carried(key, version) && ThrottleSupport.honoured(key, version);
    tell(new QuiesceEvent.ResponseCame(System.nanoTime(), number, carries, 0));
    return throttleMillis;
  }

  void answered(long number) {
    tell(new QuiesceEvent.Answered(System.nanoTime(), number));
  }

  void written(long upTo) {
    tell(new QuiesceEvent.Written(System.nanoTime(), upTo));
  }

  void clientEnded() {
    tell(new QuiesceEvent.ClientEnded(System.nanoTime()));
  }

  void clientLost() {
    tell(new QuiesceEvent.ClientLost(System.nanoTime()));
    cancelTimer();
  }

  void upstreamEnded() {
    tell(new QuiesceEvent.UpstreamEnded(System.nanoTime()));
  }

  /** An event that comes up while another one is obeyed waits for its turn. */
  private void tell(QuiesceEvent event) {
    untold.add(event);
    if (!telling) {
      tellUntil(null);
    }
  }

  /** What comes up while it is obeyed waits until what was read is taken in: {@link #takenIn}. */
  private Verdict judge(QuiesceEvent reading) {
    untold.add(reading);
    if (telling) {
      throw new IllegalStateException("expected nothing to be read while " + state + " is obeyed");
    }
    tellUntil(reading);
    return verdict;
  }

  /** Tells what is untold, this one last; all of it if there is none. */
  private void tellUntil(@Nullable QuiesceEvent last) {
    telling = true;
    try {
      for (var next = untold.poll(); next != null; next = untold.poll()) {
        take(next);
        if (next.equals(last)) {
          return;
        }
      }
    } finally {
      telling = false;
    }
  }

  private void take(QuiesceEvent event) {
    var step = QuiesceStateMachine.on(state, event);
    boolean switches = isUnderWay() && step.state() instanceof QuiesceState.Switched;
    state = step.state();
    step.actions().forEach(this::obey);
    if (switches && former != null) {
      cancelTimer();
      connection.quiet().switched(former, report());
      former = null;
    }
    if (state instanceof QuiesceState.Switched(var late, _) && late.isEmpty()) {
      connection.quiet().isOpenAgain();
    }
  }

  // ---- what is obeyed ------------------------------------------------------------------------

  private void obey(QuiesceAction action) {
    switch (action) {
      case QuiesceAction.Forward _ -> verdict = Verdict.FORWARD;
      case QuiesceAction.Hold _ -> verdict = Verdict.HOLD;
      case QuiesceAction.Park _ -> verdict = Verdict.PARK;
      case QuiesceAction.Discard _ -> verdict = Verdict.DISCARD;
      case QuiesceAction.Pass _ -> throttleMillis = PASS;
      case QuiesceAction.Stamp(_, long throttle) -> throttleMillis = millis(throttle);
      case QuiesceAction.Drop _ -> throttleMillis = DROP;
      case QuiesceAction.Answer(long number, long throttle) -> {
        // First: it may be written, and that be told, before the next line has ended.
        answered(number);
        connection.clientSide().answerInPlace(number, millis(throttle));
      }
      case QuiesceAction.StopReading _ -> stopReading();
      case QuiesceAction.ResumeReading _ -> connection.resumeReading();
      case QuiesceAction.SendEnd _ -> {
        connection.parting().sayEnd();
        connection.resumeReading();
      }
      case QuiesceAction.Close _ -> {
        cancelTimer();
        connection.quiet().closed(report());
      }
      case QuiesceAction.RingAt(long at) -> ringAt(at);
      case QuiesceAction.Switch _ -> makeSwitch();
    }
  }

  /** What is begun and not told yet stays where it is: from here on that counts as whole. */
  private void stopReading() {
    connection.stopReading();
    bytesRead(connection.requests().isWhole());
  }

  private void makeSwitch() {
    if (connection.quiet().makesAnew()) {
      connection.brokerSide().settle(() -> makeSwitch(true));
    } else {
      makeSwitch(false);
    }
  }

  private void makeSwitch(boolean renews) {
    if (!isUnderWay()) {
      return;
    }
    var serving = connection.generation();
    if (connection.quiet().makeSwitch()) {
      former = serving;
      tell(new QuiesceEvent.SwitchMade(System.nanoTime(), renews));
      return;
    }
    tell(new QuiesceEvent.SwitchFailed(System.nanoTime()));
    if (renews && connection.brokerSide().isForwarded()) {
      connection.parting().upstreamEnded(); // It was told the end for the switch.
    }
  }

  private static int millis(long nanos) {
    return (int) TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  private void ringAt(long at) {
    cancelTimer();
    long delay = Math.max(0, at - System.nanoTime());
    timer =
        connection
            .client()
            .eventLoop()
            .schedule(
                () -> tell(new QuiesceEvent.TimerRang(System.nanoTime())),
                delay,
                TimeUnit.NANOSECONDS);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }
}
