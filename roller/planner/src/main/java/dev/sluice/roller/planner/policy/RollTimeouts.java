// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.policy;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The timeouts of a roll. The operator sets these five, and the others follow from them.
 *
 * @param observationTimeout how long one observation may take; positive
 * @param startupTimeout how long a node may take to start before it counts as not running or not
 *     ready
 * @param minReadyTime how long a node must be healthy before it counts as ready
 * @param restartProgressTimeout how long a restarted node may make no progress before the roll
 *     halts; positive
 * @param blockedTimeout how long the roll may be blocked without progress before it halts
 */
public record RollTimeouts(
    Duration observationTimeout,
    Duration startupTimeout,
    Duration minReadyTime,
    Duration restartProgressTimeout,
    Duration blockedTimeout) {
  public static final RollTimeouts DEFAULT =
      new RollTimeouts(
          Duration.ofSeconds(10),
          Duration.ofMinutes(5),
          Duration.ofSeconds(10),
          Duration.ofMinutes(10),
          Duration.ofMinutes(30));

  private static final Duration DEFAULT_REPLICA_LAG_TIME = Duration.ofSeconds(30);
  private static final Duration MIN_EXTERNAL_RESTART_COOLDOWN = Duration.ofSeconds(50);

  /**
   * Creates the timeouts.
   *
   * @throws IllegalArgumentException if {@code observationTimeout} or {@code
   *     restartProgressTimeout} is not positive, or {@code minReadyTime} is negative
   */
  public RollTimeouts {
    if (minReadyTime.isNegative()
        || !observationTimeout.isPositive()
        || !restartProgressTimeout.isPositive()) {
      throw new IllegalArgumentException(
          "observationTimeout (%dms) and restartProgressTimeout (%dms) must be positive, and minReadyTime (%dms) must not be negative"
              .formatted(
                  observationTimeout.toMillis(),
                  restartProgressTimeout.toMillis(),
                  minReadyTime.toMillis()));
    }
  }

  /** Returns the maximum age of an observation that a decision uses. */
  public Duration maxObservationAge() {
    return observationTimeout.multipliedBy(3);
  }

  /** Returns how long a client check may keep failing. The default outlasts a change of leader. */
  public Duration checkTimeout() {
    return observationTimeout.multipliedBy(3);
  }

  /**
   * Returns how long a node may make no progress before a repair that is allowed becomes due. With
   * a longer delay than the timeout, every retry would halt before its repair.
   */
  public Duration repairDelay() {
    return Collections.min(List.of(Duration.ofSeconds(30), restartProgressTimeout));
  }

  /** Returns how long a dynamic config update may take to become visible. */
  public Duration reconfigurationTimeout() {
    return observationTimeout;
  }

  /** Returns how long a restart may have no visible effect before it counts as not started. */
  public Duration actionStartTimeout() {
    return startupTimeout.dividedBy(5);
  }

  /** Returns how long a roll pauses after someone else has restarted a node. Never zero. */
  public Duration externalRestartCooldown() {
    return Collections.max(List.of(MIN_EXTERNAL_RESTART_COOLDOWN, checkTimeout()));
  }

  /**
   * Returns how long it can take until the ISR shows a follower that cannot fetch. Kafka takes up
   * to 1.5 times {@code replica.lag.time.max.ms} to remove a follower that cannot fetch from the
   * ISR (ReplicaManager.maybeShrinkIsr), and the roller gets five more seconds to see that. The
   * default is thus 50 seconds.
   *
   * @param replicaLagTime the broker's {@code replica.lag.time.max.ms}; empty to assume the default
   */
  public Duration isrShrinkTime(Optional<Duration> replicaLagTime) {
    Duration lagTime = replicaLagTime.orElse(DEFAULT_REPLICA_LAG_TIME);
    return lagTime.multipliedBy(3).dividedBy(2).plusSeconds(5);
  }

  /** Returns a copy without a long {@code minReadyTime}, which would delay undoing a bad change. */
  RollTimeouts forRollback() {
    Duration readyTime = Collections.min(List.of(minReadyTime, DEFAULT.minReadyTime));
    return new RollTimeouts(
        observationTimeout, startupTimeout, readyTime, restartProgressTimeout, blockedTimeout);
  }
}
