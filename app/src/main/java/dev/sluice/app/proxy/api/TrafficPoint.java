// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.proxy.runtime.metrics.TrafficTotals;

/** The traffic of a virtual cluster during one interval. NaN means that there is no data. */
record TrafficPoint(
    double requestBytesPerSecond,
    double responseBytesPerSecond,
    double requestsPerSecond,
    double latencyP99Ms,
    double connections) {

  static final TrafficPoint NONE =
      new TrafficPoint(Double.NaN, Double.NaN, Double.NaN, Double.NaN, Double.NaN);

  /** Returns the point of a reading that has no predecessor, and therefore no rates. */
  static TrafficPoint first(TrafficTotals totals) {
    return new TrafficPoint(Double.NaN, Double.NaN, Double.NaN, Double.NaN, totals.connections());
  }

  /** Returns the traffic between two readings. There are no rates if the counters were reset. */
  static TrafficPoint between(TrafficTotals before, TrafficTotals after, long elapsedNanos) {
    long requestBytes = after.requestBytes() - before.requestBytes();
    long responseBytes = after.responseBytes() - before.responseBytes();
    long requests = after.requests() - before.requests();
    if (elapsedNanos <= 0 || requestBytes < 0 || responseBytes < 0 || requests < 0) {
      return first(after);
    }
    double seconds = elapsedNanos / 1e9;
    return new TrafficPoint(
        requestBytes / seconds,
        responseBytes / seconds,
        requests / seconds,
        latencyP99Ms(before, after),
        after.connections());
  }

  /**
   * Interpolates within a bucket, as Prometheus' {@code histogram_quantile} does, but never exceeds
   * the highest latency that was observed.
   */
  private static double latencyP99Ms(TrafficTotals before, TrafficTotals after) {
    var buckets = TrafficTotals.LATENCY_BUCKETS;
    long responses = after.latencyCounts().getLast() - before.latencyCounts().getLast();
    if (responses <= 0) {
      return Double.NaN;
    }
    double rank = 0.99 * responses;
    double lowerMs = 0;
    long lowerCount = 0;
    for (int i = 0; i < buckets.size(); i++) {
      double upperMs = buckets.get(i).toNanos() / 1e6;
      long count = after.latencyCounts().get(i) - before.latencyCounts().get(i);
      if (count >= rank) {
        double estimateMs =
            lowerMs + (upperMs - lowerMs) * (rank - lowerCount) / (count - lowerCount);
        return Math.min(estimateMs, after.recentMaxLatencyMs());
      }
      lowerMs = upperMs;
      lowerCount = count;
    }
    return after.recentMaxLatencyMs();
  }
}
