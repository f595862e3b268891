// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One client's incidents in part of a phase, such as one of several restarts.
 *
 * @param incidentsByMessage occurrences by message, each prefixed with the metric label and a colon
 * @param longestPause the longest time without any progress that ended in the interval
 * @param maxLatency the longest time from a send until a producer got the acknowledgement, or a
 *     consumer got the record. Unlike the pause, it shows a stall of only one partition.
 * @param slowRecords the number of records for which that time exceeded {@link #SLOW_LATENCY}
 */
public record IntervalIncidents(
    SortedMap<String, Long> incidentsByMessage,
    Duration longestPause,
    Duration maxLatency,
    long slowRecords) {

  public static final Duration SLOW_LATENCY = Duration.ofSeconds(1);

  public IntervalIncidents {
    incidentsByMessage = Collections.unmodifiableSortedMap(new TreeMap<>(incidentsByMessage));
  }

  /** Returns the number of incidents of this type. */
  public long count(AuditMetric metric) {
    return incidentsByMessage.tailMap(metric.label() + ": ").entrySet().stream()
        .takeWhile(entry -> entry.getKey().startsWith(metric.label() + ": "))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }
}
