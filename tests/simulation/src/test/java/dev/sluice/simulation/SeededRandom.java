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
  public double next() {
    return random.nextDouble();
  }

  /** Returns true with probability {@code 1/n}. */
  public boolean onceIn(int times) {
    return random.nextInt(times) == 0;
  }

  /** Returns a value from {@code min} to {@code max}, inclusive. */
  public int between(int least, int most) {
    return random.nextInt(least, most + 1);
  }

  /** Returns a duration from {@code min} to {@code max} milliseconds, inclusive. */
  public Duration millis(int least, int most) {
    return Duration.ofMillis(between(least, most));
  }

  /** Returns a random element of a non-empty list. */
  public <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
