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
 * @param stamps responses in which the proxy set a throttle time
 * @param earlyAnswers fetch requests answered locally
 * @param lateAnswersDropped broker responses dropped after a local response
 * @param refused rejected requests by API
 * @param unanswered requests that were read but got no response, by API
 * @param oneWaysLost {@code acks=0} requests that were read but did not reach the broker
 * @param endedWithinRequest connections closed with a partially read request
 * @param reconnectWaitsRanOut how often the drain moved on before a client had reconnected
 * @param longest the longest time a connection took to quiesce
 */
public record QuiesceReport(
    SortedMap<QuiesceOutcome, Integer> outcomes,
    int stamps,
    int earlyAnswers,
    int lateAnswersDropped,
    SortedMap<String, Integer> refused,
    SortedMap<String, Integer> unanswered,
    int oneWaysLost,
    int endedWithinRequest,
    int reconnectWaitsRanOut,
    Duration longest) {

  /** The report for no connections. */
  public static final QuiesceReport NONE =
      new QuiesceReport(
          new TreeMap<>(), 0, 0, 0, new TreeMap<>(), new TreeMap<>(), 0, 0, 0, Duration.ZERO);

  public QuiesceReport {
    outcomes = Collections.unmodifiableSortedMap(new TreeMap<>(outcomes));
    refused = Collections.unmodifiableSortedMap(new TreeMap<>(refused));
    unanswered = Collections.unmodifiableSortedMap(new TreeMap<>(unanswered));
  }

  /** Returns the combination of both reports. */
  public QuiesceReport plus(QuiesceReport other) {
    return new QuiesceReport(
        sum(outcomes, other.outcomes),
        stamps + other.stamps,
        earlyAnswers + other.earlyAnswers,
        lateAnswersDropped + other.lateAnswersDropped,
        sum(refused, other.refused),
        sum(unanswered, other.unanswered),
        oneWaysLost + other.oneWaysLost,
        endedWithinRequest + other.endedWithinRequest,
        reconnectWaitsRanOut + other.reconnectWaitsRanOut,
        longest.compareTo(other.longest) >= 0 ? longest : other.longest);
  }

  /** Adds the reconnect timeouts counted by {@link DrainOrder}. */
  public QuiesceReport withReconnectWaitsRanOut(int more) {
    return plus(
        new QuiesceReport(
            NONE.outcomes, 0, 0, 0, NONE.refused, NONE.unanswered, 0, 0, more, Duration.ZERO));
  }

  /** Returns the number of connections with the given outcome. */
  public int count(QuiesceOutcome outcome) {
    return outcomes.getOrDefault(outcome, 0);
  }

  /** Returns the number of unanswered requests plus lost {@code acks=0} requests. */
  public int noticed() {
    return total(unanswered) + oneWaysLost;
  }

  private static int total(Map<String, Integer> counts) {
    return counts.values().stream().mapToInt(Integer::intValue).sum();
  }

  private static <K extends Comparable<K>> SortedMap<K, Integer> sum(
      Map<K, Integer> some, Map<K, Integer> more) {
    var both = new TreeMap<>(some);
    more.forEach((key, count) -> both.merge(key, count, Integer::sum));
    return both;
  }
}
