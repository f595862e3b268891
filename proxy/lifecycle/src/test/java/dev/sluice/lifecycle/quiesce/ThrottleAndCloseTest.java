package dev.sluice.lifecycle.quiesce;

import static dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode.THROTTLE_AND_CLOSE;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.fetch;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.forwardResponse;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.joinGroup;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.metadata;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.produce;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.throttleResponse;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.LateRequestPolicy;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests throttling and closing a connection within the grace period. */
class ThrottleAndCloseTest {

  private static final QuiesceAction SHUTDOWN_OUTPUT = new QuiesceAction.ShutdownOutput();
  private static final QuiesceAction CLOSE = new QuiesceAction.Close();

  private final QuiesceTestDriver driver = new QuiesceTestDriver();

  @Test
  void shouldHalfCloseIdleConnectionImmediately() {
    driver
        .idleFor(570)
        .quiesce(THROTTLE_AND_CLOSE)
        .assertActions(SHUTDOWN_OUTPUT)
        .assertReason(QuiesceReason.IDLE);
  }

  @Test
  void shouldNotCloseWhenRequestAtRoundIntervalIsInTransit() {
    driver.idleFor(400).quiesce(THROTTLE_AND_CLOSE).fireTimerAt(100).assertNoActions();
    driver.at(120).readRequest(produce(1)).receiveResponse(1).assertActions(throttleResponse(1));
  }

  @Test
  void shouldCloseAfterCommitThatIsDueSoon() {
    driver.idleFor(570).expectingCommitAt(20).quiesce(THROTTLE_AND_CLOSE).assertNoActions();
    driver.at(5).readRequest(produce(1)).receiveResponse(1).assertActions(forwardResponse(1));
    driver.queueResponse(1).writeResponse(1).fireTimerAt(600).assertNoActions();
    driver.at(700).readRequest(QuiesceTestDriver.offsetCommit(2));
    driver.receiveResponse(2).assertActions(throttleResponse(2));
    driver.queueResponse(2).writeResponse(2).fireTimerAt(750).assertActions(SHUTDOWN_OUTPUT);
  }

  @Test
  void shouldStopWaitingForOverdueCommit() {
    driver.idleFor(570).expectingCommitAt(20).quiesce(THROTTLE_AND_CLOSE).assertTimerAt(1_020);
    driver.fireTimerAt(1_020).assertActions(SHUTDOWN_OUTPUT);
  }

  @Test
  void shouldNotWaitForDistantCommit() {
    driver
        .idleFor(570)
        .expectingCommitAt(4_500)
        .quiesce(THROTTLE_AND_CLOSE)
        .assertActions(SHUTDOWN_OUTPUT);
  }

  @Test
  void shouldWaitForIdleTimeoutAfterRecentActivity() {
    driver
        .idleFor(370)
        .quiesce(THROTTLE_AND_CLOSE)
        .assertNoActions()
        .assertPhase(QuiescePhase.AWAITING_THROTTLE);
    driver.fireTimerAt(199).assertNoActions();
    driver.fireTimerAt(200).assertActions(SHUTDOWN_OUTPUT);
  }

  @Test
  void shouldThrottleIntermittentClientBeforeClosing() {
    driver.idleFor(150).quiesce(THROTTLE_AND_CLOSE).assertNoActions();
    driver.at(50).readRequest(produce(1)).handle(new QuiesceEvent.BytesRead(driver.now(), true));
    driver
        .at(52)
        .receiveResponse(1)
        .assertActions(throttleResponse(1))
        .assertPhase(QuiescePhase.THROTTLED);
    driver
        .at(53)
        .queueResponse(1)
        .writeResponse(1)
        .fireTimerAt(103)
        .assertActions(SHUTDOWN_OUTPUT)
        .assertReason(QuiesceReason.QUIET_PERIOD_ELAPSED);
  }

