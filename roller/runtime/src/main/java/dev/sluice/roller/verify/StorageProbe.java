package dev.sluice.roller.verify;

import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.StorageReport.Log;
import dev.sluice.roller.cluster.client.EndOffsets;
import dev.sluice.roller.cluster.client.NodeConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopicCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochResponse;

/** Reads the log directories and end offsets of one broker. All methods block. */
record StorageProbe(Brokers brokers, int brokerId) {

  /** Keeps the baselines of a batch within the size of a ConfigMap. */
  static final int MAX_ONLY_COPIES = 200;

  /** The largest replicas take longest to copy, so they show an empty directory for longest. */
  private static final int REPLICATED_LOGS_PER_DIRECTORY = 5;

  /**
   * The logs that a baseline holds.
   *
   * @param usedDirectories the directories with at least one replica
   * @param omitted the number of only copies that did not fit
   */
  record Sample(Set<String> usedDirectories, List<Log> logs, int omitted) {}

  private record Replica(TopicPartition partition, long size) {}

  private record Placement(String topicId, MetadataResponsePartition partition) {}

  /** Returns the paths of the online log directories. */
  List<String> directories() throws IOException {
    return describe(new DescribeLogDirsRequestData()).stream()
        .map(DescribeLogDirsResult::logDir)
        .toList();
  }

  /**
   * Selects the logs that have no other in-sync replica, and the largest others of each directory.
   */
  Sample sample(PartitionTable table) throws IOException {
    Map<TopicPartition, Boolean> onlyCopy = new HashMap<>();
    table.forEach(
        partition -> {
          if (!partition.isOffline() && partition.isr().contains(brokerId)) {
            onlyCopy.put(
                new TopicPartition(partition.topic(), partition.partition()),
                partition.isrSize() == 1);
          }
        });
    Set<String> used = new TreeSet<>();
    List<TopicPartition> selected = new ArrayList<>();
    int omitted = 0;
    var directories = describe(new DescribeLogDirsRequestData().setTopics(null));
    for (DescribeLogDirsResult directory : directories) {
      List<TopicPartition> unreplicated = new ArrayList<>();
      List<TopicPartition> replicated = new ArrayList<>();
      for (Replica replica : largestFirst(directory)) {
        used.add(directory.logDir());
        if (onlyCopy.containsKey(replica.partition()) && replica.size() > 0) {
          (onlyCopy.get(replica.partition()) ? unreplicated : replicated).add(replica.partition());
        }
      }
      int limit = Math.ceilDiv(MAX_ONLY_COPIES, directories.size());
      omitted += Math.max(0, unreplicated.size() - limit);
      unreplicated.stream().limit(limit).forEach(selected::add);
      replicated.stream().limit(REPLICATED_LOGS_PER_DIRECTORY).forEach(selected::add);
    }
    return new Sample(used, withStartOffsets(readCommitted(selected)), omitted);
  }

  private static List<Replica> largestFirst(DescribeLogDirsResult directory) {
    return directory.topics().stream()
        .flatMap(
            topic ->
                topic.partitions().stream()
                    .filter(partition -> !partition.isFutureKey())
                    .map(
                        partition ->
                            new Replica(
                                new TopicPartition(topic.name(), partition.partitionIndex()),
                                partition.partitionSize())))
        .sorted(Comparator.comparingLong(Replica::size).reversed())
        .toList();
  }

  /** A replica may later truncate what is above the high watermark, but nothing below it. */
  private List<Log> readCommitted(List<TopicPartition> partitions) throws IOException {
    if (partitions.isEmpty()) {
      return List.of();
    }
    Map<TopicPartition, Placement> placements = placements(partitions);
    Map<TopicPartition, Long> logEnds =
        brokers.ask(brokerId, connection -> EndOffsets.logEnds(connection, partitions));
    List<Log> logs = new ArrayList<>();
    for (var led : byLeader(placements).entrySet()) {
      Map<TopicPartition, Long> committed =
          brokers.ask(
              led.getKey(), connection -> EndOffsets.highWatermarks(connection, led.getValue()));
      for (TopicPartition partition : led.getValue()) {
        Placement placement = Objects.requireNonNull(placements.get(partition));
        boolean onlyCopy = placement.partition().isrNodes().equals(List.of(brokerId));
        long logEnd = logEnds.getOrDefault(partition, Log.UNKNOWN);
        // An eligible leader replica can take over even from the only one in sync (KIP-966).
        boolean unreplicated = placement.partition().replicaNodes().size() == 1;
        long end =
            unreplicated
                ? logEnd
                : Math.min(logEnd, committed.getOrDefault(partition, Log.UNKNOWN));
        if (end >= 0) {
          logs.add(
              new Log(
                  partition.topic(),
                  placement.topicId(),
                  partition.partition(),
                  placement.partition().leaderEpoch(),
                  end,
                  onlyCopy));
        } else if (unreplicated) {
          throw new IOException(
              "broker " + brokerId + " does not report the end offset of " + partition);
        }
      }
    }
    return logs;
  }

