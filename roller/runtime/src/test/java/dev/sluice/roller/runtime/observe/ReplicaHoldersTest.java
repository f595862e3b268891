// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PartitionVisibility;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.runtime.model.RollNode;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;

/** Kafka lists broker 1, and reports node 3 only as a voter. */
class ReplicaHoldersTest {

  private static final Instant NOW = Instant.EPOCH;
  private static final Observed<PartitionTable> UNKNOWN = Observed.missing("timed out");

  private final Map<Integer, Node> brokers = new HashMap<>(Map.of(1, new Node(1, "kafka-1", 9092)));
  private RollHistory history = RollHistory.EMPTY;
  private Observed<Boolean> responsive = Observed.known(true, NOW);

  @Test
  void shouldCountInSyncReplicaAsBrokerInUnknownState() {
    NodeStatus node = track(configuredAs(NodeRole.CONTROLLER), partition(ids(1, 3), ids(1, 3)));

    assertThat(node.roles()).containsExactly(NodeRole.BROKER, NodeRole.CONTROLLER);
    assertThat(node.fenced()).isInstanceOf(Observed.Missing.class);
    assertThat(node.responsive().toString()).contains("a listener that every broker has");
  }

  /** A resumed roll does not know the broker's address, so it can neither check nor repair it. */
  @Test
  void shouldAskForManualRestartOfBrokerThatChangeHasHidden() {
    history = history.after(3, new NodeEvent.UpdateBegan(NOW, Baseline.NONE));
    responsive = Observed.missing("no address");

    NodeStatus node = track(configuredAs(NodeRole.BROKER), partition(ids(1, 3), ids(1, 3)));

    assertThat(node.responsive().toString()).contains("restart the node yourself");
  }

  @Test
  void shouldNotTakeEmptyEntryAsProofOfFencing() {
    brokers.put(3, new Node(3, "", -1, null, true));

    assertThat(track(configuredAs(NodeRole.BROKER), partition(ids(1, 3), ids(1, 3))).isFenced())
        .isFalse();
  }

  @Test
  void shouldCountOtherReplicasAsFencedBrokers() {
    var holders = configuredAs(NodeRole.CONTROLLER);

    assertThat(track(holders, partition(ids(1, 3), ids(1))).isFenced()).isTrue();
    assertThat(track(holders, partition(ids(1, 3), ids(3))).isFenced()).isTrue();
  }

  @Test
  void shouldRememberHolderWhilePartitionsAreUnknown() {
    var holders = configuredAs(NodeRole.CONTROLLER);
    assertThat(track(holders, UNKNOWN).isBroker()).isFalse();

    var _ = track(holders, partition(ids(3), ids(3)));

    assertThat(track(holders, UNKNOWN).isBroker()).isTrue();
  }

  @Test
  void shouldKeepConfiguredRoleUntilAllPartitionsDisproveIt() {
    var holders = configuredAs(NodeRole.BROKER);
    var denied = new PartitionVisibility(List.of("Describe on Topic orders"), Map.of());
    var incomplete = Observed.known(PartitionTable.builder().visibility(denied).build(), NOW);

    assertThat(track(holders, UNKNOWN).isBroker()).isTrue();
    assertThat(track(holders, incomplete).isBroker()).isTrue();
    assertThat(track(holders, partition(ids(1), ids(1))).isBroker()).isFalse();
  }

  private static ReplicaHolders configuredAs(NodeRole role) {
    return new ReplicaHolders(List.of(new RollNode(3, Set.of(role), Optional.empty())));
  }

  private static int[] ids(int... ids) {
    return ids;
  }

  private static Observed<PartitionTable> partition(int[] replicas, int[] isr) {
    var table = PartitionTable.builder().topic("orders", 1).partition(0, -1, replicas, isr, ids());
    return Observed.known(table.build(), NOW);
  }

  private NodeStatus track(ReplicaHolders holders, Observed<PartitionTable> partitions) {
    var voter =
        new NodeStatus(
            3,
            Set.of(NodeRole.CONTROLLER),
            Observed.missing("not probed"),
            Observed.missing("not probed"),
            responsive,
            Observed.known(false, NOW),
            Observed.missing("not probed"),
            ServerInfo.UNKNOWN,
            StartupConfig.UNCHANGED);
    var snapshot =
        new ClusterSnapshot(
            NOW,
            new TreeMap<>(Map.of(3, voter)),
            Observed.missing("not probed"),
            partitions,
            Observed.missing("not probed"),
            Obstacles.NONE);
    return holders.track(snapshot, Observed.known(brokers, NOW), history).node(3);
  }
}
