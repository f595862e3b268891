package dev.sluice.roller.cluster.partition;

import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.ReplicationStatus;
import dev.sluice.roller.cluster.client.NodeConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/**
 * Watches whether the followers of one broker process fetch from it, by comparing its high
 * watermarks and log end offsets between observations.
 *
 * <p>Not thread-safe.
 */
public final class ReplicationProbe {
  private static final int MAX_PARTITIONS = 1_000;

  /** A new leader withholds its high watermark until that has reached its own epoch (KIP-207). */
  private static final long WITHHELD = -1;

  private Map<TopicPartition, Offsets> previous = Map.of();
  private boolean advanced;

  record Offsets(long highWatermark, long logEnd) {}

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
    try {
      return partitions.isEmpty()
          ? ReplicationStatus.IDLE
          : NodeConnection.exchange(
                  broker,
                  clientConfig,
                  timeoutMs,
                  connection -> fetchOffsets(connection, partitions))
              .map(this::compare)
              .orElse(ReplicationStatus.IDLE);
    } catch (IOException | KafkaException _) {
      return ReplicationStatus.IDLE; // Without evidence, the broker must lead for longer.
    }
  }

  public ReplicationStatus compare(Map<TopicPartition, Offsets> current) {
    boolean stalled = false;
    for (var entry : current.entrySet()) {
      Offsets before = previous.get(entry.getKey());
      if (before != null) {
        long highWatermark = entry.getValue().highWatermark();
        advanced |= highWatermark > before.highWatermark();
        stalled |= highWatermark <= before.highWatermark() && highWatermark < before.logEnd();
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
    var logEnds =
        fetchLatest(
            connection,
            ListOffsetsRequest.Builder.forReplica(
                ApiKeys.LIST_OFFSETS.latestVersion(false), ListOffsetsRequest.DEBUGGING_REPLICA_ID),
            partitions);
    var highWatermarks =
        fetchLatest(
            connection,
            ListOffsetsRequest.Builder.forConsumer(false, IsolationLevel.READ_UNCOMMITTED),
            partitions);
    Map<TopicPartition, Offsets> offsets = new HashMap<>();
    highWatermarks.forEach(
        (partition, highWatermark) ->
            offsets.put(
                partition,
                new Offsets(highWatermark, logEnds.getOrDefault(partition, highWatermark))));
    return offsets;
  }

  private static Map<TopicPartition, Long> fetchLatest(
      NodeConnection connection,
      ListOffsetsRequest.Builder request,
      List<TopicPartition> partitions)
      throws IOException {
    Map<TopicPartition, ListOffsetsPartition> targets = new HashMap<>();
    partitions.forEach(
        partition ->
            targets.put(
                partition,
                new ListOffsetsPartition()
                    .setPartitionIndex(partition.partition())
                    .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP)));
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (var topic :
        connection
            .send(
                request.setTargetTimes(ListOffsetsRequest.toListOffsetsTopics(targets)),
                ListOffsetsResponse.class)
            .topics()) {
      for (var partition : topic.partitions()) {
        Errors error = Errors.forCode(partition.errorCode());
        if (error == Errors.NONE || error == Errors.OFFSET_NOT_AVAILABLE) {
          offsets.put(
              new TopicPartition(topic.name(), partition.partitionIndex()),
              error == Errors.NONE ? partition.offset() : WITHHELD);
        }
      }
    }
    return offsets;
  }
}
