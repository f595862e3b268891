// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.StorageReport;
import dev.sluice.roller.planner.snapshot.StorageReport.Log;
import dev.sluice.roller.runtime.client.EndOffsets;
import dev.sluice.roller.runtime.client.NodeConnection;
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
import org.jspecify.annotations.Nullable;

/**
 * Reads the log directories and end offsets of one broker, to detect data that a restart has lost.
 *
 * <p>A log is an <em>only copy</em> if this broker is its partition's only in-sync replica. All
 * methods block.
 */
record StorageProbe(Brokers brokers, int brokerId) {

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
   * Chooses and reads the logs for a baseline: in each directory, the only copies and the largest
   * replicated logs.
   */
  Sample sample(PartitionTable table) throws IOException {
    Map<TopicPartition, Integer> isrSizes = isrSizesOfInSyncReplicas(table);
    Set<String> usedDirectories = new TreeSet<>();
    List<TopicPartition> selected = new ArrayList<>();
    int omitted = 0;
    var allTopics = new DescribeLogDirsRequestData().setTopics(null);
    List<DescribeLogDirsResult> directories = describe(allTopics);
    for (DescribeLogDirsResult directory : directories) {
      List<TopicPartition> onlyCopies = new ArrayList<>();
      List<TopicPartition> replicated = new ArrayList<>();
      for (Replica replica : largestFirst(directory)) {
        usedDirectories.add(directory.logDir());
        Integer isrSize = isrSizes.get(replica.partition());
        if (isrSize == null || replica.size() <= 0) {
          continue; // The replica is out of sync or empty.
        }
        if (isrSize == 1) {
          onlyCopies.add(replica.partition());
        } else {
          replicated.add(replica.partition());
        }
      }
      int limit = Math.ceilDiv(StorageReport.MAX_ONLY_COPIES, directories.size());
      omitted += Math.max(0, onlyCopies.size() - limit);
      onlyCopies.stream().limit(limit).forEach(selected::add);
      replicated.stream().limit(REPLICATED_LOGS_PER_DIRECTORY).forEach(selected::add);
    }
    return new Sample(usedDirectories, readCommitted(selected), omitted);
  }

  /** Returns the ISR size of each online partition that has this broker in its ISR. */
  private Map<TopicPartition, Integer> isrSizesOfInSyncReplicas(PartitionTable table) {
    Map<TopicPartition, Integer> isrSizes = new HashMap<>();
    table.forEach(
        partition -> {
          if (!partition.isOffline() && partition.isr().contains(brokerId)) {
            var name = new TopicPartition(partition.topic(), partition.partition());
            isrSizes.put(name, partition.isrSize());
          }
        });
    return isrSizes;
  }

  private static List<Replica> largestFirst(DescribeLogDirsResult directory) {
    List<Replica> replicas = new ArrayList<>();
    for (var topic : directory.topics()) {
      for (var partition : topic.partitions()) {
        if (!partition.isFutureKey()) {
          var name = new TopicPartition(topic.name(), partition.partitionIndex());
          replicas.add(new Replica(name, partition.partitionSize()));
        }
      }
    }
    replicas.sort(Comparator.comparingLong(Replica::size).reversed());
    return replicas;
  }

  /**
   * Reads the offset up to which the broker must still have each log after a restart. That is at
   * most the high watermark, because a follower may rightly truncate the records above it
   * (KIP-101).
   */
  private List<Log> readCommitted(List<TopicPartition> partitions) throws IOException {
    if (partitions.isEmpty()) {
      return List.of();
    }
    Map<TopicPartition, Placement> placements = placements(partitions);
    Map<TopicPartition, Long> logEnds =
        brokers.ask(brokerId, connection -> EndOffsets.logEnds(connection, partitions));
    List<Log> logs = new ArrayList<>();
    for (var led : byLeader(placements).entrySet()) {
      int leaderId = led.getKey();
      Map<TopicPartition, Long> highWatermarks =
          brokers.ask(
              leaderId, connection -> EndOffsets.highWatermarks(connection, led.getValue()));
      for (TopicPartition partition : led.getValue()) {
        Placement placement = Objects.requireNonNull(placements.get(partition));
        long logEnd = logEnds.getOrDefault(partition, Log.UNKNOWN);
        long highWatermark = highWatermarks.getOrDefault(partition, Log.UNKNOWN);
        // Require the whole log only if the replication factor is 1. Even the last replica in the
        // ISR may have to truncate, because an eligible leader replica can become the leader
        // (KIP-966).
        boolean unreplicated = placement.partition().replicaNodes().size() == 1;
        long end = unreplicated ? logEnd : Math.min(logEnd, highWatermark);
        if (end >= 0) {
          logs.add(toLog(partition, placement, end));
        } else if (unreplicated) {
          throw new IOException(
              "broker " + brokerId + " does not report the end offset of " + partition);
        }
      }
    }
    return logs;
  }

