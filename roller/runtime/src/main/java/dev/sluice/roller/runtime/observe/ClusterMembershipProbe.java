// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** Lists a cluster's brokers or controllers and verifies its cluster ID. Thread-safe. */
final class ClusterMembershipProbe {
  private final AdminClients adminClients;
  private final String clusterId;
  private final Duration timeout;

  /** Nodes that are configured as brokers or were seen as brokers. */
  private final Set<Integer> brokerIds = ConcurrentHashMap.newKeySet();

  ClusterMembershipProbe(
      AdminClients adminClients, String clusterId, List<RollNode> nodes, Duration timeout) {
    this.adminClients = adminClients;
    this.clusterId = clusterId;
    this.timeout = timeout;
    nodes.stream().filter(RollNode::isBroker).map(RollNode::id).forEach(brokerIds::add);
  }

  Set<Integer> knownBrokerIds() {
    return brokerIds;
  }

  Map<Integer, Node> fetchBrokers() throws Exception {
    Map<Integer, Node> brokers;
    try {
      brokers = describeBrokers(true);
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof UnsupportedVersionException)) {
        throw e;
      }
      // Kafka omits fenced brokers before 4.0 (KIP-1073). Without an entry, a fenced combined node
      // would be taken for a dedicated controller and skip the partition checks.
      brokers = describeBrokers(false);
      for (int id : brokerIds) {
        brokers.putIfAbsent(id, new Node(id, "", -1, null, true));
      }
    }
    brokerIds.addAll(brokers.keySet());
    return brokers;
  }

  private Map<Integer, Node> describeBrokers(boolean includeFenced) throws Exception {
    var options = new DescribeClusterOptions().includeFencedBrokers(includeFenced);
    return describe(adminClients.brokers(), options, clusterId, timeout);
  }

  Map<Integer, Node> fetchControllers() throws Exception {
    Optional<Admin> controllers = adminClients.controllers();
    if (controllers.isEmpty()) {
      return Map.of();
    }
    try {
      Map<Integer, Node> members =
          describe(controllers.get(), new DescribeClusterOptions(), clusterId, timeout);
      adminClients.onControllerResponse();
      return members;
    } catch (ExecutionException e) {
      // The cluster is too old for Admin requests to controllers (KIP-919). Sluice normally learns
      // that from the brokers at startup, but cannot if all brokers are down.
      if (e.getCause() instanceof UnsupportedVersionException) {
        adminClients.disableControllerClient();
      }
      throw e;
    }
  }

  /**
   * Returns the nodes by ID.
   *
   * @throws IOException if the cluster ID differs, for example because an address was reused or the
   *     cluster was recreated
   */
  static Map<Integer, Node> describe(
      Admin admin, DescribeClusterOptions options, String clusterId, Duration timeout)
      throws IOException, ExecutionException, InterruptedException, TimeoutException {
    var result = admin.describeCluster(options.timeoutMs((int) timeout.toMillis()));
    String actualClusterId = AdminClients.get(result.clusterId(), timeout);
    if (!clusterId.equals(actualClusterId)) {
      throw new IOException(
          "cluster ID mismatch: connected to " + actualClusterId + " instead of " + clusterId);
    }
    Map<Integer, Node> members = new TreeMap<>();
    AdminClients.get(result.nodes(), timeout).forEach(node -> members.put(node.id(), node));
    return members;
  }
}
