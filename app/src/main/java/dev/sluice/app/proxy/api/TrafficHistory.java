// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.proxy.runtime.metrics.TrafficTotals;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the last 15 minutes of traffic, in less than 20 KB per virtual cluster.
 *
 * <p>Thread-safe.
 */
final class TrafficHistory {
  static final Duration INTERVAL = Duration.ofSeconds(5);
  static final int MAX_POINTS = 180;
  static final int OVERVIEW_POINTS = 30;

  /** The traffic of every virtual cluster during the interval that ended at the timestamp. */
  private record Sample(long timestampMs, Map<String, TrafficPoint> points) {}

  private final Deque<Sample> samples = new ArrayDeque<>();
  private SequencedMap<String, TrafficTotals> previousTotals = new LinkedHashMap<>();
  private long previousNanos;

  /**
   * Adds a point for each virtual cluster, and forgets those that are missing.
   *
   * @param nowMs the wall-clock time, which labels the point
   * @param nowNanos the monotonic time, from which rates are computed
   */
  synchronized void record(SequencedMap<String, TrafficTotals> totals, long nowMs, long nowNanos) {
    // Keeps the timestamps ascending if the clock was set back.
    samples.removeIf(sample -> sample.timestampMs() >= nowMs);
    for (var name : previousTotals.keySet()) {
      if (!totals.containsKey(name)) {
        samples.forEach(sample -> sample.points().remove(name));
      }
    }
    var points = new HashMap<String, TrafficPoint>();
    totals.forEach(
        (name, current) -> {
          var previous = previousTotals.get(name);
          points.put(
              name,
              previous == null
                  ? TrafficPoint.first(current)
                  : TrafficPoint.between(previous, current, nowNanos - previousNanos));
        });
    samples.addLast(new Sample(nowMs, points));
    if (samples.size() > MAX_POINTS) {
      samples.removeFirst();
    }
    previousTotals = totals;
    previousNanos = nowNanos;
  }

  /** Returns all points of a virtual cluster. They have no data if it was added very recently. */
  synchronized TrafficJson cluster(String name) {
    return new TrafficJson(INTERVAL.toMillis(), timestamps(samples), series(name, samples));
  }

  /** Returns the most recent points of all virtual clusters. */
  synchronized TrafficJson.Overview overview() {
    var recent = samples.stream().skip(Math.max(0, samples.size() - OVERVIEW_POINTS)).toList();
    var series = previousTotals.keySet().stream().map(name -> series(name, recent)).toList();
    return new TrafficJson.Overview(INTERVAL.toMillis(), timestamps(recent), series);
  }

  private static List<Long> timestamps(Collection<Sample> samples) {
    return samples.stream().map(Sample::timestampMs).toList();
  }

  private static TrafficJson.Series series(String name, Collection<Sample> samples) {
    var points =
        samples.stream()
            .map(sample -> sample.points().getOrDefault(name, TrafficPoint.NONE))
            .toList();
    return new TrafficJson.Series(
        name,
        values(points, TrafficPoint::requestBytesPerSecond),
        values(points, TrafficPoint::responseBytesPerSecond),
        values(points, TrafficPoint::requestsPerSecond),
        values(points, TrafficPoint::latencyP99Ms),
        values(points, TrafficPoint::connections));
  }

  private static List<@Nullable Number> values(
      List<TrafficPoint> points, ToDoubleFunction<TrafficPoint> field) {
    List<@Nullable Number> values = new ArrayList<>(points.size());
    points.forEach(point -> values.add(round(field.applyAsDouble(point))));
    return values;
  }

  /** Keeps responses small: only values below 100 have decimals. */
  private static @Nullable Number round(double value) {
    if (Double.isNaN(value)) {
      return null;
    }
    if (value >= 100 || value == Math.rint(value)) {
      return Math.round(value);
    }
    return Math.round(value * 100) / 100.0;
  }
}