  private Log toLog(TopicPartition name, Placement placement, long endOffset) {
    boolean onlyCopy = placement.partition().isrNodes().equals(List.of(brokerId));
    int leaderEpoch = placement.partition().leaderEpoch();
    return new Log(
        name.topic(), placement.topicId(), name.partition(), leaderEpoch, endOffset, onlyCopy);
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
      if (mustStillExist(log, placements.get(partitionOf(log)))) {
        remaining.put(partitionOf(log), log);
      }
    }
    Map<TopicPartition, Long> logEnds =
        brokers.ask(brokerId, connection -> EndOffsets.logEnds(connection, partitions));
    Map<TopicPartition, Long> epochEnds = epochEndsOfOnlyCopies(remaining, placements);

    List<Log> logs = new ArrayList<>();
    for (Log log : remaining.values()) {
      long end = logEnds.getOrDefault(partitionOf(log), Log.UNKNOWN);
      boolean visiblyShorter = end != Log.UNKNOWN && end < log.endOffset();
      if (log.onlyCopy() && !visiblyShorter) {
        // If the log was emptied, new writes may already have passed the old end offset. They have
        // a newer leader epoch, so compare where the old epoch ends instead
        // (LeaderEpochFileCache.endOffsetFor).
        end = epochEnds.getOrDefault(partitionOf(log), Log.UNKNOWN);
      }
      logs.add(log.withEndOffset(end));
    }
    return logs;
  }

  /**
   * Returns false if the topic was deleted or recreated, or a replicated log was reassigned. An
   * only copy is checked even after a reassignment, because the new replicas copied its data.
   */
  private boolean mustStillExist(Log log, @Nullable Placement placement) {
    if (placement == null || !placement.topicId().equals(log.topicId())) {
      return false;
    }
    return log.onlyCopy() || placement.partition().replicaNodes().contains(brokerId);
  }

  /** Asks the current leader of each only copy where the baseline's leader epoch ends. */
  private Map<TopicPartition, Long> epochEndsOfOnlyCopies(
      Map<TopicPartition, Log> logs, Map<TopicPartition, Placement> placements) throws IOException {
    Map<TopicPartition, Long> ends = new HashMap<>();
    for (var led : byLeader(placements).entrySet()) {
      List<Log> onlyCopies = new ArrayList<>();
      for (TopicPartition partition : led.getValue()) {
        Log log = logs.get(partition);
        if (log != null && log.onlyCopy()) {
          onlyCopies.add(log);
        }
      }
      if (!onlyCopies.isEmpty()) {
        int leaderId = led.getKey();
        ends.putAll(brokers.ask(leaderId, connection -> epochEnds(connection, onlyCopies)));
      }
    }
    return ends;
  }

  /** Asks the leader where the records up to each log's leader epoch end (KIP-101). */
  private static Map<TopicPartition, Long> epochEnds(NodeConnection connection, List<Log> logs)
      throws IOException {
    var topics = new OffsetForLeaderTopicCollection();
    for (Log log : logs) {
      if (topics.find(log.topic()) == null) {
        topics.add(new OffsetForLeaderTopic().setTopic(log.topic()));
      }
      var partition =
          new OffsetForLeaderPartition()
              .setPartition(log.partition())
              .setLeaderEpoch(log.leaderEpoch());
      topics.find(log.topic()).partitions().add(partition);
    }
    var request = OffsetsForLeaderEpochRequest.Builder.forConsumer(topics);
    var response = connection.send(request, OffsetsForLeaderEpochResponse.class).data();
    Map<TopicPartition, Long> ends = new HashMap<>();
    for (var topic : response.topics()) {
      for (var partition : topic.partitions()) {
        if (partition.errorCode() == Errors.NONE.code()) {
          ends.put(new TopicPartition(topic.topic(), partition.partition()), partition.endOffset());
        }
      }
    }
    return ends;
  }

  /**
   * Reads the topic ID, leader and replicas of each partition. A deleted partition is left out, and
   * any other error fails the probe.
   */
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
    for (var placement : placements.entrySet()) {
      int leaderId = placement.getValue().partition().leaderId();
      if (leaderId >= 0) {
        byLeader.computeIfAbsent(leaderId, _ -> new ArrayList<>()).add(placement.getKey());
      }
    }
    return byLeader;
  }

  /**
   * Sends DescribeLogDirs, and returns the directories that are online. An offline directory has an
   * error code (ReplicaManager.describeLogDirs).
   */
  private List<DescribeLogDirsResult> describe(DescribeLogDirsRequestData data) throws IOException {
    var request = new DescribeLogDirsRequest.Builder(data);
    var response =
        brokers.ask(
            brokerId, connection -> connection.send(request, DescribeLogDirsResponse.class));
    if (response.data().errorCode() == Errors.CLUSTER_AUTHORIZATION_FAILED.code()) {
      throw new IOException("Sluice needs the ACL Describe on Cluster for DescribeLogDirs");
    }
    List<DescribeLogDirsResult> results = response.data().results();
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