  @Test
  void shouldHalfCloseWhenThrottleWaitExpires() {
    driver.withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver
        .at(300)
        .receiveResponse(1, false, 0)
        .queueResponse(1)
        .readRequest(produce(2))
        .writeResponse(1)
        .assertNoActions();
    driver
        .at(520)
        .receiveResponse(2, false, 0)
        .assertActions(forwardResponse(2))
        .queueResponse(2)
        .assertNoActions();
    driver
        .at(521)
        .writeResponse(2)
        .assertActions(SHUTDOWN_OUTPUT)
        .assertReason(QuiesceReason.THROTTLE_WAIT_EXPIRED);
  }

  @Test
  void shouldHalfCloseAcksZeroProducerRightAfterCompleteRequest() {
    driver.quiesce(THROTTLE_AND_CLOSE);
    driver.at(399).handle(new QuiesceEvent.AcksZeroRead(driver.now()));
    driver.handle(new QuiesceEvent.BytesRead(driver.now(), true)).assertNoActions();
    driver.at(405).handle(new QuiesceEvent.AcksZeroWritten(driver.now(), 1)).assertNoActions();
    driver
        .at(410)
        .handle(new QuiesceEvent.AcksZeroRead(driver.now()))
        .assertActions(new QuiesceAction.Forward());
    driver.handle(new QuiesceEvent.BytesRead(driver.now(), false)).assertNoActions();
    driver
        .at(411)
        .handle(new QuiesceEvent.BytesRead(driver.now(), true))
        .assertActions(SHUTDOWN_OUTPUT)
        .assertReason(QuiesceReason.ACKS_ZERO_REQUEST_READ);
  }

  @Test
  void shouldNotHalfCloseAcksZeroProducerThatAwaitsResponse() {
    driver.withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(410).handle(new QuiesceEvent.AcksZeroRead(driver.now()));
    driver.handle(new QuiesceEvent.BytesRead(driver.now(), true)).assertNoActions();
  }

  @Test
  void shouldHalfCloseContinuousAcksZeroProducerWithoutLoss() {
    driver.withAcksZero(3).quiesce(THROTTLE_AND_CLOSE);
    driver
        .at(498)
        .handle(new QuiesceEvent.AcksZeroRead(driver.now()))
        .assertActions(new QuiesceAction.Forward());
    driver.at(499).handle(new QuiesceEvent.BytesRead(driver.now(), false)).assertNoActions();
    driver
        .fireTimerAt(500)
        .assertActions(SHUTDOWN_OUTPUT)
        .assertReason(QuiesceReason.THROTTLE_WAIT_EXPIRED);
    driver
        .at(501)
        .handle(new QuiesceEvent.AcksZeroRead(driver.now()))
        .assertActions(new QuiesceAction.Forward());
    driver.at(502).handle(new QuiesceEvent.AcksZeroWritten(driver.now(), 5)).assertNoActions();
    driver.at(503).handle(new QuiesceEvent.ClientInputClosed(driver.now())).assertActions(CLOSE);
    assertThat(driver.report().lostRequests()).isZero();
    assertThat(driver.report().partialRequests()).isZero();
  }

  @Test
  void shouldThrottleFirstResponseThatSupportsIt() {
    driver.withInFlight(produce(1), produce(2)).quiesce(THROTTLE_AND_CLOSE);
    driver
        .at(3)
        .receiveResponse(1, false, 0)
        .assertActions(forwardResponse(1))
        .queueResponse(1)
        .writeResponse(1);
    driver
        .at(4)
        .receiveResponse(2)
        .assertActions(throttleResponse(2))
        .assertPhase(QuiescePhase.THROTTLED);
  }

