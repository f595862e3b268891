// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.MetadataVersion;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.MetadataVersionUpgrade.NodeLevels;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeFeaturesOptions;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;

/**
 * Reads {@code metadata.version} from each node, because nodes may run different Kafka versions.
 */
public final class MetadataVersionProbe {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Limits the delay that a hung broker causes once another one has responded. */
  private static final Duration SLOW_BROKER_TIMEOUT = Duration.ofMillis(500);

  private MetadataVersionProbe() {}

  /**
   * Rejects a cluster that does not run in KRaft mode, and disables the controller client if the
   * cluster is too old for it.
   *
   * <p>Ignores brokers that do not respond, because a roll must be able to repair them.
   */
  public static void checkCompatibility(AdminClients clients)
      throws IOException, InterruptedException {
    Map<Integer, KafkaFuture<FeatureMetadata>> responses = new TreeMap<>();
    try {
      for (Node broker : liveBrokers(clients)) {
        responses.put(broker.id(), describe(clients.brokers(), broker.id()));
      }
      awaitFirst(responses.values());
    } catch (ExecutionException | TimeoutException _) {
      return; // The first observation reports the cause.
    }
    for (var response : responses.entrySet()) {
      try {
        Optional<MetadataVersion> version =
            requireKraft(response.getKey(), awaitLevels(response.getValue(), SLOW_BROKER_TIMEOUT));
        if (version.isPresent() && !version.get().supportsBootstrapControllers()) {
          clients.disableControllerClient();
        }
      } catch (ExecutionException | TimeoutException _) {
        // The first observation reports this broker.
      }
    }
  }

  /**
   * Returns a broker's version, or empty for Confluent Server, whose levels are not Kafka's.
   *
   * @throws IOException unless the broker runs in KRaft mode
   */
  static Optional<MetadataVersion> requireKraft(int brokerId, NodeLevels levels)
      throws IOException {
    if (levels.isConfluent()) {
      return Optional.empty();
    }
    if (levels.finalized() == 0) {
      throw new IOException(
          "Broker %d runs in ZooKeeper mode or is older than Kafka 3.3: it reports no metadata.version. Sluice rolls only KRaft clusters of Kafka 3.6 or later."
              .formatted(brokerId));
    }
    return Optional.of(new MetadataVersion(levels.finalized()));
  }

  /** Waits until any of the requests has succeeded or failed. */
  private static void awaitFirst(Collection<KafkaFuture<FeatureMetadata>> responses)
      throws ExecutionException, InterruptedException, TimeoutException {
    var first = new CompletableFuture<Boolean>();
    for (var response : responses) {
      var _ = response.whenComplete((_, _) -> first.complete(true));
    }
    first.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Returns a message if {@code metadata.version} can be upgraded, or if the check failed. */
  public static Optional<String> upgradeNotice(ClusterObserver.Context context)
      throws InterruptedException {
    AdminClients clients = context.adminClients();
    List<RollNode> nodes = context.nodes();
    try {
      Collection<Node> brokers = liveBrokers(clients);
      Set<Integer> brokerIds = brokers.stream().map(Node::id).collect(Collectors.toSet());
      if (nodes.stream().anyMatch(node -> node.isBroker() && !brokerIds.contains(node.id()))) {
        return Optional.empty(); // A broker that is down may still have the old version.
      }
      List<NodeLevels> levels = new ArrayList<>(fetchLevels(clients.brokers(), brokerIds));
      SortedSet<Integer> unchecked = new TreeSet<>();
      if (MetadataVersionUpgrade.find(levels, unchecked).isEmpty()) {
        return Optional.empty();
      }
      nodes.forEach(node -> unchecked.add(node.id()));
      AdminClients.get(clients.brokers().describeMetadataQuorum().quorumInfo(), TIMEOUT)
          .voters()
          .forEach(voter -> unchecked.add(voter.replicaId()));
      unchecked.addAll(context.unmanagedNodes().keySet());
      unchecked.removeAll(brokerIds);
      Optional<Admin> controllers = clients.controllers();
      if (controllers.isPresent()) {
        levels.addAll(fetchLevels(controllers.get(), unchecked));
        unchecked.clear();
      }
      Node broker = brokers.iterator().next();
      return MetadataVersionUpgrade.find(levels, unchecked)
          .map(upgrade -> upgrade.message(broker.host() + ":" + broker.port()));
    } catch (ExecutionException | TimeoutException e) {
      return Optional.of(
          "Cannot check whether metadata.version can be upgraded: "
              + ParallelProbeRunner.errorMessage(e));
    }
  }

  private static Collection<Node> liveBrokers(AdminClients clients)
      throws ExecutionException, InterruptedException, TimeoutException {
    var options = new DescribeClusterOptions().timeoutMs((int) TIMEOUT.toMillis());
    return AdminClients.get(clients.brokers().describeCluster(options).nodes(), TIMEOUT);
  }

  private static List<NodeLevels> fetchLevels(Admin admin, Set<Integer> nodeIds)
      throws ExecutionException, InterruptedException, TimeoutException {
    List<NodeLevels> levels = new ArrayList<>();
    for (var response : nodeIds.stream().map(id -> describe(admin, id)).toList()) {
      levels.add(awaitLevels(response, TIMEOUT));
    }
    return levels;
  }

  private static KafkaFuture<FeatureMetadata> describe(Admin admin, int nodeId) {
    var options = new DescribeFeaturesOptions().nodeId(nodeId).timeoutMs((int) TIMEOUT.toMillis());
    return admin.describeFeatures(options).featureMetadata();
  }

  private static NodeLevels awaitLevels(KafkaFuture<FeatureMetadata> response, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    FeatureMetadata features = AdminClients.get(response, timeout);
    var supported = features.supportedFeatures().get(MetadataVersion.FEATURE);
    return NodeLevels.of(
        features.finalizedFeatures(), supported == null ? 0 : supported.maxVersion());
  }
}
