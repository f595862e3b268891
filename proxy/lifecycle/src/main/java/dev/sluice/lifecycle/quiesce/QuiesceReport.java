package dev.sluice.lifecycle.quiesce;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Statistics from quiescing one or more connections.
 *
 * @param outcomes the number of connections by outcome
 * @param throttledResponses responses in which the proxy set a throttle time
 * @param earlyResponses fetch requests answered locally
 * @param brokerResponsesDiscarded broker responses dropped after a local response
 * @param rejected rejected requests by API
 * @param notForwarded requests that were read but neither forwarded nor answered, by API
 * @param unanswered requests that were forwarded but got no response, by API
 * @param acksZeroRequestsLost {@code acks=0} requests that were read but did not reach the broker
 * @param partialRequests connections closed with a partially read request
 * @param reconnectWaitsExpired how often the drain moved on before a client had reconnected
 * @param maxDuration the longest time a connection took to quiesce
 */
public record QuiesceReport(
    SortedMap<QuiesceOutcome, Integer> outcomes,
    int throttledResponses,
    int earlyResponses,
    int brokerResponsesDiscarded,
    SortedMap<String, Integer> rejected,
    SortedMap<String, Integer> notForwarded,
    SortedMap<String, Integer> unanswered,
    int acksZeroRequestsLost,
    int partialRequests,
    int reconnectWaitsExpired,
    Duration maxDuration) {

  /** The report for no connections. */
  public static final QuiesceReport EMPTY =
      new QuiesceReport(
          new TreeMap<>(),
          0,
          0,
          0,
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          0,
          0,
          0,
          Duration.ZERO);

  public QuiesceReport {
    outcomes = Collections.unmodifiableSortedMap(new TreeMap<>(outcomes));
    rejected = Collections.unmodifiableSortedMap(new TreeMap<>(rejected));
    notForwarded = Collections.unmodifiableSortedMap(new TreeMap<>(notForwarded));
    unanswered = Collections.unmodifiableSortedMap(new TreeMap<>(unanswered));
  }

  /** Returns the combination of both reports. */
  public QuiesceReport plus(QuiesceReport other) {
    return new QuiesceReport(
        sum(outcomes, other.outcomes),
        throttledResponses + other.throttledResponses,
        earlyResponses + other.earlyResponses,
        brokerResponsesDiscarded + other.brokerResponsesDiscarded,
        sum(rejected, other.rejected),
        sum(notForwarded, other.notForwarded),
        sum(unanswered, other.unanswered),
        acksZeroRequestsLost + other.acksZeroRequestsLost,
        partialRequests + other.partialRequests,
        reconnectWaitsExpired + other.reconnectWaitsExpired,
        maxDuration.compareTo(other.maxDuration) >= 0 ? maxDuration : other.maxDuration);
  }

  /** Adds the expired reconnect waits counted by {@link DrainOrder}. */
  public QuiesceReport plusReconnectWaitsExpired(int count) {
    return plus(
        new QuiesceReport(
            EMPTY.outcomes,
            0,
            0,
            0,
            EMPTY.rejected,
            EMPTY.notForwarded,
            EMPTY.unanswered,
            0,
            0,
            count,
            Duration.ZERO));
  }

  /** Returns the number of connections with the given outcome. */
  public int count(QuiesceOutcome outcome) {
    return outcomes.getOrDefault(outcome, 0);
  }

  /**
   * Returns the number of requests that got no response, forwarded or not, plus lost {@code acks=0}
   * requests.
   */
  public int lostRequests() {
    return total(notForwarded) + total(unanswered) + acksZeroRequestsLost;
  }

  private static int total(Map<String, Integer> counts) {
    return counts.values().stream().mapToInt(Integer::intValue).sum();
  }

  private static <K extends Comparable<K>> SortedMap<K, Integer> sum(
      Map<K, Integer> first, Map<K, Integer> second) {
    var merged = new TreeMap<>(first);
    second.forEach((key, count) -> merged.merge(key, count, Integer::sum));
    return merged;
  }
}
