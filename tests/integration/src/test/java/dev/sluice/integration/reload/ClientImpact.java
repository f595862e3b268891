package dev.sluice.integration.reload;

import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.IntervalIncidents;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The effect of a repeated event, such as a restart, on clients under load.
 *
 * @param intervals for each event, the statistics by client up to the next event
 * @param report the audit report of the whole run
 */
record ClientImpact(List<SortedMap<String, IntervalIncidents>> intervals, AuditReport report) {

  /** Matches the warning that the Java client logs when it is throttled, since Kafka 4.4. */
  static final Predicate<String> THROTTLE_WARNING = kind -> kind.contains(" is throttled for ");

  private static final String SHARE_CLIENT = "java-share";

  private static final String CONSUMER_SUFFIX = "-reader";

  /** The load to send after each event, in seconds at the target rate. */
  private static final int SECONDS_BETWEEN_EVENTS = 2;

  private static final int BASELINE_SECONDS = 6;

  /** An operation whose effect on clients is measured. */
  interface Event {
    void run(int index) throws Exception;
  }

  /** Runs an audit and triggers the event the given number of times. */
  static ClientImpact measure(AuditConfig plan, int events, Event event) throws Exception {
    var intervals = new ArrayList<SortedMap<String, IntervalIncidents>>();
    try (var audit = Audit.start(plan, new LogbackSource())) {
      audit.skipped().forEach(client -> System.out.println("SKIPPED: " + client));
      var stalledClients = audit.warmUp(System.out::println);
      if (!stalledClients.isEmpty()) {
        throw new AssertionError("Clients made no progress: " + stalledClients);
      }
      awaitLoad(audit, plan, BASELINE_SECONDS);
      audit.enterPhase(AuditPhase.EVENT);
      for (int i = 0; i < events; i++) {
        audit.takeIntervalStats();
        event.run(i);
        awaitLoad(audit, plan, SECONDS_BETWEEN_EVENTS);
        intervals.add(audit.takeIntervalStats());
      }
      return new ClientImpact(intervals, audit.finish());
    }
  }

  /**
   * Waits for the number of records that the producers send in the given time at the target rate.
   */
  private static void awaitLoad(Audit audit, AuditConfig plan, int seconds) {
    long target =
        audit.sentCount() + (long) seconds * plan.load().recordsPerSecond() * producers(plan);
    await()
        .atMost(Duration.ofSeconds(20L * seconds))
        .until(audit::sentCount, sent -> sent >= target);
  }

  /** Returns a lower bound for the number of producers that sustain the target rate. */
  private static int producers(AuditConfig plan) {
    return Math.max(1, plan.clients().names().size() / 3);
  }

  /** Returns the violations of the default audit thresholds. */
  List<String> violations() {
    return AuditThresholds.DEFAULT.evaluate(report).violations();
  }

  /**
   * Returns the violations, except those that are unavoidable when a Java client's connection
   * closes.
   *
   * <p>An asynchronous commit during the reconnect backoff fails with a retriable exception, and a
   * share group redelivers the records acquired on the closed connection.
   */
  List<String> javaViolationsAfterClose() {
    var violations = violationsIgnoringExceptions();
    violations.removeIf(violation -> violation.startsWith(SHARE_CLIENT + ": duplicated"));
    incidentCounts(AuditMetric.EXCEPTIONS, client -> !client.equals(SHARE_CLIENT)).keySet().stream()
        .filter(kind -> !kind.contains("RetriableCommitFailedException"))
        .forEach(violations::add);
    return violations;
  }

  /**
   * Returns the violations, except those that are unavoidable when a non-Java client's connection
   * closes.
   *
   * <p>The sarama consumer reports every disconnect, the kafkajs consumer restarts from its last
   * commit when it runs out of retries, and kcat reports when all its connections are down.
   */
  List<String> externalViolationsAfterClose() {
    var violations = violationsIgnoringExceptions();
    violations.removeIf(violation -> violation.contains(CONSUMER_SUFFIX + ": duplicated"));
    return violations;
  }

  private List<String> violationsIgnoringExceptions() {
    return new ArrayList<>(
        AuditThresholds.DEFAULT
            .withMaxCount(AuditMetric.EXCEPTIONS, Long.MAX_VALUE)
            .evaluate(report)
            .violations());
  }

  /** Formats a row of the comparison table in the guide. */
  String formatRow(String title) {
    var cells = new ArrayList<String>(List.of(title));
    for (var role : ClientReport.Role.values()) {
      for (var metric : List.of(AuditMetric.LOST, AuditMetric.DUPLICATED, AuditMetric.REORDERED)) {
        cells.add(Long.toString(total(role, metric)));
      }
    }
    for (var api : List.of("PRODUCE", "OFFSET_COMMIT")) {
      cells.add(Long.toString(cancelledRequests(api)));
    }
    for (var metric :
        List.of(
            AuditMetric.CANCELLED,
            AuditMetric.EXCEPTIONS,
            AuditMetric.WARNINGS,
            AuditMetric.REBOOTSTRAPS,
            AuditMetric.REBALANCES)) {
      cells.add(Long.toString(count(metric)));
    }
    return "COMPARED | " + String.join(" | ", cells) + " |";
  }

