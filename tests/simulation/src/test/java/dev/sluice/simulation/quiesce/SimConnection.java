package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.CommitHistory;
import dev.sluice.lifecycle.quiesce.PendingRequest;
import dev.sluice.lifecycle.quiesce.PendingRequest.Stage;
import dev.sluice.lifecycle.quiesce.QuiesceAction;
import dev.sluice.lifecycle.quiesce.QuiesceEvent;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiescePhase;
import dev.sluice.lifecycle.quiesce.QuiesceResult;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.QuiesceStateMachine;
import dev.sluice.lifecycle.quiesce.RequestSummary;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.quiesce.QuiesceScenario.RequestType;
import dev.sluice.simulation.quiesce.SimClient.Chunk;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;

/**
 * A simulated proxy connection that reports events to the state machine and executes its actions.
 */
final class SimConnection {

  /** The proxy's default {@code maxInFlightRequests}. */
  static final int MAX_IN_FLIGHT_REQUESTS = 32;

  /** A request that was read, and its progress. */
  static final class TrackedRequest {
    private final int id;
    private final RequestType requestType;
    private final long sequence;
    private final Instant readAt;
    boolean forwarded;
    boolean held;
    boolean answeredLocally;
    boolean responding;
    boolean responseQueued;
    boolean written;
    Duration throttle = Duration.ZERO;

    TrackedRequest(int id, RequestType requestType, long sequence, Instant readAt) {
      this.id = id;
      this.requestType = requestType;
      this.sequence = sequence;
      this.readAt = readAt;
    }

    int id() {
      return id;
    }

    RequestType requestType() {
      return requestType;
    }

    Instant readAt() {
      return readAt;
    }

    boolean isInFlight() {
      return !written && (forwarded || held);
    }
  }

  private final QuiesceSimulation simulation;
  private final VirtualTime time;
  private final SeededRandom random;
  private final QuiesceInvariantChecker checker;
  private final List<TrackedRequest> requests = new ArrayList<>();
  private final Deque<Chunk> receiveBuffer = new ArrayDeque<>();
  private final Queue<QuiesceEvent> eventQueue = new ArrayDeque<>();
  private QuiesceState state = QuiesceStateMachine.OPEN;
  private Optional<TrackedRequest> current = Optional.empty();
  private boolean beingRead;
  private Instant nextWriteAt = Instant.MIN;
  private Instant nextClientReadAt = Instant.MIN;
  private Instant lastActivityAt = Instant.MIN;
  private boolean dispatching;
  private boolean reading = true;
  private boolean withinFrame;
  private boolean forwardingAcksZero;
  private boolean outputShutdown;
  private boolean requestDeferred;
  private boolean closed;
  private boolean established;

  private boolean acksZeroProducer;
  private CommitHistory commits = CommitHistory.EMPTY;
  private int acksZeroCount;
  private int inFlightCount;

  /** The chunks that were read before a pause, and are parsed even if reads are suspended. */
  private int bufferedChunks;

  private int timerEpoch;

  SimConnection(QuiesceSimulation simulation) {
    this.simulation = simulation;
    time = simulation.time();
    random = simulation.random();
    checker = simulation.checker();
  }

  QuiesceState state() {
    return state;
  }

  List<TrackedRequest> requests() {
    return requests;
  }

  boolean isClosed() {
    return closed;
  }

  boolean outputShutdown() {
    return outputShutdown;
  }

  int acksZeroInFlight() {
    return acksZeroCount;
  }

  boolean hasDeferredRequest() {
    return requestDeferred;
  }

  /** Returns the time of the last client read or write. */
  Instant lastActivityAt() {
    return lastActivityAt;
  }

  long now() {
    return nanos(time.now());
  }

  private static long nanos(Instant at) {
    return at.getEpochSecond() * 1_000_000_000L + at.getNano();
  }

