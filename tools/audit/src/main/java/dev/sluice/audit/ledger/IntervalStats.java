package dev.sluice.audit.ledger;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One client's incidents in part of a phase, such as one of several restarts.
 *
 * @param kinds occurrences by message, each prefixed with the metric label and a colon
 * @param longestPause the longest pause that ended in the interval
 */
public record IntervalStats(SortedMap<String, Long> kinds, Duration longestPause) {

  public IntervalStats {
    kinds = Collections.unmodifiableSortedMap(new TreeMap<>(kinds));
  }

  /** Returns the number of incidents of this type. */
  public long count(AuditMetric measure) {
    return kinds.tailMap(measure.shown() + ": ").entrySet().stream()
        .takeWhile(kind -> kind.getKey().startsWith(measure.shown() + ": "))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }
}
