package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.lifecycle.quiesce.PendingRequest;
import dev.sluice.lifecycle.quiesce.QuiesceAction;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.lifecycle.quiesce.QuiescePhase;
import dev.sluice.lifecycle.quiesce.QuiesceReason;
import dev.sluice.lifecycle.quiesce.QuiesceResult;
import dev.sluice.lifecycle.quiesce.QuiesceState;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.LateRequestPolicy;
import dev.sluice.simulation.quiesce.SimConnection.TrackedRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * Checks the quiesce invariants by observing the simulated connection from outside the state
 * machine.
 */
final class QuiesceInvariantChecker {

  /** Every client gets this long after the half-close, and after each request, to send more. */
  private static final Duration MIN_SILENCE = Duration.ofMillis(500);

  /** The longest half-close timeout, plus the longest round trip. */
  private static final Duration MAX_SILENCE = Duration.ofMillis(1_200);

  private final QuiesceSimulation simulation;
  private Optional<Instant> graceDeadline = Optional.empty();
  private Optional<Instant> deadline = Optional.empty();
  private Optional<TrackedRequest> pendingThrottle = Optional.empty();
  private Instant throttledSince = Instant.MIN;
  private Instant throttledUntil = Instant.MIN;
  private Instant halfClosedAt = Instant.MAX;
  private Instant acksZeroCompletedAt = Instant.MIN;
  private Optional<Instant> acknowledgedAt = Optional.empty();
  private QuiesceReason halfCloseReason = QuiesceReason.EVENT_RECORDED;
  private boolean rejected;
  private boolean fetchAnsweredEarly;

  QuiesceInvariantChecker(QuiesceSimulation simulation) {
    this.simulation = simulation;
  }

  void onQuiesceRequested(Instant newGraceDeadline, Instant newDeadline) {
    if (deadline.isEmpty() || newDeadline.isBefore(deadline.get())) {
      deadline = Optional.of(newDeadline);
    }
    if (graceDeadline.isEmpty() || newGraceDeadline.isBefore(graceDeadline.get())) {
      graceDeadline = Optional.of(newGraceDeadline);
    }
  }

  /** Resets after a switch, because the connection can be quiesced again. */
  void reset() {
    graceDeadline = Optional.empty();
    deadline = Optional.empty();
    rejected = false;
    fetchAnsweredEarly = false;
  }

  private boolean isGraceExpired() {
    return graceDeadline.isPresent() && !simulation.time().now().isBefore(graceDeadline.get());
  }

  void onTransition(QuiesceState before, QuiesceResult result) {
    for (var action : result.actions()) {
      QuiesceInvariant.NO_FORWARDING_WHILE_SWITCHING.require(
          !(action instanceof QuiesceAction.Forward
              && before instanceof QuiesceState.Quiescing quiescing
              && quiescing.options().mode() == QuiesceMode.SWITCH),
          () -> "forwarded in phase " + before.phase());
      if (action instanceof QuiesceAction.Hold(long sequence)
          && result.state() instanceof QuiesceState.Quiescing after) {
        rejected |=
            after.inFlight().stream()
                .map(PendingRequest::request)
                .anyMatch(held -> held.sequence() == sequence && held.kind() == Kind.ORDINARY);
      }
      if (action instanceof QuiesceAction.StopReading) {
        onStopReading(result);
      }
      if (action instanceof QuiesceAction.ShutdownOutput) {
        halfClosedAt = simulation.time().now();
        halfCloseReason = result.reason();
        QuiesceInvariant.HALF_CLOSE_FOLLOWS_ACKS_ZERO_REQUEST.require(
            halfCloseReason != QuiesceReason.THROTTLE_WAIT_EXPIRED
                || acksZeroCompletedAt
                    .plus(simulation.scenario().throttleTime())
                    .isBefore(halfClosedAt),
            () -> "not half-closed after the request at " + acksZeroCompletedAt);
      }
      if (action instanceof QuiesceAction.Close && before.phase() == QuiescePhase.HALF_CLOSED) {
        onCloseAfterHalfClose(result.reason());
      }
    }
    if (before.phase() != QuiescePhase.SWITCHED
        && result.state().phase() == QuiescePhase.SWITCHED) {
      reset();
    }
  }

  void onOutputAcknowledged() {
    acknowledgedAt = Optional.of(simulation.time().now());
  }

