package dev.sluice.planner.snapshot;

import java.time.Instant;
import java.util.Objects;
import java.util.function.Function;

/**
 * An observed value, or the reason why it is missing. Observations fail independently, so an
 * unresponsive node affects only its own values.
 *
 * @param <T> the type of the value
 */
public sealed interface Observed<T> {

  /**
   * A successful observation.
   *
   * @param takenAt when the observation started
   */
  record Known<T>(T value, Instant takenAt) implements Observed<T> {
    public Known {
      Objects.requireNonNull(value, "value");
      Objects.requireNonNull(takenAt, "takenAt");
    }
  }

  /**
   * An observation that failed or was not attempted. It implies neither health nor failure.
   *
   * @param why a clause that can follow a colon
   */
  record Missing<T>(String why) implements Observed<T> {
    public Missing {
      if (why.isBlank()) {
        throw new IllegalArgumentException(
            "expected a reason why the fact is missing, found none; say who did not answer");
      }
    }
  }

  static <T> Observed<T> known(T value, Instant takenAt) {
    return new Known<>(value, takenAt);
  }

  static <T> Observed<T> missing(String why) {
    return new Missing<>(why);
  }

  /** Returns this observation, or a missing one if it was made before the cutoff. */
  default Observed<T> notBefore(Instant oldest) {
    return switch (this) {
      case Known<T>(_, Instant takenAt) when takenAt.isBefore(oldest) ->
          new Missing<>("the reading of " + takenAt + " is too old to decide on");
      case Known<T> known -> known;
      case Missing<T> missing -> missing;
    };
  }

  /** Transforms the value if it is known. */
  default <U> Observed<U> map(Function<T, U> part) {
    return switch (this) {
      case Known<T>(T value, Instant takenAt) -> new Known<>(part.apply(value), takenAt);
      case Missing<T>(String why) -> new Missing<>(why);
    };
  }
}
