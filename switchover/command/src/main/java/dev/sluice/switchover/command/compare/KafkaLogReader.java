package dev.sluice.switchover.command.compare;

import static java.util.Objects.requireNonNull;

import dev.sluice.connections.NodeConnections.Call;
import dev.sluice.switchover.command.client.KafkaCluster;
import dev.sluice.switchover.command.compare.LogReader.Position;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/** Reads partitions from their leaders. Unlike a consumer, it buffers nothing. Thread-safe. */
public record KafkaLogReader(KafkaCluster cluster) implements LogReader {

  private static final int PARTITION_FETCH_BYTES = 1 << 20;

  /** The last version of Fetch that identifies topics by name instead of by ID. */
  private static final short FETCH_VERSION = 12;

  @Override
  public Map<TopicPartition, Position> lookUp(Map<TopicPartition, Long> timestamps)
      throws IOException, InterruptedException {
    return cluster.call(
        "list offsets",
        "Describe on the topics",
        _ -> {
          var calls =
              toLeaders(
                  timestamps.keySet(),
                  epochs -> {
                    var partitions = new HashMap<TopicPartition, ListOffsetsPartition>();
                    epochs.forEach(
                        (partition, epoch) ->
                            partitions.put(
                                partition,
                                new ListOffsetsPartition()
                                    .setPartitionIndex(partition.partition())
                                    .setCurrentLeaderEpoch(epoch)
                                    .setTimestamp(requireNonNull(timestamps.get(partition)))));
                    // Ask as a debugging replica to get the log end offset. A consumer would get
                    // the high watermark, above which there can be acknowledged records.
                    return ListOffsetsRequest.Builder.forReplica(
                            ApiKeys.LIST_OFFSETS.latestVersion(),
                            ListOffsetsRequest.DEBUGGING_REPLICA_ID)
                        .setTargetTimes(ListOffsetsRequest.toListOffsetsTopics(partitions));
                  });
          var positions = new HashMap<TopicPartition, Position>();
          for (var response : cluster.connections().send(calls, ListOffsetsResponse.class)) {
            for (var topic : response.topics()) {
              for (var found : topic.partitions()) {
                Errors.forCode(found.errorCode()).maybeThrow();
                if (found.offset() >= 0) {
                  positions.put(
                      new TopicPartition(topic.name(), found.partitionIndex()),
                      new Position(found.offset(), found.timestamp()));
                }
              }
            }
          }
          return positions;
        });
  }

  @Override
  public Map<TopicPartition, FetchedRecords> fetch(SequencedMap<TopicPartition, Long> offsets)
      throws IOException, InterruptedException {
    return cluster.call(
        "read records",
        "Read on the topics",
        _ -> {
          var calls =
              toLeaders(
                  offsets.keySet(),
                  epochs -> {
                    var partitions =
                        new LinkedHashMap<TopicPartition, FetchRequest.PartitionData>();
                    epochs.forEach(
                        (partition, epoch) ->
                            partitions.put(
                                partition,
                                new FetchRequest.PartitionData(
                                    Uuid.ZERO_UUID,
                                    requireNonNull(offsets.get(partition)),
                                    FetchRequest.INVALID_LOG_START_OFFSET,
                                    PARTITION_FETCH_BYTES,
                                    Optional.of(epoch))));
                    return FetchRequest.Builder.forConsumer(FETCH_VERSION, 0, 0, partitions)
                        .isolationLevel(IsolationLevel.READ_COMMITTED);
                  });
          var fetched = new HashMap<TopicPartition, FetchedRecords>();
          for (var response : cluster.connections().send(calls, FetchResponse.class)) {
            response.error().maybeThrow();
            response
                .responseData(Map.of(), FETCH_VERSION)
                .forEach(
                    (partition, data) -> {
                      if (data.errorCode() != Errors.OFFSET_OUT_OF_RANGE.code()) {
                        Errors.forCode(data.errorCode()).maybeThrow();
                        fetched.put(
                            partition,
                            new FetchedRecords(requireNonNull(offsets.get(partition)), data));
                      }
                    });
          }
          return fetched;
        });
  }

  /** Builds one request for each leader from its partitions, in order, and their leader epochs. */
  private List<Call> toLeaders(
      Collection<TopicPartition> partitions,
      Function<Map<TopicPartition, Integer>, AbstractRequest.Builder<?>> request)
      throws ExecutionException, InterruptedException {
    var topology = cluster.current();
    var byLeader = new HashMap<Node, Map<TopicPartition, Integer>>();
    for (var partition : partitions) {
      var state =
          topology
              .partition(partition)
              .filter(found -> found.leader().isPresent())
              .orElseThrow(
                  () ->
                      new LeaderNotAvailableException("partition " + partition + " has no leader"));
      byLeader
          .computeIfAbsent(state.leader().orElseThrow(), _ -> new LinkedHashMap<>())
          .put(partition, state.leaderEpoch());
    }
    return byLeader.entrySet().stream()
        .map(entry -> new Call(entry.getKey(), request.apply(entry.getValue())))
        .toList();
  }
}