  private void onCloseAfterHalfClose(QuiesceReason reason) {
    var now = simulation.time().now();
    var silentSince = SimClient.later(halfClosedAt, simulation.connection().lastActivityAt());
    QuiesceInvariant.SILENT_CLIENTS_ARE_CLOSED.require(
        acknowledgedAt.isEmpty()
            || !now.isAfter(SimClient.later(acknowledgedAt.get(), silentSince.plus(MAX_SILENCE))),
        () -> "closed at " + now + " after being silent since " + silentSince);
    if (reason == QuiesceReason.HALF_CLOSE_TIMED_OUT) {
      QuiesceInvariant.NO_CLOSE_BEFORE_DELIVERY.require(
          simulation.client().hasReceivedEof(), () -> "the client has not received the EOF");
      QuiesceInvariant.NO_CLOSE_WHILE_SENDING.require(
          simulation.connection().acksZeroInFlight() <= 0 || simulation.broker().isClosed(),
          () -> "an acks=0 request has not been written");
      QuiesceInvariant.NO_CLOSE_WHILE_SENDING.require(
          !now.isBefore(silentSince.plus(MIN_SILENCE)),
          () -> "closed at " + now + " although only silent since " + silentSince);
    }
  }

  private void onStopReading(QuiesceResult result) {
    boolean readSuspended = result.state().phase() == QuiescePhase.READ_SUSPENDED;
    QuiesceInvariant.COMPLIANT_CLIENTS_ARE_READ.require(
        !readSuspended
            || simulation.scenario().assumedBehavior() != ThrottleBehavior.HONORS
            || result.reason() == QuiesceReason.NOT_REJECTABLE
            || result.reason() == QuiesceReason.UPSTREAM_LOST
            || simulation.scenario().exceedsProxyInFlightLimit()
            || simulation.broker().isClosed(),
        () -> "not read because of " + result.reason());
  }

  void onForward(TrackedRequest request) {
    QuiesceInvariant.NO_DUPLICATE_FORWARDING.require(
        !request.forwarded && !request.answeredLocally, () -> "forwarded again: " + request.id());
    QuiesceInvariant.NO_FORWARDING_AFTER_HALF_CLOSE.require(
        !simulation.connection().outputShutdown() && !simulation.connection().isClosed(),
        () -> "forwarded after half-close: " + request.id());
    QuiesceInvariant.NO_FORWARDING_AFTER_REJECTION.require(
        !rejected || !isRejectable(request), () -> "forwarded after a rejection: " + request.id());
  }

  private static boolean isRejectable(TrackedRequest request) {
    return request.requestType().kind() == Kind.ORDINARY
        && request.requestType().latePolicy() == LateRequestPolicy.RESPOND_LOCALLY;
  }

  void checkNotBeingRead(TrackedRequest request, boolean isBeingRead) {
    QuiesceInvariant.NO_RESPONSE_DURING_READ.require(
        !isBeingRead, () -> "request is still being read: " + request.id());
  }

  void onLocalResponse(TrackedRequest request, long throttleNanos) {
    var now = simulation.time().now();
    boolean mayBeForwarded =
        request.requestType().kind() == Kind.FETCH
            || request.requestType().kind() == Kind.GROUP_WAIT;
    QuiesceInvariant.NO_DUPLICATE_FORWARDING.require(
        !request.forwarded || mayBeForwarded,
        () -> "rejected a forwarded request: " + request.id());
    for (var earlier : simulation.connection().requests()) {
      QuiesceInvariant.RESPONSES_IN_ORDER.require(
          earlier.responseQueued || earlier.id() >= request.id(),
          () -> "responded to " + request.id() + " before " + earlier.id());
    }
    var minDelay = simulation.scenario().throttleTime().dividedBy(2);
    QuiesceInvariant.LOCAL_RESPONSES_ARE_DELAYED.require(
        request.forwarded || !now.isBefore(request.readAt().plus(minDelay)),
        () -> "responded without delay: " + request.id());
    fetchAnsweredEarly |= request.requestType().kind() == Kind.FETCH;
    QuiesceInvariant.NO_EARLY_REJECTION.require(
        request.requestType().kind() == Kind.FETCH
            || request.requestType().kind() == Kind.SHARE_FETCH
            || fetchAnsweredEarly
            || isGraceExpired(),
        () -> "rejected during the grace period: " + request.id());
    rejected |= isRejectable(request);
    if (throttleNanos > 0) {
      recordPendingThrottle(request);
    }
  }

  /** Records a throttle that starts when the response is written. */
  private void recordPendingThrottle(TrackedRequest request) {
    pendingThrottle = Optional.of(request);
  }

  void onThrottle(TrackedRequest request, long throttleNanos) {
    var half = Duration.ofNanos(throttleNanos / 2);
    var now = simulation.time().now();
    QuiesceInvariant.NO_REDUNDANT_THROTTLE.require(
        pendingThrottle.isEmpty() && !now.plus(half).isBefore(throttledUntil),
        () -> "throttled " + request.id() + " while already throttled until " + throttledUntil);
    recordPendingThrottle(request);
  }

