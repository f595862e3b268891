// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

/**
 * The result of a log recovery probe.
 *
 * @param recovering whether the node is in log recovery after an unclean shutdown
 * @param remainingLogs the number of logs left to recover
 * @param remainingSegments the number of segments left to recover
 */
public record LogRecoveryStatus(boolean recovering, int remainingLogs, int remainingSegments) {

  /** The node is known not to be in log recovery. */
  public static final LogRecoveryStatus NOT_RECOVERING = new LogRecoveryStatus(false, 0, 0);

  /**
   * Creates a status.
   *
   * @throws IllegalArgumentException if a count is negative
   */
  public LogRecoveryStatus {
    if (remainingLogs < 0 || remainingSegments < 0) {
      throw new IllegalArgumentException(
          "Log recovery counts must not be negative: "
              + remainingLogs
              + " logs, "
              + remainingSegments
              + " segments");
    }
  }
}