  @Test
  void shouldRenewThrottleOnlyWhenLessThanHalfRemains() {
    driver.withInFlight(produce(1), produce(2), produce(3)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(10).respond(1);
    driver
        .at(60)
        .receiveResponse(2)
        .assertActions(forwardResponse(2))
        .queueResponse(2)
        .writeResponse(2);
    driver.at(61).receiveResponse(3).assertActions(throttleResponse(3));
  }

  @Test
  void shouldNotRenewPendingThrottle() {
    driver.withInFlight(produce(1), produce(2)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(10).receiveResponse(1).queueResponse(1);
    driver.at(500).receiveResponse(2).assertActions(forwardResponse(2));
  }

  @Test
  void shouldKeepLongerBrokerThrottle() {
    driver.withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver
        .at(1)
        .receiveResponse(1, true, 300)
        .assertActions(forwardResponse(1))
        .assertPhase(QuiescePhase.THROTTLED);
  }

  @Test
  void shouldReplaceShorterBrokerThrottle() {
    driver.withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).receiveResponse(1, true, 30).assertActions(throttleResponse(1));
  }

  @Test
  void shouldForwardRequestsWhileThrottled() {
    driver.withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver.at(3).readRequest(produce(2)).assertActions(new QuiesceAction.Forward());
  }

  @Test
  void shouldHalfCloseInMiddleOfThrottlePeriod() {
    driver.withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1).assertPhase(QuiescePhase.THROTTLED);
    driver.fireTimerAt(50).assertNoActions();
    driver
        .fireTimerAt(51)
        .assertActions(SHUTDOWN_OUTPUT)
        .assertReason(QuiesceReason.QUIET_PERIOD_ELAPSED)
        .assertPhase(QuiescePhase.HALF_CLOSED);
  }

  @Test
  void shouldServeClientThatSeesThrottleLate() {
    driver
        .withThrottleBehavior(ThrottleBehavior.HONORS)
        .withInFlight(produce(1))
        .quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver.fireTimerAt(40).assertNoActions();
    driver.readRequest(produce(2)).assertActions(new QuiesceAction.Forward());
    driver
        .at(45)
        .receiveResponse(2)
        .assertActions(forwardResponse(2))
        .queueResponse(2)
        .writeResponse(2);
    driver
        .fireTimerAt(51)
        .assertActions(SHUTDOWN_OUTPUT)
        .assertReason(QuiesceReason.QUIET_PERIOD_ELAPSED);
  }

  @Test
  void shouldHalfCloseAfterQuietPeriod() {
    driver
        .withThrottleBehavior(ThrottleBehavior.HONORS)
        .withInFlight(produce(1))
        .quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver.at(46).readRequest(produce(2));
    driver.at(47).receiveResponse(2).queueResponse(2).writeResponse(2);
    driver.fireTimerAt(55).assertNoActions();
    driver
        .fireTimerAt(56)
        .assertActions(SHUTDOWN_OUTPUT)
        .assertReason(QuiesceReason.QUIET_PERIOD_ELAPSED);
  }

  @Test
  void shouldWaitOneRoundTripBeforeHalfClose() {
    driver.withRoundTripMs(60).withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver.fireTimerAt(60).assertNoActions();
    driver.fireTimerAt(61).assertActions(SHUTDOWN_OUTPUT);
  }

  @Test
  void shouldExtendThrottleForHighLatencyClient() {
    driver.withRoundTripMs(120).withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver
        .at(1)
        .receiveResponse(1)
        .assertActions(new QuiesceAction.ThrottleResponse(1, 150 * QuiesceTestDriver.NANOS_PER_MS));
  }

