// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.internals.Topic;

/** Provides a partition and a consumer group that each broker leads whenever it is healthy. */
final class CanaryTopic {

  static final String DEFAULT_NAME = "sluice-canary";

  private static final int MAX_REPLICAS = 3;
  private static final Duration RETENTION = Duration.ofHours(1);

  /** Enough to hit each partition of the offsets topic, of which there are 50 by default. */
  private static final int MAX_GROUP_CANDIDATES = 10_000;

  private final String name;
  private final AdminClients adminClients;
  private final List<RollNode> brokers;
  private final Duration timeout;

  CanaryTopic(String name, AdminClients adminClients, List<RollNode> brokers, Duration timeout) {
    this.name = name;
    this.adminClients = adminClients;
    this.brokers = brokers;
    this.timeout = timeout;
  }

  /**
   * Returns, by broker ID, a partition whose preferred leader is that broker. Creates the topic if
   * it is missing, and adds partitions only to the default topic. A cordoned broker cannot get a
   * new partition, so it is mapped to partition 0 if it has none.
   *
   * @throws IOException if the topic is not usable, or not yet
   */
  Map<Integer, TopicPartition> partitions()
      throws IOException, ExecutionException, InterruptedException, TimeoutException {
    List<TopicPartitionInfo> existing = describe(name);
    Map<Integer, TopicPartition> partitions = new HashMap<>();
    for (TopicPartitionInfo info : existing) {
      int preferredLeaderId = info.replicas().getFirst().id();
      partitions.putIfAbsent(preferredLeaderId, new TopicPartition(name, info.partition()));
    }
    if (brokers.stream().allMatch(broker -> partitions.containsKey(broker.id()))) {
      return partitions;
    }
    if (existing.isEmpty() || name.equals(DEFAULT_NAME)) {
      try {
        addMissingPartitions(brokers, existing, partitions);
        return partitions;
      } catch (ExecutionException e) {
        // Kafka 4.4 rejects an assignment to a cordoned broker (KIP-1066). Finding those brokers is
        // expensive, so it is done only after this first attempt has failed.
        if (!(e.getCause() instanceof InvalidReplicaAssignmentException)) {
          throw e;
        }
      }
    }
    addMissingPartitions(uncordonedBrokers(), existing, partitions);
    if (partitions.isEmpty()) {
      throw new IOException("cannot create topic " + name + " because every broker is cordoned");
    }
    brokers.forEach(broker -> partitions.putIfAbsent(broker.id(), new TopicPartition(name, 0)));
    return partitions;
  }

  /** Includes the brokers that do not answer, and leaves it to Kafka to reject them. */
  private List<RollNode> uncordonedBrokers() throws InterruptedException {
    List<Integer> ids = brokers.stream().map(RollNode::id).toList();
    var options = new DescribeLogDirsOptions().timeoutMs((int) timeout.toMillis());
    var descriptions = adminClients.brokers().describeLogDirs(ids, options).descriptions();
    List<RollNode> uncordoned = new ArrayList<>(brokers);
    for (var description : descriptions.entrySet()) {
      try {
        Map<String, LogDirDescription> dirs = AdminClients.get(description.getValue(), timeout);
        boolean hasCordonedDir = dirs.values().stream().anyMatch(LogDirDescription::isCordoned);
        boolean hasUsableDir =
            dirs.values().stream().anyMatch(dir -> !dir.isCordoned() && dir.error() == null);
        if (hasCordonedDir && !hasUsableDir) {
          uncordoned.removeIf(broker -> broker.id() == description.getKey());
        }
      } catch (ExecutionException | TimeoutException _) {
        // A broker that is down can still be assigned replicas
        // (ReplicationControlManager.validateManualPartitionAssignment).
      }
    }
    return uncordoned;
  }

