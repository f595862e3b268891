// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation;

import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** A deterministic source of randomness for simulations. */
public final class SeededRandom {

  private final SplittableRandom random;

  public SeededRandom(long seed) {
    random = new SplittableRandom(seed);
  }

  /** Returns a value in [0, 1). */
  public double nextDouble() {
    return random.nextDouble();
  }

  /** Returns true with probability {@code 1/n}. */
  public boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  /** Returns a value from {@code min} to {@code max}, inclusive. */
  public int between(int min, int max) {
    return random.nextInt(min, max + 1);
  }

  /** Returns a duration from {@code min} to {@code max} milliseconds, inclusive. */
  public Duration durationMs(int min, int max) {
    return Duration.ofMillis(between(min, max));
  }

  /** Returns a random element of a non-empty list. */
  public <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
