package dev.sluice.audit.ledger;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.SortedMap;

/**
 * What one client did and noticed.
 *
 * @param client its name
 * @param role what it does
 * @param windows one page for every window
 */
public record ClientReport(String client, Role role, Map<AuditPhase, Page> windows) {

  /** What a client does. */
  public enum Role {
    PRODUCER,
    READER,
    /** Reads one topic and writes what it read into another. */
    COPIER
  }

  /**
   * What happened in one window.
   *
   * @param counts every measure that applies to the client
   * @param longestPause the longest time between two signs of progress
   * @param kinds what was noticed, in words, with how often
   */
  public record Page(
      Map<AuditMetric, Long> counts, Duration longestPause, SortedMap<String, Long> kinds) {}

  /** What a producer wrote, by what the witness saw. */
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

  /** What a reader saw, by what the witness saw. */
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
   * How a reader reads.
   *
   * @param seen what it saw
   * @param role reader or copier
   * @param ordered whether it was promised records in order (a share group was not)
   */
  public record Reading(ConsumedSequences seen, Role role, boolean ordered) {}

  /** The count over all windows; 0 for a measure that does not apply. */
  public long total(AuditMetric measure) {
    return windows.values().stream()
        .mapToLong(page -> page.counts().getOrDefault(measure, 0L))
        .sum();
  }

  /** The count of one window; 0 for a measure that does not apply. */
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
