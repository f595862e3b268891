// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.ReplicationStatus;
import dev.sluice.roller.runtime.client.EndOffsets;
import dev.sluice.roller.runtime.client.NodeConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/**
 * Watches whether the followers of one broker process fetch from it, by comparing its high
 * watermarks and log end offsets between observations.
 *
 * <p>Not thread-safe.
 */
public final class ReplicationProbe {
  private static final int MAX_PARTITIONS = 1_000;

  /**
   * How far a high watermark that advances may trail the log end. The partition counts as held back
   * if its high watermark is below the log end offset of this long ago.
   */
  private static final Duration MAX_DELAY = Duration.ofSeconds(3);

  private final CatchUpProbe catchUp = new CatchUpProbe();

  /** The newest sample that is at least {@link #MAX_DELAY} old, if any, and all later ones. */
  private final List<Sample> samples = new ArrayList<>();

  private boolean advanced;

  record Offsets(long highWatermark, long logEnd) {}

  private record Sample(long nanos, Map<TopicPartition, Offsets> offsets) {}

  /** Returns the probe for the partitions that the same process follows. */
  CatchUpProbe catchUp() {
    return catchUp;
  }

  /** Samples the partitions that the broker leads and that have in-sync followers. */
  public ReplicationStatus probe(
      Node broker, PartitionTable table, Map<String, Object> clientConfig, int timeoutMs) {
    List<TopicPartition> partitions = new ArrayList<>();
    table.forEach(
        partition -> {
          // Below min ISR, Kafka 3.7 and later hold the high watermark back
          // (Partition.maybeIncrementLeaderHW).
          boolean replicates = partition.isrSize() > 1 && !partition.isUnderMinIsr();
          if (partition.isLedBy(broker.id()) && replicates && partitions.size() < MAX_PARTITIONS) {
            partitions.add(new TopicPartition(partition.topic(), partition.partition()));
          }
        });
    if (partitions.isEmpty()) {
      return ReplicationStatus.IDLE;
    }
    try {
      var offsets =
          NodeConnection.exchange(
              broker, clientConfig, timeoutMs, connection -> fetchOffsets(connection, partitions));
      return offsets.isPresent()
          ? compare(offsets.get(), System.nanoTime())
          : ReplicationStatus.IDLE;
    } catch (IOException | KafkaException _) {
      // IDLE is no evidence that followers fetch, so the planner watches the broker for longer.
      return ReplicationStatus.IDLE;
    }
  }

  /** Compares a sample with the previous sample, and with the one from {@link #MAX_DELAY} ago. */
  ReplicationStatus compare(Map<TopicPartition, Offsets> current, long nowNanos) {
    long cutoffNanos = nowNanos - MAX_DELAY.toNanos();
    while (samples.size() > 1 && samples.get(1).nanos() - cutoffNanos <= 0) {
      samples.removeFirst();
    }
    Map<TopicPartition, Offsets> previous =
        samples.isEmpty() ? Map.of() : samples.getLast().offsets();
    boolean hasOldSample = !samples.isEmpty() && samples.getFirst().nanos() - cutoffNanos <= 0;
    Map<TopicPartition, Offsets> old = hasOldSample ? samples.getFirst().offsets() : Map.of();
    samples.add(new Sample(nowNanos, current));

    Set<String> heldBack = new HashSet<>();
    for (var entry : current.entrySet()) {
      long highWatermark = entry.getValue().highWatermark();
      Offsets before = previous.get(entry.getKey());
      if (before == null) {
        continue;
      }
      boolean moved = highWatermark > before.highWatermark();
      advanced |= moved;
      Offsets target = moved ? old.get(entry.getKey()) : before;
      if (target != null && highWatermark < target.logEnd()) {
        heldBack.add(entry.getKey().toString());
      }
    }
    // Partitions that the broker has just taken over are compared only in the next sample.
    boolean comparedAll = previous.keySet().containsAll(current.keySet());
    return new ReplicationStatus(advanced && comparedAll, heldBack);
  }

  private static Map<TopicPartition, Offsets> fetchOffsets(
      NodeConnection connection, List<TopicPartition> partitions) throws IOException {
    var logEnds = EndOffsets.logEnds(connection, partitions);
    var highWatermarks = EndOffsets.highWatermarks(connection, partitions);
    Map<TopicPartition, Offsets> offsets = new HashMap<>();
    highWatermarks.forEach(
        (partition, highWatermark) ->
            offsets.put(
                partition,
                new Offsets(highWatermark, logEnds.getOrDefault(partition, highWatermark))));
    return offsets;
  }
}
