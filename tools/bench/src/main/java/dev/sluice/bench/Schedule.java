package dev.sluice.bench;

/**
 * The send times of a fixed-rate load, in nanoseconds from the first record.
 *
 * @param perSecond the rate, which must be positive
 */
record Schedule(double perSecond) {

  private static final double NANOS = 1e9;

  Schedule {
    if (!(perSecond > 0)) {
      throw new IllegalArgumentException("Expected some records in a second, found " + perSecond);
    }
  }

  static long seconds(int count) {
    return (long) (count * NANOS);
  }

  /** Returns the send time of the record with this zero-based index. */
  long dueAt(int place) {
    return (long) (place / perSecond * NANOS);
  }

  int dueBy(long nanos) {
    return nanos < 0 ? 0 : (int) (nanos / NANOS * perSecond) + 1;
  }
}
