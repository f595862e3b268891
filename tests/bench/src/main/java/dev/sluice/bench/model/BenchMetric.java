// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.model;

import java.util.Locale;

/** The measured quantities, in table order. A GB is 10^9 bytes of record values. */
public enum BenchMetric {
  PRODUCE_CPU("Produce CPU (s/GB)", 2),
  CONSUME_CPU("Consume CPU (s/GB)", 2),
  /** This and the next two are for a GB that is produced and then consumed. */
  CPU("Both (s/GB)", 2),
  SYSTEM_CALLS("System calls per GB", 0),
  ALLOCATED("Heap allocated (MB/GB)", 1),
  PEAK_BUFFERS("Peak buffers (MB)", 1),
  PEAK_RSS("Peak resident (MB)", 0),
  HELD("Held per stalled consumer (kB)", 0),
  RSS("Resident (MB)", 0),
  IDLE_CPU("Idle CPU (% of a core)", 1),
  STARTUP("Startup (s)", 1),
  RELOAD("Reload of one (ms)", 0),
  PAUSE("Longest delivery of a record (ms)", 1);

  private final String title;
  private final int decimals;

  BenchMetric(String title, int decimals) {
    this.title = title;
    this.decimals = decimals;
  }

  public String title() {
    return title;
  }

  public String format(double value) {
    return String.format(Locale.ROOT, "%,." + decimals + "f", value);
  }
}
