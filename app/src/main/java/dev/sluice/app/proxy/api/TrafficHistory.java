package dev.sluice.app.proxy.api;

import dev.sluice.proxy.metrics.TrafficTotals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the last 15 minutes of traffic in ring buffers of about 4 KB per virtual cluster.
 *
 * <p>Thread-safe.
 */
final class TrafficHistory {
  static final Duration INTERVAL = Duration.ofSeconds(5);
  static final int MAX_POINTS = 180;
  static final int OVERVIEW_POINTS = 30;

  /** The points of one virtual cluster, at the same positions as their timestamps. */
  private static final class Buffers {
    final float[] requestBytes = emptyBuffer();
    final float[] responseBytes = emptyBuffer();
    final float[] requests = emptyBuffer();
    final float[] latency = emptyBuffer();
    final float[] connections = emptyBuffer();
    private @Nullable TrafficTotals previous;

    void record(int slot, TrafficTotals totals, long elapsedNanos) {
      var point =
          previous == null
              ? TrafficPoint.first(totals)
              : TrafficPoint.between(previous, totals, elapsedNanos);
      previous = totals;
      requestBytes[slot] = (float) point.requestBytesPerSecond();
      responseBytes[slot] = (float) point.responseBytesPerSecond();
      requests[slot] = (float) point.requestsPerSecond();
      latency[slot] = (float) point.latencyP99Ms();
      connections[slot] = (float) point.connections();
    }

    private static float[] emptyBuffer() {
      var buffer = new float[MAX_POINTS];
      Arrays.fill(buffer, Float.NaN);
      return buffer;
    }
  }

  private final long[] timestamps = new long[MAX_POINTS];
  private Map<String, Buffers> clusters = Map.of();
  private int nextSlot;
  private int size;
  private long previousNanos;

  /**
   * Adds a point for each virtual cluster, and forgets those that are missing.
   *
   * @param nowMs the wall-clock time, which labels the point
   * @param nowNanos the monotonic time, from which rates are computed
   */
  synchronized void record(SequencedMap<String, TrafficTotals> totals, long nowMs, long nowNanos) {
    // Keeps the timestamps ascending if the clock was set back.
    while (size > 0 && timestamps[slot(1)] >= nowMs) {
      nextSlot = slot(1);
      size--;
    }
    var current = new LinkedHashMap<String, Buffers>();
    totals.forEach(
        (name, reading) -> {
          var existing = clusters.get(name);
          var buffers = existing == null ? new Buffers() : existing;
          buffers.record(nextSlot, reading, nowNanos - previousNanos);
          current.put(name, buffers);
        });
    clusters = current;
    timestamps[nextSlot] = nowMs;
    previousNanos = nowNanos;
    nextSlot = (nextSlot + 1) % MAX_POINTS;
    size = Math.min(size + 1, MAX_POINTS);
  }

  /** Returns all points of a virtual cluster. They have no data if it was added very recently. */
  synchronized TrafficJson cluster(String name) {
    var buffers = clusters.getOrDefault(name, new Buffers());
    return new TrafficJson(INTERVAL.toMillis(), timestamps(size), series(name, buffers, size));
  }

  /** Returns the most recent points of all virtual clusters. */
  synchronized TrafficJson.Overview overview() {
    int points = Math.min(size, OVERVIEW_POINTS);
    var series = new ArrayList<TrafficJson.Series>();
    clusters.forEach((name, buffers) -> series.add(series(name, buffers, points)));
    return new TrafficJson.Overview(INTERVAL.toMillis(), timestamps(points), series);
  }

  private List<Long> timestamps(int points) {
    var values = new ArrayList<Long>(points);
    for (int age = points; age > 0; age--) {
      values.add(timestamps[slot(age)]);
    }
    return values;
  }

  private TrafficJson.Series series(String name, Buffers buffers, int points) {
    return new TrafficJson.Series(
        name,
        values(buffers.requestBytes, points),
        values(buffers.responseBytes, points),
        values(buffers.requests, points),
        values(buffers.latency, points),
        values(buffers.connections, points));
  }

  private List<@Nullable Number> values(float[] buffer, int points) {
    List<@Nullable Number> values = new ArrayList<>(points);
    for (int age = points; age > 0; age--) {
      values.add(round(buffer[slot(age)]));
    }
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

  /** Returns the position of a point, where age 1 is the newest. */
  private int slot(int age) {
    return Math.floorMod(nextSlot - age, MAX_POINTS);
  }
}
