// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.SortedMap;

/**
 * The results of one client.
 *
 * @param client the client name
 * @param phases the statistics of each phase
 */
public record ClientReport(String client, Role role, Map<AuditPhase, PhaseStats> phases) {

  /** The role of a client in an audit. */
  public enum Role {
    PRODUCER,
    CONSUMER,
    /** Copies one topic to another. */
    COPIER
  }

  /**
   * The statistics of one phase.
   *
   * @param counts the value of each applicable metric
   * @param longestPause the longest time without progress
   * @param incidentsByMessage the number of occurrences of each incident message
   * @param exceptionsByType the number of Java exceptions of each type; omits the errors of
   *     external clients
   */
  public record PhaseStats(
      Map<AuditMetric, Long> counts,
      Duration longestPause,
      SortedMap<String, Long> incidentsByMessage,
      Map<ExceptionType, Long> exceptionsByType) {}

  /** Builds a report by comparing a producer's records with the verified topic contents. */
  public static ClientReport forProducer(ConsumedSequences verified, ClientIncidents incidents) {
    ProducedSequences produced = verified.produced();
    var phases = new EnumMap<AuditPhase, PhaseStats>(AuditPhase.class);
    for (AuditPhase phase : AuditPhase.values()) {
      long from = produced.firstSequence(phase);
      long to = produced.endSequence(phase);
      Map<AuditMetric, Long> counts = incidentCounts(incidents, phase);
      counts.put(AuditMetric.SENT, to - from);
      counts.put(AuditMetric.ACKNOWLEDGED, produced.acknowledgedCount(phase));
      counts.put(AuditMetric.CONSUMED, verified.sequences().count(from, to));
      counts.put(
          AuditMetric.LOST,
          produced.acknowledged().countMissingFrom(verified.sequences(), from, to));
      addFaultCounts(counts, verified, phase, true);
      phases.put(phase, phaseStats(counts, incidents, phase));
    }
    return new ClientReport(produced.producer(), Role.PRODUCER, phases);
  }

  /** Builds a report by comparing a consumer's records with the verified topic contents. */
  public static ClientReport forConsumer(
      String client,
      ConsumedSequences verified,
      Consumption consumption,
      ClientIncidents incidents) {
    ProducedSequences produced = verified.produced();
    ConsumedSequences consumed = consumption.consumed();
    var phases = new EnumMap<AuditPhase, PhaseStats>(AuditPhase.class);
    for (AuditPhase phase : AuditPhase.values()) {
      long from = produced.firstSequence(phase);
      long to = produced.endSequence(phase);
      Map<AuditMetric, Long> counts = incidentCounts(incidents, phase);
      counts.put(AuditMetric.CONSUMED, consumed.sequences().count(from, to));
      counts.put(
          AuditMetric.LOST, verified.sequences().countMissingFrom(consumed.sequences(), from, to));
      addFaultCounts(counts, consumed, phase, consumption.ordered());
      phases.put(phase, phaseStats(counts, incidents, phase));
    }
    return new ClientReport(client, consumption.role(), phases);
  }

  /**
   * The records that a consumer received.
   *
   * @param ordered whether delivery order is guaranteed, which it is not for share groups
   */
  public record Consumption(ConsumedSequences consumed, Role role, boolean ordered) {}

  /** Returns the total over all phases, or 0 if the metric does not apply. */
  public long total(AuditMetric metric) {
    return phases.values().stream()
        .mapToLong(stats -> stats.counts().getOrDefault(metric, 0L))
        .sum();
  }

  /** Returns the count in one phase, or 0 if the metric does not apply. */
  public long count(AuditMetric metric, AuditPhase phase) {
    PhaseStats stats = phases.get(phase);
    return stats == null ? 0 : stats.counts().getOrDefault(metric, 0L);
  }

  public boolean hasMetric(AuditMetric metric) {
    return phases.values().stream().anyMatch(stats -> stats.counts().containsKey(metric));
  }

  public Duration longestPause(AuditPhase phase) {
    PhaseStats stats = phases.get(phase);
    return stats == null ? Duration.ZERO : stats.longestPause();
  }

  private static void addFaultCounts(
      Map<AuditMetric, Long> counts,
      ConsumedSequences consumed,
      AuditPhase phase,
      boolean ordered) {
    counts.put(AuditMetric.DUPLICATED, consumed.faultCount(AuditMetric.DUPLICATED, phase));
    counts.put(AuditMetric.CORRUPTED, consumed.faultCount(AuditMetric.CORRUPTED, phase));
    if (ordered) {
      counts.put(AuditMetric.REORDERED, consumed.faultCount(AuditMetric.REORDERED, phase));
    }
  }

  private static Map<AuditMetric, Long> incidentCounts(
      ClientIncidents incidents, AuditPhase phase) {
    var counts = new EnumMap<AuditMetric, Long>(AuditMetric.class);
    for (AuditMetric metric : AuditMetric.values()) {
      if (metric.compareTo(AuditMetric.EXCEPTIONS) >= 0) {
        counts.put(metric, incidents.count(metric, phase));
      }
    }
    return counts;
  }

  private static PhaseStats phaseStats(
      Map<AuditMetric, Long> counts, ClientIncidents incidents, AuditPhase phase) {
    return new PhaseStats(
        counts,
        incidents.longestPause(phase),
        incidents.incidentsByMessage(phase),
        incidents.exceptionsByType(phase));
  }
}