  void quiesce(QuiesceOptions options) {
    if (closed) {
      return;
    }
    var inFlight = new ArrayList<PendingRequest>();
    for (var request : requests) {
      if (request.isInFlight()) {
        var stage =
            request.responseQueued
                ? Stage.RESPONSE_QUEUED
                : request.responding ? Stage.RESPONDING : Stage.FORWARDED;
        inFlight.add(PendingRequest.of(summarize(request), stage, nanos(request.readAt)));
      }
    }
    handle(
        new QuiesceEvent.QuiesceRequested(
            now(),
            options,
            simulation
                .scenario()
                .clientTraits(acksZeroProducer)
                .withNextCommitAt(commits.nextCommitAt()),
            inFlight,
            acksZeroCount,
            nanos(lastActivityAt),
            !withinFrame,
            established));
  }

  void tighten(QuiesceOptions options) {
    handle(new QuiesceEvent.OptionsTightened(now(), options));
  }

  void closeUpstream() {
    if (!closed && state.phase() != QuiescePhase.SWITCHING) {
      simulation.broker().close();
      handle(new QuiesceEvent.UpstreamClosed(now()));
      if (state.phase() == QuiescePhase.OPEN || state.phase() == QuiescePhase.SWITCHED) {
        close();
      }
    }
  }

  private RequestSummary summarize(TrackedRequest request) {
    return new RequestSummary(
        request.sequence,
        request.requestType.api(),
        request.requestType.kind(),
        request.requestType.maxWait().toNanos(),
        request.requestType.latePolicy(),
        SimBroker.supportsThrottle(request.requestType.kind(), simulation.scenario()));
  }

  private Optional<QuiesceAction> handle(QuiesceEvent newEvent) {
    eventQueue.add(newEvent);
    if (dispatching) {
      return Optional.empty();
    }
    dispatching = true;
    Optional<QuiesceAction> firstAction = Optional.empty();
    boolean isFirst = true;
    for (var next = eventQueue.poll(); next != null; next = eventQueue.poll()) {
      var before = state;
      var result = simulation.logic().handle(before, next);
      var event = next;
      simulation.log(() -> event + " -> " + result.state().phase() + result.actions());
      state = result.state();
      checker.onTransition(before, result);
      if (isFirst) {
        firstAction = result.actions().stream().findFirst();
        isFirst = false;
      }
      execute(result);
      checker.checkDeadline();
    }
    dispatching = false;
    return firstAction;
  }

  private void execute(QuiesceResult result) {
    for (var action : result.actions()) {
      if (closed) {
        return;
      }
      execute(action);
    }
  }

  private void execute(QuiesceAction action) {
    switch (action) {
      case QuiesceAction.Forward _ -> {
        forwardingAcksZero = true;
        current.ifPresent(
            request -> {
              checker.onForward(request);
              request.forwarded = true;
            });
      }
      case QuiesceAction.Hold _ -> current.ifPresent(request -> request.held = true);
      case QuiesceAction.Defer _, QuiesceAction.Discard _ -> forwardingAcksZero = false;
      case QuiesceAction.RespondLocally(long sequence, long throttle) ->
          respondLocally(findRequest(sequence), throttle);
      case QuiesceAction.ForwardResponse(long sequence) ->
          forwardResponse(findRequest(sequence), findRequest(sequence).throttle);
      case QuiesceAction.ThrottleResponse(long sequence, long throttle) -> {
        checker.onThrottle(findRequest(sequence), throttle);
        forwardResponse(findRequest(sequence), Duration.ofNanos(throttle));
      }
      case QuiesceAction.DropResponse _ -> {}
      case QuiesceAction.StopReading _ -> stopReading();
      case QuiesceAction.ResumeReading _ -> {
        reading = true;
        time.schedule(Duration.ZERO, this::readAvailable);
      }
      case QuiesceAction.Switch _ -> {
        checker.onSwitch();
        time.schedule(random.durationMs(0, 10), this::completeSwitch);
      }
      case QuiesceAction.ShutdownOutput _ -> shutdownOutput();
      case QuiesceAction.Close _ -> close();
      case QuiesceAction.ScheduleTimer(long at) -> scheduleTimer(at);
    }
  }

