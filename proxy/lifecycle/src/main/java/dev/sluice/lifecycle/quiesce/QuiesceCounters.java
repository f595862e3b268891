package dev.sluice.lifecycle.quiesce;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Accumulates a connection's report while one {@link QuiesceResultBuilder} is in use. */
final class QuiesceCounters {

  private QuiesceReport report;

  QuiesceCounters(QuiesceReport report) {
    this.report = report;
  }

  void recordThrottledResponse() {
    add(counts(1, 0, 0, 0, 0));
  }

  void recordEarlyResponse() {
    add(counts(0, 1, 0, 0, 0));
  }

  void recordBrokerResponseDiscarded() {
    report = withBrokerResponseDiscarded(report);
  }

  void recordAcksZeroLost(int count) {
    add(counts(0, 0, 0, count, 0));
  }

  /** Records that the connection closed with a partially read request. */
  void recordPartialRequest() {
    add(counts(0, 0, 0, 0, 1));
  }

  void recordRejected(RequestSummary request) {
    add(byApi(singleCount(request), new TreeMap<>(), new TreeMap<>()));
  }

  void recordUnanswered(RequestSummary request) {
    add(byApi(new TreeMap<>(), new TreeMap<>(), singleCount(request)));
  }

  void recordNotForwarded(RequestSummary request) {
    add(byApi(new TreeMap<>(), singleCount(request), new TreeMap<>()));
  }

  boolean hasRejected() {
    return !report.rejected().isEmpty();
  }

  QuiesceReport report() {
    return report;
  }

  QuiesceReport finalReport(Optional<QuiesceOutcome> outcome, Duration duration) {
    var outcomes = new TreeMap<QuiesceOutcome, Integer>();
    outcome.ifPresent(value -> outcomes.put(value, 1));
    return report.plus(
        new QuiesceReport(
            outcomes,
            0,
            0,
            0,
            new TreeMap<>(),
            new TreeMap<>(),
            new TreeMap<>(),
            0,
            0,
            0,
            duration));
  }

  static QuiesceReport withBrokerResponseDiscarded(QuiesceReport report) {
    return report.plus(counts(0, 0, 1, 0, 0));
  }

  private void add(QuiesceReport delta) {
    report = report.plus(delta);
  }

  private static SortedMap<String, Integer> singleCount(RequestSummary request) {
    return new TreeMap<>(Map.of(request.api(), 1));
  }

  private static QuiesceReport counts(
      int throttled, int early, int late, int acksZeroLost, int partial) {
    return new QuiesceReport(
        new TreeMap<>(),
        throttled,
        early,
        late,
        new TreeMap<>(),
        new TreeMap<>(),
        new TreeMap<>(),
        acksZeroLost,
        partial,
        0,
        Duration.ZERO);
  }

  private static QuiesceReport byApi(
      SortedMap<String, Integer> rejected,
      SortedMap<String, Integer> notForwarded,
      SortedMap<String, Integer> unanswered) {
    return new QuiesceReport(
        new TreeMap<>(), 0, 0, 0, rejected, notForwarded, unanswered, 0, 0, 0, Duration.ZERO);
  }
}
