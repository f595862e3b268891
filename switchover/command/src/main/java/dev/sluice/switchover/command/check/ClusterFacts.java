package dev.sluice.switchover.command.check;

import static dev.sluice.switchover.command.client.KafkaCluster.succeeds;
import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import dev.sluice.switchover.command.check.GroupOffsets.Group;
import dev.sluice.switchover.command.client.KafkaCluster;
import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.command.client.Topology;
import dev.sluice.switchover.command.compare.KafkaLogReader;
import dev.sluice.switchover.command.compare.LogRange;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.NodeApiVersions;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;

/**
 * What was read from the source or the target about the topics and groups that move.
 *
 * @param unavailable the partitions that are offline, under-replicated or being reassigned
 * @param logs the log ranges of the available partitions
 * @param producers the producers that the available partitions remember
 * @param acls absent if the cluster lacks or denies DescribeAcls
 * @param scramUsers each user's mechanisms; absent if the cluster lacks or denies that API
 * @param producerIds the next producer ID of each live broker
 * @param sizes see {@link #readSizes}
 */
public record ClusterFacts(
    Topology topology,
    Map<String, TopicSettings> settings,
    Set<TopicPartition> unavailable,
    Map<TopicPartition, LogRange> logs,
    Map<TopicPartition, List<ProducerState>> producers,
    Map<String, Group> groups,
    Optional<Set<AclBinding>> acls,
    Optional<Map<String, Set<ScramMechanism>>> scramUsers,
    List<NodeApiVersions> apiVersions,
    LongSummaryStatistics producerIds,
    Optional<Map<TopicPartition, Long>> sizes,
    ClusterSettings clusterSettings) {

  /**
   * Reads the facts about the topics of a topology.
   *
   * @param groups the IDs of the groups whose settings to read
   */
  static ClusterFacts read(
      KafkaCluster cluster, Topology topology, String prefix, List<String> groups)
      throws IOException, InterruptedException {
    var partitions = topology.partitions();
    var reassigning =
        cluster.callIfOffered(
            "list the reassignments",
            admin -> admin.listPartitionReassignments().reassignments().get().keySet());
    // Without Describe on Cluster, Kafka silently omits groups from its list. Listing the
    // reassignments needs that permission, so check it separately only if the listing has failed.
    if (reassigning.isEmpty()) {
      cluster.call("list all groups", "Describe on Cluster", ClusterFacts::requireDescribe);
    }
    // Without the list, a reassignment still shows as a replica that is not in sync.
    var unavailable = new HashSet<>(reassigning.orElse(Set.of()));
    unavailable.retainAll(Set.copyOf(partitions));
    partitions.stream()
        .filter(
            partition ->
                topology.partition(partition).filter(Topology.Partition::isHealthy).isEmpty())
        .forEach(unavailable::add);
    var readable = partitions.stream().filter(it -> !unavailable.contains(it)).toList();
    return new ClusterFacts(
        topology,
        cluster.settings(topology.topics().keySet()),
        unavailable,
        new KafkaLogReader(cluster).ranges(readable),
        cluster.producers(readable),
        GroupOffsets.read(cluster, prefix, topology.topics().keySet()),
        cluster.callIfOffered("read the ACLs", ClusterFacts::readAcls),
        cluster.callIfOffered("read the SCRAM users", ClusterFacts::readScramUsers),
        cluster.apiVersions(),
        cluster.takeProducerIds(1),
        readSizes(cluster, topology),
        ClusterSettings.read(cluster, topology.brokers(), groups));
  }

  private static boolean requireDescribe(Admin admin)
      throws ExecutionException, InterruptedException {
    var options = new DescribeClusterOptions().includeAuthorizedOperations(true);
    var allowed = admin.describeCluster(options).authorizedOperations().get();
    if (allowed == null || !allowed.contains(AclOperation.DESCRIBE)) {
      throw new ClusterAuthorizationException("Describe is not allowed");
    }
    return true;
  }

  private static Set<AclBinding> readAcls(Admin admin)
      throws ExecutionException, InterruptedException {
    var acls = admin.describeAcls(AclBindingFilter.ANY).values();
    return succeeds(acls, SecurityDisabledException.class) ? Set.copyOf(acls.get()) : Set.of();
  }

  private static Map<String, Set<ScramMechanism>> readScramUsers(Admin admin)
      throws ExecutionException, InterruptedException {
    return admin.describeUserScramCredentials().all().get().values().stream()
        .collect(
            toMap(
                user -> user.name(),
                user ->
                    user.credentialInfos().stream()
                        .map(ScramCredentialInfo::mechanism)
                        .collect(toSet())));
  }

  /**
   * Returns the size in bytes of each partition's largest replica, or empty if the cluster does not
   * report sizes. The result includes topics that ACLs hide from the principal.
   */
  public static Optional<Map<TopicPartition, Long>> readSizes(
      KafkaCluster cluster, Topology topology) throws IOException, InterruptedException {
    var brokers = topology.brokers().stream().map(Node::id).toList();
    return cluster
        .callIfOffered(
            "list the log directories",
            admin ->
                admin.describeLogDirs(brokers).allDescriptions().get().values().stream()
                    .flatMap(directories -> directories.values().stream())
                    .flatMap(directory -> directory.replicaInfos().entrySet().stream())
                    .collect(
                        toMap(Map.Entry::getKey, replica -> replica.getValue().size(), Math::max)))
        .filter(sizes -> !sizes.isEmpty() || topology.topics().isEmpty());
  }

  /** Lists all topics, also those that ACLs hide, if the cluster offers that (KIP-1142). */
  static Optional<Set<String>> listAllTopics(KafkaCluster cluster)
      throws IOException, InterruptedException {
    return cluster
        .callIfOffered(
            "list all topics",
            admin ->
                admin
                    .listConfigResources(
                        Set.of(ConfigResource.Type.TOPIC), new ListConfigResourcesOptions())
                    .all()
                    .get()
                    .stream()
                    .map(ConfigResource::name)
                    .collect(toSet()))
        .filter(topics -> !topics.isEmpty());
  }

  /** Describes the transactional IDs with the prefix. */
  static Map<String, TransactionDescription> readTransactions(KafkaCluster cluster, String prefix)
      throws IOException, InterruptedException {
    return cluster.call(
        "list the transactions",
        "Describe on all transactional IDs that move",
        admin -> {
          // Kafka silently omits the IDs that the principal may not describe. Describing a made-up
          // ID turns a missing permission into an error.
          var _ =
              succeeds(
                  admin.describeTransactions(List.of(prefix + "sluice-probe")).all(),
                  TransactionalIdNotFoundException.class);
          var ids =
              admin.listTransactions().all().get().stream()
                  .map(TransactionListing::transactionalId)
                  .filter(id -> id.startsWith(prefix))
                  .toList();
          return admin.describeTransactions(ids).all().get();
        });
  }

  /** Returns those of the transactional IDs that are in the middle of a transaction. */
  static Set<String> findOpenTransactions(KafkaCluster cluster, Set<String> ids)
      throws IOException, InterruptedException {
    if (ids.isEmpty()) {
      return Set.of();
    }
    return cluster.call(
        "list the transactions",
        "Write on all transactional IDs that move",
        admin ->
            admin.listTransactions().all().get().stream()
                .filter(it -> ids.contains(it.transactionalId()) && !Refusals.hasEnded(it.state()))
                .map(TransactionListing::transactionalId)
                .collect(toSet()));
  }

  /** See {@link GroupOffsets#commitEmptyPartitions}. */
  ClusterFacts withEmptyPartitionsCommitted() {
    return new ClusterFacts(
        topology,
        settings,
        unavailable,
        logs,
        producers,
        GroupOffsets.commitEmptyPartitions(groups, logs),
        acls,
        scramUsers,
        apiVersions,
        producerIds,
        sizes,
        clusterSettings);
  }

  /**
   * Returns the highest producer ID that the cluster is known to have handed out. The producer
   * state of the partitions counts too, because a broker that is down may have handed out higher
   * IDs than the live brokers.
   */
  public long highestProducerId() {
    return producers.values().stream()
        .flatMap(List::stream)
        .mapToLong(ProducerState::producerId)
        .reduce(producerIds.getMax(), Math::max);
  }

  public TopicSettings settingsOf(String topic) {
    return settings.getOrDefault(topic, new TopicSettings(Map.of(), Set.of()));
  }
}
