package dev.sluice.audit.ledger;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.SortedMap;

/**
 * The results of one client.
 *
 * @param client the client name
 * @param windows the statistics of each phase
 */
public record ClientReport(String client, Role role, Map<AuditPhase, Page> windows) {

  /** The role of a client in an audit. */
  public enum Role {
    PRODUCER,
    READER,
    /** Copies one topic to another. */
    COPIER
  }

  /**
   * The statistics of one phase.
   *
   * @param counts the value of each applicable metric
   * @param longestPause the longest time without progress
   * @param kinds the number of occurrences of each incident message
   */
  public record Page(
      Map<AuditMetric, Long> counts, Duration longestPause, SortedMap<String, Long> kinds) {}

  /** Builds a report by comparing a producer's records with the verified topic contents. */
  public static ClientReport producer(ConsumedSequences witness, ClientIncidents occurrences) {
    ProducedSequences written = witness.written();
    var windows = new EnumMap<AuditPhase, Page>(AuditPhase.class);
    for (AuditPhase window : AuditPhase.values()) {
      long from = written.firstOf(window);
      long to = written.endOf(window);
      Map<AuditMetric, Long> counts = noticed(occurrences, window);
      counts.put(AuditMetric.SENT, to - from);
      counts.put(AuditMetric.ACKNOWLEDGED, written.acknowledged(window));
      counts.put(AuditMetric.SEEN, witness.seen().count(from, to));
      counts.put(AuditMetric.LOST, written.acknowledged().countWithout(witness.seen(), from, to));
      add(counts, witness, window, true);
      windows.put(window, page(counts, occurrences, window));
    }
    return new ClientReport(written.producer(), Role.PRODUCER, windows);
  }

  /** Builds a report by comparing a consumer's records with the verified topic contents. */
  public static ClientReport reader(
      String client, ConsumedSequences witness, Reading reading, ClientIncidents occurrences) {
    ProducedSequences written = witness.written();
    ConsumedSequences seen = reading.seen();
    var windows = new EnumMap<AuditPhase, Page>(AuditPhase.class);
    for (AuditPhase window : AuditPhase.values()) {
      long from = written.firstOf(window);
      long to = written.endOf(window);
      Map<AuditMetric, Long> counts = noticed(occurrences, window);
      counts.put(AuditMetric.SEEN, seen.seen().count(from, to));
      counts.put(AuditMetric.LOST, witness.seen().countWithout(seen.seen(), from, to));
      add(counts, seen, window, reading.ordered());
      windows.put(window, page(counts, occurrences, window));
    }
    return new ClientReport(client, reading.role(), windows);
  }

  /**
   * The records that a consumer received.
   *
   * @param ordered whether delivery order is guaranteed, which it is not for share groups
   */
  public record Reading(ConsumedSequences seen, Role role, boolean ordered) {}

  /** Returns the total over all phases, or 0 if the metric does not apply. */
  public long total(AuditMetric measure) {
    return windows.values().stream()
        .mapToLong(page -> page.counts().getOrDefault(measure, 0L))
        .sum();
  }

  /** Returns the count in one phase, or 0 if the metric does not apply. */
  public long count(AuditMetric measure, AuditPhase window) {
    Page page = windows.get(window);
    return page == null ? 0 : page.counts().getOrDefault(measure, 0L);
  }

  public boolean tells(AuditMetric measure) {
    return windows.values().stream().anyMatch(page -> page.counts().containsKey(measure));
  }

  public Duration longestPause(AuditPhase window) {
    Page page = windows.get(window);
    return page == null ? Duration.ZERO : page.longestPause();
  }

  private static void add(
      Map<AuditMetric, Long> counts, ConsumedSequences seen, AuditPhase window, boolean ordered) {
    counts.put(AuditMetric.DUPLICATED, seen.faults(AuditMetric.DUPLICATED, window));
    counts.put(AuditMetric.CORRUPTED, seen.faults(AuditMetric.CORRUPTED, window));
    if (ordered) {
      counts.put(AuditMetric.REORDERED, seen.faults(AuditMetric.REORDERED, window));
    }
  }

  private static Map<AuditMetric, Long> noticed(ClientIncidents occurrences, AuditPhase window) {
    var counts = new EnumMap<AuditMetric, Long>(AuditMetric.class);
    for (AuditMetric measure : AuditMetric.values()) {
      if (measure.compareTo(AuditMetric.EXCEPTIONS) >= 0) {
        counts.put(measure, occurrences.count(measure, window));
      }
    }
    return counts;
  }

  private static Page page(
      Map<AuditMetric, Long> counts, ClientIncidents occurrences, AuditPhase window) {
    return new Page(counts, occurrences.longestPause(window), occurrences.kinds(window));
  }
}
