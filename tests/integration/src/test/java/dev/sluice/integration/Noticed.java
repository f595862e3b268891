package dev.sluice.integration;

import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.AuditPlan;
import dev.sluice.audit.LogbackSource;
import dev.sluice.audit.ReportTable;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.IntervalStats;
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
 * @param laps for each event, the statistics by client up to the next event
 * @param report the audit report of the whole run
 */
record Noticed(List<SortedMap<String, IntervalStats>> laps, AuditReport report) {

  /** Matches the warning that the Java client logs when it is throttled, since Kafka 4.4. */
  static final Predicate<String> THROTTLE_NOTICE = kind -> kind.contains(" is throttled for ");

  private static final String SHARE = "java-share";

  private static final String READER = "-reader";

  /** The load to send after each event, in seconds at the target rate. */
  private static final int SECONDS_BETWEEN = 2;

  private static final int BASELINE_SECONDS = 6;

  /** An operation whose effect on clients is measured. */
  interface Event {
    void happen(int number) throws Exception;
  }

  /** Runs an audit and triggers the event the given number of times. */
  static Noticed of(AuditPlan plan, int events, Event event) throws Exception {
    var laps = new ArrayList<SortedMap<String, IntervalStats>>();
    try (var audit = Audit.start(plan, new LogbackSource())) {
      audit.skipped().forEach(client -> System.out.println("SKIPPED: " + client));
      var cold = audit.awaitWarm(System.out::println);
      if (!cold.isEmpty()) {
        throw new AssertionError("expected every client to make progress, found none of " + cold);
      }
      awaitLoad(audit, plan, BASELINE_SECONDS);
      audit.enter(AuditPhase.EVENT);
      for (int i = 0; i < events; i++) {
        audit.lap();
        event.happen(i);
        awaitLoad(audit, plan, SECONDS_BETWEEN);
        laps.add(audit.lap());
      }
      return new Noticed(laps, audit.finish());
    }
  }

  /**
   * Waits for the number of records that the producers send in the given time at the target rate.
   */
  private static void awaitLoad(Audit audit, AuditPlan plan, int seconds) {
    long enough = audit.sent() + (long) seconds * plan.load().recordsPerSecond() * producers(plan);
    await().atMost(Duration.ofSeconds(20L * seconds)).until(audit::sent, sent -> sent >= enough);
  }

  /** Returns a lower bound for the number of producers that sustain the target rate. */
  private static int producers(AuditPlan plan) {
    return Math.max(1, plan.clients().names().size() / 3);
  }

  /** Returns the violations of the default audit thresholds. */
  List<String> breaches() {
    return AuditThresholds.DEFAULT.judge(report).breaches();
  }

  /**
   * Returns the violations, except those that are unavoidable when a Java client's connection
   * closes.
   *
   * <p>An asynchronous commit during the reconnect backoff fails with a retriable exception, and a
   * share group redelivers the records acquired on the closed connection.
   */
  List<String> breachesOfClosing() {
    var breaches = breachesOtherThanExceptions();
    breaches.removeIf(breach -> breach.startsWith(SHARE + ": duplicated"));
    kinds(AuditMetric.EXCEPTIONS, client -> !client.equals(SHARE)).keySet().stream()
        .filter(kind -> !kind.contains("RetriableCommitFailedException"))
        .forEach(breaches::add);
    return breaches;
  }

  /**
   * Returns the violations, except those that are unavoidable when a non-Java client's connection
   * closes.
   *
   * <p>The sarama consumer reports every disconnect, the kafkajs consumer restarts from its last
   * commit when it runs out of retries, and kcat exits when all its connections are down.
   */
  List<String> breachesOfClosingPrograms() {
    var breaches = breachesOtherThanExceptions();
    breaches.removeIf(breach -> breach.contains(READER + ": duplicated"));
    return breaches;
  }

  private List<String> breachesOtherThanExceptions() {
    return new ArrayList<>(
        AuditThresholds.DEFAULT
            .with(AuditMetric.EXCEPTIONS, Long.MAX_VALUE)
            .judge(report)
            .breaches());
  }

  /** Formats a row of the comparison table in the guide. */
  String row(String title) {
    var cells = new ArrayList<String>(List.of(title));
    for (var role : ClientReport.Role.values()) {
      for (var measure : List.of(AuditMetric.LOST, AuditMetric.DUPLICATED, AuditMetric.REORDERED)) {
        cells.add(Long.toString(inTheEnd(role, measure)));
      }
    }
    for (var api : List.of("PRODUCE", "OFFSET_COMMIT")) {
      cells.add(Long.toString(cancelled(api)));
    }
    for (var measure :
        List.of(
            AuditMetric.CANCELLED,
            AuditMetric.EXCEPTIONS,
            AuditMetric.WARNINGS,
            AuditMetric.REBOOTSTRAPS,
            AuditMetric.REBALANCES)) {
      cells.add(Long.toString(count(measure)));
    }
    return "COMPARED | " + String.join(" | ", cells) + " |";
  }

