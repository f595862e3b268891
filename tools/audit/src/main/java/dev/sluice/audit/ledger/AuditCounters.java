package dev.sluice.audit.ledger;

import java.util.EnumMap;
import java.util.Map;

/** Counters by metric and phase. Not thread-safe. */
final class AuditCounters {

  private final Map<AuditPhase, Map<AuditMetric, Long>> counts = new EnumMap<>(AuditPhase.class);

  void add(AuditMetric measure, AuditPhase window) {
    counts
        .computeIfAbsent(window, _ -> new EnumMap<>(AuditMetric.class))
        .merge(measure, 1L, Long::sum);
  }

  long count(AuditMetric measure, AuditPhase window) {
    return counts.getOrDefault(window, Map.of()).getOrDefault(measure, 0L);
  }
}
