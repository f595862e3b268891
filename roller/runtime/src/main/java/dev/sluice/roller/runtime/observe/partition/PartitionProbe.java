// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import static java.util.Objects.requireNonNull;

import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PartitionVisibility;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.EndOffsets;
import dev.sluice.roller.runtime.client.MissingAclCollector;
import dev.sluice.roller.runtime.client.NodeConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Describes all partitions in chunks of topics, retaining only about 16 bytes per partition. An
 * instance is used for one observation.
 */
public final class PartitionProbe {

  /**
   * A larger topic is a chunk of its own, because the Admin client returns whole topics
   * (KafkaAdminClient.describeTopics).
   */
  static final int TARGET_CHUNK_PARTITIONS = 2_000;

  static final int MAX_CHUNK_TOPICS = 250;

  private static final int[] NO_IDS = new int[0];
  private static final Logger LOG = LoggerFactory.getLogger(PartitionProbe.class);

  private final AdminClients clients;
  private final Admin admin;
  private final Scope scope;
  private final int timeoutMs;
  private final PartitionTable.Builder builder = PartitionTable.builder();
  private final Set<Integer> defaultMinIsrs = new TreeSet<>();
  private final MissingAclCollector missingAcls = new MissingAclCollector();
  private final UncleanElectionProbe uncleanElections;
  private final NavigableSet<String> unknownTopics = new TreeSet<>();

  /**
   * What the rest of an observation has found out.
   *
   * @param brokers the registered brokers
   * @param respondingIds the brokers that may lead partitions, and so apply their own min ISR
   * @param desiredMinIsrs the default min ISR values that brokers load when they restart
   * @param staleness why the responses of some broker may be outdated
   * @param replicationProbes the probes of the brokers that have restarted, by ID
   */
  public record Scope(
      Collection<Node> brokers,
      Set<Integer> respondingIds,
      Set<Integer> desiredMinIsrs,
      Optional<String> staleness,
      Map<Integer, ReplicationProbe> replicationProbes) {
    /** Returns the scope for reading only the replica assignments. */
    public static Scope of(Collection<Node> brokers) {
      return new Scope(brokers, Set.of(), Set.of(), Optional.empty(), Map.of());
    }

    private List<Node> responding() {
      return brokers.stream()
          .filter(broker -> !broker.isFenced() && respondingIds.contains(broker.id()))
          .toList();
    }
  }

  private record TopicConfigs(
      ConfigEntry minIsr, @Nullable ConfigEntry uncleanElection, boolean tiered) {}

  private PartitionProbe(AdminClients clients, Scope scope, Duration timeout) {
    this.clients = clients;
    this.admin = clients.brokers();
    this.scope = scope;
    this.timeoutMs = (int) timeout.toMillis();
    this.uncleanElections = new UncleanElectionProbe(clients.controllers(), timeout.dividedBy(2));
  }

  /**
   * Describes all partitions.
   *
   * @param timeout the timeout of each request
   */
  public static PartitionTable describe(AdminClients clients, Scope scope, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    return new PartitionProbe(clients, scope, timeout).readAll();
  }

  private PartitionTable readAll()
      throws ExecutionException, InterruptedException, TimeoutException {
    var lister =
        new TopicLister(clients, scope.brokers(), Duration.ofMillis(timeoutMs), missingAcls);
    readInChunks(lister.list());
    if (!unknownTopics.isEmpty()) {
      // An unknown topic was either deleted or is too new for the broker that responded.
      var stillListed = lister.list();
      stillListed.keySet().retainAll(unknownTopics);
      unknownTopics.clear();
      readInChunks(stillListed);
    }
    builder.visibility(new PartitionVisibility(missingAcls.drain(), unverifiedBrokers(lister)));

    // The table is built twice: the replication probes need it to choose their partitions, and
    // their results belong in the final table.
    PartitionTable table = builder.build();
    for (Node broker : scope.responding()) {
      ReplicationProbe probe = scope.replicationProbes().get(broker.id());
      if (probe != null) {
        builder.replication(
            broker.id(), probe.probe(broker, table, clients.brokerConfig(), timeoutMs));
        builder.catchingUp(broker.id(), probe.catchUp().probe(broker.id(), table, this::logEnds));
      }
    }
    return builder.build();
  }

  /** Returns the end offsets of one broker's replicas, or none if the broker does not answer. */
  private Map<TopicPartition, Long> logEnds(int brokerId, List<TopicPartition> partitions) {
    for (Node broker : scope.brokers()) {
      if (broker.id() != brokerId || broker.isFenced()) {
        continue;
      }
      try {
        var ends =
            NodeConnection.exchange(
                broker,
                clients.brokerConfig(),
                timeoutMs / 2,
                connection -> EndOffsets.logEnds(connection, partitions));
        return ends.orElse(Map.of());
      } catch (IOException | KafkaException e) {
        LOG.debug("Cannot read the end offsets of broker {}", brokerId, e);
      }
    }
    return Map.of();
  }

