// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.util.EnumMap;
import java.util.Map;

/** Counters by metric and phase. Not thread-safe. */
final class AuditCounters {

  private final Map<AuditPhase, Map<AuditMetric, Long>> counts = new EnumMap<>(AuditPhase.class);

  void increment(AuditMetric metric, AuditPhase phase) {
    counts
        .computeIfAbsent(phase, _ -> new EnumMap<>(AuditMetric.class))
        .merge(metric, 1L, Long::sum);
  }

  long count(AuditMetric metric, AuditPhase phase) {
    return counts.getOrDefault(phase, Map.of()).getOrDefault(metric, 0L);
  }
}
