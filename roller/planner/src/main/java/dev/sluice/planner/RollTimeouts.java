package dev.sluice.planner;

import java.time.Duration;

/**
 * The timeouts of a roll.
 *
 * @param readingAgeMax the maximum age of an observation used in a decision
 * @param startGrace how long a node may take to start before it counts as not running or not ready
 * @param recoveryStallMax how long log recovery may make no progress before it is reported as
 *     stalled
 * @param steadyHold how long a node must be healthy before it counts as ready
 * @param returnBudget how long a restarted node may make no progress before the roll halts
 * @param actionGrace how long an action may have no visible effect before it counts as not started
 * @param changeSettles how long a dynamic config update may take to become visible
 * @param holdMax how long the roll may be blocked without progress before it halts
 */
public record RollTimeouts(
    Duration readingAgeMax,
    Duration startGrace,
    Duration recoveryStallMax,
    Duration steadyHold,
    Duration returnBudget,
    Duration actionGrace,
    Duration changeSettles,
    Duration holdMax) {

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
    if (steadyHold.isNegative() || !readingAgeMax.isPositive() || !returnBudget.isPositive()) {
      throw new IllegalArgumentException(
          "expected a positive readingAgeMax and returnBudget and a steadyHold of at least 0, found "
              + readingAgeMax
              + ", "
              + returnBudget
              + ", "
              + steadyHold);
    }
  }
}
