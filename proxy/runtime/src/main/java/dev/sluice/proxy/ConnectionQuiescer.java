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
 * Runs the quiesce state machine for one connection: passes it events and executes its actions.
 * Exists from the start of quiescing until the connection is closed or switched.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ConnectionQuiescer {

  /** The action to take for a request whose header has been read. */
  enum Verdict {
    FORWARD,
    /** Buffer the complete request so that the proxy can respond to it. */
    HOLD,
    /** Read the request and drop it. */
    DISCARD,
    /** Leave the request unconsumed for now. */
    PARK
  }

  /** Result of {@link #responseCame} that forwards the response unchanged. */
  static final int PASS = 0;

  static final int DROP = -1;

  private final ClientConnection connection;
  private final Queue<QuiesceEvent> untold = new ArrayDeque<>(2);

  private QuiesceState state = QuiesceStateMachine.OPEN;
  private boolean telling;
  private @Nullable Future<?> timer;
  private Verdict verdict = Verdict.FORWARD;
  private int throttleMillis = PASS;

  /** The generation before the switch, kept until the switch is reported. */
  private @Nullable Generation former;

  ConnectionQuiescer(ClientConnection connection) {
    this.connection = connection;
  }

  boolean isUnderWay() {
    return state instanceof QuiesceState.Quieting;
  }

  /** Returns whether a state machine transition is being applied further up the call stack. */
  boolean isDispatching() {
    return telling;
  }

  /** Returns the final report, or the counts so far while still quiescing. */
  QuiesceReport report() {
    return switch (state) {
      case QuiesceState.Open _ -> QuiesceReport.NONE;
      case QuiesceState.Quieting now -> now.report();
      case QuiesceState.Switched now -> now.report();
      case QuiesceState.Closed now -> now.report();
    };
  }

  /** Starts quiescing, or tightens the options if already in progress. */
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

  Verdict requestRead(RequestSummary request) {
    return judge(new QuiesceEvent.RequestRead(System.nanoTime(), request));
  }

  Verdict oneWayRead() {
    return judge(new QuiesceEvent.OneWayRead(System.nanoTime()));
  }

  /** Dispatches the events that were queued while requests were being parsed. */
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

  /** Returns the throttle time to set in milliseconds, {@link #PASS} or {@link #DROP}. */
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

  /** Dispatches an event, or queues it if another is being dispatched. */
  private void tell(QuiesceEvent event) {
    untold.add(event);
    if (!telling) {
      tellUntil(null);
    }
  }

  /** Dispatches a request event. Follow-up events stay queued until {@link #takenIn}. */
  private Verdict judge(QuiesceEvent reading) {
    untold.add(reading);
    if (telling) {
      throw new IllegalStateException("expected nothing to be read while " + state + " is obeyed");
    }
    tellUntil(reading);
    return verdict;
  }

  /** Dispatches queued events up to and including {@code last}, or all if it is null. */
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
        // Report this first, because the write below may complete synchronously.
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

  /** Suspends reads. Buffered bytes of an unreported request no longer count as a partial frame. */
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
      connection.parting().upstreamEnded(); // Its output was shut down for the switch.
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
