package dev.sluice.switchover.command.copy;

import dev.sluice.switchover.command.compare.LogComparison.Lag;
import dev.sluice.switchover.protocol.CopyProgress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * Turns estimates of the mirror's lag into progress, and decides when to stop waiting for the
 * mirror. Only the comparison of the logs proves that a copy is complete. No I/O. Not thread-safe.
 */
public final class CopyTracker {

  private static final int WINDOW = 60;
  private static final Duration MIN_PATIENCE = Duration.ofSeconds(10);
  private static final Duration MAX_PATIENCE = Duration.ofMinutes(10);

  /**
   * The mirror has nearly caught up if it can copy the rest in this time. The comparison waits
   * several times as long for a missing record.
   */
  private static final int CLOSE_SECONDS = 2;

  private record Sample(Duration time, long copied, long remaining) {}

  private final Deque<Sample> samples = new ArrayDeque<>();
  private Sample closest = new Sample(Duration.ZERO, 0, Long.MAX_VALUE);
  private boolean ended;

  /**
   * Adds an estimate.
   *
   * @param time the time since the first estimate
   * @param sizes the bytes of each partition on the source
   */
  public CopyProgress add(
      Duration time, Map<TopicPartition, Lag> lags, Map<TopicPartition, Long> sizes) {
    long total = 0;
    long remaining = 0;
    for (var partition : lags.entrySet()) {
      long size = sizes.getOrDefault(partition.getKey(), 0L);
      var lag = partition.getValue();
      total += size;
      // The last offset can be a transaction marker, which is never copied.
      if (lag.behind() > 1) {
        remaining += Math.min(size, (long) Math.ceil((double) size * lag.behind() / lag.offsets()));
      }
    }
    var sample = new Sample(time, total - remaining, remaining);
    if (samples.size() == WINDOW) {
      samples.removeFirst();
    }
    samples.addLast(sample);
    if (remaining < closest.remaining) {
      closest = sample;
    }

    var first = samples.getFirst();
    double seconds = Math.max(1, time.minus(first.time).toMillis()) / 1e3;
    long rate = (long) (Math.max(0, sample.copied - first.copied) / seconds);
    double gain = (first.remaining - remaining) / seconds;
    // The longer the copy has made progress, the more time it gets to recover from a stall.
    var patience =
        Collections.min(List.of(MIN_PATIENCE.plus(closest.time.dividedBy(10)), MAX_PATIENCE));
    ended = remaining <= rate * CLOSE_SECONDS || time.minus(closest.time).compareTo(patience) > 0;
    long left = gain > 0 ? (long) Math.ceil(remaining / gain) : -1;
    return new CopyProgress(sample.copied, total, rate, remaining == 0 ? 0 : left);
  }

  /** Returns whether the mirror has nearly caught up, or has stopped getting closer. */
  public boolean hasEnded() {
    return ended;
  }
}
