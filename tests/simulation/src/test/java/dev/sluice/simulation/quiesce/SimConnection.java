// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.quiesce;

import dev.sluice.proxy.lifecycle.quiesce.ClientTraits;
import dev.sluice.proxy.lifecycle.quiesce.CloseState;
import dev.sluice.proxy.lifecycle.quiesce.ConnectionSnapshot;
import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.proxy.lifecycle.quiesce.RequestKind;
import dev.sluice.proxy.lifecycle.quiesce.Step;
import dev.sluice.proxy.lifecycle.quiesce.SwitchState;
import dev.sluice.proxy.lifecycle.quiesce.WaitingRequest;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.quiesce.QuiesceScenario.RequestType;
import dev.sluice.simulation.quiesce.SimClient.Chunk;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Plays the proxy's forwarding path for the state machines, and checks what they make it do. */
final class SimConnection {
  private static final int MAX_IN_FLIGHT_REQUESTS = 32;

  private record Request(int id, RequestType type, long readAt) {}

  private final QuiesceSimulation simulation;
  private final QuiesceScenario scenario;
  private final QuiesceUnderTest logic;
  private final VirtualTime time;
  private final Instant origin;
  private final Deque<Chunk> unread = new ArrayDeque<>();

  /** The forwarded requests that have a response, by position. */
  private final List<Request> requests = new ArrayList<>();

  private int brokerPosition;
  private int respondedPosition;
  private int writtenPosition;
  private int unwrittenAcksZero;
  private @Nullable Request partial;
  private boolean forwardingPartial;
  private boolean discarded;
  private boolean served;
  private boolean acksZeroProducer;
  private boolean clientInputClosed;
  private long lastActivityAt;
  private long lastCommitAt = -1;
  private OptionalLong nextCommitAt = OptionalLong.empty();
  private Instant lastWriteAt = Instant.MIN;
  private Instant lastDeliveryAt = Instant.MIN;

  private DrainDeadline deadline = DrainDeadline.never(0);
  private @Nullable CloseState closeState;
  private @Nullable SwitchState switchState;
  private long connectedAt;
  private boolean canKeepGroupWait;
  private long graceEnd;
  private boolean closed;
  private long timerId;

  SimConnection(QuiesceSimulation simulation) {
    this.simulation = simulation;
    scenario = simulation.scenario();
    logic = simulation.logic();
    time = simulation.time();
    origin = time.now();
  }

  private long now() {
    return Duration.between(origin, time.now()).toNanos();
  }

  boolean isClosed() {
    return closed;
  }

  boolean isSwitching() {
    return switchState != null;
  }

  void startSwitch() {
    deadline = DrainDeadline.after(now(), scenario.drainTimeout());
    switchState = new SwitchState.Connecting(deadline.graceEnd());
    graceEnd = deadline.graceEnd();
    var connectTime = simulation.random().durationMs(0, 50);
    if (scenario.type() == QuiesceScenario.Type.FAULTS && connectTime.toMillis() % 2 == 0) {
      connectTime = Duration.ofNanos((graceEnd + deadline.end()) / 2 - now()); // A late login.
    }
    connectedAt = now() + connectTime.toNanos();
    canKeepGroupWait = simulation.random().oneIn(2);
    time.schedule(connectTime, this::advance);
    advance();
  }

  /** Also replaces a pending switch, as a drain does. */
  void startClose() {
    deadline = DrainDeadline.after(now(), scenario.drainTimeout());
    switchState = null;
    closeState = logic.start(snapshot(), served);
    advance();
    read();
  }

  void onClientData(Chunk chunk) {
    unread.add(chunk);
    read();
  }

  private void read() {
    while (!closed
        && !unread.isEmpty()
        && (!(unread.peek() instanceof Chunk.Header) || mayStart())) {
      switch (unread.remove()) {
        case Chunk.Header(int id, var type) -> start(new Request(id, type, now()));
        case Chunk.Body _ -> complete(Objects.requireNonNull(partial));
        case Chunk.Eof _ -> clientInputClosed = true;
      }
      onProgress();
    }
  }

  /** While reads are stopped, only a request that has been received completely can start. */
  private boolean mayStart() {
    return requests.size() - writtenPosition < MAX_IN_FLIGHT_REQUESTS
        && !(switchState instanceof SwitchState.AwaitingResponses)
        && !(closeState instanceof CloseState.ReadsStopped && unread.size() < 2);
  }

