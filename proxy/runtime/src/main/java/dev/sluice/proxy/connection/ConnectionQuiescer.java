package dev.sluice.proxy.connection;

import dev.sluice.lifecycle.quiesce.ClientTraits;
import dev.sluice.lifecycle.quiesce.PendingRequest;
import dev.sluice.lifecycle.quiesce.QuiesceAction;
import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.quiesce.QuiesceReason;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.QuiesceStateMachine;
import dev.sluice.protocol.RequestHeaderParser;
import dev.sluice.protocol.reject.RequestTrait;
import dev.sluice.protocol.rewrite.ThrottleSupport;
import dev.sluice.proxy.config.DrainStrategy;
import dev.sluice.proxy.metrics.DisconnectCause;
import io.netty.util.concurrent.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the quiesce state machine for one connection: passes it events and executes its actions.
 * Intercepts traffic only from the start of quiescing until the connection is closed or switched.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ConnectionQuiescer implements TrafficInterceptor {

  interface Listener {
    /** Called when nothing is in flight. The listener must report the result of the switch. */
    void onReadyToSwitch();

    /** Called when quiescing has ended with a switch to another generation. */
    void onSwitched(QuiesceReport report);

    /** Called when the proxy has started to send EOF to the client. */
    void onHalfClosed();

    /** Called when quiescing has ended and the connection is about to be closed. */
    void onDrained(QuiesceReport report);
  }

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final ConnectionTimeouts timeouts;
  private final ReadController reads;
  private final BrokerConnection broker;
  private final ResponseWriter responseWriter;
  private final RequestHandler requestHandler;
  private final ConnectionCloser closer;
  private final Listener listener;
  private final Queue<QuiesceEvent> pendingEvents = new ArrayDeque<>(2);

  private QuiesceState quiesceState = QuiesceStateMachine.OPEN;
  private boolean dispatching;
  private @Nullable Future<?> timer;
  private RequestAction requestAction = RequestAction.FORWARD;
  private int throttleTimeMs = PASS;

  ConnectionQuiescer(
      ConnectionState state,
      InFlightRequests inFlight,
      ClientInfo clientInfo,
      ConnectionTimeouts timeouts,
      ReadController reads,
      BrokerConnection broker,
      ResponseWriter responseWriter,
      RequestHandler requestHandler,
      ConnectionCloser closer,
      Listener listener) {
    this.state = state;
    this.inFlight = inFlight;
    this.clientInfo = clientInfo;
    this.timeouts = timeouts;
    this.reads = reads;
    this.broker = broker;
    this.responseWriter = responseWriter;
    this.requestHandler = requestHandler;
    this.closer = closer;
    this.listener = listener;
  }

  @Override
  public boolean isQuiescing() {
    return quiesceState instanceof QuiesceState.Quiescing;
  }

  /** Returns the final report, or the counts so far while still quiescing. */
  private QuiesceReport report() {
    return switch (quiesceState) {
      case QuiesceState.Open _ -> QuiesceReport.EMPTY;
      case QuiesceState.Quiescing current -> current.report();
      case QuiesceState.Switched current -> current.report();
      case QuiesceState.Closed current -> current.report();
    };
  }

  /** Starts quiescing, or tightens the options if already in progress. */
  void quiesce(QuiesceOptions options) {
    if (!state.isIntercepted()) {
      if (state.isClosing()) {
        closer.closeWhenAcknowledged();
        listener.onHalfClosed();
        return;
      }
      quiesceState = QuiesceStateMachine.OPEN;
      pendingEvents.clear();
      state.setInterceptor(this);
    }
    long nowNanos = System.nanoTime();
    broker.limitConnectDelay(options.maxBacklogWaitNanos(nowNanos));
    if (isQuiescing()) {
      handle(new QuiesceEvent.OptionsTightened(nowNanos, options));
    } else {
      handle(
          new QuiesceEvent.QuiesceRequested(
              nowNanos,
              options,
              clientTraits(),
              pendingRequests(),
              broker.pendingAcksZero(),
              timeouts.lastActivityNanos(),
              requestHandler.isAtFrameBoundary(),
              state.wasServed()));
    }
    if (state.isIntercepted()) {
      maybeReportClientClose();
    }
  }

  /** Quiesces with an expired deadline, so that in-flight requests are reported as lost. */
  void expireDeadline() {
    long nowNanos = System.nanoTime();
    quiesce(
        new QuiesceOptions(
            QuiesceMode.THROTTLE_AND_CLOSE,
            QuiesceLimits.MIN_THROTTLE_TIME.toNanos(),
            nowNanos,
            nowNanos));
  }

  void onSwitchCompleted(boolean reconnected) {
    handle(new QuiesceEvent.SwitchCompleted(System.nanoTime(), reconnected));
  }

  void onSwitchFailed() {
    handle(new QuiesceEvent.SwitchFailed(System.nanoTime()));
  }

  private ClientTraits clientTraits() {
    var traits = clientInfo.traits(state.clientChannel());
    boolean throttleEnabled =
        state.context().config().drain().strategy() != DrainStrategy.SUSPEND_READS;
    return throttleEnabled ? traits : traits.ignoringThrottle();
  }

  private List<PendingRequest> pendingRequests() {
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
              QuiesceRequestClassifier.classify(position, inFlight),
              stage,
              inFlight.receivedNanos(position)));
    }
    return requests;
  }

  @Override
  public RequestAction onRequestHeader(
      RequestHeaderParser header, int maxWaitMs, boolean acknowledging) {
    if (!header.expectsResponse()) {
      return decide(new QuiesceEvent.AcksZeroRead(System.nanoTime()));
    }
    var trait = acknowledging ? RequestTrait.ACKNOWLEDGING : RequestTrait.NONE;
    var request =
        QuiesceRequestClassifier.classify(
            inFlight.nextPosition(), header.apiKey(), header.apiVersion(), maxWaitMs, trait);
    return decide(new QuiesceEvent.RequestRead(System.nanoTime(), request));
  }

  /** Dispatches the events that were queued while requests were being parsed. */
  @Override
  public void onRequestsParsed() {
    if (!dispatching) {
      dispatchUntil(null);
    }
  }

  @Override
  public void onReadComplete() {
    handle(new QuiesceEvent.BytesRead(System.nanoTime(), requestHandler.isAtFrameBoundary()));
    maybeReportClientClose();
  }

  @Override
  public void onAcksZeroWritten(int count) {
    handle(new QuiesceEvent.AcksZeroWritten(System.nanoTime(), count));
  }

  @Override
  public int onResponseHeader(long position, short apiKey, short version) {
    boolean supportsThrottle =
        ThrottleSupport.hasThrottleTime(apiKey, version)
            && ThrottleSupport.shouldClientThrottle(apiKey, version);
    handle(new QuiesceEvent.ResponseReceived(System.nanoTime(), position, supportsThrottle, 0));
    return throttleTimeMs;
  }

  @Override
  public void onResponseQueued(long position) {
    handle(new QuiesceEvent.ResponseQueued(System.nanoTime(), position));
  }

  @Override
  public void onResponseWritten(long endPosition) {
    handle(new QuiesceEvent.ResponsesWritten(System.nanoTime(), endPosition));
  }

  @Override
  public void onClientInputClosed() {
    maybeReportClientClose();
  }

  @Override
  public void onClientInactive() {
    maybeReportClientClose();
  }

  /** Ends the quiescing of a disconnected client whose requests can no longer be forwarded. */
  void onClosing() {
    if (isQuiescing() && !state.clientChannel().isOpen()) {
      maybeReportClientClose();
    }
  }

  /**
   * Reports the client's EOF or disconnect, but only after the requests that precede it. The state
   * machine does not know buffered requests, and would close the connection and lose them.
   */
  private void maybeReportClientClose() {
    if (!state.isClientInputClosed() || (closer.isForwarding() && !state.isClosing())) {
      return;
    }
    if (!state.clientChannel().isOpen()) {
      handle(new QuiesceEvent.ClientDisconnected(System.nanoTime()));
      cancelTimer();
    } else if (!requestHandler.hasBufferedChunks()) {
      handle(new QuiesceEvent.ClientInputClosed(System.nanoTime()));
    }
  }

  @Override
  public void onUpstreamInputClosed() {
    handle(new QuiesceEvent.UpstreamClosed(System.nanoTime()));
  }

  /** Dispatches an event, or queues it if another is being dispatched. */
  private void handle(QuiesceEvent event) {
    pendingEvents.add(event);
    if (!dispatching) {
      dispatchUntil(null);
    }
  }

  /** Dispatches a request event. Follow-up events stay queued until {@link #onRequestsParsed}. */
  private RequestAction decide(QuiesceEvent event) {
    pendingEvents.add(event);
    if (dispatching) {
      throw new IllegalStateException(
          "Reentrant read while executing the actions of " + quiesceState);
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
    var result = QuiesceStateMachine.handle(quiesceState, event);
    boolean switched = isQuiescing() && result.state() instanceof QuiesceState.Switched;
    quiesceState = result.state();
    result.actions().forEach(action -> execute(action, result.reason()));
    if (switched) {
      cancelTimer();
      listener.onSwitched(report());
    }
    if (quiesceState instanceof QuiesceState.Switched(var lateResponses, _)
        && lateResponses.isEmpty()) {
      state.setInterceptor(NONE);
    }
  }

  private void execute(QuiesceAction action, QuiesceReason reason) {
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
        responseWriter.scheduleLocalResponse(position, toMillis(throttleNanos));
      }
      case QuiesceAction.StopReading _ -> stopReading();
      case QuiesceAction.ResumeReading _ -> reads.cancelStop();
      case QuiesceAction.ShutdownOutput _ -> {
        if (quiesceState instanceof QuiesceState.Quiescing quiescing) {
          broker.delayReconnect(quiescing.options().maxBacklogWaitNanos(System.nanoTime()));
        }
        closer.shutdownOutput();
        reads.cancelStop();
        listener.onHalfClosed();
      }
      case QuiesceAction.Close _ -> close(report(), reason);
      case QuiesceAction.ScheduleTimer(long deadlineNanos) -> scheduleTimer(deadlineNanos);
      case QuiesceAction.Switch _ -> listener.onReadyToSwitch();
    }
  }

  /** Suspends reads. Buffered bytes of an unreported request no longer count as a partial frame. */
  private void stopReading() {
    reads.stopAtFrameBoundary();
    onReadComplete();
  }

  private void close(QuiesceReport report, QuiesceReason reason) {
    cancelTimer();
    listener.onDrained(report);
    maybeResetOnClose();
    if (report.count(QuiesceOutcome.FORCED) > 0) {
      closer.forceCloseAtDeadline();
    } else if (reason == QuiesceReason.HALF_CLOSE_TIMED_OUT) {
      closer.closeWithoutClientEof();
    } else {
      closer.close(
          report.count(QuiesceOutcome.CLIENT_CLOSED) > 0
              ? DisconnectCause.CLIENT_CLOSED
              : DisconnectCause.DRAINED,
          null);
    }
  }

  /**
   * Makes the next write fail for an {@code acks=0} producer that has not noticed the EOF. After a
   * normal close that write would succeed, and the producer would never resend its records.
   */
  private void maybeResetOnClose() {
    if (clientInfo.isAcksZeroProducer()
        && !state.isClientInputClosed()
        && closer.isClientOutputAcknowledged()) {
      state.clientChannel().config().setSoLinger(0);
    }
  }

  private void onTimerExpired() {
    long nowNanos = System.nanoTime();
    if (closer.isClientOutputAcknowledged()) {
      handle(new QuiesceEvent.OutputAcknowledged(nowNanos));
    }
    handle(new QuiesceEvent.TimerExpired(nowNanos));
  }

  private static int toMillis(long nanos) {
    return (int) TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  private void scheduleTimer(long deadlineNanos) {
    cancelTimer();
    long delayNanos = Math.max(0, deadlineNanos - System.nanoTime());
    timer = state.eventLoop().schedule(this::onTimerExpired, delayNanos, TimeUnit.NANOSECONDS);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }
}
