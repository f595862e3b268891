// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Counts a simulated cluster's connections by generation. Some get stuck and must be force-closed.
 */
final class SimConnections {

  private static final int MAX_ADMITTED = 4;
  private static final int STUCK_ODDS = 12;

  private final VirtualTime time;
  private final SeededRandom random;
  private final SortedMap<Integer, Integer> byGeneration = new TreeMap<>();

  SimConnections(VirtualTime time, SeededRandom random) {
    this.time = time;
    this.random = random;
  }

  int count(int generation) {
    return byGeneration.getOrDefault(generation, 0);
  }

  int total() {
    return byGeneration.values().stream().mapToInt(Integer::intValue).sum();
  }

  /** Admits a random number of queued clients. */
  void admit(int generation) {
    int clients = random.between(0, MAX_ADMITTED);
    if (clients > 0) {
      byGeneration.merge(generation, clients, Integer::sum);
    }
  }

  /** Moves connections to another generation one at a time. */
  void move(int from, int to, Runnable onDrained) {
    scheduleNext(
        () -> count(from),
        () -> {
          close(from);
          byGeneration.merge(to, 1, Integer::sum);
        },
        onDrained);
  }

  /** Closes the connections of all generations one at a time. */
  void quiesce(Runnable onDrained) {
    scheduleNext(this::total, () -> close(byGeneration.firstKey()), onDrained);
  }

  /** Closes the connections of this and all earlier generations. */
  void forceClose(int generation) {
    byGeneration.headMap(generation + 1).clear();
  }

  private interface Counter {
    int remaining();
  }

  private void scheduleNext(Counter counter, Runnable drainOne, Runnable onDrained) {
    boolean stuck = counter.remaining() > 0 && random.oneIn(STUCK_ODDS);
    if (!stuck) {
      time.schedule(random.durationMs(0, 300), () -> drainNext(counter, drainOne, onDrained));
    }
  }

  private void drainNext(Counter counter, Runnable drainOne, Runnable onDrained) {
    if (counter.remaining() == 0) {
      onDrained.run();
      return;
    }
    drainOne.run();
    scheduleNext(counter, drainOne, onDrained);
  }

  private void close(int generation) {
    byGeneration.computeIfPresent(generation, (_, open) -> open == 1 ? null : open - 1);
  }

  @Override
  public String toString() {
    return "connections " + byGeneration;
  }
}
