// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.MissingAclCollector;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.stream.Gatherers;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * Lists all topics, including those that the principal may not describe.
 *
 * <p>A Metadata response silently omits such topics (KafkaApis.handleTopicMetadataRequest).
 * ListConfigResources (Kafka 4.1) and DescribeLogDirs check only a cluster permission, so they
 * either list everything or fail (KafkaApis.handleListConfigResources and
 * handleDescribeLogDirsRequest).
 *
 * <p>Not thread-safe; use one instance per observation.
 */
final class TopicLister {

  private static final int MAX_CONCURRENT_REQUESTS = 4;

  /** Bounds memory, because a DescribeLogDirs response lists all replicas of a broker. */
  private static final long MAX_CONCURRENT_PARTITIONS = 16_000;

  /** The partition count assumed for a topic that is hidden or was just created. */
  private static final int ASSUMED_SIZE = 1;

  /** Leaves time for the rest of the observation when a broker does not respond. */
  private static final int BROKER_TIMEOUT_DIVISOR = 2;

  private final Admin admin;
  private final Map<String, Object> clientConfig;
  private final Collection<Node> brokers;
  private final Duration timeout;
  private final MissingAclCollector missingAcls;
  private final Map<Integer, String> unverifiedBrokers = new HashMap<>();

  TopicLister(
      AdminClients clients,
      Collection<Node> brokers,
      Duration timeout,
      MissingAclCollector missingAcls) {
    this.admin = clients.brokers();
    this.clientConfig = clients.brokerConfig();
    this.brokers = brokers;
    this.timeout = timeout;
    this.missingAcls = missingAcls;
  }

  /** Returns the partition count of each topic. */
  NavigableMap<String, Integer> list()
      throws ExecutionException, InterruptedException, TimeoutException {
    var topics =
        TopicSizeProbe.describe(brokers, clientConfig, timeout.dividedBy(BROKER_TIMEOUT_DIVISOR));
    try {
      var options = new ListConfigResourcesOptions().timeoutMs((int) timeout.toMillis());
      var response = admin.listConfigResources(Set.of(ConfigResource.Type.TOPIC), options);
      for (ConfigResource topic : AdminClients.get(response.all(), timeout)) {
        topics.putIfAbsent(topic.name(), ASSUMED_SIZE);
      }
    } catch (ExecutionException e) {
      boolean unsupported = e.getCause() instanceof UnsupportedVersionException;
      boolean denied = e.getCause() instanceof ClusterAuthorizationException;
      if (!unsupported && !denied) {
        throw e;
      }
      addHostedTopics(topics);
    }
    return topics;
  }

  /** Returns the brokers whose topics may be missing from a listing, with the reason. */
  Map<Integer, String> unverifiedBrokers() {
    return unverifiedBrokers;
  }

  private void addHostedTopics(Map<String, Integer> topics) throws InterruptedException {
    // A fenced broker matters only as an eligible leader replica. Those exist since Kafka 4.0,
    // which is also the first version to report the address of a fenced broker (KIP-1073).
    for (Node broker : brokers) {
      if (broker.isFenced() && !broker.isEmpty()) {
        unverifiedBrokers.put(broker.id(), "a fenced broker cannot list its replicas");
      }
    }
    long partitionsPerBroker =
        topics.values().stream().mapToLong(size -> size).sum() / brokers.size();
    int concurrency =
        Math.clamp(
            MAX_CONCURRENT_PARTITIONS / Math.max(1, partitionsPerBroker),
            1,
            MAX_CONCURRENT_REQUESTS);
    List<List<Integer>> batches =
        brokers.stream()
            .filter(broker -> !broker.isFenced())
            .map(Node::id)
            .gather(Gatherers.windowFixed(concurrency))
            .toList();
    var options =
        new DescribeLogDirsOptions().timeoutMs((int) timeout.toMillis() / BROKER_TIMEOUT_DIVISOR);
    for (List<Integer> batch : batches) {
      for (var response : admin.describeLogDirs(batch, options).descriptions().entrySet()) {
        addHostedTopics(topics, response.getKey(), response.getValue());
      }
    }
  }

  private void addHostedTopics(
      Map<String, Integer> topics,
      int brokerId,
      KafkaFuture<Map<String, LogDirDescription>> response)
      throws InterruptedException {
    try {
      for (LogDirDescription directory : AdminClients.get(response, timeout).values()) {
        // Replicas in an offline directory are unavailable whether or not the broker runs.
        if (directory.error() != null && !(directory.error() instanceof KafkaStorageException)) {
          onLogDirsFailed(brokerId, directory.error());
        }
        directory
            .replicaInfos()
            .keySet()
            .forEach(partition -> topics.putIfAbsent(partition.topic(), ASSUMED_SIZE));
      }
    } catch (ExecutionException | TimeoutException e) {
      onLogDirsFailed(brokerId, e);
    }
  }

  private void onLogDirsFailed(int brokerId, Exception failure) {
    missingAcls.onClusterRequestFailed(MissingAclCollector.DESCRIBE, NodeRole.BROKER, failure);
    unverifiedBrokers.put(
        brokerId, "DescribeLogDirs failed: " + ParallelProbeRunner.errorMessage(failure));
  }
}
