package dev.sluice.roller.cluster;

import static java.util.Objects.requireNonNull;

import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PartitionVisibility;
import dev.sluice.roller.Observation;
import dev.sluice.roller.Observation.NonPreferredLeader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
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

  /** A larger topic is a chunk of its own, because the Admin client returns whole topics. */
  static final int TARGET_CHUNK_PARTITIONS = 2_000;

  static final int MAX_CHUNK_TOPICS = 250;

  private static final String MIN_ISR_CONFIG = "min.insync.replicas";
  private static final int[] NO_IDS = new int[0];

  private final Admin admin;
  private final int timeoutMs;
  private final PartitionTable.Builder builder = PartitionTable.builder();
  private final List<NonPreferredLeader> nonPreferredLeaders = new ArrayList<>();
  private final List<String> underMinIsr = new ArrayList<>();
  private final MissingAclCollector missingAcls = new MissingAclCollector();
  private final NavigableSet<String> unknownTopics = new TreeSet<>();

  record Result(
      PartitionTable partitions,
      List<NonPreferredLeader> nonPreferredLeaders,
      List<String> underMinIsr) {}

  private PartitionProbe(Admin admin, Duration timeout) {
    this.admin = admin;
    this.timeoutMs = (int) timeout.toMillis();
  }

  /**
   * Describes all partitions.
   *
   * @param brokers the registered brokers
   * @param timeout the timeout of each request
   */
  static Result describe(AdminClients clients, Collection<Node> brokers, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    return new PartitionProbe(clients.brokers(), timeout).readAll(clients, brokers);
  }

  private Result readAll(AdminClients clients, Collection<Node> brokers)
      throws ExecutionException, InterruptedException, TimeoutException {
    var lister = new TopicLister(clients, brokers, Duration.ofMillis(timeoutMs), missingAcls);
    readInChunks(lister.list());
    if (!unknownTopics.isEmpty()) {
      // An unknown topic was either deleted or is too new for the broker that responded.
      var stillListed = lister.list();
      stillListed.keySet().retainAll(unknownTopics);
      unknownTopics.clear();
      readInChunks(stillListed);
    }
    Map<Integer, String> unverified = new HashMap<>(lister.unverifiedBrokers());
    if (!unknownTopics.isEmpty()) {
      String reason = "brokers disagree on whether topic " + unknownTopics.getFirst() + " exists";
      brokers.forEach(broker -> unverified.putIfAbsent(broker.id(), reason));
    }
    builder.visibility(new PartitionVisibility(missingAcls.drain(), unverified));
    return new Result(builder.build(), nonPreferredLeaders, underMinIsr);
  }

  private void readInChunks(NavigableMap<String, Integer> topicSizes)
      throws ExecutionException, InterruptedException, TimeoutException {
    while (!topicSizes.isEmpty()) {
      readChunk(pollChunk(topicSizes));
    }
  }

  /** Removes and returns the first topics that fit into a chunk, at least one. */
  static List<String> pollChunk(NavigableMap<String, Integer> topicSizes) {
    List<String> chunk = new ArrayList<>();
    int partitions = 0;
    for (var topic : topicSizes.entrySet()) {
      partitions += topic.getValue();
      if (chunk.size() == MAX_CHUNK_TOPICS
          || (partitions > TARGET_CHUNK_PARTITIONS && !chunk.isEmpty())) {
        break;
      }
      chunk.add(topic.getKey());
    }
    chunk.forEach(topicSizes::remove);
    return chunk;
  }

  private void readChunk(List<String> names)
      throws ExecutionException, InterruptedException, TimeoutException {
    var minIsrByTopic = fetchMinIsr(names);
    var options =
        new DescribeTopicsOptions()
            .partitionSizeLimitPerResponse(TARGET_CHUNK_PARTITIONS)
            .timeoutMs(timeoutMs);
    Map<String, KafkaFuture<TopicDescription>> futures =
        admin.describeTopics(TopicCollection.ofTopicNames(names), options).topicNameValues();
    for (String name : names) {
      Integer minIsr = minIsrByTopic.get(name);
      Optional<TopicDescription> topic =
          topicResult(name, MissingAclCollector.DESCRIBE, requireNonNull(futures.get(name)));
      if (minIsr != null && topic.isPresent()) {
        addTopic(name, minIsr, topic.get().partitions());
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
  private Map<String, Integer> fetchMinIsr(List<String> names)
      throws ExecutionException, InterruptedException, TimeoutException {
    List<ConfigResource> resources =
        names.stream().map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name)).toList();
    var options = new DescribeConfigsOptions().timeoutMs(timeoutMs);
    Map<ConfigResource, KafkaFuture<Config>> futures =
        admin.describeConfigs(resources, options).values();
    Map<String, Integer> minIsrByTopic = new HashMap<>();
    for (ConfigResource resource : resources) {
      topicResult(
              resource.name(),
              MissingAclCollector.DESCRIBE_CONFIGS,
              requireNonNull(futures.get(resource)))
          .ifPresent(
              config ->
                  minIsrByTopic.put(
                      resource.name(), Integer.valueOf(config.get(MIN_ISR_CONFIG).value())));
    }
    return minIsrByTopic;
  }

  private void addTopic(String name, int minIsr, List<TopicPartitionInfo> infos) {

    builder.topic(name, minIsr);
    for (TopicPartitionInfo info : infos) {

      int[] isr = ids(info.isr());
      builder.partition(info.partition(), ids(info.replicas()), isr, ids(info.elr()));
      checkPreferredLeader(name, info);
      if (isr.length < minIsr
          && info.replicas().size() > minIsr
          && underMinIsr.size() < Observation.MAX_UNDER_MIN_ISR) {
        underMinIsr.add(name + "-" + info.partition());
      }
    }
  }

  private void checkPreferredLeader(String name, TopicPartitionInfo info) {
    if (info.replicas().isEmpty()
        || nonPreferredLeaders.size() == Observation.MAX_NON_PREFERRED_LEADERS) {
      return;
    }
    Node preferred = info.replicas().getFirst();
    boolean isLeader = info.leader() != null && info.leader().id() == preferred.id();
    boolean inSync = info.isr().stream().anyMatch(node -> node.id() == preferred.id());
    if (!isLeader && inSync) {
      nonPreferredLeaders.add(new NonPreferredLeader(name, info.partition(), preferred.id()));
    }
  }

  private static int[] ids(@org.jspecify.annotations.Nullable List<Node> nodes) {
    if (nodes == null || nodes.isEmpty()) {
      return NO_IDS;
    }
    int[] ids = new int[nodes.size()];
    for (int i = 0; i < ids.length; i++) {
      ids[i] = nodes.get(i).id();
    }
    return ids;
  }

  private <T> T get(KafkaFuture<T> future)
      throws ExecutionException, InterruptedException, TimeoutException {
    return AdminClients.get(future, Duration.ofMillis(timeoutMs));
  }
}
