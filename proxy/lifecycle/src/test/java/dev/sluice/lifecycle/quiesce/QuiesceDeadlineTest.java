package dev.sluice.lifecycle.quiesce;

import static dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode.THROTTLE_AND_CLOSE;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.fetch;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.metadata;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.produce;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.LateRequestPolicy;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests connections that are still open when the grace period ends. */
class QuiesceDeadlineTest {

  private final QuiesceTestDriver driver = new QuiesceTestDriver().withInFlight(produce(1));

  private QuiesceTestDriver afterGrace() {
    return driver
        .quiesce(THROTTLE_AND_CLOSE)
        .fireTimerAt(QuiesceTestDriver.GRACE_MS)
        .assertPhase(QuiescePhase.REJECTING);
  }

  @Test
  void shouldDelayRejectionByThrottleTime() {
    afterGrace().at(8_001).respond(1);
    driver.at(8_005).readRequest(produce(2)).assertActions(new QuiesceAction.Hold(2));
    driver.fireTimerAt(8_104).assertNoActions();
    driver
        .fireTimerAt(8_105)
        .assertActions(new QuiesceAction.RespondLocally(2, QuiesceTestDriver.THROTTLE_NANOS));
  }

  @Test
  void shouldRejectRequestsInOrder() {
    afterGrace().readRequest(produce(2)).assertActions(new QuiesceAction.Hold(2));
    driver.at(8_010).readRequest(produce(3)).assertActions(new QuiesceAction.Hold(3));
    driver.fireTimerAt(8_120).assertNoActions();
    driver
        .at(8_200)
        .receiveResponse(1)
        .queueResponse(1)
        .assertActions(new QuiesceAction.RespondLocally(2, 0));
    driver.queueResponse(2).assertActions(new QuiesceAction.RespondLocally(3, 0));
  }

  @Test
  void shouldSetThrottleTimeInRejection() {
    afterGrace().readRequest(produce(2));
    driver.at(8_001).receiveResponse(1, false, 0).queueResponse(1).writeResponse(1);
    driver
        .fireTimerAt(8_100)
        .assertActions(new QuiesceAction.RespondLocally(2, QuiesceTestDriver.THROTTLE_NANOS));
  }

  @Test
  void shouldAnswerForwardedFetchWhenGraceExpires() {
    var fetching = new QuiesceTestDriver().withInFlight(fetch(1, 500)).quiesce(THROTTLE_AND_CLOSE);
    fetching
        .fireTimerAt(QuiesceTestDriver.GRACE_MS)
        .assertActions(new QuiesceAction.RespondLocally(1, QuiesceTestDriver.THROTTLE_NANOS));
  }

  @Test
  void shouldForwardLateRequestWithForwardPolicy() {
    afterGrace().readRequest(metadata(2)).assertActions(new QuiesceAction.Forward());
  }

  @Test
  void shouldCloseAfterEarlierResponsesWithClosePolicy() {
    afterGrace()
        .readRequest(QuiesceTestDriver.request(2, Kind.ORDINARY, 0, LateRequestPolicy.CLOSE))
        .assertActions(new QuiesceAction.Discard(), new QuiesceAction.StopReading());
    driver.at(8_001).respond(1).assertActions(new QuiesceAction.ShutdownOutput());
    driver.at(8_002).handle(new QuiesceEvent.ClientInputClosed(driver.now()));
    assertThat(driver.report().unanswered()).isEmpty();
    assertThat(driver.report().notForwarded()).isEqualTo(Map.of("ORDINARY-2", 1));
  }

  @Test
  void shouldHalfCloseWhenGraceExpiresWithNothingInFlight() {
    var busy =
        new QuiesceTestDriver().withInFlight(produce(1), produce(2)).quiesce(THROTTLE_AND_CLOSE);
    busy.at(7_700).respond(1).fireTimerAt(7_800).assertPhase(QuiescePhase.AWAITING_THROTTLE);
    busy.at(7_990).receiveResponse(2, false, 0).queueResponse(2).writeResponse(2).assertNoActions();
    busy.fireTimerAt(QuiesceTestDriver.GRACE_MS)
        .assertActions(new QuiesceAction.ShutdownOutput())
        .assertReason(QuiesceReason.NOTHING_IN_FLIGHT);
  }

  @Test
  void shouldForceCloseAtDeadlineAndCountUnansweredByApi() {
    afterGrace().readRequest(metadata(2));
    driver.fireTimerAt(9_999).assertNoActions();
    driver
        .fireTimerAt(QuiesceTestDriver.DEADLINE_MS)
        .assertActions(new QuiesceAction.Close())
        .assertReason(QuiesceReason.DEADLINE_PASSED);
    assertThat(driver.report().count(QuiesceOutcome.FORCED)).isEqualTo(1);
    assertThat(driver.report().unanswered()).isEqualTo(Map.of("ORDINARY-1", 1, "ORDINARY-2", 1));
    assertThat(driver.report().lostRequests()).isEqualTo(2);
  }

  @Test
  void shouldCountUnwrittenResponseAsUnanswered() {
    afterGrace().receiveResponse(1).queueResponse(1);
    driver.fireTimerAt(QuiesceTestDriver.DEADLINE_MS);
    assertThat(driver.report().unanswered()).isEqualTo(Map.of("ORDINARY-1", 1));
  }

  @Test
  void shouldCloseImmediatelyWhenTimeoutIsZero() {
    driver.quiesce(
        QuiesceOptions.of(
            THROTTLE_AND_CLOSE, QuiesceLimits.DEFAULT_THROTTLE_TIME, 0, Duration.ZERO));
    driver.assertActions(new QuiesceAction.Close());
  }

  @Test
  void shouldApplyEarlierDeadline() {
    driver.quiesce(THROTTLE_AND_CLOSE);
    var earlier =
        QuiesceOptions.of(
            THROTTLE_AND_CLOSE, QuiesceLimits.DEFAULT_THROTTLE_TIME, 0, Duration.ofMillis(500));
    driver
        .handle(new QuiesceEvent.OptionsTightened(0, earlier))
        .assertReason(QuiesceReason.OPTIONS_TIGHTENED);
    driver.fireTimerAt(250).assertPhase(QuiescePhase.REJECTING);
    driver.fireTimerAt(500).assertPhase(QuiescePhase.CLOSED);
  }

  @Test
  void shouldIgnoreLaterDeadline() {
    driver.quiesce(THROTTLE_AND_CLOSE);
    var later =
        QuiesceOptions.of(
            THROTTLE_AND_CLOSE, QuiesceLimits.DEFAULT_THROTTLE_TIME, 0, Duration.ofHours(1));
    driver.handle(new QuiesceEvent.OptionsTightened(0, later));
    driver.fireTimerAt(QuiesceTestDriver.DEADLINE_MS).assertPhase(QuiescePhase.CLOSED);
  }
}
