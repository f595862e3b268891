// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.ReplicationStatus;
import dev.sluice.roller.runtime.client.EndOffsets;
import dev.sluice.roller.runtime.client.NodeConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

  private final CatchUpProbe catchUp = new CatchUpProbe();
  private Map<TopicPartition, Offsets> previous = Map.of();
  private boolean advanced;

  record Offsets(long highWatermark, long logEnd) {}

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
          if (partition.isLedBy(broker.id())
              && partition.isrSize() > 1
              && partitions.size() < MAX_PARTITIONS) {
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
      return offsets.isPresent() ? compare(offsets.get()) : ReplicationStatus.IDLE;
    } catch (IOException | KafkaException _) {
      // IDLE is no evidence that followers fetch, so the planner watches the broker for longer.
      return ReplicationStatus.IDLE;
    }
  }

  /** Compares a sample with the previous sample. A single stalled partition decides the result. */
  public ReplicationStatus compare(Map<TopicPartition, Offsets> current) {
    boolean stalled = false;
    for (var entry : current.entrySet()) {
      Offsets before = previous.get(entry.getKey());
      if (before == null) {
        continue;
      }
      long highWatermark = entry.getValue().highWatermark();
      if (highWatermark > before.highWatermark()) {
        advanced = true;
      } else if (highWatermark < before.logEnd()) {
        // The followers have not fetched records that the leader already had at the last sample.
        stalled = true;
      }
    }
    previous = current;
    if (stalled) {
      return ReplicationStatus.STALLED;
    }
    return advanced ? ReplicationStatus.ADVANCING : ReplicationStatus.IDLE;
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
