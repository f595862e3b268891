package dev.sluice.simulation.lifecycle;

import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Counts a simulated cluster's connections by generation. Some get stuck and must be force-closed.
 */
final class SimConnections {

  private static final int MOST_AT_ONCE = 4;
  private static final int ONE_STUCK_IN = 12;

  private final VirtualTime time;
  private final SeededRandom chance;
  private final SortedMap<Integer, Integer> byGeneration = new TreeMap<>();

  SimConnections(VirtualTime time, SeededRandom chance) {
    this.time = time;
    this.chance = chance;
  }

  int of(int generation) {
    return byGeneration.getOrDefault(generation, 0);
  }

  int total() {
    return byGeneration.values().stream().mapToInt(Integer::intValue).sum();
  }

  /** Admits a random number of queued clients. */
  void admit(int generation) {
    int clients = chance.between(0, MOST_AT_ONCE);
    if (clients > 0) {
      byGeneration.merge(generation, clients, Integer::sum);
    }
  }

  /** Moves connections to another generation one at a time. */
  void move(int from, int to, Runnable whenNoneIsLeft) {
    leave(
        () -> of(from),
        () -> {
          close(from);
          byGeneration.merge(to, 1, Integer::sum);
        },
        whenNoneIsLeft);
  }

  /** Closes the connections of all generations one at a time. */
  void quiesce(Runnable whenNoneIsLeft) {
    leave(this::total, () -> close(byGeneration.firstKey()), whenNoneIsLeft);
  }

  /** Closes the connections of this and all earlier generations. */
  void cut(int generation) {
    byGeneration.headMap(generation + 1).clear();
  }

  private interface Count {
    int left();
  }

  private void leave(Count count, Runnable leaveOne, Runnable whenNoneIsLeft) {
    boolean stuck = count.left() > 0 && chance.onceIn(ONE_STUCK_IN);
    if (!stuck) {
      time.after(chance.millis(0, 300), () -> next(count, leaveOne, whenNoneIsLeft));
    }
  }

  private void next(Count count, Runnable leaveOne, Runnable whenNoneIsLeft) {
    if (count.left() == 0) {
      whenNoneIsLeft.run();
      return;
    }
    leaveOne.run();
    leave(count, leaveOne, whenNoneIsLeft);
  }

  private void close(int generation) {
    byGeneration.computeIfPresent(generation, (_, open) -> open == 1 ? null : open - 1);
  }

  @Override
  public String toString() {
    return "connections " + byGeneration;
  }
}
