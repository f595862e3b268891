package dev.sluice.lifecycle.quiesce;

import static dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode.SWITCH;
import static dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode.THROTTLE_AND_CLOSE;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.GRACE_MS;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.NANOS_PER_MS;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.fetch;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.joinGroup;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.metadata;
import static dev.sluice.lifecycle.quiesce.QuiesceTestDriver.produce;

import dev.sluice.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.LateRequestPolicy;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** Sample states for every quiesce phase and sample events of every type. */
final class QuiesceSamples {

  /** The time of the sample events, by which all sample states have been reached. */
  private static final long NOW = GRACE_MS * NANOS_PER_MS + 15 * NANOS_PER_MS;

  private QuiesceSamples() {}

  static Map<String, QuiesceState> states() {
    var states = new LinkedHashMap<String, QuiesceState>();
    states.put("open", QuiesceStateMachine.OPEN);
    states.put("in handshake", newDriver().inHandshake().quiesce(THROTTLE_AND_CLOSE).state());
    states.put(
        "quiescing", newDriver().withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE).state());
    states.put("quiescing, nothing in flight", newDriver().quiesce(THROTTLE_AND_CLOSE).state());
    states.put(
        "commit due", newDriver().expectingCommitAt(100).quiesce(THROTTLE_AND_CLOSE).state());
    states.put("throttled", throttled().state());
    states.put("throttled, request in flight", throttled().readRequest(produce(2)).state());
    var backlogged = newDriver().quiesce(THROTTLE_AND_CLOSE);
    for (int i = 1; i < QuiesceLimits.MAX_IN_FLIGHT_WHILE_CLOSING; i++) {
      backlogged.readRequest(produce(i + 3));
    }
    states.put("quiescing, many requests in flight", backlogged.state());
    states.put("throttled, fetch deferred", throttled().readRequest(fetch(2, 30_000)).state());
    states.put(
        "throttled, known client",
        newDriver()
            .withThrottleBehavior(ThrottleBehavior.HONORS)
            .withInFlight(produce(1))
            .quiesce(THROTTLE_AND_CLOSE)
            .at(1)
            .respond(1)
            .state());
    states.put(
        "rejecting",
        new QuiesceTestDriver()
            .withInFlight(produce(1))
            .quiesce(THROTTLE_AND_CLOSE)
            .fireTimerAt(GRACE_MS)
            .state());
    states.put(
        "reads stopped",
        newDriver()
            .withThrottleBehavior(ThrottleBehavior.IGNORES)
            .withInFlight(produce(1), fetch(2, 9))
            .quiesce(THROTTLE_AND_CLOSE)
            .state());
    states.put(
        "awaiting a group request", newDriver().withInFlight(joinGroup(1)).quiesce(SWITCH).state());
    states.put(
        "awaiting in-flight requests",
        newDriver().withInFlight(produce(1)).quiesce(SWITCH).state());
    states.put("ready to switch", newDriver().quiesce(SWITCH).state());
    states.put(
        "switched",
        newDriver()
            .quiesce(SWITCH)
            .handle(new QuiesceEvent.SwitchCompleted(NOW - NANOS_PER_MS, true))
            .state());
    var halfClosed = newDriver().idleFor(570).quiesce(THROTTLE_AND_CLOSE);
    states.put("half closed", halfClosed.state());
    states.put(
        "half closed, output acknowledged",
        newDriver().idleFor(570).quiesce(THROTTLE_AND_CLOSE).acknowledgeOutput().state());
    states.put("closed", halfClosed.handle(new QuiesceEvent.ClientDisconnected(NOW)).state());
    return states;
  }

  static List<QuiesceEvent> events() {
    var client = new ClientTraits(ThrottleBehavior.UNKNOWN, 0, false);
    return List.of(
        quiesceRequested(THROTTLE_AND_CLOSE, client),
        quiesceRequested(THROTTLE_AND_CLOSE, client.withNextCommitAt(OptionalLong.of(NOW))),
        quiesceRequested(SWITCH, client),
        quiesceRequested(THROTTLE_AND_CLOSE, new ClientTraits(ThrottleBehavior.IGNORES, 0, false)),
        new QuiesceEvent.OptionsTightened(NOW, QuiesceTestDriver.options(THROTTLE_AND_CLOSE)),
        new QuiesceEvent.OptionsTightened(NOW, optionsFromNow(THROTTLE_AND_CLOSE)),
        new QuiesceEvent.RequestRead(NOW, produce(3)),
        new QuiesceEvent.RequestRead(NOW, metadata(3)),
        new QuiesceEvent.RequestRead(NOW, QuiesceTestDriver.offsetCommit(3)),
        new QuiesceEvent.RequestRead(NOW, fetch(3, 30_000)),
        new QuiesceEvent.RequestRead(
            NOW, QuiesceTestDriver.request(3, Kind.ORDINARY, 0, LateRequestPolicy.CLOSE)),
        new QuiesceEvent.AcksZeroRead(NOW),
        new QuiesceEvent.BytesRead(NOW, true),
        new QuiesceEvent.AcksZeroWritten(NOW, 1),
        new QuiesceEvent.ResponseReceived(NOW, 1, true, 0),
        new QuiesceEvent.ResponseReceived(NOW, 2, true, 0),
        new QuiesceEvent.ResponseQueued(NOW, 1),
        new QuiesceEvent.ResponsesWritten(NOW, 2),
        new QuiesceEvent.TimerExpired(NOW),
        new QuiesceEvent.TimerExpired(NOW + 150 * NANOS_PER_MS),
        new QuiesceEvent.TimerExpired(NOW + 9_000 * NANOS_PER_MS),
        new QuiesceEvent.TimerExpired(NOW + 30_000 * NANOS_PER_MS),
        new QuiesceEvent.OutputAcknowledged(NOW),
        new QuiesceEvent.ClientInputClosed(NOW),
        new QuiesceEvent.ClientDisconnected(NOW),
        new QuiesceEvent.UpstreamClosed(NOW),
        new QuiesceEvent.SwitchCompleted(NOW, true),
        new QuiesceEvent.SwitchCompleted(NOW, false),
        new QuiesceEvent.SwitchFailed(NOW));
  }

  private static QuiesceOptions optionsFromNow(QuiesceOptions.QuiesceMode mode) {
    return new QuiesceOptions(
        mode,
        QuiesceTestDriver.THROTTLE_NANOS,
        NOW + 8_000 * NANOS_PER_MS,
        NOW + 10_000 * NANOS_PER_MS);
  }

  private static QuiesceEvent quiesceRequested(
      QuiesceOptions.QuiesceMode mode, ClientTraits client) {
    return new QuiesceEvent.QuiesceRequested(
        NOW, optionsFromNow(mode), client, List.of(), 0, NOW, true, true);
  }

  /** Returns a driver whose drain starts shortly before {@link #NOW}. */
  private static QuiesceTestDriver newDriver() {
    return new QuiesceTestDriver().startingAt(NOW - 51 * NANOS_PER_MS);
  }

  private static QuiesceTestDriver throttled() {
    var driver = newDriver().withInFlight(produce(1)).quiesce(THROTTLE_AND_CLOSE);
    return driver.at(1).respond(1).at(3);
  }
}
