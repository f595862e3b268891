package dev.sluice.audit.ledger;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Records the errors, warnings and pauses of one client by phase. Thread-safe. */
public final class ClientIncidents {

  /** Further distinct messages share one counter. */
  static final int MOST_KINDS = 50;

  private static final int LONGEST_KIND = 240;
  private static final String FURTHER = "further kinds";
  private static final long NEVER = Long.MIN_VALUE;

  private final AuditCounters counts = new AuditCounters();
  private final Map<AuditPhase, Page> pages = new EnumMap<>(AuditPhase.class);
  private Page lap = new Page();
  private AuditPhase now = AuditPhase.WARMING;
  private long lastProgress = NEVER;
  private boolean resting;

  /**
   * Attributes subsequent incidents to the given phase. A pause counts in the phase in which it
   * ends.
   */
  public synchronized void enter(AuditPhase window) {
    now = window;
  }

  /** Records an incident. */
  public synchronized void noticed(AuditMetric measure, String kind) {
    counts.add(measure, now);
    var text = measure.shown() + ": " + shortened(kind);
    pageOf(now).add(text);
    lap.add(text);
  }

  /** Records an exception that reached the application. */
  public void exception(Throwable thrown) {
    Throwable cause = thrown.getCause();
    noticed(
        AuditMetric.EXCEPTIONS,
        thrown.getClass().getSimpleName()
            + (cause == null ? "" : " (" + cause.getClass().getSimpleName() + ")")
            + ": "
            + thrown.getMessage());
  }

  /** Records the exception passed to a callback, if any. */
  public void outcome(@Nullable Exception failure) {
    if (failure != null) {
      exception(failure);
    }
  }

  /** Records an acknowledgement or consumed record at the given monotonic time. */
  public synchronized void progressed(long nanos) {
    if (resting) {
      return;
    }
    if (lastProgress != NEVER) {
      pageOf(now).paused(nanos - lastProgress);
      lap.paused(nanos - lastProgress);
    }
    lastProgress = nanos;
  }

  /** Ends the current pause and ignores later ones. Called when the load stops. */
  public synchronized void rested(long nanos) {
    if (lastProgress != NEVER) {
      progressed(nanos);
    }
    resting = true;
  }

  /** Returns whether the client has made any progress. */
  public synchronized boolean hasProgressed() {
    return lastProgress != NEVER;
  }

  public synchronized long count(AuditMetric measure, AuditPhase window) {
    return counts.count(measure, window);
  }

  public synchronized Duration longestPause(AuditPhase window) {
    return Duration.ofNanos(pageOf(window).longestPause);
  }

  /** Returns the number of occurrences of each message in a phase. */
  public synchronized SortedMap<String, Long> kinds(AuditPhase window) {
    return new TreeMap<>(pageOf(window).kinds);
  }

  /** Returns the statistics since the previous call. */
  public synchronized IntervalStats lap() {
    var told = new IntervalStats(new TreeMap<>(lap.kinds), Duration.ofNanos(lap.longestPause));
    lap = new Page();
    return told;
  }

  private Page pageOf(AuditPhase window) {
    return pages.computeIfAbsent(window, _ -> new Page());
  }

  private static String shortened(String kind) {
    String line = kind.strip().lines().findFirst().orElse("");
    return line.length() <= LONGEST_KIND ? line : line.substring(0, LONGEST_KIND) + "...";
  }

  private static final class Page {

    private final Map<String, Long> kinds = new TreeMap<>();
    private long longestPause;

    void add(String text) {
      boolean full = kinds.size() >= MOST_KINDS && !kinds.containsKey(text);
      kinds.merge(full ? FURTHER : text, 1L, Long::sum);
    }

    void paused(long nanos) {
      longestPause = Math.max(longestPause, nanos);
    }
  }
}