  private long total(ClientReport.Role role, AuditMetric metric) {
    return report.clients().stream()
        .filter(client -> client.role() == role)
        .mapToLong(client -> client.total(metric))
        .sum();
  }

  /** Returns the number of cancelled requests of an API over all events. */
  long cancelledRequests(String api) {
    return intervals.stream()
        .flatMap(interval -> interval.values().stream())
        .mapToLong(
            interval ->
                interval
                    .incidentsByMessage()
                    .getOrDefault(AuditMetric.CANCELLED.label() + ": " + api, 0L))
        .sum();
  }

  /** Sums a metric over all clients and events. */
  long count(AuditMetric metric) {
    return intervals.stream()
        .flatMap(interval -> interval.values().stream())
        .mapToLong(interval -> interval.count(metric))
        .sum();
  }

  /** Sums a metric of one client over all events. */
  long count(String client, AuditMetric metric) {
    return intervals.stream()
        .mapToLong(interval -> clientStats(interval, client).count(metric))
        .sum();
  }

  /**
   * Counts the events in which a client logged an unexpected warning that it had not logged before
   * the first event.
   */
  long eventsWithWarnings(Predicate<String> expected) {
    return intervals.stream()
        .filter(
            interval ->
                report.clients().stream()
                    .anyMatch(
                        client ->
                            clientStats(interval, client.client())
                                .incidentsByMessage()
                                .keySet()
                                .stream()
                                .filter(kind -> kind.startsWith(AuditMetric.WARNINGS.label()))
                                .anyMatch(
                                    kind ->
                                        !expected.test(kind) && !isBaselineIncident(client, kind))))
        .count();
  }

  private static boolean isBaselineIncident(ClientReport client, String kind) {
    return ClientImpactAssertions.isRoutineWarning(client, kind)
        || Stream.of(AuditPhase.WARM_UP, AuditPhase.BASELINE)
            .map(client.phases()::get)
            .anyMatch(phase -> phase != null && phase.incidentsByMessage().containsKey(kind));
  }

  /**
   * Counts the events in which a client's longest pause exceeded its baseline by more than the
   * given duration.
   */
  long eventsWithPauses(Duration beyondBaseline) {
    return intervals.stream()
        .filter(
            interval ->
                interval.entrySet().stream()
                    .anyMatch(
                        entry ->
                            entry
                                    .getValue()
                                    .longestPause()
                                    .compareTo(baselinePause(entry.getKey()).plus(beyondBaseline))
                                > 0))
        .count();
  }

  private static IntervalIncidents clientStats(
      SortedMap<String, IntervalIncidents> interval, String client) {
    return interval.getOrDefault(client, new IntervalIncidents(new TreeMap<>(), Duration.ZERO));
  }

  private Duration baselinePause(String client) {
    return report.clients().stream()
        .filter(clientReport -> clientReport.client().equals(client))
        .map(clientReport -> clientReport.longestPause(AuditPhase.BASELINE))
        .findFirst()
        .orElse(Duration.ZERO);
  }

  /** Formats the audit report, the pauses of each client and the incident counts. */
  String formatReport(String title) {
    var lines = new ArrayList<String>();
    lines.add("== " + title + ": " + intervals.size() + " events");
    lines.addAll(ReportTable.format(report, AuditThresholds.DEFAULT.evaluate(report)));
    lines.add("");
    lines.add("Pause per event in excess of the longest baseline pause, in ms:");
    for (var client : report.clients()) {
      var excessMs =
          intervals.stream()
              .map(interval -> clientStats(interval, client.client()).longestPause())
              .map(pause -> pause.minus(client.longestPause(AuditPhase.BASELINE)).toMillis())
              .sorted()
              .toList();
      lines.add(
          String.format(
              Locale.ROOT,
              "  %-24s median %5d, longest %5d",
              client.client(),
              excessMs.get(excessMs.size() / 2),
              excessMs.getLast()));
    }
    for (var metric :
        List.of(AuditMetric.CANCELLED, AuditMetric.EXCEPTIONS, AuditMetric.WARNINGS)) {
      incidentCounts(metric, _ -> true)
          .forEach((kind, count) -> lines.add("  " + count + " x " + kind));
    }
    return String.join("\n", lines);
  }

  private SortedMap<String, Long> incidentCounts(AuditMetric metric, Predicate<String> clients) {
    var counts = new TreeMap<String, Long>();
    intervals.stream()
        .flatMap(interval -> interval.entrySet().stream())
        .filter(interval -> clients.test(interval.getKey()))
        .flatMap(interval -> interval.getValue().incidentsByMessage().entrySet().stream())
        .filter(kind -> kind.getKey().startsWith(metric.label() + ": "))
        .forEach(kind -> counts.merge(kind.getKey(), kind.getValue(), Long::sum));
    return counts;
  }
}
