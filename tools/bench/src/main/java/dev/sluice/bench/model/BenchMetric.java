package dev.sluice.bench.model;

/** The measured quantities, in table order. */
public enum BenchMetric {
  PRODUCE_CPU("produce CPU s/GB", 3, Comparison.RATIO),
  CONSUME_CPU("consume CPU s/GB", 3, Comparison.RATIO),
  CPU("combined CPU s/GB", 3, Comparison.RATIO),
  PRODUCE_RATE("produce MB/s", 0, Comparison.NONE),
  CONSUME_RATE("consume MB/s", 0, Comparison.RATIO),
  RATE("combined MB/s", 0, Comparison.RATIO),
  P50("p50 ms", 2, Comparison.DIFFERENCE),
  P99("p99 ms", 2, Comparison.DIFFERENCE),
  P999("p99.9 ms", 2, Comparison.DIFFERENCE),
  BROKER_AND_CLIENT_CPU("broker and client CPU %", 0, Comparison.NONE),
  FIXED_RATE_CPU("CPU s/GB", 3, Comparison.RATIO),
  STUB_64K_CPU("64 KiB: CPU µs/request", 1, Comparison.RATIO),
  STUB_64K_RATE("64 KiB: requests/s", 0, Comparison.RATIO),
  STUB_1K_CPU("1 KiB: CPU µs/request", 1, Comparison.RATIO),
  STUB_1K_RATE("1 KiB: requests/s", 0, Comparison.RATIO),
  IDLE_MEMORY_1K("KB/connection at 1,000", 1, Comparison.RATIO),
  IDLE_MEMORY_10K("KB/connection at about 10,000", 1, Comparison.RATIO),
  METADATA_CPU("CPU ms/response", 2, Comparison.RATIO),
  METADATA_TIME("ms/response", 2, Comparison.NONE),
  HANDSHAKE_TIME("time until all are served (s)", 2, Comparison.RATIO),
  HANDSHAKE_CPU("CPU (s)", 2, Comparison.RATIO),
  HANDSHAKE_FAILURES("failed clients", 0, Comparison.NONE),
  TIME_UNTIL_READY("startup, not included (s)", 2, Comparison.NONE),
  RSS("RSS MB", 0, Comparison.RATIO),
  FIRST_PAGE("first request (ms)", 0, Comparison.NONE),
  LAST_PAGE("last page (ms)", 0, Comparison.NONE),
  SORTED_PAGE("page sorted by address (ms)", 0, Comparison.NONE),
  SEARCHED_PAGE("searched and sorted page (ms)", 0, Comparison.NONE),
  DASHBOARD_CPU_RATIO("combined CPU s/GB with the dashboard, × without", 2, Comparison.NONE),
  LOADED_CPU("CPU under load (ms/s)", 0, Comparison.NONE),
  DASHBOARD_CPU("added outside the event loop (ms/s)", 1, Comparison.NONE),
  DASHBOARD_CPU_SHARE("added outside the event loop, % of CPU under load", 1, Comparison.NONE),
  STARTUP_ONE_CLUSTER("startup with 1 virtual cluster (s)", 2, Comparison.NONE),
  STARTUP_MANY_CLUSTERS("startup with 500 virtual clusters (s)", 2, Comparison.NONE),
  STATUS("`sluice status` (s)", 2, Comparison.NONE),
  RELOAD("reload of 1 of 500 virtual clusters (ms)", 1, Comparison.NONE),
  DRAIN("drain of about 10,000 connections (s)", 2, Comparison.NONE),
  DRAIN_OVERHEAD("drain time after the last response (ms)", 0, Comparison.NONE);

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