  private void stopReading() {
    reading = false;
    if (requestDeferred) {
      // As in the runtime, a request that is still unread no longer counts as a partial frame.
      handle(new QuiesceEvent.BytesRead(now(), true));
    }
  }

  private TrackedRequest findRequest(long sequence) {
    return requests.stream()
        .filter(request -> request.sequence == sequence)
        .findFirst()
        .orElseThrow();
  }

  private void completeSwitch() {
    if (simulation.scenario().switchFails()) {
      handle(new QuiesceEvent.SwitchFailed(now()));
    } else {
      boolean reconnected = simulation.random().oneIn(2);
      if (reconnected) {
        simulation.broker().reconnect();
      }
      handle(new QuiesceEvent.SwitchCompleted(now(), reconnected));
    }
  }

  private void scheduleTimer(long at) {
    int epoch = ++timerEpoch;
    time.schedule(
        Duration.ofNanos(Math.max(0, at - now())),
        () -> {
          if (epoch == timerEpoch && !closed) {
            handle(new QuiesceEvent.TimerExpired(now()));
          }
        });
  }

  private void respondLocally(TrackedRequest request, long throttle) {
    checker.onLocalResponse(request, throttle);
    checker.checkNotBeingRead(request, beingRead && current.filter(request::equals).isPresent());
    request.answeredLocally = true;
    request.throttle = Duration.ofNanos(throttle);
    queueResponse(request);
  }

  private void forwardResponse(TrackedRequest request, Duration throttle) {
    request.responding = true;
    request.throttle = throttle;
  }

  private void shutdownOutput() {
    outputShutdown = true;
    reading = true;
    time.schedule(Duration.ZERO, this::readAvailable);
    nextWriteAt = SimClient.later(nextWriteAt, time.now());
    nextClientReadAt =
        SimClient.later(nextClientReadAt, nextWriteAt.plus(simulation.scenario().latency()))
            .plus(clientDelay().multipliedBy(5)); // A slow reader's socket buffers hold a backlog.
    time.scheduleAt(nextClientReadAt, () -> simulation.client().onEof());
    time.scheduleAt(
        nextClientReadAt.plus(simulation.scenario().latency()),
        () -> {
          checker.onOutputAcknowledged();
          handle(new QuiesceEvent.OutputAcknowledged(now()));
        });
  }

  private void close() {
    if (!closed) {
      closed = true;
      nextClientReadAt =
          SimClient.later(nextClientReadAt, time.now().plus(simulation.scenario().latency()));
      time.scheduleAt(nextClientReadAt, () -> simulation.client().onEof());
    }
  }

  void onClientData(Chunk chunk) {
    receiveBuffer.add(chunk);
    readAvailable();
  }

  private void readAvailable() {
    while (!closed && !receiveBuffer.isEmpty() && (reading || withinFrame || hasUnparsedChunks())) {
      if (!withinFrame && isAtInFlightLimit()) {
        bufferedChunks = reading ? receiveBuffer.size() : bufferedChunks;
        return;
      }
      bufferedChunks = Math.max(0, bufferedChunks - 1);
      switch (receiveBuffer.removeFirst()) {
        case Chunk.Header header -> readHeader(header);
        case Chunk.Body _ -> readBody();
        case Chunk.Eof _ -> handle(new QuiesceEvent.ClientInputClosed(now()));
      }
    }
    if (closed) {
      receiveBuffer.clear();
    }
  }

  private boolean hasUnparsedChunks() {
    return bufferedChunks > 0 && !requestDeferred;
  }

  private boolean isAtInFlightLimit() {
    return inFlightCount >= MAX_IN_FLIGHT_REQUESTS;
  }