  /** Adds a partition for each of the given brokers that has none, with replicas only on them. */
  private void addMissingPartitions(
      List<RollNode> eligible,
      List<TopicPartitionInfo> existing,
      Map<Integer, TopicPartition> partitions)
      throws IOException, ExecutionException, InterruptedException, TimeoutException {
    List<RollNode> uncovered =
        eligible.stream().filter(broker -> !partitions.containsKey(broker.id())).toList();
    if (uncovered.isEmpty()) {
      return;
    }
    if (!existing.isEmpty() && !name.equals(DEFAULT_NAME)) {
      throw new IOException(
          "topic %s has no partition whose preferred leader is node %d"
              .formatted(name, uncovered.getFirst().id()));
    }
    int replicaCount =
        existing.isEmpty()
            ? Math.min(MAX_REPLICAS, eligible.size())
            : existing.getFirst().replicas().size();
    extend(
        existing.size(),
        uncovered.stream().map(leader -> assign(leader, eligible, replicaCount)).toList());
    for (int i = 0; i < uncovered.size(); i++) {
      partitions.put(uncovered.get(i).id(), new TopicPartition(name, existing.size() + i));
    }
  }

  private void extend(int existingCount, List<List<Integer>> assignments)
      throws IOException, ExecutionException, InterruptedException, TimeoutException {
    Admin admin = adminClients.brokers();
    try {
      if (existingCount == 0) {
        AdminClients.get(admin.createTopics(List.of(newTopic(assignments))).all(), timeout);
      } else {
        var increase = NewPartitions.increaseTo(existingCount + assignments.size(), assignments);
        AdminClients.get(admin.createPartitions(Map.of(name, increase)).all(), timeout);
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof AuthorizationException) {
        throw new IOException(
            "Sluice needs the ACL %s on Topic %s"
                .formatted(existingCount == 0 ? "Create" : "Alter", name),
            e);
      }
      throw e;
    }
  }

  /** Sets nothing that would hide a bad broker default, such as the cleanup policy or min ISR. */
  private NewTopic newTopic(List<List<Integer>> assignments) {
    Map<Integer, List<Integer>> replicasByPartition = new HashMap<>();
    for (int partition = 0; partition < assignments.size(); partition++) {
      replicasByPartition.put(partition, assignments.get(partition));
    }
    var configs = Map.of(TopicConfig.RETENTION_MS_CONFIG, Long.toString(RETENTION.toMillis()));
    return new NewTopic(name, replicasByPartition).configs(configs);
  }

  /** Spreads the replicas over racks, so that the topic does not split a batch of one rack. */
  static List<Integer> assign(RollNode leader, List<RollNode> brokers, int replicaCount) {
    List<RollNode> rotated = new ArrayList<>(brokers);
    Collections.rotate(rotated, -brokers.indexOf(leader));
    Set<Optional<String>> racks = new HashSet<>();
    Set<Integer> replicas = new LinkedHashSet<>();
    for (RollNode broker : rotated) {
      if (racks.add(broker.rack())) {
        replicas.add(broker.id());
      }
    }
    rotated.forEach(broker -> replicas.add(broker.id()));
    return replicas.stream().limit(replicaCount).toList();
  }

  /** Returns the partitions of the offsets topic, or none if no group has been used yet. */
  List<TopicPartitionInfo> offsetsPartitions()
      throws ExecutionException, InterruptedException, TimeoutException {
    return describe(Topic.GROUP_METADATA_TOPIC_NAME);
  }

  /**
   * Returns a group ID that this broker normally coordinates, or an arbitrary ID if there is none.
   */
  String group(int brokerId, List<TopicPartitionInfo> offsetsPartitions) {
    String prefix = name + "-" + brokerId + "-";
    if (offsetsPartitions.isEmpty()) {
      return prefix + 0;
    }
    for (int suffix = 0; suffix < MAX_GROUP_CANDIDATES; suffix++) {
      String group = prefix + suffix;
      int partition = Coordinator.partitionFor(group, offsetsPartitions.size());
      Node preferredLeader = offsetsPartitions.get(partition).replicas().getFirst();
      if (preferredLeader.id() == brokerId) {
        return group;
      }
    }
    return prefix + 0;
  }

  private List<TopicPartitionInfo> describe(String topic)
      throws ExecutionException, InterruptedException, TimeoutException {
    try {
      var response = adminClients.brokers().describeTopics(List.of(topic));
      var descriptions = AdminClients.get(response.allTopicNames(), timeout);
      return Objects.requireNonNull(descriptions.get(topic)).partitions();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return List.of();
      }
      throw e;
    }
  }
}
