package dev.sluice.simulation;

import java.time.Duration;
import java.time.Instant;
import java.util.PriorityQueue;

/**
 * A simulated clock that jumps from one scheduled task to the next. Tasks due at the same time run
 * in submission order.
 */
public final class VirtualTime {

  /** Detects simulations that schedule tasks without bound. */
  public static final int MAX_WAITING = 100_000;

  private record Due(Instant at, long order, Runnable what) implements Comparable<Due> {
    @Override
    public int compareTo(Due other) {
      int byTime = at.compareTo(other.at);
      return byTime != 0 ? byTime : Long.compare(order, other.order);
    }
  }

  private final PriorityQueue<Due> waiting = new PriorityQueue<>();
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private long asked;

  public Instant now() {
    return now;
  }

  /** Schedules a task. If the time has passed, it runs after the tasks that are already due. */
  public void at(Instant when, Runnable what) {
    if (waiting.size() == MAX_WAITING) {
      throw new IllegalStateException(
          "expected at most " + MAX_WAITING + " things to wait; the world floods itself");
    }
    waiting.add(new Due(when.isBefore(now) ? now : when, asked++, what));
  }

  public void after(Duration delay, Runnable what) {
    at(now.plus(delay), what);
  }

  /** Runs all tasks due by {@code end}, then advances the clock to it. */
  public void runUntil(Instant end) {
    while (runNext(end)) {
      // Tasks may schedule further tasks.
    }
    now = end;
  }

  /** Runs the next task due by {@code end} and returns whether there was one. */
  public boolean runNext(Instant end) {
    var next = waiting.peek();
    if (next == null || next.at().isAfter(end)) {
      return false;
    }
    waiting.remove();
    now = next.at();
    next.what().run();
    return true;
  }
}
