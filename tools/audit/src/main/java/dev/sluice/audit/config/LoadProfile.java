// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.config;

/**
 * The load of each producer. Keep it low enough that results are not caused by an overloaded
 * machine.
 *
 * @param recordsPerSecond the rate of each producer
 * @param valueBytes the size of each record value
 */
public record LoadProfile(int recordsPerSecond, int valueBytes) {

  public static final LoadProfile DEFAULT = new LoadProfile(200, 200);

  private static final int MAX_RECORDS_PER_SECOND = 100_000;
  private static final int MAX_VALUE_BYTES = 1_000_000;

  private static final int INITIAL_RATE_DIVISOR = 10;

  public LoadProfile {
    if (recordsPerSecond < 1 || recordsPerSecond > MAX_RECORDS_PER_SECOND) {
      throw new IllegalArgumentException(
          "The rate must be between 1 and %d records per second, but is %d"
              .formatted(MAX_RECORDS_PER_SECOND, recordsPerSecond));
    }
    if (valueBytes < 1 || valueBytes > MAX_VALUE_BYTES) {
      throw new IllegalArgumentException(
          "The record size must be between 1 and %d bytes, but is %d"
              .formatted(MAX_VALUE_BYTES, valueBytes));
    }
  }

  /** Returns the rate at which the warm-up starts, a tenth of the full rate. */
  public int initialRate() {
    return initialRate(recordsPerSecond);
  }

  public static int initialRate(int fullRate) {
    return Math.max(1, fullRate / INITIAL_RATE_DIVISOR);
  }
}
