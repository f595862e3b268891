// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.NodeInventory;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.DiscoveredNodes;
import dev.sluice.roller.runtime.observe.NodeDiscovery;
import dev.sluice.roller.runtime.platform.CommandPlatform;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the nodes of a roll from the configuration, the platform, Kafka and the inventory. Not
 * thread-safe.
 */
public final class RollNodeResolver {
  private static final Logger LOG = LoggerFactory.getLogger(RollNodeResolver.class);

  private final SessionConfig config;
  private final String clusterId;
  private boolean comparedWithKafka;

  public RollNodeResolver(SessionConfig config, String clusterId) {
    this.config = config;
    this.clusterId = clusterId;
  }

  /** Returns the nodes of a platform that lists them, and reports the others as unmanaged. */
  public DiscoveredNodes compare(List<RollNode> listed, AdminClients adminClients)
      throws IOException, InterruptedException {
    Map<Integer, String> unmanaged = new TreeMap<>();
    // Discovery may read all partitions, which is too expensive for each poll of 'roll serve'.
    // Observations find the nodes that register later.
    if (!comparedWithKafka) {
      DiscoveredNodes reported =
          NodeDiscovery.discover(
              adminClients, clusterId, config.observationTimeout(), listed, List.of());
      for (int id : reported.ids()) {
        unmanaged.put(id, "Kafka reports it, but the platform does not list it");
      }
      listed.forEach(node -> unmanaged.remove(node.id()));
      comparedWithKafka = true;
    }
    return new DiscoveredNodes(listed, unmanaged);
  }

  /** Discovers the nodes for a platform that cannot list them, and updates the inventory. */
  public DiscoveredNodes discover(AdminClients adminClients)
      throws IOException, InterruptedException {
    var discovered =
        NodeDiscovery.discoverAndConnect(
            adminClients, clusterId, config.observationTimeout(), config.nodes(), savedNodes());
    try {
      save(discovered.nodes());
    } catch (IOException e) {
      // Read-only commands work without it, and a roll fails when it takes the lock.
      LOG.atDebug().setCause(e).log("Cannot save the node inventory");
    }
    adminClients.addBootstrapServers(discovered.nodes(), config.observationTimeout());
    return applyConfig(discovered);
  }

  /**
   * Returns the nodes that are known without asking Kafka, including those whose host is unknown.
   *
   * @throws IOException if the platform's commands do not fit the nodes
   */
  public List<RollNode> offline() throws IOException {
    var known = DiscoveredNodes.offline(config.nodes(), savedNodes());
    var _ = applyConfig(known); // Only validates the commands.
    return known.nodes();
  }

  void forget(Set<Integer> nodeIds, AdminClients adminClients)
      throws IOException, InterruptedException {
    var saved = savedNodes();
    var reportedIds =
        NodeDiscovery.discover(
                adminClients, clusterId, config.observationTimeout(), List.of(), List.of())
            .ids();
    for (int id : nodeIds) {
      if (reportedIds.contains(id)) {
        throw new IOException(
            "Kafka still reports node "
                + id
                + ". Move its replicas, remove it from the quorum, stop it and unregister it first.");
      }
      if (config.variables().containsKey(id)) {
        throw new IOException("Remove node " + id + " from 'nodes' in the configuration first.");
      }
      if (saved.stream().noneMatch(node -> node.id() == id)) {
        throw new IOException(
            "Node " + id + " is not in " + NodeInventory.file(config.stateDir(), clusterId) + ".");
      }
    }
    save(saved.stream().filter(node -> !nodeIds.contains(node.id())).toList());
  }

  private void save(List<RollNode> nodes) throws IOException {
    var inventory = NodeInventory.of(clusterId, config.bootstrapServers(), nodes);
    Optional<NodeInventory> earlier = NodeInventory.read(config.stateDir(), clusterId);
    if (earlier.isPresent()) {
      inventory = inventory.withAddressesOf(earlier.get());
    }
    inventory.write(config.stateDir());
  }

  private List<RollNode> savedNodes() throws IOException {
    return NodeInventory.read(config.stateDir(), clusterId)
        .map(NodeInventory::nodes)
        .orElse(List.of());
  }

  /**
   * Marks a node as unmanaged if only the configuration mentions it, or if a placeholder in its
   * commands has no value.
   *
   * @throws IOException if the commands are wrong, for example because two nodes share a command
   */
  private DiscoveredNodes applyConfig(DiscoveredNodes discovered) throws IOException {
    Map<Integer, String> unmanaged = new TreeMap<>(discovered.unmanaged());
    for (int configuredId : config.variables().keySet()) {
      if (!discovered.ids().contains(configuredId)) {
        unmanaged.put(
            configuredId,
            "Kafka does not report it; set its roles under 'nodes' or remove the entry");
      }
    }
    var nodes = new DiscoveredNodes(discovered.nodes(), unmanaged);
    if (config.commands().isEmpty()) {
      return nodes;
    }
    CommandPlatform.Commands commands = config.commands().get();
    Map<Integer, String> undefined = describeUndefinedPlaceholders(commands, nodes.nodes());
    nodes = nodes.markUnmanaged(node -> Optional.ofNullable(undefined.get(node.id())));
    var shared = CommandPlatform.findSharedCommand(commands, nodes.nodes(), config.variables());
    if (shared.isPresent() && commands.status().isRemote()) {
      throw new IOException(
          "Each node on a host needs a systemd unit of its own, but "
              + shared.get()
              + ". Name the unit of dedicated controllers with --controller-systemd-unit, or use {id} in --systemd-unit. If a node was decommissioned, run 'sluice roll forget'.");
    }
    if (shared.isPresent()) {
      throw new IOException(
          "Commands must differ for each node, but "
              + shared.get()
              + ". Use {id} or a node variable. If a node was decommissioned, run 'sluice roll forget'.");
    }
    return nodes;
  }

  /** Describes the first placeholder without a value in each node's commands, by node ID. */
  private Map<Integer, String> describeUndefinedPlaceholders(
      CommandPlatform.Commands commands, List<RollNode> nodes) throws IOException {
    Map<Integer, String> undefined = new TreeMap<>();
    for (RollNode node : nodes) {
      boolean skipped = config.policy().skippedNodes().contains(node.id());
      for (String name :
          CommandPlatform.findUndefinedPlaceholders(commands, node, config.variables())) {
        // {host} can be unknown because the node is down. Any other name is the operator's mistake.
        if (!name.equals("host") && !skipped) {
          throw new IOException(
              "A command contains {%1$s}, which has no value for node %2$d. Set variables.%1$s for the node under 'nodes', or write \\{%1$s} for literal braces, as in awk '\\{print}'."
                  .formatted(name, node.id()));
        }
        undefined.putIfAbsent(node.id(), describeUndefined(name));
      }
    }
    return undefined;
  }

  private static String describeUndefined(String placeholder) {
    if (placeholder.equals("host")) {
      return "Kafka reports no valid host for it; set variables.host under 'nodes'";
    }
    return "{%1$s} has no value; set variables.%1$s under 'nodes'".formatted(placeholder);
  }
}
