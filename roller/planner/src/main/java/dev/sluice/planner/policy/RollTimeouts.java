package dev.sluice.planner.policy;

import java.time.Duration;

/**
 * The timeouts of a roll.
 *
 * @param maxObservationAge the maximum age of an observation used in a decision
 * @param startupTimeout how long a node may take to start before it counts as not running or not
 *     ready
 * @param recoveryStallTimeout how long log recovery may make no progress before it is reported as
 *     stalled
 * @param minReadyTime how long a node must be healthy before it counts as ready
 * @param restartProgressTimeout how long a restarted node may make no progress before the roll
 *     halts
 * @param actionStartTimeout how long an action may have no visible effect before it counts as not
 *     started
 * @param reconfigurationTimeout how long a dynamic config update may take to become visible
 * @param blockedTimeout how long the roll may be blocked without progress before it halts
 */
public record RollTimeouts(
    Duration maxObservationAge,
    Duration startupTimeout,
    Duration recoveryStallTimeout,
    Duration minReadyTime,
    Duration restartProgressTimeout,
    Duration actionStartTimeout,
    Duration reconfigurationTimeout,
    Duration blockedTimeout) {

  public static final RollTimeouts DEFAULT =
      new RollTimeouts(
          Duration.ofSeconds(30),
          Duration.ofMinutes(5),
          Duration.ofMinutes(10),
          Duration.ofSeconds(10),
          Duration.ofMinutes(10),
          Duration.ofMinutes(1),
          Duration.ofSeconds(5),
          Duration.ofMinutes(30));

  public RollTimeouts {
    if (minReadyTime.isNegative()
        || !maxObservationAge.isPositive()
        || !restartProgressTimeout.isPositive()) {
      throw new IllegalArgumentException(
          "maxObservationAge (%dms) and restartProgressTimeout (%dms) must be positive, and minReadyTime (%dms) must not be negative"
              .formatted(
                  maxObservationAge.toMillis(),
                  restartProgressTimeout.toMillis(),
                  minReadyTime.toMillis()));
    }
  }
}
