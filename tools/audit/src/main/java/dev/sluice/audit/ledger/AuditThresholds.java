package dev.sluice.audit.ledger;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The limits that determine whether an audit passes. Metrics without a limit are only reported.
 *
 * @param most the maximum per client; data metrics cover the entire run, and others exclude the
 *     warm-up
 * @param pause the longest pause allowed during the event
 * @param mostSkipped the maximum number of skipped clients
 */
public record AuditThresholds(
    Map<AuditMetric, Long> most, Optional<PauseLimit> pause, int mostSkipped) {

  /** Allows no lost, duplicated, reordered or corrupted records and no application exceptions. */
  public static final AuditThresholds DEFAULT =
      new AuditThresholds(
          Map.of(
              AuditMetric.LOST, 0L,
              AuditMetric.DUPLICATED, 0L,
              AuditMetric.REORDERED, 0L,
              AuditMetric.CORRUPTED, 0L,
              AuditMetric.EXCEPTIONS, 0L),
          Optional.empty(),
          Integer.MAX_VALUE);

  public AuditThresholds {
    most = Map.copyOf(most);
  }

  public AuditThresholds with(AuditMetric measure, long allowed) {
    var changed = new EnumMap<AuditMetric, Long>(AuditMetric.class);
    changed.putAll(most);
    changed.put(measure, allowed);
    return new AuditThresholds(changed, pause, mostSkipped);
  }

  public AuditThresholds withPause(PauseLimit limit) {
    return new AuditThresholds(most, Optional.of(limit), mostSkipped);
  }

  public AuditThresholds withMostSkipped(int clients) {
    return new AuditThresholds(most, pause, clients);
  }

  /** Checks a report against these limits. An audit without traffic is inconclusive and fails. */
  public Verdict judge(AuditReport report) {
    var excused = new ArrayList<String>();
    var breaches = new ArrayList<String>(report.unproven());
    if (report.clients().isEmpty()) {
      breaches.add("no client ran: nothing is proven");
    }
    for (ClientReport client : report.clients()) {
      unproven(client).ifPresent(breaches::add);
      breaches.addAll(breaches(client));
      excused.addAll(excused(client));
    }
    if (report.skipped().size() > mostSkipped) {
      breaches.add("skipped: %d, allowed %d".formatted(report.skipped().size(), mostSkipped));
    }
    return new Verdict(breaches, excused);
  }

  private static Optional<String> unproven(ClientReport client) {
    AuditMetric load =
        client.role() == ClientReport.Role.PRODUCER ? AuditMetric.ACKNOWLEDGED : AuditMetric.SEEN;
    return client.total(load) > client.count(load, AuditPhase.WARMING)
        ? Optional.empty()
        : Optional.of(
            "%s: %s 0 after the warm-up: its zeros prove nothing"
                .formatted(client.client(), load.shown()));
  }

  private List<String> breaches(ClientReport client) {
    var found = new ArrayList<String>();
    for (AuditMetric measure : AuditMetric.values()) {
      Long allowed = most.get(measure);
      long count = client.total(measure) - excused(client, measure);
      if (allowed != null && count > allowed) {
        found.add(
            "%s: %s %d, allowed %d".formatted(client.client(), measure.shown(), count, allowed));
      }
    }
    pause.ifPresent(limit -> found.addAll(pauses(client, limit)));
    return found;
  }

  private List<String> excused(ClientReport client) {
    return most.keySet().stream()
        .sorted()
        .filter(measure -> excused(client, measure) > 0)
        .map(
            measure ->
                "%s: %s %d in the warm-up"
                    .formatted(client.client(), measure.shown(), excused(client, measure)))
        .toList();
  }

  private static long excused(ClientReport client, AuditMetric measure) {
    return measure.isOfData() ? 0 : client.count(measure, AuditPhase.WARMING);
  }

  private static List<String> pauses(ClientReport client, PauseLimit limit) {
    Duration found = client.longestPause(AuditPhase.EVENT);
    Duration allowed = limit.of(client.longestPause(AuditPhase.BASELINE));
    return found.compareTo(allowed) <= 0
        ? List.of()
        : List.of(
            "%s: pause %d ms, allowed %d ms"
                .formatted(client.client(), found.toMillis(), allowed.toMillis()));
  }
}
