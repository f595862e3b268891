// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.model;

import java.time.Duration;

/**
 * How long a run measures. The times keep its duration about the same on a slow machine, which gets
 * fewer rounds and so wider intervals.
 *
 * @param roundBytes what one variant produces, and then consumes, in a round of 1,000-byte records
 * @param warmUp the unmeasured load for each JVM
 * @param measurement the measured load for each variant and record size
 * @param rounds the minimum for a figure that has a target; a 95% confidence interval needs six
 * @param shortRounds the number of rounds for figures that have none
 * @param idle the length of one measurement of idle CPU time
 */
public record Schedule(
    int roundBytes,
    Duration warmUp,
    Duration measurement,
    int rounds,
    int shortRounds,
    Duration idle) {

  public static final Schedule FULL =
      new Schedule(
          20_000_000, Duration.ofSeconds(20), Duration.ofSeconds(12), 6, 3, Duration.ofSeconds(5));

  /** Shows only that everything runs. */
  public static final Schedule QUICK =
      new Schedule(2_000_000, Duration.ZERO, Duration.ZERO, 1, 1, Duration.ofMillis(100));
}