  /**
   * Returns how much of the given logs the broker has now, without those that were deleted or
   * moved.
   */
  List<Log> reread(List<Log> baseline) throws IOException {
    if (baseline.isEmpty()) {
      return List.of();
    }
    List<TopicPartition> partitions = baseline.stream().map(StorageProbe::partitionOf).toList();
    Map<TopicPartition, Placement> placements = placements(partitions);
    Map<TopicPartition, Log> remaining = new LinkedHashMap<>();
    for (Log log : baseline) {
      Placement placement = placements.get(partitionOf(log));
      if (placement != null
          && placement.topicId().equals(log.topicId())
          && (log.onlyCopy() || placement.partition().replicaNodes().contains(brokerId))) {
        remaining.put(partitionOf(log), log);
      }
    }
    Map<TopicPartition, Long> ends =
        brokers.ask(brokerId, connection -> EndOffsets.logEnds(connection, partitions));
    placements
        .keySet()
        .removeIf(
            partition -> !remaining.containsKey(partition) || !remaining.get(partition).onlyCopy());
    Map<TopicPartition, Long> epochEnds = new HashMap<>();
    for (var led : byLeader(placements).entrySet()) {
      List<Log> logs = led.getValue().stream().map(remaining::get).toList();
      epochEnds.putAll(brokers.ask(led.getKey(), connection -> epochEnds(connection, logs)));
    }
    List<Log> logs = new ArrayList<>();
    remaining.forEach(
        (partition, log) -> {
          long end = ends.getOrDefault(partition, Log.UNKNOWN);
          // Producers can refill an empty log, but not with records of the old leader epoch.
          boolean needsEpoch = log.onlyCopy() && (end == Log.UNKNOWN || end >= log.endOffset());
          logs.add(
              log.withEndOffset(needsEpoch ? epochEnds.getOrDefault(partition, Log.UNKNOWN) : end));
        });
    return withStartOffsets(logs);
  }

  private List<Log> withStartOffsets(List<Log> logs) throws IOException {
    List<TopicPartition> onlyCopies =
        logs.stream().filter(Log::onlyCopy).map(StorageProbe::partitionOf).toList();
    Map<TopicPartition, Long> starts =
        onlyCopies.isEmpty()
            ? Map.of()
            : brokers.ask(brokerId, connection -> EndOffsets.logStarts(connection, onlyCopies));
    return logs.stream()
        .map(log -> log.withStartOffset(Math.max(0, starts.getOrDefault(partitionOf(log), 0L))))
        .toList();
  }

  /** Asks the leader where the records up to each log's leader epoch end (KIP-101). */
  private static Map<TopicPartition, Long> epochEnds(NodeConnection connection, List<Log> logs)
      throws IOException {
    var topics = new OffsetForLeaderTopicCollection();
    for (Log log : logs) {
      if (topics.find(log.topic()) == null) {
        topics.add(new OffsetForLeaderTopic().setTopic(log.topic()));
      }
      topics
          .find(log.topic())
          .partitions()
          .add(
              new OffsetForLeaderPartition()
                  .setPartition(log.partition())
                  .setLeaderEpoch(log.leaderEpoch()));
    }
    Map<TopicPartition, Long> ends = new HashMap<>();
    for (var topic :
        connection
            .send(
                OffsetsForLeaderEpochRequest.Builder.forConsumer(topics),
                OffsetsForLeaderEpochResponse.class)
            .data()
            .topics()) {
      for (var partition : topic.partitions()) {
        if (partition.errorCode() == Errors.NONE.code()) {
          ends.put(new TopicPartition(topic.topic(), partition.partition()), partition.endOffset());
        }
      }
    }
    return ends;
  }

  /** Leaves out only the partitions that are known not to exist. */
  private Map<TopicPartition, Placement> placements(List<TopicPartition> partitions)
      throws IOException {
    Set<String> topics = partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
    MetadataResponseData metadata =
        brokers.ask(brokerId, connection -> Brokers.metadata(connection, topics));
    Set<TopicPartition> wanted = Set.copyOf(partitions);
    Map<TopicPartition, Placement> placements = new HashMap<>();
    for (var topic : metadata.topics()) {
      Errors error = Errors.forCode(topic.errorCode());
      if (error != Errors.NONE && error != Errors.UNKNOWN_TOPIC_OR_PARTITION) {
        throw new IOException("cannot describe topic " + topic.name() + ": " + error.message());
      }
      for (var partition : topic.partitions()) {
        var name = new TopicPartition(topic.name(), partition.partitionIndex());
        if (wanted.contains(name)) {
          placements.put(name, new Placement(topic.topicId().toString(), partition));
        }
      }
    }
    return placements;
  }

  private static Map<Integer, List<TopicPartition>> byLeader(
      Map<TopicPartition, Placement> placements) {
    Map<Integer, List<TopicPartition>> byLeader = new TreeMap<>();
    placements.forEach(
        (name, placement) -> {
          if (placement.partition().leaderId() >= 0) {
            byLeader
                .computeIfAbsent(placement.partition().leaderId(), _ -> new ArrayList<>())
                .add(name);
          }
        });
    return byLeader;
  }

  private List<DescribeLogDirsResult> describe(DescribeLogDirsRequestData request)
      throws IOException {
    var results =
        brokers.ask(
            brokerId,
            connection ->
                connection
                    .send(
                        new DescribeLogDirsRequest.Builder(request), DescribeLogDirsResponse.class)
                    .data()
                    .results());
    if (results.isEmpty()) {
      throw new IOException("DescribeLogDirs listed no directory");
    }
    return results.stream()
        .filter(directory -> directory.errorCode() == Errors.NONE.code())
        .toList();
  }

  private static TopicPartition partitionOf(Log log) {
    return new TopicPartition(log.topic(), log.partition());
  }
}
