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

  void stamp() {
    add(counting(1, 0, 0, 0, 0));
  }

  void earlyAnswer() {
    add(counting(0, 1, 0, 0, 0));
  }

  void lateAnswerDropped() {
    report = withLateAnswerDropped(report);
  }

  void oneWaysLost(int count) {
    add(counting(0, 0, 0, count, 0));
  }

  /** Records that the connection closed with a partially read request. */
  void endedWithinRequest() {
    add(counting(0, 0, 0, 0, 1));
  }

  void refused(RequestSummary request) {
    add(byApi(one(request), new TreeMap<>()));
  }

  void unanswered(RequestSummary request) {
    add(byApi(new TreeMap<>(), one(request)));
  }

  boolean hasRefused() {
    return !report.refused().isEmpty();
  }

  QuiesceReport report() {
    return report;
  }

  QuiesceReport concluded(Optional<QuiesceOutcome> outcome, Duration took) {
    var outcomes = new TreeMap<QuiesceOutcome, Integer>();
    outcome.ifPresent(how -> outcomes.put(how, 1));
    return report.plus(
        new QuiesceReport(outcomes, 0, 0, 0, new TreeMap<>(), new TreeMap<>(), 0, 0, 0, took));
  }

  static QuiesceReport withLateAnswerDropped(QuiesceReport report) {
    return report.plus(counting(0, 0, 1, 0, 0));
  }

  private void add(QuiesceReport more) {
    report = report.plus(more);
  }

  private static SortedMap<String, Integer> one(RequestSummary request) {
    return new TreeMap<>(Map.of(request.api(), 1));
  }

  private static QuiesceReport counting(int stamps, int early, int late, int oneWays, int within) {
    return new QuiesceReport(
        new TreeMap<>(),
        stamps,
        early,
        late,
        new TreeMap<>(),
        new TreeMap<>(),
        oneWays,
        within,
        0,
        Duration.ZERO);
  }

  private static QuiesceReport byApi(
      SortedMap<String, Integer> refused, SortedMap<String, Integer> unanswered) {
    return new QuiesceReport(new TreeMap<>(), 0, 0, 0, refused, unanswered, 0, 0, 0, Duration.ZERO);
  }
}
