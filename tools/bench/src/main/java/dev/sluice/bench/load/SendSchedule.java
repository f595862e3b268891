package dev.sluice.bench.load;

/**
 * The send times of a fixed-rate load, in nanoseconds from the first record.
 *
 * @param recordsPerSecond the rate, which must be positive
 */
public record SendSchedule(double recordsPerSecond) {

  private static final double NANOS_PER_SECOND = 1e9;

  public SendSchedule {
    if (!(recordsPerSecond > 0)) {
      throw new IllegalArgumentException("recordsPerSecond must be positive: " + recordsPerSecond);
    }
  }

  public static long secondsToNanos(int count) {
    return (long) (count * NANOS_PER_SECOND);
  }

  /** Returns the send time of the record with this zero-based index. */
  public long sendTimeNanos(int index) {
    return (long) (index / recordsPerSecond * NANOS_PER_SECOND);
  }

  public int recordsDueBy(long nanos) {
    return nanos < 0 ? 0 : (int) (nanos / NANOS_PER_SECOND * recordsPerSecond) + 1;
  }
}
