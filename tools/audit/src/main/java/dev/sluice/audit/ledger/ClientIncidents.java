// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Records the errors, warnings and pauses of one client by phase. Thread-safe. */
public final class ClientIncidents {

  /** Further distinct messages share one counter. */
  static final int MAX_DISTINCT_MESSAGES = 50;

  private static final int MAX_MESSAGE_LENGTH = 240;
  private static final String OVERFLOW_KEY = "other messages";
  private static final long NEVER = Long.MIN_VALUE;

  private final AuditCounters counts = new AuditCounters();
  private final Map<AuditPhase, Stats> statsByPhase = new EnumMap<>(AuditPhase.class);
  private Stats intervalStats = new Stats();
  private long maxIntervalLatencyNanos;
  private long slowIntervalRecords;
  private AuditPhase currentPhase = AuditPhase.WARM_UP;
  private long lastProgressNanos = NEVER;
  private boolean stopped;

  /**
   * Attributes subsequent incidents to the given phase. A pause counts in the phase in which it
   * ends.
   */
  public synchronized void enterPhase(AuditPhase phase) {
    currentPhase = phase;
  }

  /** Records an incident. */
  public synchronized void record(AuditMetric metric, String message) {
    counts.increment(metric, currentPhase);
    var text = metric.label() + ": " + truncate(message);
    statsFor(currentPhase).add(text);
    intervalStats.add(text);
  }

  /** Records an exception that reached the application. */
  public synchronized void recordException(Throwable error) {
    var type = ExceptionType.of(error);
    record(AuditMetric.EXCEPTIONS, type.label() + ": " + error.getMessage());
    statsFor(currentPhase).exceptionsByType.merge(type, 1L, Long::sum);
  }

  /** Records the exception passed to a callback, if any. */
  public void maybeRecordException(@Nullable Exception failure) {
    if (failure != null) {
      recordException(failure);
    }
  }

  /** Records an acknowledgement or consumed record at the given monotonic time. */
  public synchronized void recordProgress(long nowNanos) {
    if (stopped) {
      return;
    }
    if (lastProgressNanos != NEVER) {
      statsFor(currentPhase).recordPause(nowNanos - lastProgressNanos);
      intervalStats.recordPause(nowNanos - lastProgressNanos);
    }
    lastProgressNanos = nowNanos;
  }

  /** Records the time from a record's send to its acknowledgement or its first delivery. */
  synchronized void recordLatency(long nanos) {
    maxIntervalLatencyNanos = Math.max(maxIntervalLatencyNanos, nanos);
    if (nanos > IntervalIncidents.SLOW_LATENCY.toNanos()) {
      slowIntervalRecords++;
    }
  }

  /** Ends the current pause and ignores later ones. Called when the load stops. */
  public synchronized void stopTrackingPauses(long nowNanos) {
    if (lastProgressNanos != NEVER) {
      recordProgress(nowNanos);
    }
    stopped = true;
  }

  /** Returns whether the client has made any progress. */
  public synchronized boolean hasProgressed() {
    return lastProgressNanos != NEVER;
  }

  public synchronized long count(AuditMetric metric, AuditPhase phase) {
    return counts.count(metric, phase);
  }

  public synchronized Duration longestPause(AuditPhase phase) {
    return Duration.ofNanos(statsFor(phase).longestPauseNanos);
  }

  /** Returns the number of occurrences of each message in a phase. */
  public synchronized SortedMap<String, Long> incidentsByMessage(AuditPhase phase) {
    return new TreeMap<>(statsFor(phase).incidentsByMessage);
  }

  /** Returns the number of exceptions of each type in a phase. */
  public synchronized Map<ExceptionType, Long> exceptionsByType(AuditPhase phase) {
    return Map.copyOf(statsFor(phase).exceptionsByType);
  }

  /** Returns the statistics since the previous call. */
  public synchronized IntervalIncidents takeIntervalStats() {
    var snapshot =
        new IntervalIncidents(
            new TreeMap<>(intervalStats.incidentsByMessage),
            Duration.ofNanos(intervalStats.longestPauseNanos),
            Duration.ofNanos(maxIntervalLatencyNanos),
            slowIntervalRecords);
    slowIntervalRecords = 0;
    intervalStats = new Stats();
    maxIntervalLatencyNanos = 0;
    return snapshot;
  }

  private Stats statsFor(AuditPhase phase) {
    return statsByPhase.computeIfAbsent(phase, _ -> new Stats());
  }

  private static String truncate(String message) {
    String line = message.strip().lines().findFirst().orElse("");
    return line.length() <= MAX_MESSAGE_LENGTH
        ? line
        : line.substring(0, MAX_MESSAGE_LENGTH) + "...";
  }

  private static final class Stats {

    private final Map<String, Long> incidentsByMessage = new TreeMap<>();
    private final Map<ExceptionType, Long> exceptionsByType = new HashMap<>();
    private long longestPauseNanos;

    void add(String text) {
      boolean full =
          incidentsByMessage.size() >= MAX_DISTINCT_MESSAGES
              && !incidentsByMessage.containsKey(text);
      incidentsByMessage.merge(full ? OVERFLOW_KEY : text, 1L, Long::sum);
    }

    void recordPause(long pauseNanos) {
      longestPauseNanos = Math.max(longestPauseNanos, pauseNanos);
    }
  }
}
