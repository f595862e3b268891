// SPDX-License-Identifier: Apache-2.0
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
  public static final int MAX_PENDING_TASKS = 100_000;

  private record ScheduledTask(Instant at, long sequence, Runnable task)
      implements Comparable<ScheduledTask> {
    @Override
    public int compareTo(ScheduledTask other) {
      int byTime = at.compareTo(other.at);
      return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
    }
  }

  private final PriorityQueue<ScheduledTask> queue = new PriorityQueue<>();
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private long nextSequence;

  public Instant now() {
    return now;
  }

  /** Schedules a task. If the time has passed, it runs after the tasks that are already due. */
  public void scheduleAt(Instant time, Runnable task) {
    if (queue.size() == MAX_PENDING_TASKS) {
      throw new IllegalStateException(
          "The simulation exceeded " + MAX_PENDING_TASKS + " pending tasks");
    }
    queue.add(new ScheduledTask(time.isBefore(now) ? now : time, nextSequence++, task));
  }

  public void schedule(Duration delay, Runnable task) {
    scheduleAt(now.plus(delay), task);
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
    var next = queue.peek();
    if (next == null || next.at().isAfter(end)) {
      return false;
    }
    queue.remove();
    now = next.at();
    next.task().run();
    return true;
  }
}