  private void readHeader(Chunk.Header header) {
    requestDeferred = false;
    lastActivityAt = time.now();
    var requestType = header.requestType();
    if (requestType.acksZero()) {
      forwardingAcksZero = false;
      current = Optional.empty();
      var firstAction = handle(new QuiesceEvent.AcksZeroRead(now()));
      if (maybeDefer(firstAction, header)) {
        return;
      }
      acksZeroProducer = true;
      checker.onAcksZeroRead(forwardingAcksZero);
      acksZeroCount += forwardingAcksZero ? 1 : 0;
    } else {
      var request = new TrackedRequest(header.id(), requestType, requests.size(), time.now());
      requests.add(request);
      current = Optional.of(request);

      if (requestType.kind() == Kind.OFFSET_COMMIT) {
        commits = commits.withCommitAt(now());
      }
      beingRead = true;
      var firstAction = handle(new QuiesceEvent.RequestRead(now(), summarize(request)));
      beingRead = false;
      if (maybeDefer(firstAction, header)) {
        requests.removeLast();
        return;
      }
      inFlightCount += request.isInFlight() ? 1 : 0;
    }
    withinFrame = true;
    handle(new QuiesceEvent.BytesRead(now(), false));
  }

  private boolean maybeDefer(Optional<QuiesceAction> firstAction, Chunk.Header header) {
    if (firstAction.filter(QuiesceAction.Defer.class::isInstance).isEmpty()) {
      return false;
    }
    receiveBuffer.addFirst(header);
    requestDeferred = !header.requestType().acksZero();
    return true;
  }

  private void readBody() {
    lastActivityAt = time.now();
    withinFrame = false;
    current.filter(request -> request.forwarded).ifPresent(simulation.broker()::onRequest);
    if (current.isEmpty() && forwardingAcksZero) {
      time.schedule(
          Duration.ofNanos(random.between(0, 2_000_000)),
          () -> {
            acksZeroCount--;
            established = true;
            handle(new QuiesceEvent.AcksZeroWritten(now(), 1));
          });
    }
    handle(new QuiesceEvent.BytesRead(now(), true));
    if (current.isEmpty() && forwardingAcksZero) {
      checker.onAcksZeroCompleted();
    }
  }

  void onResponseHeader(TrackedRequest request) {
    if (!closed) {
      boolean supportsThrottle =
          SimBroker.supportsThrottle(request.requestType.kind(), simulation.scenario());
      var brokerThrottle =
          supportsThrottle ? simulation.broker().quotaThrottleTime() : Duration.ZERO;
      if (!request.responseQueued) {
        request.throttle = brokerThrottle;
      }
      handle(
          new QuiesceEvent.ResponseReceived(
              now(), request.sequence, supportsThrottle, brokerThrottle.toNanos()));
    }
  }

  void onResponseComplete(TrackedRequest request) {
    if (!closed && request.responding) {
      queueResponse(request);
    }
  }

  /** Passes the last byte of a response to the client channel. */
  private void queueResponse(TrackedRequest request) {
    if (request.responseQueued) {
      throw QuiesceInvariant.RESPONSES_IN_ORDER.violation("duplicate response to " + request.id);
    }
    request.responseQueued = true;
    established |= request.sequence > 0;
    nextWriteAt = SimClient.later(nextWriteAt, time.now()).plus(clientDelay());
    time.scheduleAt(nextWriteAt, () -> onResponseWritten(request));
    handle(new QuiesceEvent.ResponseQueued(now(), request.sequence));
  }

  private void onResponseWritten(TrackedRequest request) {
    if (closed) {
      return;
    }
    request.written = true;
    inFlightCount--;
    lastActivityAt = time.now();
    checker.onResponseWritten(request);
    nextClientReadAt =
        SimClient.later(nextClientReadAt, time.now().plus(simulation.scenario().latency()))
            .plus(clientDelay());
    time.scheduleAt(
        nextClientReadAt, () -> simulation.client().onResponse(request.id, request.throttle));
    handle(new QuiesceEvent.ResponsesWritten(now(), request.sequence + 1));
    if (simulation.scenario().exceedsProxyInFlightLimit()) {
      readAvailable();
    }
  }

  private Duration clientDelay() {
    return random.durationMs(0, simulation.scenario().maxClientDelayMs());
  }
}
