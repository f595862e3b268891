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
final class MembersProbe {

  private MembersProbe() {}

  /**
   * Returns the nodes by ID.
   *
   * @throws IOException if the cluster ID differs, for example because an address was reused or the
   *     cluster was recreated
   */
  static Map<Integer, Node> of(
      Admin admin, DescribeClusterOptions options, String clusterId, Duration limit)
      throws IOException, ExecutionException, InterruptedException, TimeoutException {
    var described = admin.describeCluster(options.timeoutMs((int) limit.toMillis()));
    String found = AdminClients.get(described.clusterId(), limit);
    if (!clusterId.equals(found)) {
      throw new IOException("cluster " + found + " answers, and this roll is about " + clusterId);
    }
    Map<Integer, Node> members = new TreeMap<>();
    AdminClients.get(described.nodes(), limit).forEach(node -> members.put(node.id(), node));
    return members;
  }
}
