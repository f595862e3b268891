package dev.sluice.roller.cluster;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Node;

/** Lists a cluster's brokers or controllers and verifies its cluster ID. */
final class ClusterMembershipProbe {

  private ClusterMembershipProbe() {}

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