  /** Returns, by broker ID, why the table may be incomplete or outdated for that broker. */
  private Map<Integer, String> unverifiedBrokers(TopicLister lister) {
    Map<Integer, String> reasons = new HashMap<>(lister.unverifiedBrokers());
    Optional<String> clusterWideReason = scope.staleness();
    if (!unknownTopics.isEmpty()) {
      clusterWideReason =
          Optional.of("brokers disagree on whether topic " + unknownTopics.first() + " exists");
    }
    if (clusterWideReason.isPresent()) {
      for (Node broker : scope.brokers()) {
        reasons.putIfAbsent(broker.id(), clusterWideReason.get());
      }
    }
    return reasons;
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
    var configsByTopic = fetchConfigs(names);
    var options =
        new DescribeTopicsOptions()
            .partitionSizeLimitPerResponse(TARGET_CHUNK_PARTITIONS)
            .timeoutMs(timeoutMs);
    Map<String, KafkaFuture<TopicDescription>> futures =
        admin.describeTopics(TopicCollection.ofTopicNames(names), options).topicNameValues();
    for (String name : names) {
      TopicConfigs configs = configsByTopic.get(name);
      Optional<TopicDescription> topic =
          topicResult(name, MissingAclCollector.DESCRIBE, requireNonNull(futures.get(name)));
      if (configs != null && topic.isPresent()) {
        addTopic(name, configs, topic.get().partitions());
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

  /** Leaves out the topics whose configuration cannot be described. */
  private Map<String, TopicConfigs> fetchConfigs(List<String> names)
      throws ExecutionException, InterruptedException, TimeoutException {
    List<ConfigResource> resources =
        names.stream().map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name)).toList();
    var options = new DescribeConfigsOptions().timeoutMs(timeoutMs);
    Map<ConfigResource, KafkaFuture<Config>> futures =
        admin.describeConfigs(resources, options).values();
    Map<String, TopicConfigs> configsByTopic = new HashMap<>();
    for (ConfigResource resource : resources) {
      String topic = resource.name();
      KafkaFuture<Config> response = requireNonNull(futures.get(resource));
      Optional<Config> config = topicResult(topic, MissingAclCollector.DESCRIBE_CONFIGS, response);
      if (config.isPresent()) {
        ConfigEntry minIsr = config.get().get(MinIsrProbe.MIN_ISR_CONFIG);
        ConfigEntry uncleanElection = config.get().get(UncleanElectionProbe.CONFIG);
        ConfigEntry remoteStorage = config.get().get(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG);
        boolean tiered = remoteStorage != null && Boolean.parseBoolean(remoteStorage.value());
        configsByTopic.put(topic, new TopicConfigs(minIsr, uncleanElection, tiered));
      }
    }
    return configsByTopic;
  }

  /**
   * Returns every min ISR that may apply to a topic during the roll. Without a topic-level value,
   * each partition uses its leader's default (Partition.effectiveMinIsr), which can differ between
   * brokers and after a restart.
   */
  private int[] possibleValues(String topic, ConfigEntry minIsr)
      throws ExecutionException, InterruptedException {
    int reported = Integer.parseInt(minIsr.value());
    if (minIsr.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) {
      return new int[] {reported};
    }
    if (defaultMinIsrs.isEmpty()) {
      defaultMinIsrs.addAll(
          MinIsrProbe.describe(topic, scope.responding(), clients.brokerConfig(), timeoutMs));
      defaultMinIsrs.addAll(scope.desiredMinIsrs());
    }
    defaultMinIsrs.add(reported);
    return defaultMinIsrs.stream().mapToInt(Integer::intValue).toArray();
  }

  private void addTopic(String name, TopicConfigs configs, List<TopicPartitionInfo> infos)
      throws ExecutionException, InterruptedException {
    builder.topic(name, possibleValues(name, configs.minIsr()));
    if (configs.tiered()) {
      builder.tiered();
    }
    if (infos.stream().anyMatch(this::mayNeedUncleanElection)) {
      builder.uncleanElections(uncleanElections.mayBeEnabled(configs.uncleanElection()));
    }
    for (TopicPartitionInfo info : infos) {
      builder.partition(
          info.partition(),
          info.leader() == null ? -1 : info.leader().id(),
          ids(info.replicas()),
          ids(info.isr()),
          ids(info.elr()),
          lastLeader(info));
    }
  }

  /** Returns whether the partition's next leader may have to be a replica that is out of sync. */
  private boolean mayNeedUncleanElection(TopicPartitionInfo partition) {
    List<Node> isr = partition.isr();
    if (isr.size() >= partition.replicas().size()) {
      return false;
    }
    return isr.size() <= 1
        || partition.leader() == null
        || isr.stream().noneMatch(replica -> scope.respondingIds().contains(replica.id()));
  }

  /**
   * Returns the last known leader, or -1. Kafka reports it as the only member of the "last known
   * ELR", and ignores a list of any other length (PartitionChangeBuilder.canElectLastKnownLeader).
   */
  private static int lastLeader(TopicPartitionInfo partition) {
    int[] lastKnown = ids(partition.lastKnownElr());
    return lastKnown.length == 1 ? lastKnown[0] : -1;
  }

  private static int[] ids(@Nullable List<Node> nodes) {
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
