// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static dev.sluice.roller.planner.snapshot.NodeRole.BROKER;
import static dev.sluice.roller.planner.snapshot.NodeRole.CONTROLLER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.client.NodeInventory;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiscoveredNodesTest {
  private static final RollNode SAVED_COMBINED = node(2, "client-2", BROKER, CONTROLLER);
  private static final RollNode SAVED_BROKER = node(4, "client-4", BROKER);

  private String brokerHost = "client-1";
  private boolean includesFenced;
  private Set<Integer> replicaIds = Set.of();
  private Set<Integer> laggingVoterIds = Set.of();
  private Set<Integer> observerIds = Set.of();
  private Optional<String> brokerListError = Optional.empty();

  @Test
  void shouldFindDownBrokersInReplicaAssignments() {
    replicaIds = Set.of(1, 2, 4);

    assertThat(merge().nodes())
        .containsExactly(
            new RollNode(
                1,
                Set.of(BROKER, CONTROLLER),
                Optional.of("client-1:9092"),
                Optional.of("client-1"),
                Optional.of("a")),
            node(2, "voter-2", BROKER, CONTROLLER),
            new RollNode(4, Set.of(BROKER), Optional.empty()));
  }

  @Test
  void shouldKeepSavedBrokersUntilKafkaProvesThatTheyAreUnregistered() {
    assertThat(merge(SAVED_COMBINED, SAVED_BROKER).nodes()).contains(SAVED_COMBINED, SAVED_BROKER);

    includesFenced = true;
    assertThat(merge(SAVED_COMBINED, SAVED_BROKER).nodes())
        .hasSize(2)
        .contains(node(2, "voter-2", CONTROLLER));
  }

  @Test
  void shouldKeepSavedBrokersWhileAssignmentsAreHidden() {
    includesFenced = true;
    brokerListError = Optional.of("missing ACL");

    assertThat(merge(SAVED_COMBINED, SAVED_BROKER).nodes()).contains(SAVED_COMBINED, SAVED_BROKER);
  }

  @Test
  void shouldNotGuessRolesOfDownVoterAmongCombinedNodes() {
    laggingVoterIds = Set.of(2);

    assertThat(merge().unmanaged()).containsOnlyKeys(2);
    assertThat(merge(SAVED_COMBINED).unmanaged()).isEmpty();
  }

  @Test
  void shouldNotGuessRolesWhenAssignmentsAreHidden() {
    brokerListError = Optional.of("missing ACL");

    assertThat(merge().unmanaged().get(2)).contains("missing ACL");
  }

  @Test
  void shouldTreatObserverAsStandbyControllerUntilItRegistersAsBroker() {
    observerIds = Set.of(7);
    var standby = new RollNode(7, Set.of(CONTROLLER), Optional.empty());
    assertThat(merge().nodes()).contains(standby);

    replicaIds = Set.of(7);
    assertThat(merge(standby).nodes()).contains(new RollNode(7, Set.of(BROKER), Optional.empty()));
  }

  @Test
  void shouldDropHostsThatAreUnsafeInCommands() {
    for (String host :
        List.of(
            "-oProxyCommand=x",
            "-v",
            "a;b",
            "a b",
            "$(x)",
            "root@a",
            "a\n",
            "../a",
            "0.0.0.0",
            "::")) {
      brokerHost = host;
      assertThat(merge().nodes().getFirst().host()).as(host).isEmpty();
      assertThat(
              DiscoveredNodes.offline(List.of(), List.of(node(1, host, BROKER)))
                  .nodes()
                  .getFirst()
                  .host())
          .as(host)
          .isEmpty();
    }
    assertThat(List.of("kafka-1.example.com", "10.0.0.1", "::1", "2001:db8::1"))
        .allMatch(DiscoveredNodes::isSafeHost);
  }

  @Test
  void shouldParseStaticVoters() {
    assertThat(NodeDiscovery.parseVoters("1@a:9093, 2@[::1]:9093"))
        .isEqualTo(Map.of(1, new Node(1, "a", 9093), 2, new Node(2, "::1", 9093)));
  }

  @Test
  void shouldFindInventoryOnlyByUnambiguousAddress(@TempDir Path dir) throws IOException {
    var inventory = NodeInventory.of("first", "a:1, b:1", List.of(SAVED_COMBINED));
    inventory.write(dir);
    NodeInventory.of("second", "b:1", List.of(SAVED_BROKER)).write(dir);

    assertThat(NodeInventory.find(dir, "a:1")).contains(inventory);
    assertThat(NodeInventory.find(dir, "c:1")).isEmpty();
    assertThatThrownBy(() -> NodeInventory.find(dir, "b:1"))
        .hasMessageContaining("Several clusters");
  }

  @Test
  void shouldRejectCorruptInventory(@TempDir Path dir) throws IOException {
    NodeInventory.of("first", "a:1", List.of()).write(dir);
    Files.writeString(NodeInventory.file(dir, "first"), "");

    assertThatThrownBy(() -> NodeInventory.read(dir, "first"))
        .hasMessageContaining("inventory.json");
  }

  private DiscoveredNodes merge(RollNode... saved) {
    return DiscoveredNodes.merge(
        List.of(),
        List.of(saved),
        new ClusterTopology(
            Map.of(1, new Node(1, brokerHost, 9092, "a")),
            includesFenced,
            replicaIds,
            brokerListError,
            Set.of(1, 2),
            laggingVoterIds,
            observerIds,
            Map.of(1, "voter-1", 2, "voter-2")));
  }

  private static RollNode node(int id, String host, NodeRole... roles) {
    return new RollNode(id, Set.of(roles), Optional.empty(), Optional.of(host), Optional.empty());
  }
}
