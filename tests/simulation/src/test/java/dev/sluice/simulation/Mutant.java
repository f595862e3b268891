// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;

/**
 * A deliberately faulty implementation that a simulation must detect.
 *
 * @param caughtBy the invariants whose violation counts as detection
 * @param logic the faulty implementation, or a supplier of it if it has state
 */
public record Mutant<T>(String name, Set<? extends Enum<?>> caughtBy, T logic) {

  public Mutant(String name, Enum<?> caughtBy, T logic) {
    this(name, Set.of(caughtBy), logic);
  }

  /** Asserts that every invariant is expected to catch at least one of the mutants. */
  public static void assertCovered(
      Set<? extends Enum<?>> invariants, List<? extends Mutant<?>> mutants) {
    var covered = new HashSet<Enum<?>>();
    mutants.forEach(mutant -> covered.addAll(mutant.caughtBy()));
    assertThat(covered).containsAll(invariants);
  }

  /** Asserts that some seed below {@code seedCount} violates an expected invariant. */
  public void assertDetected(long seedCount, LongConsumer simulation) {
    assertThat(
            LongStream.range(0, seedCount).filter(seed -> isDetected(seed, simulation)).findFirst())
        .as("seed for which mutant '%s' violates %s", name, caughtBy)
        .isPresent();
  }

  private boolean isDetected(long seed, LongConsumer simulation) {
    try {
      simulation.accept(seed);
      return false;
    } catch (InvariantViolation violation) {
      return caughtBy.stream().map(Enum::name).anyMatch(violation.invariant()::equals);
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