  @Test
  void shouldNotHalfCloseWithinCloseMargin() {
    driver.withInFlight(produce(1), produce(2)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver.at(50).receiveResponse(2).queueResponse(2);
    driver.at(82).writeResponse(2).assertNoActions();
    driver.fireTimerAt(100).assertNoActions();
    driver.fireTimerAt(101).assertNoActions().assertPhase(QuiescePhase.AWAITING_THROTTLE);
  }

  @Test
  void shouldStayOpenWhileRequestIsPartiallyRead() {
    driver.withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver.at(2).handle(new QuiesceEvent.BytesRead(driver.now(), false));
    driver.fireTimerAt(60).assertNoActions();
    driver.at(61).handle(new QuiesceEvent.BytesRead(driver.now(), true)).assertNoActions();
    driver.fireTimerAt(71).assertActions(SHUTDOWN_OUTPUT);
  }

  @Test
  void shouldStayOpenUntilAcksZeroRequestIsWritten() {
    driver.withAcksZero(1).idleFor(570).quiesce(THROTTLE_AND_CLOSE).assertNoActions();
    driver
        .at(5)
        .handle(new QuiesceEvent.AcksZeroWritten(driver.now(), 1))
        .assertActions(SHUTDOWN_OUTPUT);
  }

  @Test
  void shouldThrottleFirstResponseAfterHandshake() {
    driver
        .inHandshake()
        .withInFlight(QuiesceTestDriver.request(0, Kind.HANDSHAKE, 0, LateRequestPolicy.FORWARD))
        .quiesce(THROTTLE_AND_CLOSE)
        .assertPhase(QuiescePhase.HANDSHAKING);
    driver
        .at(1)
        .receiveResponse(0)
        .assertActions(forwardResponse(0))
        .queueResponse(0)
        .writeResponse(0)
        .assertPhase(QuiescePhase.HANDSHAKING);
    driver.at(2).readRequest(metadata(1)).assertActions(new QuiesceAction.Forward());
    driver
        .at(3)
        .receiveResponse(1)
        .assertActions(throttleResponse(1))
        .assertPhase(QuiescePhase.THROTTLED);
  }

  @Test
  void shouldHalfCloseAfterHandshakeIdleTimeout() {
    driver.inHandshake().idleFor(0).quiesce(THROTTLE_AND_CLOSE);
    driver.fireTimerAt(999).assertNoActions();
    driver.fireTimerAt(1_000).assertActions(SHUTDOWN_OUTPUT);
  }

  @Test
  void shouldCloseConsumerThatFetchesAgainImmediatelyAfterThrottle() {
    driver.withInFlight(fetch(1, 500)).quiesce(THROTTLE_AND_CLOSE).at(1).respond(1);
    driver.at(2).readRequest(fetch(2, 500)).assertPhase(QuiescePhase.READ_SUSPENDED);
    driver.fireTimerAt(52).queueResponse(2).writeResponse(2).assertActions(SHUTDOWN_OUTPUT);
  }

  @Test
  void shouldStopReadingWhenClientViolatesThrottle() {
    driver.withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver
        .at(10)
        .readRequest(produce(2))
        .assertActions(new QuiesceAction.Forward())
        .assertPhase(QuiescePhase.THROTTLED);
    driver
        .at(12)
        .readRequest(produce(3))
        .assertActions(new QuiesceAction.Forward(), new QuiesceAction.StopReading())
        .assertReason(QuiesceReason.THROTTLE_IGNORED)
        .assertPhase(QuiescePhase.READ_SUSPENDED);
    driver.at(13).respond(2).assertNoActions();
    driver
        .at(14)
        .respond(3)
        .assertActions(SHUTDOWN_OUTPUT)
        .assertReason(QuiesceReason.NOTHING_IN_FLIGHT);
  }

  @Test
  void shouldStopReadingWhenTooManyRequestsAreInFlight() {
    int limit = QuiesceLimits.MAX_IN_FLIGHT_WHILE_CLOSING;
    driver.withThrottleBehavior(ThrottleBehavior.HONORS).quiesce(THROTTLE_AND_CLOSE);
    for (int sequence = 1; sequence < limit; sequence++) {
      driver.readRequest(produce(sequence)).assertActions(new QuiesceAction.Forward());
    }
    driver
        .readRequest(produce(limit))
        .assertActions(new QuiesceAction.Forward(), new QuiesceAction.StopReading())
        .assertReason(QuiesceReason.TOO_MANY_IN_FLIGHT);
  }

  @Test
  void shouldForwardOnlyAcksZeroRequestsWhileReadsAreSuspended() {
    driver
        .withThrottleBehavior(ThrottleBehavior.IGNORES)
        .withInFlight(produce(1))
        .quiesce(THROTTLE_AND_CLOSE);
    driver.readRequest(produce(2)).assertActions(new QuiesceAction.Discard());
    driver
        .handle(new QuiesceEvent.AcksZeroRead(driver.now()))
        .assertActions(new QuiesceAction.Forward());
    driver.handle(new QuiesceEvent.AcksZeroWritten(driver.now(), 1));
    driver.respond(1).assertActions(SHUTDOWN_OUTPUT);
    driver.handle(new QuiesceEvent.ClientInputClosed(driver.now()));
    assertThat(driver.report().notForwarded().values()).containsExactly(1);
    assertThat(driver.report().unanswered()).isEmpty();
  }

  @Test
  void shouldKeepReadingClientKnownToHonorThrottle() {
    driver
        .withThrottleBehavior(ThrottleBehavior.HONORS)
        .withInFlight(produce(1))
        .quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver
        .at(50)
        .readRequest(produce(2))
        .assertActions(new QuiesceAction.Forward())
        .assertPhase(QuiescePhase.THROTTLED);
  }

  @Test
  void shouldNotThrottleClientKnownToIgnoreIt() {
    driver
        .withThrottleBehavior(ThrottleBehavior.IGNORES)
        .withInFlight(produce(1))
        .quiesce(THROTTLE_AND_CLOSE);
    driver.assertActions(new QuiesceAction.StopReading()).assertPhase(QuiescePhase.READ_SUSPENDED);
    driver
        .at(1)
        .receiveResponse(1)
        .assertActions(forwardResponse(1))
        .queueResponse(1)
        .writeResponse(1)
        .assertActions(SHUTDOWN_OUTPUT);
  }

  @Test
  void shouldWaitForFetchThatCompletesInTime() {
    driver.withInFlight(fetch(1, 500)).quiesce(THROTTLE_AND_CLOSE).assertNoActions();
    driver.at(480).receiveResponse(1).assertActions(throttleResponse(1));
  }

  @Test
  void shouldAnswerLongFetchLocallyAndDropLateResponse() {
    driver.withInFlight(fetch(1, 30_000)).quiesce(THROTTLE_AND_CLOSE);
    driver
        .assertActions(new QuiesceAction.RespondLocally(1, QuiesceTestDriver.THROTTLE_NANOS))
        .queueResponse(1)
        .writeResponse(1);
    driver.at(5).receiveResponse(1).assertActions(new QuiesceAction.DropResponse(1));
    driver.fireTimerAt(50).assertActions(SHUTDOWN_OUTPUT);
    driver.at(51).handle(new QuiesceEvent.ClientInputClosed(driver.now())).assertActions(CLOSE);
    assertThat(driver.report().earlyResponses()).isEqualTo(1);
    assertThat(driver.report().brokerResponsesDiscarded()).isEqualTo(1);
  }

  @Test
  void shouldAnswerFetchOnlyAfterEarlierResponses() {
    driver.withInFlight(produce(1), fetch(2, 30_000)).quiesce(THROTTLE_AND_CLOSE).assertNoActions();
    driver.at(3).receiveResponse(1).assertActions(throttleResponse(1));
    driver
        .queueResponse(1)
        .assertActions(new QuiesceAction.RespondLocally(2, QuiesceTestDriver.THROTTLE_NANOS));
  }

  @Test
  void shouldAnswerHeldFetchAfterHalfThrottleTime() {
    driver.quiesce(THROTTLE_AND_CLOSE);
    driver.at(10).readRequest(fetch(1, 30_000)).assertActions(new QuiesceAction.Hold(1));
    driver.fireTimerAt(59).assertNoActions();
    driver
        .fireTimerAt(60)
        .assertActions(new QuiesceAction.RespondLocally(1, QuiesceTestDriver.THROTTLE_NANOS));
  }

  @Test
  void shouldNotAnswerFetchWhileItIsBeingRead() {
    driver.withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver
        .at(50)
        .readRequest(fetch(2, 500))
        .assertActions(new QuiesceAction.Forward(), new QuiesceAction.StopReading());
    driver.assertPhase(QuiescePhase.READ_SUSPENDED).assertTimerAt(50);
    driver
        .fireTimerAt(50)
        .assertActions(new QuiesceAction.RespondLocally(2, QuiesceTestDriver.THROTTLE_NANOS));
  }

  @Test
  void shouldDeferRequestBehindHeldRequest() {
    driver.quiesce(THROTTLE_AND_CLOSE);
    driver.at(10).readRequest(fetch(1, 30_000)).assertActions(new QuiesceAction.Hold(1));
    driver
        .at(11)
        .readRequest(metadata(2))
        .assertActions(new QuiesceAction.Defer(), new QuiesceAction.StopReading());
    driver
        .fireTimerAt(60)
        .assertActions(
            new QuiesceAction.RespondLocally(1, QuiesceTestDriver.THROTTLE_NANOS),
            new QuiesceAction.ResumeReading());
    driver.queueResponse(1).readRequest(metadata(2)).assertActions(new QuiesceAction.Forward());
  }

  @Test
  void shouldNotHalfCloseBeforeDeferredRequestIsRead() {
    driver
        .withThrottleBehavior(ThrottleBehavior.HONORS)
        .withInFlight(produce(1))
        .quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver.at(2).readRequest(fetch(2, 30_000)).readRequest(metadata(3));
    driver.fireTimerAt(60).queueResponse(2).writeResponse(2);
    driver.fireTimerAt(75).assertNoActions();
    driver.readRequest(metadata(3)).assertActions(new QuiesceAction.Forward());
  }

  @Test
  void shouldWaitForJoinGroupUntilGraceExpires() {
    driver.withInFlight(joinGroup(1)).quiesce(THROTTLE_AND_CLOSE).assertNoActions();
    driver.fireTimerAt(QuiesceTestDriver.GRACE_MS - 1).assertNoActions();
    driver
        .fireTimerAt(QuiesceTestDriver.GRACE_MS)
        .assertActions(new QuiesceAction.RespondLocally(1, QuiesceTestDriver.THROTTLE_NANOS));
    driver
        .queueResponse(1)
        .writeResponse(1)
        .fireTimerAt(QuiesceTestDriver.GRACE_MS + 50)
        .assertActions(SHUTDOWN_OUTPUT);
    driver.handle(new QuiesceEvent.ClientInputClosed(driver.now()));
    assertThat(driver.report().rejected()).isEqualTo(Map.of("GROUP_WAIT-1", 1));
    assertThat(driver.report().count(QuiesceOutcome.REJECTED_THEN_QUIESCED)).isEqualTo(1);
  }

  @Test
  void shouldDiscardAndCountRequestAfterHalfClose() {
    driver.idleFor(570).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).readRequest(produce(1)).assertActions(new QuiesceAction.Discard());
    driver
        .at(2)
        .handle(new QuiesceEvent.ClientInputClosed(driver.now()))
        .assertActions(CLOSE)
        .assertPhase(QuiescePhase.CLOSED);
    assertThat(driver.report().unanswered()).isEmpty();
    assertThat(driver.report().notForwarded()).isEqualTo(Map.of("ORDINARY-1", 1));
    assertThat(driver.report().count(QuiesceOutcome.QUIESCED)).isEqualTo(1);
    assertThat(driver.report().maxDuration()).isEqualTo(Duration.ofMillis(2));
  }

