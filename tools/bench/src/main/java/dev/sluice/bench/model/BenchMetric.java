package dev.sluice.bench.model;

/** The measured quantities, in table order. */
public enum BenchMetric {
  PRODUCE_CPU("produced: CPU s/GB", 3, Comparison.RATIO),
  CONSUME_CPU("consumed: CPU s/GB", 3, Comparison.RATIO),
  CPU("both: CPU s/GB", 3, Comparison.RATIO),
  PRODUCE_RATE("produced: MB/s", 0, Comparison.NONE),
  CONSUME_RATE("consumed: MB/s", 0, Comparison.NONE),
  RATE("both: MB/s", 0, Comparison.RATIO),
  P50("p50 ms", 2, Comparison.DIFFERENCE),
  P99("p99 ms", 2, Comparison.DIFFERENCE),
  P999("p99.9 ms", 2, Comparison.DIFFERENCE),
  BROKER_AND_CLIENT_CPU("CPU of broker and clients, %", 0, Comparison.NONE),
  FIXED_RATE_CPU("CPU s/GB", 3, Comparison.RATIO),
  STUB_64K_CPU("64 KiB: CPU µs each", 1, Comparison.RATIO),
  STUB_64K_RATE("64 KiB: requests/s", 0, Comparison.RATIO),
  STUB_1K_CPU("1 KiB: CPU µs each", 1, Comparison.RATIO),
  STUB_1K_RATE("1 KiB: requests/s", 0, Comparison.RATIO),
  IDLE_MEMORY_1K("KB for each of 1,000", 1, Comparison.RATIO),
  IDLE_MEMORY_10K("KB for each of about 10,000", 1, Comparison.RATIO),
  RSS("RSS MB", 0, Comparison.NONE),
  STARTUP_ONE_CLUSTER("s until 1 cluster serves", 2, Comparison.NONE),
  STARTUP_MANY_CLUSTERS("s until 500 clusters serve", 2, Comparison.NONE),
  STATUS("s for `sluice status`", 2, Comparison.NONE),
  RELOAD("ms to change one of 500", 1, Comparison.NONE),
  DRAIN("s to drain about 10,000 connections", 2, Comparison.NONE),
  DRAIN_OVERHEAD("ms of it after the last answer", 0, Comparison.NONE);

  /** The method of comparing two variants within a round. */
  public enum Comparison {
    NONE,
    RATIO,
    DIFFERENCE
  }

  private final String title;
  private final int decimals;
  private final Comparison comparison;

  BenchMetric(String title, int decimals, Comparison comparison) {
    this.title = title;
    this.decimals = decimals;
    this.comparison = comparison;
  }

  public String title() {
    return title;
  }

  public int decimals() {
    return decimals;
  }

  public Comparison comparison() {
    return comparison;
  }
}
