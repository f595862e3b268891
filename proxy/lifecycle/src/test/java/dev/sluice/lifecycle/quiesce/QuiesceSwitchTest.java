package dev.sluice.lifecycle.quiesce;

import static dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode.THROTTLE_AND_CLOSE;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.fetch;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.forwardResponse;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.joinGroup;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.produce;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests switching an open connection to another generation. */
class QuiesceSwitchTest {

  private static final QuiesceAction STOP_READING = new QuiesceAction.StopReading();
  private static final QuiesceAction RESUME_READING = new QuiesceAction.ResumeReading();
  private static final QuiesceAction SWITCH = new QuiesceAction.Switch();

  private final QuiesceTestDriver driver = new QuiesceTestDriver();

  @Test
  void shouldSuspendReadsUntilSwitchCompletes() {
    driver
        .withInFlight(produce(1))
        .quiesce(QuiesceMode.SWITCH)
        .assertActions(STOP_READING)
        .assertPhase(QuiescePhase.AWAITING_IN_FLIGHT);
    driver
        .at(2)
        .receiveResponse(1)
        .assertActions(forwardResponse(1))
        .queueResponse(1)
        .assertNoActions()
        .writeResponse(1)
        .assertActions(SWITCH);
    driver
        .at(3)
        .handle(new QuiesceEvent.SwitchCompleted(driver.now(), true))
        .assertActions(RESUME_READING)
        .assertPhase(QuiescePhase.SWITCHED);
    assertThat(driver.report().count(QuiesceOutcome.SWITCHED)).isEqualTo(1);
  }

  @Test
  void shouldSwitchIdleConnectionImmediately() {
    driver
        .quiesce(QuiesceMode.SWITCH)
        .assertActions(STOP_READING, SWITCH)
        .assertPhase(QuiescePhase.SWITCHING);
  }

  @Test
  void shouldDeferRequestsWhileAwaitingSwitch() {
    driver
        .withInFlight(produce(1))
        .quiesce(QuiesceMode.SWITCH)
        .readRequest(produce(2))
        .assertActions(new QuiesceAction.Defer());
    driver
        .handle(new QuiesceEvent.AcksZeroRead(driver.now()))
        .assertActions(new QuiesceAction.Defer());
  }

  @Test
  void shouldAnswerLongFetchLocallyWithoutThrottle() {
    driver.withInFlight(fetch(1, 500)).quiesce(QuiesceMode.SWITCH);
    driver
        .assertActions(STOP_READING, new QuiesceAction.RespondLocally(1, 0))
        .queueResponse(1)
        .writeResponse(1)
        .assertActions(SWITCH);
    driver.at(1).handle(new QuiesceEvent.SwitchCompleted(driver.now(), false));
    driver.at(400).receiveResponse(1).assertActions(new QuiesceAction.DropResponse(1));
    driver.at(401).receiveResponse(2).assertActions(forwardResponse(2));
    assertThat(driver.report().brokerResponsesDiscarded()).isEqualTo(1);
  }

  @Test
  void shouldWaitForShortFetchUntilTimeout() {
    driver.withInFlight(fetch(1, 40)).quiesce(QuiesceMode.SWITCH).assertActions(STOP_READING);
    driver.fireTimerAt(49).assertNoActions();
    driver.fireTimerAt(50).assertActions(new QuiesceAction.RespondLocally(1, 0));
  }

  @Test
  void shouldWaitForJoinGroupWithoutDeadlineAndForwardNothing() {
    var options = QuiesceTestDriver.options(QuiesceMode.SWITCH).withoutDeadline();
    driver.handle(
        new QuiesceEvent.QuiesceRequested(
            driver.now(),
            options,
            ClientTraits.UNKNOWN,
            List.of(PendingRequest.of(joinGroup(1), PendingRequest.Stage.FORWARDED, driver.now())),
            0,
            driver.now(),
            true,
            true));
    driver.at(5).readRequest(produce(2)).assertActions(new QuiesceAction.Defer());
    driver
        .at(10 * QuiesceTestDriver.DEADLINE_MS)
        .receiveResponse(1)
        .assertActions(forwardResponse(1));
    driver.queueResponse(1).writeResponse(1).assertActions(SWITCH);
  }

  @Test
  void shouldRejectJoinGroupAndSwitchWhenGraceExpires() {
    driver
        .withInFlight(joinGroup(1))
        .quiesce(QuiesceMode.SWITCH)
        .fireTimerAt(QuiesceTestDriver.GRACE_MS)
        .assertActions(new QuiesceAction.RespondLocally(1, 0));
    driver.queueResponse(1).writeResponse(1).assertActions(SWITCH);
  }

  @Test
  void shouldForgetOutstandingResponsesAfterReconnect() {
    driver
        .withInFlight(fetch(1, 30_000))
        .quiesce(QuiesceMode.SWITCH)
        .queueResponse(1)
        .writeResponse(1)
        .assertActions(SWITCH);
    driver.handle(new QuiesceEvent.SwitchCompleted(driver.now(), true));
    assertThat(driver.state())
        .isInstanceOfSatisfying(
            QuiesceState.Switched.class,
            switched -> assertThat(switched.earlyResponses()).isEmpty());
  }

  @Test
  void shouldAbandonPendingSwitchOnRemoval() {
    driver.withInFlight(produce(1)).quiesce(QuiesceMode.SWITCH);
    driver
        .handle(new QuiesceEvent.OptionsTightened(0, QuiesceTestDriver.options(THROTTLE_AND_CLOSE)))
        .assertActions(RESUME_READING)
        .assertPhase(QuiescePhase.AWAITING_THROTTLE);
  }

  @Test
  void shouldCompleteRunningSwitchBeforeRemoval() {
    driver.quiesce(QuiesceMode.SWITCH).assertPhase(QuiescePhase.SWITCHING);
    driver
        .handle(new QuiesceEvent.OptionsTightened(0, QuiesceTestDriver.options(THROTTLE_AND_CLOSE)))
        .assertPhase(QuiescePhase.SWITCHING);
    driver.at(570).handle(new QuiesceEvent.SwitchCompleted(driver.now(), true));
    driver.assertActions(RESUME_READING, new QuiesceAction.ShutdownOutput());
  }

  @Test
  void shouldFallBackToCloseWhenSwitchFails() {
    driver.quiesce(QuiesceMode.SWITCH);
    driver
        .at(10)
        .handle(new QuiesceEvent.SwitchFailed(driver.now()))
        .assertActions(RESUME_READING)
        .assertPhase(QuiescePhase.AWAITING_THROTTLE);
  }

  @Test
  void shouldQuiesceAgainAfterSwitch() {
    driver
        .quiesce(QuiesceMode.SWITCH)
        .handle(new QuiesceEvent.SwitchCompleted(0, true))
        .assertPhase(QuiescePhase.SWITCHED);
    driver.readRequest(produce(1)).assertActions(new QuiesceAction.Forward());
    driver
        .withInFlight(produce(1))
        .quiesce(QuiesceMode.SWITCH)
        .assertActions(STOP_READING)
        .assertPhase(QuiescePhase.AWAITING_IN_FLIGHT);
  }

  @Test
  void shouldCloseWhenRequestsAreInFlightAtDeadline() {
    driver.withInFlight(produce(1)).quiesce(QuiesceMode.SWITCH);
    driver
        .readRequest(produce(2))
        .fireTimerAt(QuiesceTestDriver.DEADLINE_MS)
        .assertActions(new QuiesceAction.Close());
    assertThat(driver.report().lostRequests()).isEqualTo(2);
  }
}
