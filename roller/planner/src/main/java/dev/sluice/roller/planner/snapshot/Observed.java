// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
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
   * @param observedAt when the observation started
   */
  record Known<T>(T value, Instant observedAt) implements Observed<T> {
    public Known {
      Objects.requireNonNull(value, "value");
      Objects.requireNonNull(observedAt, "observedAt");
    }
  }

  /**
   * An observation that failed or was not attempted. It implies neither health nor failure.
   *
   * @param reason a clause that can follow a colon
   */
  record Missing<T>(String reason) implements Observed<T> {
    /**
     * Creates a missing observation.
     *
     * @throws IllegalArgumentException if the reason is blank
     */
    public Missing {
      if (reason.isBlank()) {
        throw new IllegalArgumentException("A missing observation requires a reason");
      }
    }
  }

  static <T> Observed<T> known(T value, Instant observedAt) {
    return new Known<>(value, observedAt);
  }

  static <T> Observed<T> missing(String reason) {
    return new Missing<>(reason);
  }

  /** Returns this observation, or a missing one if it was made before the cutoff. */
  default Observed<T> expireBefore(Instant cutoff) {
    return switch (this) {
      case Known<T>(_, Instant observedAt) when observedAt.isBefore(cutoff) ->
          new Missing<>(
              "the status that Sluice read at %s is too old to rely on; if this persists, check whether Kafka or the platform responds slowly"
                  .formatted(observedAt.truncatedTo(ChronoUnit.SECONDS)));
      case Known<T> known -> known;
      case Missing<T> missing -> missing;
    };
  }

  /** Transforms the value if it is known. */
  default <U> Observed<U> map(Function<T, U> mapper) {
    return switch (this) {
      case Known<T>(T value, Instant observedAt) -> new Known<>(mapper.apply(value), observedAt);
      case Missing<T>(String reason) -> new Missing<>(reason);
    };
  }

  /** Returns the value if it is known. */
  default Optional<T> toOptional() {
    return this instanceof Known<T>(T value, _) ? Optional.of(value) : Optional.empty();
  }
}