  private void start(Request request) {
    var kind = request.type().kind();
    partial = request;
    forwardingPartial = true;
    if (kind == RequestKind.OFFSET_COMMIT) {
      nextCommitAt = lastCommitAt < 0 ? nextCommitAt : OptionalLong.of(2 * now() - lastCommitAt);
      lastCommitAt = now();
    }
    QuiesceInvariant.NO_REQUEST_WITH_PREVIOUS_LOGIN.require(
        switchState == null || now() <= graceEnd, request::toString);
    var before = closeState;
    if (before != null) {
      forwardingPartial = logic.forwards(before, snapshot(), kind);
      enter(logic.onRequest(before, snapshot(), kind));
    }
    simulation.log(() -> now() + " read " + request + (forwardingPartial ? "" : ", discarded"));
    if (request.type().acksZero()) {
      QuiesceInvariant.NO_ACKS_ZERO_LOSS.require(forwardingPartial, request::toString);
      acksZeroProducer = true;
      unwrittenAcksZero++;
    } else if (forwardingPartial) {
      QuiesceInvariant.NO_FORWARDING_AFTER_DISCARD.require(
          !discarded && !(before instanceof CloseState.HalfClosed), request::toString);
      requests.add(request);
    } else {
      discarded = true;
    }
  }

  private void complete(Request request) {
    partial = null;
    if (request.type().acksZero()) {
      unwrittenAcksZero--;
      served = true;
    } else if (forwardingPartial) {
      simulation.broker().process(request.type(), this::onBrokerResponse);
    }
  }

  private void onBrokerResponse() {
    if (brokerPosition++ == respondedPosition && !closed) {
      respond();
    }
  }

  private void respond() {
    int position = respondedPosition++;
    var request = requests.get(position);
    served = true;
    if (closeState != null) {
      enter(
          logic.onResponse(
              closeState,
              snapshot(),
              position,
              request.type().kind(),
              scenario.supportsThrottle()));
    }
    boolean throttles =
        closeState instanceof CloseState.ThrottleQueued queued && queued.position() == position;
    var throttle = Duration.ofNanos(throttles ? traits().throttleNanos() : 0);
    simulation.log(() -> now() + " respond to " + request.id() + ", throttle " + throttle);
    lastWriteAt = SimClient.later(lastWriteAt, time.now().plus(clientDelay()));
    time.scheduleAt(
        lastWriteAt,
        () -> {
          writtenPosition++;
          deliver(() -> simulation.client().onResponse(request.id(), throttle));
          read();
          onProgress();
        });
  }

  private Duration clientDelay() {
    return simulation.random().durationMs(0, scenario.maxClientDelayMs());
  }

  private void deliver(Runnable onArrival) {
    lastDeliveryAt =
        SimClient.later(lastDeliveryAt, time.now().plus(scenario.latency()).plus(clientDelay()));
    time.scheduleAt(lastDeliveryAt, onArrival);
  }

  private void onProgress() {
    lastActivityAt = now();
    if (clientInputClosed && writtenPosition == requests.size()) {
      closed = true;
    }
    if (closeState != null || switchState != null) {
      time.schedule(Duration.ZERO, this::advance);
    }
  }

  private void advance() {
    Step<?> step;
    if (closed) {
      return;
    } else if (closeState != null) {
      var closeStep = logic.advance(closeState, snapshot());
      enter(closeStep.state());
      step = closeStep;
    } else if (switchState != null) {
      var switchStep =
          logic.advance(switchState, snapshot(), now() < connectedAt, canKeepGroupWait);
      QuiesceInvariant.NO_AVOIDABLE_REJOIN.require(
          !(switchStep.respondEarly() && hasOnlyKeptGroupWait() && now() >= connectedAt),
          () -> snapshot().toString());
      enter(switchStep.state());
      step = switchStep;
    } else {
      return;
    }
    long id = ++timerId;
    time.schedule(
        Duration.ofNanos(Math.max(1, step.wakeAt() - now())),
        () -> {
          if (id == timerId) {
            advance();
          }
        });
    if (step.respondEarly()) {
      respond();
      time.schedule(Duration.ZERO, this::advance);
    }
  }

  private void enter(SwitchState next) {
    switchState = next;
    if (next instanceof SwitchState.Ready) {
      QuiesceInvariant.NOTHING_IN_FLIGHT_AT_SWITCH.require(
          (!hasInFlight() || hasOnlyKeptGroupWait()) && now() >= connectedAt,
          () -> snapshot().toString());
      switchState = null;
      read();
    } else if (next instanceof SwitchState.TimedOut) {
      switchState = null;
      onClosed(!isAnonymous());
    }
  }

