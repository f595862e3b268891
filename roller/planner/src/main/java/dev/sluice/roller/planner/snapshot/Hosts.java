// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Tells which nodes share a host.
 *
 * <p>Nodes that report the same boot ID share a host, even if they reach it by different names. A
 * node without a boot ID, as while its host reboots, goes by the name of its host. A node with
 * neither is taken to have a host of its own.
 */
public final class Hosts {
  private final Map<Integer, Location> locations;
  private final Map<Integer, List<Integer>> nodeIdsByNode = new HashMap<>();
  private final int knownHostCount;

  /** What is known about the host of one node. */
  public record Location(Optional<String> name, Optional<String> bootId) {}

  /** Groups nodes, given their locations by node ID. */
  public Hosts(SortedMap<Integer, Location> locations) {
    this.locations = locations;
    Map<String, String> bootIdsByName = new HashMap<>();
    for (Location location : locations.values()) {
      if (location.name().isPresent() && location.bootId().isPresent()) {
        bootIdsByName.putIfAbsent(location.name().get(), location.bootId().get());
      }
    }
    Map<String, List<Integer>> nodeIdsByHost = new HashMap<>();
    for (var node : locations.entrySet()) {
      Location location = node.getValue();
      List<Integer> nodeIds = new ArrayList<>();
      if (location.bootId().isPresent()) {
        nodeIds = nodeIdsByHost.computeIfAbsent(location.bootId().get(), _ -> new ArrayList<>());
      } else if (location.name().isPresent()) {
        String name = location.name().get();
        nodeIds =
            nodeIdsByHost.computeIfAbsent(
                bootIdsByName.getOrDefault(name, name), _ -> new ArrayList<>());
      }
      nodeIds.add(node.getKey());
      nodeIdsByNode.put(node.getKey(), nodeIds);
    }
    this.knownHostCount = nodeIdsByHost.size();
  }

  public static Hosts of(ClusterSnapshot snapshot) {
    SortedMap<Integer, Location> locations = new TreeMap<>();
    for (NodeStatus node : snapshot.nodes().values()) {
      locations.put(node.id(), new Location(node.host(), node.bootId()));
    }
    return new Hosts(locations);
  }

  /** Returns the IDs of the nodes on a node's host, in ascending order and including that node. */
  public List<Integer> nodesOnHostOf(int nodeId) {
    return Collections.unmodifiableList(nodeIdsByNode.getOrDefault(nodeId, List.of(nodeId)));
  }

  /** Returns a text such as "host kafka-1", which is the same for all nodes on that host. */
  public String describeHostOf(int nodeId) {
    List<Integer> nodeIds = nodesOnHostOf(nodeId);
    for (int id : nodeIds) {
      Optional<String> name = location(id).name();
      if (name.isPresent()) {
        return "host " + name.get();
      }
    }
    return "the host of node " + nodeIds.getFirst();
  }

  /** Returns whether one machine holds the whole cluster, as in a test. */
  public boolean isSingleMachine() {
    return knownHostCount == 1;
  }

  /**
   * Returns whether other nodes report boot IDs, but neither a boot ID nor a name links this node
   * to one of them. The node could then be on any of their hosts, under another name.
   */
  public boolean mayBeOnAnyHost(int nodeId) {
    return !hasBootId(nodesOnHostOf(nodeId)) && hasBootId(locations.keySet());
  }

  private boolean hasBootId(Collection<Integer> nodeIds) {
    return nodeIds.stream().anyMatch(id -> location(id).bootId().isPresent());
  }

  private Location location(int nodeId) {
    return locations.getOrDefault(nodeId, new Location(Optional.empty(), Optional.empty()));
  }
}
