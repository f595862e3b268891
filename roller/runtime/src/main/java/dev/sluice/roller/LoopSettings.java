package dev.sluice.roller;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Timing settings of the roll loop.
 *
 * @param pause the minimum delay between observations; a slower observation is followed by an
 *     equally long delay, to limit the load on large clusters
 * @param quiet how long to wait after a restart that this roll did not initiate
 * @param until the time after which no batch starts
 */
public record LoopSettings(Duration pause, Duration quiet, Optional<Instant> until) {

  public static final LoopSettings DEFAULT =
      new LoopSettings(Duration.ofSeconds(1), Duration.ofMinutes(2), Optional.empty());

  public LoopSettings withUntil(Optional<Instant> instant) {
    return new LoopSettings(pause, quiet, instant);
  }
}
