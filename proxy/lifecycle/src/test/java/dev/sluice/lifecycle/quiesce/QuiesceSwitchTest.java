package dev.sluice.lifecycle.quiesce;

import static dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode.SWITCH_AND_RECONNECT;
import static dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode.SWITCH_KEEP_UPSTREAM;
import static dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode.THROTTLE_AND_CLOSE;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.fetch;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.forwardResponse;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.joinGroup;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.produce;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.shareFetch;
import static org.assertj.core.api.Assertions.assertThat;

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
        .quiesce(SWITCH_AND_RECONNECT)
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
        .quiesce(SWITCH_AND_RECONNECT)
        .assertActions(STOP_READING, SWITCH)
        .assertPhase(QuiescePhase.SWITCHING);
  }

  @Test
  void shouldDeferRequestsWhileAwaitingSwitch() {
    driver
        .withInFlight(produce(1))
        .quiesce(SWITCH_AND_RECONNECT)
        .readRequest(produce(2))
        .assertActions(new QuiesceAction.Defer());
    driver
        .handle(new QuiesceEvent.AcksZeroRead(driver.now()))
        .assertActions(new QuiesceAction.Defer());
  }

  @Test
  void shouldAnswerLongFetchLocallyWithoutThrottle() {
    driver.withInFlight(fetch(1, 500)).quiesce(SWITCH_AND_RECONNECT);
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
    driver.withInFlight(fetch(1, 40)).quiesce(SWITCH_AND_RECONNECT).assertActions(STOP_READING);
    driver.fireTimerAt(49).assertNoActions();
    driver.fireTimerAt(50).assertActions(new QuiesceAction.RespondLocally(1, 0));
  }

  @Test
  void shouldDeferSwitchUntilJoinGroupCompletes() {
    driver
        .withInFlight(joinGroup(1))
        .quiesce(SWITCH_AND_RECONNECT)
        .assertNoActions()
        .assertPhase(QuiescePhase.SWITCH_DEFERRED);
    driver.at(5).readRequest(produce(2)).assertActions(new QuiesceAction.Forward());
    driver
        .at(3_000)
        .receiveResponse(1)
        .assertActions(forwardResponse(1), STOP_READING)
        .assertPhase(QuiescePhase.AWAITING_IN_FLIGHT);
  }

  @Test
  void shouldRejectJoinGroupAndSwitchWhenGraceExpires() {
    driver
        .withInFlight(joinGroup(1))
        .quiesce(SWITCH_AND_RECONNECT)
        .fireTimerAt(QuiesceTestDriver.GRACE_MS)
        .assertActions(new QuiesceAction.RespondLocally(1, 0));
    driver.queueResponse(1).assertActions(STOP_READING).writeResponse(1).assertActions(SWITCH);
  }

  @Test
  void shouldThrottleShareConsumerOnlyAfterGraceExpires() {
    driver
        .asShareConsumer()
        .withInFlight(produce(1))
        .quiesce(SWITCH_AND_RECONNECT)
        .assertPhase(QuiescePhase.SWITCH_DEFERRED);
    driver
        .at(7_000)
        .receiveResponse(1)
        .assertActions(forwardResponse(1))
        .queueResponse(1)
        .writeResponse(1)
        .assertNoActions();
    driver.at(7_001).readRequest(produce(2)).assertActions(new QuiesceAction.Forward());
    driver.fireTimerAt(QuiesceTestDriver.GRACE_MS).assertPhase(QuiescePhase.AWAITING_THROTTLE);
    driver.at(8_001).receiveResponse(2).assertActions(QuiesceTestDriver.throttleResponse(2));
  }

  @Test
  void shouldForgetOutstandingResponsesAfterReconnect() {
    driver
        .withInFlight(fetch(1, 30_000))
        .quiesce(SWITCH_AND_RECONNECT)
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
  void shouldSwitchShareConsumerBetweenRequestsWhenUpstreamIsKept() {
    driver
        .asShareConsumer()
        .withInFlight(shareFetch(1, 30_000))
        .quiesce(SWITCH_KEEP_UPSTREAM)
        .assertNoActions()
        .assertPhase(QuiescePhase.SWITCH_DEFERRED);
    driver
        .at(3_000)
        .receiveResponse(1)
        .assertActions(forwardResponse(1))
        .queueResponse(1)
        .assertNoActions();
    driver.writeResponse(1).assertActions(STOP_READING, SWITCH).assertPhase(QuiescePhase.SWITCHING);
  }

  @Test
  void shouldFallBackToCloseWhenJoinGroupBlocksKeptUpstream() {
    driver
        .withInFlight(joinGroup(1))
        .quiesce(SWITCH_KEEP_UPSTREAM)
        .assertPhase(QuiescePhase.SWITCH_DEFERRED);
    driver.fireTimerAt(QuiesceTestDriver.GRACE_MS).assertPhase(QuiescePhase.AWAITING_THROTTLE);
  }

  @Test
  void shouldUpgradeModeWhenLaterSwitchRequiresReconnect() {
    driver.asShareConsumer().withInFlight(produce(1)).quiesce(SWITCH_KEEP_UPSTREAM);
    driver.handle(
        new QuiesceEvent.OptionsTightened(0, QuiesceTestDriver.options(SWITCH_AND_RECONNECT)));
    driver
        .at(2)
        .receiveResponse(1)
        .queueResponse(1)
        .writeResponse(1)
        .assertNoActions()
        .assertPhase(QuiescePhase.SWITCH_DEFERRED);
  }

  @Test
  void shouldAbandonPendingSwitchOnRemoval() {
    driver.withInFlight(produce(1)).quiesce(SWITCH_AND_RECONNECT);
    driver
        .handle(new QuiesceEvent.OptionsTightened(0, QuiesceTestDriver.options(THROTTLE_AND_CLOSE)))
        .assertActions(RESUME_READING)
        .assertPhase(QuiescePhase.AWAITING_THROTTLE);
  }

  @Test
  void shouldCompleteRunningSwitchBeforeRemoval() {
    driver.quiesce(SWITCH_AND_RECONNECT).assertPhase(QuiescePhase.SWITCHING);
    driver
        .handle(new QuiesceEvent.OptionsTightened(0, QuiesceTestDriver.options(THROTTLE_AND_CLOSE)))
        .assertPhase(QuiescePhase.SWITCHING);
    driver.at(570).handle(new QuiesceEvent.SwitchCompleted(driver.now(), true));
    driver.assertActions(RESUME_READING, new QuiesceAction.ShutdownOutput());
  }

  @Test
  void shouldFallBackToCloseWhenSwitchFails() {
    driver.quiesce(SWITCH_AND_RECONNECT);
    driver
        .at(10)
        .handle(new QuiesceEvent.SwitchFailed(driver.now()))
        .assertActions(RESUME_READING)
        .assertPhase(QuiescePhase.AWAITING_THROTTLE);
  }

  @Test
  void shouldQuiesceAgainAfterSwitch() {
    driver
        .quiesce(SWITCH_AND_RECONNECT)
        .handle(new QuiesceEvent.SwitchCompleted(0, true))
        .assertPhase(QuiescePhase.SWITCHED);
    driver.readRequest(produce(1)).assertActions(new QuiesceAction.Forward());
    driver
        .withInFlight(produce(1))
        .quiesce(SWITCH_AND_RECONNECT)
        .assertActions(STOP_READING)
        .assertPhase(QuiescePhase.AWAITING_IN_FLIGHT);
  }

  @Test
  void shouldCloseWhenRequestsAreInFlightAtDeadline() {
    driver.withInFlight(produce(1)).quiesce(SWITCH_AND_RECONNECT);
    driver
        .readRequest(produce(2))
        .fireTimerAt(QuiesceTestDriver.DEADLINE_MS)
        .assertActions(new QuiesceAction.Close());
    assertThat(driver.report().lostRequests()).isEqualTo(2);
  }
}