  void onResponseWritten(TrackedRequest request) {
    if (pendingThrottle.filter(request::equals).isPresent()) {
      pendingThrottle = Optional.empty();
      throttledSince = simulation.time().now();
      throttledUntil = throttledSince.plus(request.throttle);
    }
  }

  void onAcksZeroRead(boolean forwarded) {
    QuiesceInvariant.NO_ACKS_ZERO_LOSS.require(
        forwarded || simulation.broker().isClosed() || simulation.connection().isClosed(),
        () -> "an acks=0 request was discarded");
  }

  /** Records a request after which the connection is still open although it could have closed. */
  void onAcksZeroCompleted() {
    var connection = simulation.connection();
    if (connection.state().phase() == QuiescePhase.AWAITING_THROTTLE
        && connection.requests().stream().noneMatch(TrackedRequest::isInFlight)) {
      acksZeroCompletedAt = simulation.time().now();
    }
  }

  void onSwitch() {
    QuiesceInvariant.NOTHING_IN_FLIGHT_AT_SWITCH.require(
        simulation.connection().acksZeroInFlight() == 0
            && simulation.connection().requests().stream().noneMatch(TrackedRequest::isInFlight),
        () -> "switched with requests in flight");
  }

  void checkDeadline() {
    deadline.ifPresent(
        end ->
            QuiesceInvariant.CLOSED_BY_DEADLINE.require(
                !simulation.time().now().isAfter(end) || isClosedOrSwitched(),
                () -> "phase after the deadline: " + simulation.connection().state().phase()));
  }

  private boolean isClosedOrSwitched() {
    return simulation.connection().isClosed()
        || simulation.connection().state().phase() == QuiescePhase.SWITCHED;
  }

  void checkFinalState(QuiesceOptions options) {
    QuiesceInvariant.CLOSED_BY_DEADLINE.require(
        deadline.isEmpty() || isClosedOrSwitched(),
        () -> "final phase: " + simulation.connection().state().phase());
    checkReport();
    boolean honoredThrottle =
        halfCloseReason == QuiesceReason.QUIET_PERIOD_ELAPSED
            && simulation.scenario().honorsThrottle()
            && simulation.scenario().maxClientDelayMs() == 0;
    QuiesceInvariant.NO_LOSS_WHEN_THROTTLE_HONORED.require(
        !honoredThrottle || simulation.client().cancelled() == 0,
        () -> simulation.client().cancelled() + " requests are cancelled");
    if (simulation.scenario().faultFree()) {
      checkFaultFree(options);
    }
  }

  private void checkReport() {
    if (!(simulation.connection().state() instanceof QuiesceState.Closed(var report))) {
      return;
    }
    var lost =
        simulation.connection().requests().stream().filter(request -> !request.written).toList();
    long forwarded = lost.stream().filter(request -> request.forwarded).count();
    int deferred = simulation.connection().hasDeferredRequest() ? 1 : 0;
    QuiesceInvariant.SLOW_BROKER_ANSWERS_FORWARDED_REQUESTS.require(
        !simulation.scenario().exceedsProxyInFlightLimit() || forwarded == 0,
        () -> forwarded + " forwarded requests got no response");
    checkCount("unanswered", report.unanswered(), forwarded);
    checkCount("not forwarded", report.notForwarded(), lost.size() - forwarded + deferred);
  }

  private static void checkCount(String label, Map<String, Integer> countsByApi, long actual) {
    int reported = countsByApi.values().stream().mapToInt(Integer::intValue).sum();
    QuiesceInvariant.REPORT_MATCHES_CLIENT.require(
        reported == actual,
        () -> reported + " requests were reported as " + label + " instead of " + actual);
  }

  private void checkFaultFree(QuiesceOptions options) {
    QuiesceInvariant.FAULT_FREE_DRAIN_IS_LOSSLESS.require(
        options.mode().keepsClientConnection()
            ? simulation.connection().state().phase() == QuiescePhase.SWITCHED
                && !simulation.connection().isClosed()
            : graceDeadline.isPresent() && halfClosedAt.isBefore(graceDeadline.get()),
        () -> "final state: " + simulation.connection().state());
    // An idle client cannot be throttled, so its next request may race with the close.
    QuiesceInvariant.FAULT_FREE_DRAIN_IS_LOSSLESS.require(
        simulation.client().cancelled() == 0 || halfCloseReason == QuiesceReason.IDLE,
        () -> simulation.client().cancelled() + " requests are cancelled by " + halfCloseReason);
  }
}
