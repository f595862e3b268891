// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import java.util.SortedMap;
import java.util.TreeMap;

/** Tracks the resources held by each generation of a simulated cluster. */
final class ResourceTracker {

  static final int RESOURCES_PER_GENERATION = 3;

  /** The resources of one generation, acquired one at a time. */
  static final class Allocation {
    private final int attempt;
    private int acquired;
    private boolean released;

    private Allocation(int attempt) {
      this.attempt = attempt;
    }

    int attempt() {
      return attempt;
    }

    void acquire() {
      acquired++;
    }

    boolean isComplete() {
      return acquired == RESOURCES_PER_GENERATION;
    }

    boolean isReleased() {
      return released;
    }
  }

  private final SortedMap<Integer, Allocation> allocations = new TreeMap<>();

  Allocation allocate(int generation, int attempt) {
    LifecycleInvariant.RELEASED_ONCE.require(
        !allocations.containsKey(generation),
        () -> "generation " + generation + " was allocated twice");
    var allocation = new Allocation(attempt);
    allocations.put(generation, allocation);
    return allocation;
  }

  void release(int generation) {
    var allocation = allocations.remove(generation);
    if (allocation == null) {
      throw LifecycleInvariant.RELEASED_ONCE.violation(
          "generation " + generation + " is released, but not held");
    }
    allocation.released = true;
  }

  void releaseAll() {
    allocations.values().forEach(allocation -> allocation.released = true);
    allocations.clear();
  }

  boolean isComplete(int generation) {
    var allocation = allocations.get(generation);
    return allocation != null && allocation.isComplete();
  }

  boolean isEmpty() {
    return allocations.isEmpty();
  }

  int count() {
    return allocations.size();
  }

  @Override
  public String toString() {
    return allocations.keySet().toString();
  }
}
