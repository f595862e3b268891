package dev.sluice.bench.load;

import java.util.Arrays;

/** Computes exact latency quantiles from all samples. */
public final class Latencies {

  private static final double NANOS_PER_MILLI = 1e6;

  private final long[] sorted;

  private Latencies(long[] sorted) {
    this.sorted = sorted;
  }

  /** Takes ownership of a non-empty array and sorts it in place. */
  public static Latencies of(long[] nanos) {
    if (nanos.length == 0) {
      throw new IllegalArgumentException("At least one latency sample is required");
    }
    Arrays.sort(nanos);
    return new Latencies(nanos);
  }

  /** Returns the nearest-rank quantile. */
  public double quantileMs(double quantile) {
    int rank = (int) Math.ceil(quantile * sorted.length);
    return sorted[Math.clamp(rank - 1, 0, sorted.length - 1)] / NANOS_PER_MILLI;
  }
}
