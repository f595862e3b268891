package dev.sluice.roller.cluster;

import static java.util.Objects.requireNonNull;

import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.Visibility;
import dev.sluice.roller.Observation;
import dev.sluice.roller.Observation.Astray;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Describes all partitions in chunks of topics, retaining only about 16 bytes per partition. An
 * instance is used for one observation.
 */
final class PartitionProbe {

  /**
   * Chunks are sized to this target using the average partition count of the topics read so far.
   */
  static final int CHUNK_PARTITIONS = 2_000;

  static final int CHUNK_TOPICS_MAX = 250;

  /** Small, because the average partition count is not known yet. */
  private static final int CHUNK_TOPICS_FIRST = 16;

  private static final String MINIMUM = "min.insync.replicas";
  private static final int[] NONE = new int[0];

  private final Admin admin;
  private final int limitMillis;
  private final PartitionTable.Builder builder = PartitionTable.builder();
  private final List<Astray> astray = new ArrayList<>();
  private final List<String> starving = new ArrayList<>();
  private final MissingAclCollector missingAcls = new MissingAclCollector();
  private final NavigableSet<String> unknownTopics = new TreeSet<>();
  private int topics;
  private int partitions;

  record Reduced(PartitionTable partitions, List<Astray> astray, List<String> starving) {}

  private PartitionProbe(Admin admin, Duration limit) {
    this.admin = admin;
    this.limitMillis = (int) limit.toMillis();
  }

  /**
   * Describes all partitions.
   *
   * @param brokers the registered brokers
   * @param limit the timeout of each request
   */
  static Reduced of(Admin admin, Collection<Node> brokers, Duration limit)
      throws ExecutionException, InterruptedException, TimeoutException {
    return new PartitionProbe(admin, limit).readAll(brokers);
  }

  private Reduced readAll(Collection<Node> brokers)
      throws ExecutionException, InterruptedException, TimeoutException {
    var lister = new TopicLister(admin, brokers, Duration.ofMillis(limitMillis), missingAcls);
    readInChunks(List.copyOf(lister.list()));
    if (!unknownTopics.isEmpty()) {
      // An unknown topic was either deleted or is too new for the broker that responded.
      List<String> stillListed = lister.list().stream().filter(unknownTopics::contains).toList();
      unknownTopics.clear();
      readInChunks(stillListed);
    }
    Map<Integer, String> unverified = new HashMap<>(lister.unverifiedBrokers());
    if (!unknownTopics.isEmpty()) {
      String reason = "brokers disagree on whether topic " + unknownTopics.getFirst() + " exists";
      brokers.forEach(broker -> unverified.putIfAbsent(broker.id(), reason));
    }
    builder.visibility(new Visibility(missingAcls.drain(), unverified));
    return new Reduced(builder.build(), astray, starving);
  }

  private void readInChunks(List<String> names)
      throws ExecutionException, InterruptedException, TimeoutException {
    for (int from = 0; from < names.size(); ) {
      int to = Math.min(from + chunk(), names.size());
      read(names.subList(from, to));
      from = to;
    }
  }

  private int chunk() {
    return topics == 0
        ? CHUNK_TOPICS_FIRST
        : Math.clamp(
            (long) CHUNK_PARTITIONS * topics / Math.max(1, partitions), 1, CHUNK_TOPICS_MAX);
  }

  private void read(List<String> names)
      throws ExecutionException, InterruptedException, TimeoutException {
    var minima = minima(names);
    var options =
        new DescribeTopicsOptions()
            .partitionSizeLimitPerResponse(CHUNK_PARTITIONS)
            .timeoutMs(limitMillis);
    Map<String, KafkaFuture<TopicDescription>> described =
        admin.describeTopics(TopicCollection.ofTopicNames(names), options).topicNameValues();
    for (String name : names) {
      Integer minimum = minima.get(name);
      Optional<TopicDescription> topic =
          topicResult(name, MissingAclCollector.DESCRIBE, requireNonNull(described.get(name)));
      if (minimum != null && topic.isPresent()) {
        reduce(name, minimum, topic.get().partitions());
      }
    }
  }

  /** Returns the result for a topic, or records that the topic is denied or unknown. */
  private <T> Optional<T> topicResult(String topic, String operation, KafkaFuture<T> future)
      throws ExecutionException, InterruptedException, TimeoutException {
    try {
      return Optional.of(get(future));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof TopicAuthorizationException) {
        missingAcls.onTopicDenied(operation, topic);
      } else if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        unknownTopics.add(topic);
      } else {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Returns the min ISR of each topic whose configuration can be described. */
  private Map<String, Integer> minima(List<String> names)
      throws ExecutionException, InterruptedException, TimeoutException {
    List<ConfigResource> resources =
        names.stream().map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name)).toList();
    var options = new DescribeConfigsOptions().timeoutMs(limitMillis);
    Map<ConfigResource, KafkaFuture<Config>> described =
        admin.describeConfigs(resources, options).values();
    Map<String, Integer> minima = new HashMap<>();
    for (ConfigResource resource : resources) {
      topicResult(
              resource.name(),
              MissingAclCollector.DESCRIBE_CONFIGS,
              requireNonNull(described.get(resource)))
          .ifPresent(
              config -> minima.put(resource.name(), Integer.valueOf(config.get(MINIMUM).value())));
    }
    return minima;
  }

  private void reduce(String name, int minimum, List<TopicPartitionInfo> infos) {
    topics++;
    builder.topic(name, minimum);
    for (TopicPartitionInfo info : infos) {
      partitions++;
      int[] inSync = ids(info.isr());
      builder.partition(info.partition(), ids(info.replicas()), inSync, ids(info.elr()));
      noteLeader(name, info);
      if (inSync.length < minimum
          && info.replicas().size() > minimum
          && starving.size() < Observation.STARVING_MAX) {
        starving.add(name + "-" + info.partition());
      }
    }
  }

  private void noteLeader(String name, TopicPartitionInfo info) {
    if (info.replicas().isEmpty() || astray.size() == Observation.ASTRAY_MAX) {
      return;
    }
    Node preferred = info.replicas().getFirst();
    boolean led = info.leader() != null && info.leader().id() == preferred.id();
    boolean inSync = info.isr().stream().anyMatch(node -> node.id() == preferred.id());
    if (!led && inSync) {
      astray.add(new Astray(name, info.partition(), preferred.id()));
    }
  }

  private static int[] ids(@org.jspecify.annotations.Nullable List<Node> nodes) {
    if (nodes == null || nodes.isEmpty()) {
      return NONE;
    }
    int[] ids = new int[nodes.size()];
    for (int i = 0; i < ids.length; i++) {
      ids[i] = nodes.get(i).id();
    }
    return ids;
  }

  private <T> T get(KafkaFuture<T> future)
      throws ExecutionException, InterruptedException, TimeoutException {
    return AdminClients.get(future, Duration.ofMillis(limitMillis));
  }
}