  @Test
  void shouldForwardAcksZeroRequestAfterHalfClose() {
    driver.idleFor(570).quiesce(THROTTLE_AND_CLOSE);
    driver
        .at(1)
        .handle(new QuiesceEvent.AcksZeroRead(driver.now()))
        .assertActions(new QuiesceAction.Forward());
    driver.at(2).handle(new QuiesceEvent.ClientInputClosed(driver.now())).assertNoActions();
    driver.at(3).handle(new QuiesceEvent.AcksZeroWritten(driver.now(), 1)).assertActions(CLOSE);
    assertThat(driver.report().lostRequests()).isZero();
  }

  @Test
  void shouldCloseAfterHalfCloseTimeout() {
    driver.idleFor(570).quiesce(THROTTLE_AND_CLOSE).assertTimerAt(500).acknowledgeOutput();
    driver.fireTimerAt(499).assertNoActions();
    driver.fireTimerAt(500).assertActions(CLOSE).assertReason(QuiesceReason.HALF_CLOSE_TIMED_OUT);
    assertThat(driver.report().count(QuiesceOutcome.QUIESCED)).isEqualTo(1);
  }

  @Test
  void shouldStayHalfClosedUntilOutputIsAcknowledged() {
    driver.idleFor(570).quiesce(THROTTLE_AND_CLOSE);
    driver.fireTimerAt(7_000).assertNoActions().assertTimerAt(7_500);
    driver.at(7_500).acknowledgeOutput().assertActions(CLOSE);
    assertThat(driver.report().count(QuiesceOutcome.QUIESCED)).isEqualTo(1);
  }

