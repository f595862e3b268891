// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.metrics;

import java.time.Duration;
import java.util.List;

/**
 * A reading of a virtual cluster's traffic meters. The counters start at zero when the virtual
 * cluster is added to the proxy, and continue across reloads, drains and restarts.
 *
 * <p>The latencies omit Fetch, ShareFetch, JoinGroup and SyncGroup, which a broker delays by
 * design.
 *
 * @param requestBytes the bytes received from clients
 * @param responseBytes the bytes sent to clients
 * @param requests the requests received from clients
 * @param latencyCounts for each of {@link #LATENCY_BUCKETS}, the number of responses that took at
 *     most that long, followed by the number of all responses
 * @param recentMaxLatencyMs the highest latency of the last few minutes
 * @param connections the number of open client connections
 */
public record TrafficTotals(
    long requestBytes,
    long responseBytes,
    long requests,
    List<Long> latencyCounts,
    double recentMaxLatencyMs,
    int connections) {

  /** The upper bounds of the latency histogram's buckets, in ascending order. */
  public static final List<Duration> LATENCY_BUCKETS =
      List.of(
          Duration.ofNanos(500_000),
          Duration.ofMillis(1),
          Duration.ofMillis(2),
          Duration.ofMillis(5),
          Duration.ofMillis(10),
          Duration.ofMillis(25),
          Duration.ofMillis(50),
          Duration.ofMillis(100),
          Duration.ofMillis(250),
          Duration.ofMillis(500),
          Duration.ofSeconds(1),
          Duration.ofMillis(2_500),
          Duration.ofSeconds(5),
          Duration.ofSeconds(10),
          Duration.ofSeconds(30));

  public TrafficTotals {
    latencyCounts = List.copyOf(latencyCounts);
  }
}