  private long inTheEnd(ClientReport.Role role, AuditMetric measure) {
    return report.clients().stream()
        .filter(client -> client.role() == role)
        .mapToLong(client -> client.total(measure))
        .sum();
  }

  /** Returns the number of cancelled requests of an API over all events. */
  long cancelled(String api) {
    return laps.stream()
        .flatMap(lap -> lap.values().stream())
        .mapToLong(lap -> lap.kinds().getOrDefault(AuditMetric.CANCELLED.shown() + ": " + api, 0L))
        .sum();
  }

  /** Sums a metric over all clients and events. */
  long count(AuditMetric measure) {
    return laps.stream()
        .flatMap(lap -> lap.values().stream())
        .mapToLong(lap -> lap.count(measure))
        .sum();
  }

  /** Sums a metric of one client over all events. */
  long count(String client, AuditMetric measure) {
    return laps.stream().mapToLong(lap -> lapOf(lap, client).count(measure)).sum();
  }

  /**
   * Counts the events in which a client logged an unexpected warning that it had not logged before
   * the first event.
   */
  long eventsWithWarnings(Predicate<String> expected) {
    return laps.stream()
        .filter(
            lap ->
                report.clients().stream()
                    .anyMatch(
                        client ->
                            lapOf(lap, client.client()).kinds().keySet().stream()
                                .filter(kind -> kind.startsWith(AuditMetric.WARNINGS.shown()))
                                .anyMatch(
                                    kind -> !expected.test(kind) && !hadBefore(client, kind))))
        .count();
  }

  private static boolean hadBefore(ClientReport client, String kind) {
    return Unnoticed.isUsual(client, kind)
        || Stream.of(AuditPhase.WARMING, AuditPhase.BASELINE)
            .map(client.windows()::get)
            .anyMatch(page -> page != null && page.kinds().containsKey(kind));
  }

  /**
   * Counts the events in which a client's longest pause exceeded its baseline by more than the
   * given duration.
   */
  long eventsWithPauses(Duration beyondBaseline) {
    return laps.stream()
        .filter(
            lap ->
                lap.entrySet().stream()
                    .anyMatch(
                        one ->
                            one.getValue()
                                    .longestPause()
                                    .compareTo(baseline(one.getKey()).plus(beyondBaseline))
                                > 0))
        .count();
  }

  private static IntervalStats lapOf(SortedMap<String, IntervalStats> laps, String client) {
    return laps.getOrDefault(client, new IntervalStats(new TreeMap<>(), Duration.ZERO));
  }

  private Duration baseline(String client) {
    return report.clients().stream()
        .filter(one -> one.client().equals(client))
        .map(one -> one.longestPause(AuditPhase.BASELINE))
        .findFirst()
        .orElse(Duration.ZERO);
  }

  /** Formats the audit report, the pauses of each client and the incident counts. */
  String told(String title) {
    var lines = new ArrayList<String>();
    lines.add("== " + title + ": " + laps.size() + " events");
    lines.addAll(ReportTable.lines(report, AuditThresholds.DEFAULT.judge(report)));
    lines.add("");
    lines.add("Pauses during each event beyond the longest of the baseline, in ms:");
    for (var client : report.clients()) {
      var beyond =
          laps.stream()
              .map(lap -> lapOf(lap, client.client()).longestPause())
              .map(pause -> pause.minus(client.longestPause(AuditPhase.BASELINE)).toMillis())
              .sorted()
              .toList();
      lines.add(
          String.format(
              Locale.ROOT,
              "  %-24s median %5d, longest %5d",
              client.client(),
              beyond.get(beyond.size() / 2),
              beyond.getLast()));
    }
    for (var measure :
        List.of(AuditMetric.CANCELLED, AuditMetric.EXCEPTIONS, AuditMetric.WARNINGS)) {
      kinds(measure, _ -> true).forEach((kind, count) -> lines.add("  " + count + " x " + kind));
    }
    return String.join("\n", lines);
  }

  private SortedMap<String, Long> kinds(AuditMetric measure, Predicate<String> clients) {
    var all = new TreeMap<String, Long>();
    laps.stream()
        .flatMap(lap -> lap.entrySet().stream())
        .filter(lap -> clients.test(lap.getKey()))
        .flatMap(lap -> lap.getValue().kinds().entrySet().stream())
        .filter(kind -> kind.getKey().startsWith(measure.shown() + ": "))
        .forEach(kind -> all.merge(kind.getKey(), kind.getValue(), Long::sum));
    return all;
  }
}
