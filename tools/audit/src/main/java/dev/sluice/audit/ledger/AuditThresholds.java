// SPDX-License-Identifier: Apache-2.0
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
 * @param maxCounts the maximum per client; data metrics cover the entire run, and others exclude
 *     the warm-up
 * @param pause the longest pause allowed during the event
 * @param maxSkipped the maximum number of skipped clients
 */
public record AuditThresholds(
    Map<AuditMetric, Long> maxCounts, Optional<ClientPauseLimit> pause, int maxSkipped) {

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
    maxCounts = Map.copyOf(maxCounts);
  }

  public AuditThresholds withMaxCount(AuditMetric metric, long allowed) {
    var updated = new EnumMap<AuditMetric, Long>(AuditMetric.class);
    updated.putAll(maxCounts);
    updated.put(metric, allowed);
    return new AuditThresholds(updated, pause, maxSkipped);
  }

  public AuditThresholds withPause(ClientPauseLimit limit) {
    return new AuditThresholds(maxCounts, Optional.of(limit), maxSkipped);
  }

  public AuditThresholds withMaxSkipped(int clients) {
    return new AuditThresholds(maxCounts, pause, clients);
  }

  /** Checks a report against these limits. An audit without traffic is inconclusive and fails. */
  public AuditVerdict evaluate(AuditReport report) {
    var ignoredDuringWarmup = new ArrayList<String>();
    var violations = new ArrayList<String>(report.verificationErrors());
    if (report.clients().isEmpty()) {
      violations.add("no client ran, so the audit is inconclusive");
    }
    for (ClientReport client : report.clients()) {
      checkProgress(client).ifPresent(violations::add);
      violations.addAll(violations(client));
      ignoredDuringWarmup.addAll(ignoredDuringWarmup(client));
    }
    if (report.skipped().size() > maxSkipped) {
      violations.add("skipped: %d, allowed %d".formatted(report.skipped().size(), maxSkipped));
    }
    return new AuditVerdict(violations, ignoredDuringWarmup);
  }

  private static Optional<String> checkProgress(ClientReport client) {
    AuditMetric progressMetric =
        client.role() == ClientReport.Role.PRODUCER
            ? AuditMetric.ACKNOWLEDGED
            : AuditMetric.CONSUMED;
    return client.total(progressMetric) > client.count(progressMetric, AuditPhase.WARM_UP)
        ? Optional.empty()
        : Optional.of(
            "%s: no records %s after the warm-up, so the audit is inconclusive"
                .formatted(client.client(), progressMetric.label()));
  }

  private List<String> violations(ClientReport client) {
    var violations = new ArrayList<String>();
    for (AuditMetric metric : AuditMetric.values()) {
      Long allowed = maxCounts.get(metric);
      long count = client.total(metric) - ignoredCount(client, metric);
      if (allowed != null && count > allowed) {
        violations.add(
            "%s: %s %d, allowed %d".formatted(client.client(), metric.label(), count, allowed));
      }
    }
    pause.ifPresent(limit -> violations.addAll(checkPause(client, limit)));
    return violations;
  }

  private List<String> ignoredDuringWarmup(ClientReport client) {
    return maxCounts.keySet().stream()
        .sorted()
        .filter(metric -> ignoredCount(client, metric) > 0)
        .map(
            metric ->
                "%s: %s %d in the warm-up"
                    .formatted(client.client(), metric.label(), ignoredCount(client, metric)))
        .toList();
  }

  private static long ignoredCount(ClientReport client, AuditMetric metric) {
    return metric.isDataMetric() ? 0 : client.count(metric, AuditPhase.WARM_UP);
  }

  private static List<String> checkPause(ClientReport client, ClientPauseLimit limit) {
    Duration longestPause = client.longestPause(AuditPhase.EVENT);
    Duration allowed = limit.resolve(client.longestPause(AuditPhase.BASELINE));
    return longestPause.compareTo(allowed) <= 0
        ? List.of()
        : List.of(
            "%s: pause %dms, allowed %dms"
                .formatted(client.client(), longestPause.toMillis(), allowed.toMillis()));
  }
}
