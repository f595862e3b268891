package dev.sluice.simulation.quiesce;

import dev.sluice.lifecycle.quiesce.ClientTraits;
import dev.sluice.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.LateRequestPolicy;
import dev.sluice.simulation.SeededRandom;
import java.time.Duration;
import java.util.List;

/**
 * The randomly chosen parameters of one quiesce simulation.
 *
 * @param honorsThrottle whether the client actually honors the throttle
 * @param assumedBehavior the throttle behavior that the proxy assumes
 * @param latency the one-way latency between client and proxy
 * @param maxClientDelayMs the maximum delay of each client read and socket write
 * @param maxBrokerTimeMs the maximum processing time of an ordinary request
 * @param ignoresEof whether the client keeps sending for a while after EOF, and never closes
 */
record QuiesceScenario(
    boolean faultFree,
    boolean honorsThrottle,
    ThrottleBehavior assumedBehavior,
    Duration latency,
    int maxClientDelayMs,
    int maxInFlightRequests,
    Duration requestInterval,
    int maxBrokerTimeMs,
    List<RequestType> requestTypes,
    boolean supportsThrottle,
    boolean clientCloses,
    boolean ignoresEof,
    boolean upstreamFails,
    boolean switchFails,
    QuiesceMode mode,
    Duration throttleTime,
    Duration drainTimeout,
    Duration quiesceAfter,
    boolean idleWhileQuiescing) {

  /** A type of request that the client sends. */
  record RequestType(
      String api, Kind kind, Duration maxWait, LateRequestPolicy latePolicy, boolean acksZero) {
    static RequestType of(String api, Kind kind, int maxWaitMs, LateRequestPolicy latePolicy) {
      return new RequestType(api, kind, Duration.ofMillis(maxWaitMs), latePolicy, false);
    }
  }

  private static final RequestType PRODUCE =
      RequestType.of("produce", Kind.ORDINARY, 0, LateRequestPolicy.RESPOND_LOCALLY);
  private static final RequestType ACKS_ZERO =
      new RequestType("produce", Kind.ORDINARY, Duration.ZERO, LateRequestPolicy.FORWARD, true);
  private static final RequestType FETCH =
      RequestType.of("fetch", Kind.FETCH, 500, LateRequestPolicy.RESPOND_LOCALLY);
  private static final RequestType LONG_FETCH =
      RequestType.of("fetch", Kind.FETCH, 30_000, LateRequestPolicy.RESPOND_LOCALLY);
  private static final RequestType METADATA =
      RequestType.of("metadata", Kind.ORDINARY, 0, LateRequestPolicy.FORWARD);
  private static final RequestType ADMIN =
      RequestType.of("alter", Kind.ORDINARY, 0, LateRequestPolicy.CLOSE);
  private static final RequestType JOIN_GROUP =
      RequestType.of("join", Kind.GROUP_WAIT, 0, LateRequestPolicy.RESPOND_LOCALLY);
  private static final RequestType SHARE_ACKNOWLEDGE =
      RequestType.of("share fetch", Kind.ORDINARY, 0, LateRequestPolicy.FORWARD);
  private static final RequestType SHARE_FETCH =
      RequestType.of("share fetch", Kind.SHARE_FETCH, 500, LateRequestPolicy.RESPOND_LOCALLY);

  private static final RequestType OFFSET_COMMIT =
      RequestType.of("commit", Kind.OFFSET_COMMIT, 0, LateRequestPolicy.FORWARD);

  /** A switch counts twice, because it may keep or replace the broker connection. */
  private static final List<QuiesceMode> MODES =
      List.of(QuiesceMode.SWITCH, QuiesceMode.SWITCH, QuiesceMode.THROTTLE_AND_CLOSE);

  /** Workloads without group or share group requests. */
  private static final List<List<RequestType>> FAULT_FREE_WORKLOADS =
      List.of(
          List.of(PRODUCE),
          List.of(PRODUCE, PRODUCE, METADATA),
          List.of(FETCH),
          List.of(FETCH, METADATA),
          List.of(PRODUCE, ACKS_ZERO),
          List.of(ACKS_ZERO));

  private static final List<List<RequestType>> WORKLOADS =
      List.of(
          List.of(PRODUCE),
          List.of(PRODUCE, ACKS_ZERO),
          List.of(ACKS_ZERO),
          List.of(FETCH, FETCH, METADATA),
          List.of(LONG_FETCH, PRODUCE, METADATA),
          List.of(LONG_FETCH),
          List.of(JOIN_GROUP, METADATA, PRODUCE, PRODUCE),
          List.of(SHARE_ACKNOWLEDGE, SHARE_FETCH),
          List.of(ADMIN, METADATA),
          List.of(PRODUCE, FETCH, METADATA, SHARE_FETCH, ACKS_ZERO, ADMIN));

  static QuiesceScenario of(SeededRandom random) {
    return random.oneIn(2) ? withoutFaults(random) : withFaults(random);
  }

  /** Returns a drain of a consumer that commits at a fixed interval and has done so twice. */
  static QuiesceScenario periodicCommits(SeededRandom random) {
    var interval = random.durationMs(300, random.oneIn(4) ? 6_000 : 700);
    return new QuiesceScenario(
        true,
        true,
        ThrottleBehavior.HONORS,
        Duration.ofMillis(random.between(0, 25)),
        0,
        random.between(1, 5),
        interval,
        random.between(1, 15),
        List.of(OFFSET_COMMIT),
        true,
        false,
        false,
        false,
        false,
        QuiesceMode.THROTTLE_AND_CLOSE,
        random.durationMs(50, 200),
        random.durationMs(5_000, 12_000),
        interval.multipliedBy(3).plus(random.durationMs(0, (int) interval.toMillis())),
        random.oneIn(5));
  }

  boolean commitsPeriodically() {
    return requestTypes.equals(List.of(OFFSET_COMMIT));
  }

  /** Returns a producer that pipelines requests much faster than the broker answers them. */
  static QuiesceScenario slowBroker(SeededRandom random) {
    var behavior = random.oneOf(List.of(ThrottleBehavior.values()));
    return new QuiesceScenario(
        false,
        behavior == ThrottleBehavior.HONORS
            || (behavior == ThrottleBehavior.UNKNOWN && random.oneIn(2)),
        behavior,
        Duration.ofMillis(random.between(0, 25)),
        0,
        random.between(200, 400),
        random.durationMs(2, 5),
        random.between(80, 140),
        List.of(PRODUCE),
        !random.oneIn(4),
        false,
        false,
        false,
        false,
        random.oneOf(MODES),
        random.durationMs(50, 200),
        Duration.ofSeconds(10),
        random.durationMs(100, 2_000),
        random.oneIn(5));
  }

  boolean exceedsProxyInFlightLimit() {
    return maxInFlightRequests > SimConnection.MAX_IN_FLIGHT_REQUESTS;
  }

  private static QuiesceScenario withoutFaults(SeededRandom random) {
    return new QuiesceScenario(
        true,
        true,
        random.oneOf(List.of(ThrottleBehavior.HONORS, ThrottleBehavior.UNKNOWN)),
        Duration.ofMillis(random.between(0, 25)),
        0,
        random.between(1, 5),
        random.durationMs(1, 40),
        random.between(1, 15),
        random.oneOf(FAULT_FREE_WORKLOADS),
        true,
        false,
        false,
        false,
        false,
        random.oneOf(MODES),
        random.durationMs(50, 200),
        random.durationMs(5_000, 12_000),
        random.durationMs(100, 900),
        random.oneIn(5));
  }

  private static QuiesceScenario withFaults(SeededRandom random) {
    boolean honorsThrottle = !random.oneIn(3);
    return new QuiesceScenario(
        false,
        honorsThrottle,
        random.oneIn(2)
            ? ThrottleBehavior.UNKNOWN
            : honorsThrottle ? ThrottleBehavior.HONORS : ThrottleBehavior.IGNORES,
        Duration.ofMillis(random.between(0, 60)),
        random.oneIn(3) ? random.between(20, 400) : 0,
        random.between(1, 5),
        random.durationMs(1, random.oneIn(4) ? 2_000 : 60),
        random.oneIn(3) ? random.between(100, 3_000) : random.between(1, 40),
        random.oneOf(WORKLOADS),
        !random.oneIn(4),
        random.oneIn(8),
        random.oneIn(8),
        random.oneIn(10),
        random.oneIn(6),
        random.oneOf(MODES),
        random.durationMs(50, 200),
        random.oneIn(10) ? Duration.ZERO : random.durationMs(10, 8_000),
        random.durationMs(0, 900),
        random.oneIn(8));
  }

  /** Returns the proxy's view of the client, with a slightly overestimated round-trip time. */
  ClientTraits clientTraits(boolean acksZeroProducer) {
    return new ClientTraits(
        assumedBehavior, latency.multipliedBy(2).plusMillis(3).toNanos(), acksZeroProducer);
  }
}
