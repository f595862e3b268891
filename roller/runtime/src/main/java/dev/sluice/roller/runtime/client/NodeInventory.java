// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The nodes that a cluster had when it last responded, saved so that they can be found while they
 * are down.
 *
 * @param bootstrapAddresses the addresses that identify the cluster when it cannot report its ID,
 *     and that are tried if the bootstrap servers do not respond
 */
public record NodeInventory(
    String clusterId, Set<String> bootstrapAddresses, List<RollNode> nodes) {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  /** Creates an inventory that is found by the given bootstrap servers or any broker's address. */
  public static NodeInventory of(String clusterId, String bootstrapServers, List<RollNode> nodes) {
    Set<String> addresses = split(bootstrapServers);
    nodes.stream()
        .filter(RollNode::isBroker)
        .forEach(node -> node.address().ifPresent(addresses::add));
    return new NodeInventory(clusterId, addresses, nodes);
  }

  /**
   * Keeps the earlier addresses of the same listener while Kafka omits a broker that is down
   * (KIP-1073).
   */
  public NodeInventory withAddressesOf(NodeInventory earlier) {
    boolean lacksBrokerAddress =
        nodes.stream().anyMatch(node -> node.isBroker() && node.address().isEmpty());
    boolean sameListener = !Collections.disjoint(bootstrapAddresses, earlier.bootstrapAddresses());
    if (!lacksBrokerAddress || !sameListener) {
      return this;
    }
    Set<String> addresses = new TreeSet<>(bootstrapAddresses);
    addresses.addAll(earlier.bootstrapAddresses());
    return new NodeInventory(clusterId, addresses, nodes);
  }

  /** Returns the saved addresses that are not among the given ones. */
  public List<String> otherAddresses(String bootstrapServers) {
    Set<String> given = split(bootstrapServers);
    return bootstrapAddresses.stream().filter(address -> !given.contains(address)).toList();
  }

  public static Path file(Path stateDir, String clusterId) {
    return stateDir.resolve(clusterId).resolve("inventory.json");
  }

  /** Returns the saved inventory of a cluster, if there is one. */
  public static Optional<NodeInventory> read(Path stateDir, String clusterId) throws IOException {
    Path file = file(stateDir, clusterId);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      JsonNode root = MAPPER.readTree(file.toFile());
      Set<String> addresses = new TreeSet<>();
      root.required("bootstrapAddresses").forEach(address -> addresses.add(address.asText()));
      List<RollNode> nodes = new ArrayList<>();
      root.required("nodes").forEach(node -> nodes.add(decode(node)));
      return Optional.of(new NodeInventory(clusterId, addresses, nodes));
    } catch (IOException | IllegalArgumentException e) {
      throw new IOException(
          "Cannot read the node inventory "
              + file
              + ". Check its permissions, or delete it to discover the nodes again.",
          e);
    }
  }

  /**
   * Returns the inventory of the cluster that was last seen at one of the addresses.
   *
   * @throws IOException if several clusters were seen there
   */
  public static Optional<NodeInventory> find(Path stateDir, String bootstrapServers)
      throws IOException {
    if (!Files.isDirectory(stateDir)) {
      return Optional.empty();
    }
    List<NodeInventory> matches = new ArrayList<>();
    try (var dirs = Files.list(stateDir)) {
      for (Path dir : dirs.sorted().toList()) {
        read(stateDir, dir.getFileName().toString())
            .filter(
                inventory ->
                    !Collections.disjoint(inventory.bootstrapAddresses(), split(bootstrapServers)))
            .ifPresent(matches::add);
      }
    }
    if (matches.size() > 1) {
      throw new IOException(
          "Several clusters were seen at %s. Delete the inventories that no longer apply: %s"
              .formatted(
                  bootstrapServers,
                  matches.stream().map(match -> file(stateDir, match.clusterId())).toList()));
    }
    return matches.stream().findFirst();
  }

  /** Replaces the saved inventory atomically, because read-only commands hold no lock. */
  public void write(Path stateDir) throws IOException {
    ObjectNode root = MAPPER.createObjectNode();
    bootstrapAddresses.forEach(root.putArray("bootstrapAddresses")::add);
    nodes.stream().map(NodeInventory::encode).forEach(root.putArray("nodes")::add);
    Path temporary =
        Files.createDirectories(stateDir.resolve(clusterId)).resolve(UUID.randomUUID() + ".tmp");
    try {
      Files.writeString(
          temporary,
          root.toPrettyString() + "\n",
          StandardOpenOption.CREATE_NEW,
          StandardOpenOption.SYNC);
      Files.move(temporary, file(stateDir, clusterId), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** Omits the address, which depends on the listener that a command connects to. */
  private static ObjectNode encode(RollNode node) {
    ObjectNode json = MAPPER.createObjectNode().put("id", node.id());
    node.roles().stream().map(NodeRole::name).forEach(json.putArray("roles")::add);
    node.host().ifPresent(host -> json.put("host", host));
    node.rack().ifPresent(rack -> json.put("rack", rack));
    return json;
  }

  private static RollNode decode(JsonNode json) {
    Set<NodeRole> roles = EnumSet.noneOf(NodeRole.class);
    json.path("roles").forEach(role -> roles.add(NodeRole.valueOf(role.asText())));
    return new RollNode(
        json.path("id").asInt(-1),
        roles,
        Optional.empty(),
        Optional.ofNullable(json.path("host").textValue()),
        Optional.ofNullable(json.path("rack").textValue()));
  }

  static Set<String> split(String addresses) {
    return Arrays.stream(addresses.split(",", -1))
        .map(String::strip)
        .filter(address -> !address.isEmpty())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
