// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.model;

import java.util.Locale;

/** What the proxies are measured under. */
public enum Workload {
  WARM_UP("warm-up"),
  RECORDS_1000("1,000-byte records"),
  RECORDS_100("100-byte records"),
  OLD_FETCH("Fetch version 11"),
  PARTITIONS_1000("1,000 partitions"),
  OLD_FETCH_PARTITIONS_1000("Fetch version 11, 1,000 partitions"),
  LARGE_RESPONSES("48 MB responses"),
  RELOADS("reloads under Java clients"),
  GROWTH("idle virtual clusters");

  private final String title;

  Workload(String title) {
    this.title = title;
  }

  public String title() {
    return title;
  }

  /** Returns the name in the data file and in topic names. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