  private void enter(CloseState next) {
    var previous = closeState;
    if (next.equals(previous)) {
      return;
    }
    closeState = next;
    simulation.log(() -> now() + " " + next);
    if (next instanceof CloseState.HalfClosed) {
      QuiesceInvariant.FORWARDED_REQUESTS_ARE_ANSWERED.require(
          writtenPosition == requests.size(), () -> "half-closed " + snapshot());
      boolean busyAcksZero =
          scenario.type() == QuiesceScenario.Type.FAULT_FREE
              && !scenario.idleWhileQuiescing()
              && scenario.requestTypes().equals(List.of(QuiesceScenario.ACKS_ZERO));
      QuiesceInvariant.HALF_CLOSE_FOLLOWS_ACKS_ZERO_REQUEST.require(
          !busyAcksZero || lastActivityAt == now() || partial != null, () -> snapshot().toString());
      deliver(simulation.client()::onEof);
      time.schedule(Duration.ZERO, this::read);
    } else if (next instanceof CloseState.Closed(boolean forced)) {
      if (!isAnonymous()) {
        checkClose(previous, forced);
      }
      onClosed(forced);
    }
  }

  private void checkClose(@Nullable CloseState previous, boolean forced) {
    var silence = Duration.ofNanos(now() - lastActivityAt);
    Supplier<String> details = () -> previous + " " + snapshot();
    QuiesceInvariant.FORWARDED_REQUESTS_ARE_ANSWERED.require(forced || !hasInFlight(), details);
    if (now() < deadline.end()) {
      QuiesceInvariant.NO_CLOSE_BEFORE_DELIVERY.require(
          simulation.client().hasReceivedEof(), details);
      QuiesceInvariant.NO_CLOSE_WHILE_SENDING.require(
          silence.compareTo(QuiesceLimits.HALF_CLOSE_TIMEOUT) >= 0, details);
    } else if (previous instanceof CloseState.HalfClosed) {
      boolean longGone =
          silence.toSeconds() >= 2 && lastDeliveryAt.plusSeconds(2).isBefore(time.now());
      QuiesceInvariant.SILENT_CLIENTS_ARE_CLOSED.require(!longGone, details);
    }
  }

  private void onClosed(boolean forced) {
    closed = true;
    // A switch first connects, and waits for the broker's answer.
    long latest =
        Math.max(
                deadline.end() - scenario.drainTimeout().toNanos(),
                QuiesceLimits.LOGIN_TIME.toNanos())
            + Duration.ofMillis(100).toNanos();
    QuiesceInvariant.ANONYMOUS_CLIENTS_DO_NOT_DELAY.require(
        !isAnonymous() || (!forced && now() <= latest), () -> snapshot().toString());
    QuiesceInvariant.NO_AVOIDABLE_TIMEOUT.require(
        !forced || scenario.type() == QuiesceScenario.Type.FAULTS, () -> snapshot().toString());
  }

  private boolean hasOnlyKeptGroupWait() {
    return canKeepGroupWait
        && unwrittenAcksZero == 0
        && partial == null
        && writtenPosition == requests.size() - 1
        && respondedPosition == writtenPosition
        && requests.getLast().type().kind() == RequestKind.GROUP_WAIT;
  }

  private boolean hasInFlight() {
    return writtenPosition < requests.size() || unwrittenAcksZero > 0;
  }

  /** Overestimates the round-trip time slightly, as the kernel does. */
  private ClientTraits traits() {
    return new ClientTraits(
        scenario.assumedBehavior(),
        scenario.latency().multipliedBy(2).plusMillis(3).toNanos(),
        false,
        acksZeroProducer,
        nextCommitAt);
  }

  private ConnectionSnapshot snapshot() {
    var waiting =
        requests.subList(respondedPosition, requests.size()).stream()
            .findFirst()
            .filter(request -> !request.equals(partial))
            .map(
                request ->
                    new WaitingRequest(
                        request.type().kind(), request.readAt(), fetchWaitNanos(request)));
    long brokerBusyUntil =
        requests.subList(Math.min(brokerPosition, respondedPosition), respondedPosition).stream()
            .mapToLong(request -> request.readAt() + fetchWaitNanos(request))
            .reduce(now(), Math::max);
    return new ConnectionSnapshot(
        now(),
        deadline,
        traits(),
        requests.size() - writtenPosition,
        unwrittenAcksZero,
        writtenPosition,
        waiting,
        brokerBusyUntil,
        partial == null && unread.isEmpty(),
        lastActivityAt,
        simulation.client().hasReceivedEof(),
        isAnonymous() ? OptionalLong.of(QuiesceLimits.LOGIN_TIME.toNanos()) : OptionalLong.empty());
  }

  private boolean isAnonymous() {
    return scenario.type() == QuiesceScenario.Type.ANONYMOUS;
  }

  private static long fetchWaitNanos(Request request) {
    return request.type().kind() == RequestKind.FETCH
        ? Duration.ofMillis(request.type().maxWaitMs()).toNanos()
        : 0;
  }
}
