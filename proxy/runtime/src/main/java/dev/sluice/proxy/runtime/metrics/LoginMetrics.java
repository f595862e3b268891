// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;

/** Publishes the number of a virtual cluster's login problems. Use only on the control thread. */
public final class LoginMetrics {

  private final String virtualCluster;
  private final GaugeSet problems;

  public LoginMetrics(MeterRegistry registry, String virtualCluster) {
    this.virtualCluster = virtualCluster;
    this.problems = new GaugeSet(registry, ProxyMetricDefinitions.LOGIN_PROBLEMS);
  }

  public void update(long count) {
    problems.update(Map.of(List.of(virtualCluster), count));
  }

  /** Removes the series, because the virtual cluster is not serving. */
  public void remove() {
    problems.update(Map.of());
  }
}