  @Test
  void shouldRestartHalfCloseTimeoutWhenAcksZeroRequestIsWritten() {
    driver.idleFor(570).quiesce(THROTTLE_AND_CLOSE).acknowledgeOutput();
    driver.at(400).handle(new QuiesceEvent.AcksZeroRead(driver.now()));
    driver.fireTimerAt(6_000).assertNoActions();
    driver.handle(new QuiesceEvent.AcksZeroWritten(driver.now(), 1)).assertNoActions();
    driver.fireTimerAt(6_999).assertNoActions();
    driver.fireTimerAt(7_000).assertActions(CLOSE);
    assertThat(driver.report().lostRequests()).isZero();
  }

  @Test
  void shouldReportHalfClosedConnectionThatHeldUpDrainAsForced() {
    driver.idleFor(570).quiesce(THROTTLE_AND_CLOSE);
    driver.fireTimerAt(QuiesceTestDriver.DEADLINE_MS).assertActions(CLOSE);
    assertThat(driver.report().outcomes()).isEqualTo(Map.of(QuiesceOutcome.FORCED, 1));
  }

  @Test
  void shouldNotWaitOutLongPoll() {
    driver.withInFlight(fetch(1, 5_000)).quiesce(THROTTLE_AND_CLOSE).assertTimerAt(500);
    driver
        .fireTimerAt(500)
        .assertActions(new QuiesceAction.RespondLocally(1, QuiesceTestDriver.THROTTLE_NANOS));
  }

  @Test
  void shouldWritePendingResponsesAfterClientEof() {
    driver.withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).handle(new QuiesceEvent.ClientInputClosed(driver.now())).assertNoActions();
    driver
        .at(2)
        .receiveResponse(1)
        .assertActions(forwardResponse(1))
        .queueResponse(1)
        .writeResponse(1)
        .assertActions(CLOSE);
    assertThat(driver.report().count(QuiesceOutcome.CLIENT_CLOSED)).isEqualTo(1);
  }

  @Test
  void shouldCountInFlightRequestsWhenUpstreamCloses() {
    driver.withInFlight(produce(1), produce(2)).quiesce(THROTTLE_AND_CLOSE);
    driver.at(1).respond(1);
    driver
        .at(2)
        .handle(new QuiesceEvent.UpstreamClosed(driver.now()))
        .assertActions(new QuiesceAction.StopReading(), SHUTDOWN_OUTPUT);
    driver.at(3).handle(new QuiesceEvent.ClientInputClosed(driver.now())).assertActions(CLOSE);
    assertThat(driver.report().unanswered()).isEqualTo(Map.of("ORDINARY-2", 1));
    assertThat(driver.report().count(QuiesceOutcome.UPSTREAM_LOST)).isEqualTo(1);
  }
}
