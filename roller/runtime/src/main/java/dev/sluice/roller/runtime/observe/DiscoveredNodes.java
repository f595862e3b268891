// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.utils.Utils;

/**
 * The union of the nodes that are configured, that Kafka reports and that earlier commands saw.
 *
 * @param nodes the nodes with known roles, ordered by ID
 * @param unmanaged the nodes that cannot take part in a roll, with the reason, by ID
 */
public record DiscoveredNodes(List<RollNode> nodes, Map<Integer, String> unmanaged) {
  /**
   * Hosts come from the network and end up in commands, so they must not look like options or shell
   * syntax.
   */
  private static final Pattern SAFE_HOST =
      Pattern.compile(
          "[A-Za-z0-9_][A-Za-z0-9_.-]{0,253}|[0-9A-Fa-f]{0,4}:[0-9A-Fa-f]{0,4}:[0-9A-Fa-f:.]{1,39}");

  public DiscoveredNodes {
    nodes = List.copyOf(nodes);
    unmanaged = Map.copyOf(unmanaged);
  }

  /** Returns the nodes that are known without asking Kafka. */
  public static DiscoveredNodes offline(List<RollNode> configured, List<RollNode> saved) {
    return merge(configured, saved, ClusterTopology.UNREACHABLE);
  }

  /** Returns a copy in which the nodes for which the function gives a reason are unmanaged. */
  public DiscoveredNodes markUnmanaged(Function<RollNode, Optional<String>> reasonOf) {
    Map<Integer, String> reasons = new TreeMap<>(unmanaged);
    nodes.forEach(node -> reasonOf.apply(node).ifPresent(reason -> reasons.put(node.id(), reason)));
    return new DiscoveredNodes(
        nodes.stream().filter(node -> !reasons.containsKey(node.id())).toList(), reasons);
  }

  /** Returns the IDs of all nodes, including the unmanaged ones. */
  public Set<Integer> ids() {
    Set<Integer> ids = new TreeSet<>(unmanaged.keySet());
    nodes.forEach(node -> ids.add(node.id()));
    return ids;
  }

  static DiscoveredNodes merge(
      List<RollNode> configured, List<RollNode> saved, ClusterTopology topology) {
    Set<Integer> ids = topology.nodeIds();
    Stream.concat(configured.stream(), saved.stream()).map(RollNode::id).forEach(ids::add);
    List<RollNode> nodes = new ArrayList<>();
    Map<Integer, String> unmanaged = new TreeMap<>();
    for (int id : ids) {
      Optional<RollNode> configuredNode = find(configured, id);
      Optional<RollNode> savedNode = find(saved, id);
      Set<NodeRole> roles = roles(id, configuredNode, savedNode, topology);
      boolean firstSeen = configuredNode.isEmpty() && savedNode.isEmpty();
      Optional<String> doubt = Optional.empty();
      if (firstSeen && !roles.contains(NodeRole.BROKER)) {
        doubt = whyMayBeBroker(id, topology);
      }
      if (doubt.isPresent()) {
        unmanaged.put(
            id,
            "cannot tell whether this controller is also a broker ("
                + doubt.get()
                + "); set its roles under 'nodes'");
      } else if (!roles.isEmpty()) {
        nodes.add(createNode(id, roles, configuredNode, savedNode, topology));
      }
    }
    return new DiscoveredNodes(nodes, unmanaged);
  }

  /** A saved role is dropped only if Kafka proves that the node no longer has it. */
  private static Set<NodeRole> roles(
      int id, Optional<RollNode> configured, Optional<RollNode> saved, ClusterTopology topology) {
    Set<NodeRole> roles = EnumSet.noneOf(NodeRole.class);
    saved.ifPresent(node -> roles.addAll(node.roles()));
    if (topology.isBroker(id)) {
      roles.add(NodeRole.BROKER);
    } else if (topology.includesFenced() && topology.brokerListError().isEmpty()) {
      roles.remove(NodeRole.BROKER);
    }
    if (topology.voterIds().contains(id)) {
      roles.add(NodeRole.CONTROLLER);
    } else if (topology.isBroker(id) && !topology.voterIds().isEmpty()) {
      roles.remove(NodeRole.CONTROLLER);
    }
    configured.ifPresent(node -> roles.addAll(node.roles()));
    if (roles.isEmpty() && topology.observerIds().contains(id)) {
      // A quorum observer with no known role is taken for a standby controller. A broker could be
      // mistaken for one only if it hosts no replicas, so no partition is at risk.
      roles.add(NodeRole.CONTROLLER);
    }
    return roles;
  }

  /**
   * Returns why a node that Kafka reports only as a controller might also be a broker, if it might.
   * Mistaking it for a dedicated controller would skip the partition checks.
   */
  private static Optional<String> whyMayBeBroker(int id, ClusterTopology topology) {
    boolean mayBeDown = topology.laggingVoterIds().contains(id);
    boolean clusterHasCombinedNodes = topology.voterIds().stream().anyMatch(topology::isBroker);
    if (mayBeDown && clusterHasCombinedNodes && !topology.includesFenced()) {
      return Optional.of("it is down, and Kafka omits such brokers before 4.0");
    }
    return topology.brokerListError();
  }

  private static RollNode createNode(
      int id,
      Set<NodeRole> roles,
      Optional<RollNode> configured,
      Optional<RollNode> saved,
      ClusterTopology topology) {
    Optional<Node> broker =
        Optional.ofNullable(topology.brokers().get(id)).filter(node -> !node.isEmpty());
    Optional<String> address = configured.flatMap(RollNode::address);
    if (address.isEmpty() && broker.isPresent()) {
      address = Optional.of(Utils.formatAddress(broker.get().host(), broker.get().port()));
    }
    Optional<String> rack =
        broker.isPresent() ? broker.map(Node::rack) : saved.flatMap(RollNode::rack);

    // The candidates for the host, best first.
    List<String> hosts = new ArrayList<>();
    configured.flatMap(RollNode::host).ifPresent(hosts::add);
    Optional<String> savedHost = saved.flatMap(RollNode::host);
    if (roles.contains(NodeRole.BROKER)) {
      broker.map(Node::host).ifPresent(hosts::add);
      // A combined node keeps the host of its client listener while it is down.
      savedHost.ifPresent(hosts::add);
    }
    String controllerHost = topology.controllerHosts().get(id);
    if (roles.contains(NodeRole.CONTROLLER) && controllerHost != null) {
      hosts.add(controllerHost);
    }
    savedHost.ifPresent(hosts::add);
    Optional<String> host = hosts.stream().findFirst().filter(DiscoveredNodes::isSafeHost);
    return new RollNode(id, roles, address, host, rack);
  }

  static boolean isSafeHost(String host) {
    return SAFE_HOST.matcher(host).matches() && !host.equals("0.0.0.0");
  }

  private static Optional<RollNode> find(List<RollNode> nodes, int id) {
    return nodes.stream().filter(node -> node.id() == id).findFirst();
  }
}
