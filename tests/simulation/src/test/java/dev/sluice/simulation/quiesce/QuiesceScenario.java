// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.quiesce;

import dev.sluice.proxy.lifecycle.quiesce.ClientTraits.ThrottleBehavior;
import dev.sluice.proxy.lifecycle.quiesce.RequestKind;
import dev.sluice.simulation.SeededRandom;
import java.time.Duration;
import java.util.List;

/**
 * The randomly chosen parameters of one simulation.
 *
 * @param honorsThrottle whether the client actually honors the throttle
 * @param assumedBehavior the throttle behavior that the proxy assumes
 * @param latency the one-way latency between client and proxy
 * @param maxClientDelayMs the maximum delay of each client read and socket write
 * @param maxBrokerTimeMs the maximum processing time of an ordinary request
 * @param ignoresEof whether the client keeps sending for a while after EOF, and never closes
 * @param switches whether the connection is switched first, and closed afterwards
 */
record QuiesceScenario(
    Type type,
    boolean honorsThrottle,
    ThrottleBehavior assumedBehavior,
    Duration latency,
    int maxClientDelayMs,
    int maxInFlightRequests,
    Duration requestInterval,
    int maxBrokerTimeMs,
    List<RequestType> requestTypes,
    boolean supportsThrottle,
    boolean ignoresEof,
    boolean switches,
    Duration drainTimeout,
    Duration quiesceAfter,
    boolean idleWhileQuiescing) {

  enum Type {
    FAULT_FREE,
    PERIODIC_COMMITS,
    SLOW_BROKER,
    LONG_POLL,
    ANONYMOUS,
    FAULTS
  }

  /** A type of request that the client sends, and how long the broker may delay it on purpose. */
  record RequestType(RequestKind kind, int maxWaitMs) {
    boolean acksZero() {
      return kind == RequestKind.ACKS_ZERO;
    }
  }

  static final RequestType ACKS_ZERO = new RequestType(RequestKind.ACKS_ZERO, 0);
  private static final RequestType PRODUCE = new RequestType(RequestKind.ORDINARY, 0);
  private static final RequestType FETCH = new RequestType(RequestKind.FETCH, 500);
  private static final RequestType LONG_FETCH = new RequestType(RequestKind.FETCH, 30_000);
  private static final RequestType JOIN_GROUP = new RequestType(RequestKind.GROUP_WAIT, 30_000);
  private static final RequestType COMMIT = new RequestType(RequestKind.OFFSET_COMMIT, 0);

  private static final List<List<RequestType>> FAULT_FREE_WORKLOADS =
      List.of(
          List.of(PRODUCE),
          List.of(FETCH),
          List.of(FETCH, PRODUCE),
          List.of(PRODUCE, ACKS_ZERO),
          List.of(ACKS_ZERO));
  private static final List<List<RequestType>> WORKLOADS =
      List.of(
          List.of(PRODUCE),
          List.of(PRODUCE, ACKS_ZERO),
          List.of(ACKS_ZERO),
          List.of(LONG_FETCH, PRODUCE),
          List.of(LONG_FETCH),
          List.of(JOIN_GROUP, PRODUCE, PRODUCE),
          List.of(PRODUCE, FETCH, COMMIT, ACKS_ZERO));

  static QuiesceScenario of(SeededRandom random) {
    return switch (random.between(0, 10)) {
      case 0 -> periodicCommits(random);
      case 1 -> slowBroker(random);
      case 2 -> longPoll(random);
      case 3, 4, 5 -> faultFree(random);
      case 6 -> anonymous(random);
      default -> withFaults(random);
    };
  }

  /** A consumer that commits at a fixed interval and has done so twice. */
  private static QuiesceScenario periodicCommits(SeededRandom random) {
    var interval = random.durationMs(300, random.oneIn(4) ? 6_000 : 700);
    return new QuiesceScenario(
        Type.PERIODIC_COMMITS,
        true,
        ThrottleBehavior.HONORS,
        random.durationMs(0, 25),
        0,
        random.between(1, 5),
        interval,
        random.between(1, 15),
        List.of(COMMIT),
        true,
        false,
        false,
        random.durationMs(5_000, 12_000),
        interval.multipliedBy(3).plus(random.durationMs(0, (int) interval.toMillis())),
        random.oneIn(5));
  }

  /** A producer that pipelines requests much faster than the broker answers them. */
  private static QuiesceScenario slowBroker(SeededRandom random) {
    var behavior = random.oneOf(List.of(ThrottleBehavior.values()));
    boolean honors =
        behavior == ThrottleBehavior.HONORS
            || (behavior == ThrottleBehavior.UNKNOWN && random.oneIn(2));
    return new QuiesceScenario(
        Type.SLOW_BROKER,
        honors,
        behavior,
        random.durationMs(0, 25),
        0,
        random.between(200, 400),
        random.durationMs(2, 5),
        random.between(80, 140),
        List.of(PRODUCE),
        !random.oneIn(4),
        false,
        random.oneIn(2),
        Duration.ofSeconds(10),
        random.durationMs(100, 2_000),
        random.oneIn(5));
  }

  /** A client with one request in flight, which the broker may hold for longer than the drain. */
  private static QuiesceScenario longPoll(SeededRandom random) {
    var workload = random.oneIn(3) ? List.of(JOIN_GROUP) : List.of(LONG_FETCH, PRODUCE);
    return new QuiesceScenario(
        Type.LONG_POLL,
        random.oneIn(2),
        ThrottleBehavior.UNKNOWN,
        random.durationMs(0, 25),
        0,
        1,
        random.durationMs(1, 40),
        random.between(1, 15),
        workload,
        !random.oneIn(4),
        false,
        random.oneIn(2),
        Duration.ofSeconds(10),
        random.durationMs(100, 900),
        false);
  }

  /** A client that never logs in, ignores the proxy, and may leave a request unfinished. */
  private static QuiesceScenario anonymous(SeededRandom random) {
    return new QuiesceScenario(
        Type.ANONYMOUS,
        false,
        ThrottleBehavior.UNKNOWN,
        random.durationMs(0, 25),
        0,
        1,
        random.durationMs(1, 2_000),
        random.between(1, 15),
        List.of(new RequestType(RequestKind.HANDSHAKE, 0)),
        false,
        true,
        random.oneIn(2),
        random.durationMs(1_000, 12_000),
        random.durationMs(0, 5_000),
        false);
  }

  private static QuiesceScenario faultFree(SeededRandom random) {
    return new QuiesceScenario(
        Type.FAULT_FREE,
        true,
        random.oneOf(List.of(ThrottleBehavior.HONORS, ThrottleBehavior.UNKNOWN)),
        random.durationMs(0, 25),
        0,
        random.between(1, 5),
        random.durationMs(1, 40),
        random.between(1, 15),
        random.oneOf(FAULT_FREE_WORKLOADS),
        true,
        false,
        random.oneIn(2),
        random.durationMs(5_000, 12_000),
        random.durationMs(100, 900),
        random.oneIn(5));
  }

  private static QuiesceScenario withFaults(SeededRandom random) {
    boolean honors = !random.oneIn(3);
    var known = honors ? ThrottleBehavior.HONORS : ThrottleBehavior.IGNORES;
    return new QuiesceScenario(
        Type.FAULTS,
        honors,
        random.oneIn(2) ? ThrottleBehavior.UNKNOWN : known,
        random.durationMs(0, 60),
        random.oneIn(3) ? random.between(20, 900) : 0,
        random.between(1, 5),
        random.durationMs(1, random.oneIn(4) ? 2_000 : 60),
        random.oneIn(3) ? random.between(100, 3_000) : random.between(1, 40),
        random.oneOf(WORKLOADS),
        !random.oneIn(4),
        random.oneIn(3),
        random.oneIn(2),
        random.oneIn(10) ? Duration.ZERO : random.durationMs(10, 8_000),
        random.durationMs(0, 900),
        random.oneIn(8));
  }
}
