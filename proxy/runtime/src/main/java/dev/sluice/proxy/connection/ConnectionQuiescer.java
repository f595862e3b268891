package dev.sluice.proxy.connection;

import dev.sluice.lifecycle.quiesce.ClientTraits;
import dev.sluice.lifecycle.quiesce.PendingRequest;
import dev.sluice.lifecycle.quiesce.QuiesceAction;
import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.QuiesceStateMachine;
import dev.sluice.lifecycle.quiesce.RequestSummary;
import dev.sluice.protocol.rewrite.ThrottleSupport;
import dev.sluice.proxy.cluster.Generation;
import dev.sluice.proxy.config.DrainStrategy;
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
  enum RequestAction {
    FORWARD,
    /** Buffer the complete request so that the proxy can respond to it. */
    RESPOND_LOCALLY,
    /** Read the request and drop it. */
    DISCARD,
    /** Leave the request unconsumed for now. */
    DEFER
  }

  /** Result of {@link #onResponseHeader} that forwards the response unchanged. */
  static final int PASS = 0;

  static final int DROP = -1;

  private final ClientConnection connection;
  private final Queue<QuiesceEvent> pendingEvents = new ArrayDeque<>(2);

  private QuiesceState state = QuiesceStateMachine.OPEN;
  private boolean dispatching;
  private @Nullable Future<?> timer;
  private RequestAction requestAction = RequestAction.FORWARD;
  private int throttleTimeMs = PASS;

  /** The generation before the switch, kept until the switch is reported. */
  private @Nullable Generation previousGeneration;

  ConnectionQuiescer(ClientConnection connection) {
    this.connection = connection;
  }

  boolean isInProgress() {
    return state instanceof QuiesceState.Quiescing;
  }

  /** Returns whether a state machine transition is being applied further up the call stack. */
  boolean isDispatching() {
    return dispatching;
  }

  /** Returns the final report, or the counts so far while still quiescing. */
  QuiesceReport report() {
    return switch (state) {
      case QuiesceState.Open _ -> QuiesceReport.EMPTY;
      case QuiesceState.Quiescing current -> current.report();
      case QuiesceState.Switched current -> current.report();
      case QuiesceState.Closed current -> current.report();
    };
  }

  /** Starts quiescing, or tightens the options if already in progress. */
  void quiesce(QuiesceOptions options, boolean atFrameBoundary, boolean served) {
    long nowNanos = System.nanoTime();
    if (isInProgress()) {
      handle(new QuiesceEvent.OptionsTightened(nowNanos, options));
      return;
    }
    handle(
        new QuiesceEvent.QuiesceRequested(
            nowNanos,
            options,
            clientTraits(),
            pendingRequests(),
            connection.brokerConnection().pendingAcksZero(),
            connection.lastActivityNanos(),
            atFrameBoundary,
            served));
  }

  private ClientTraits clientTraits() {
    var traits = connection.clientInfo().traits(connection.clientChannel());
    boolean throttleEnabled =
        connection.generation().config().drain().strategy() != DrainStrategy.SUSPEND_READS;
    return throttleEnabled ? traits : traits.ignoringThrottle();
  }

  private List<PendingRequest> pendingRequests() {
    var inFlight = connection.inFlight();
    var requests = new ArrayList<PendingRequest>();
    for (long position = inFlight.writtenPosition();
        position < inFlight.nextPosition();
        position++) {
      var stage =
          inFlight.isResponded(position)
              ? PendingRequest.Stage.RESPONSE_QUEUED
              : position < inFlight.brokerPosition()
                  ? PendingRequest.Stage.RESPONDING
                  : PendingRequest.Stage.FORWARDED;
      requests.add(
          PendingRequest.of(
              RequestClassifier.classify(position, inFlight),
              stage,
              inFlight.receivedNanos(position)));
    }
    return requests;
  }

  RequestAction onRequestHeader(RequestSummary request) {
    return decide(new QuiesceEvent.RequestRead(System.nanoTime(), request));
  }

  RequestAction onAcksZeroHeader() {
    return decide(new QuiesceEvent.AcksZeroRead(System.nanoTime()));
  }

  /** Dispatches the events that were queued while requests were being parsed. */
  void dispatchPending() {
    if (!dispatching) {
      dispatchUntil(null);
    }
  }

  void onBytesRead(boolean atFrameBoundary) {
    handle(new QuiesceEvent.BytesRead(System.nanoTime(), atFrameBoundary));
  }

  void onAcksZeroWritten(int count) {
    handle(new QuiesceEvent.AcksZeroWritten(System.nanoTime(), count));
  }

  /** Returns the throttle time to set in milliseconds, {@link #PASS} or {@link #DROP}. */
  int onResponseHeader(long position, short apiKey, short version) {
    boolean supportsThrottle =
        ThrottleSupport.hasThrottleTime(apiKey, version)
            && ThrottleSupport.shouldClientThrottle(apiKey, version);
    handle(new QuiesceEvent.ResponseReceived(System.nanoTime(), position, supportsThrottle, 0));
    return throttleTimeMs;
  }

  void onResponseQueued(long position) {
    handle(new QuiesceEvent.ResponseQueued(System.nanoTime(), position));
  }

  void onResponseWritten(long endPosition) {
    handle(new QuiesceEvent.ResponsesWritten(System.nanoTime(), endPosition));
  }

  void onClientInputClosed() {
    handle(new QuiesceEvent.ClientInputClosed(System.nanoTime()));
  }

  void onClientInactive() {
    handle(new QuiesceEvent.ClientDisconnected(System.nanoTime()));
    cancelTimer();
  }

  void onUpstreamInputClosed() {
    handle(new QuiesceEvent.UpstreamClosed(System.nanoTime()));
  }

  /** Dispatches an event, or queues it if another is being dispatched. */
  private void handle(QuiesceEvent event) {
    pendingEvents.add(event);
    if (!dispatching) {
      dispatchUntil(null);
    }
  }

  /** Dispatches a request event. Follow-up events stay queued until {@link #dispatchPending}. */
  private RequestAction decide(QuiesceEvent event) {
    pendingEvents.add(event);
    if (dispatching) {
      throw new IllegalStateException("expected nothing to be read while " + state + " is obeyed");
    }
    dispatchUntil(event);
    return requestAction;
  }

  /** Dispatches queued events up to and including {@code last}, or all if it is null. */
  private void dispatchUntil(@Nullable QuiesceEvent last) {
    dispatching = true;
    try {
      for (var next = pendingEvents.poll(); next != null; next = pendingEvents.poll()) {
        apply(next);
        if (next.equals(last)) {
          return;
        }
      }
    } finally {
      dispatching = false;
    }
  }

  private void apply(QuiesceEvent event) {
    var result = QuiesceStateMachine.handle(state, event);
    boolean switched = isInProgress() && result.state() instanceof QuiesceState.Switched;
    state = result.state();
    result.actions().forEach(this::execute);
    if (switched && previousGeneration != null) {
      cancelTimer();
      connection.generationSwitch().onSwitched(previousGeneration, report());
      previousGeneration = null;
    }
    if (state instanceof QuiesceState.Switched(var lateResponses, _) && lateResponses.isEmpty()) {
      connection.generationSwitch().reset();
    }
  }

  private void execute(QuiesceAction action) {
    switch (action) {
      case QuiesceAction.Forward _ -> requestAction = RequestAction.FORWARD;
      case QuiesceAction.Hold _ -> requestAction = RequestAction.RESPOND_LOCALLY;
      case QuiesceAction.Defer _ -> requestAction = RequestAction.DEFER;
      case QuiesceAction.Discard _ -> requestAction = RequestAction.DISCARD;
      case QuiesceAction.ForwardResponse _ -> throttleTimeMs = PASS;
      case QuiesceAction.ThrottleResponse(_, long throttleNanos) ->
          throttleTimeMs = toMillis(throttleNanos);
      case QuiesceAction.DropResponse _ -> throttleTimeMs = DROP;
      case QuiesceAction.RespondLocally(long position, long throttleNanos) -> {
        // Report this first, because the write below may complete synchronously.
        onResponseQueued(position);
        connection.responseWriter().scheduleLocalResponse(position, toMillis(throttleNanos));
      }
      case QuiesceAction.StopReading _ -> stopReading();
      case QuiesceAction.ResumeReading _ -> connection.resumeReading();
      case QuiesceAction.ShutdownOutput _ -> {
        connection.closer().shutdownOutput();
        connection.resumeReading();
      }
      case QuiesceAction.Close _ -> {
        cancelTimer();
        connection.generationSwitch().onClosed(report());
      }
      case QuiesceAction.ScheduleTimer(long deadlineNanos) -> scheduleTimer(deadlineNanos);
      case QuiesceAction.Switch _ -> startSwitch();
    }
  }

  /** Suspends reads. Buffered bytes of an unreported request no longer count as a partial frame. */
  private void stopReading() {
    connection.stopReading();
    onBytesRead(connection.requestHandler().isAtFrameBoundary());
  }

  private void startSwitch() {
    if (connection.generationSwitch().willReplaceUpstream()) {
      connection.brokerConnection().awaitRequestsProcessed(() -> completeSwitch(true));
    } else {
      completeSwitch(false);
    }
  }

  private void completeSwitch(boolean reconnects) {
    if (!isInProgress()) {
      return;
    }
    var current = connection.generation();
    if (connection.generationSwitch().trySwitch()) {
      previousGeneration = current;
      handle(new QuiesceEvent.SwitchCompleted(System.nanoTime(), reconnects));
      return;
    }
    handle(new QuiesceEvent.SwitchFailed(System.nanoTime()));
    if (reconnects && connection.brokerConnection().isOutputComplete()) {
      connection.closer().onUpstreamInputClosed(); // Its output was shut down for the switch.
    }
  }

  private static int toMillis(long nanos) {
    return (int) TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  private void scheduleTimer(long deadlineNanos) {
    cancelTimer();
    long delayNanos = Math.max(0, deadlineNanos - System.nanoTime());
    timer =
        connection
            .clientChannel()
            .eventLoop()
            .schedule(
                () -> handle(new QuiesceEvent.TimerExpired(System.nanoTime())),
                delayNanos,
                TimeUnit.NANOSECONDS);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }
}
