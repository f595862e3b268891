// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PartitionVisibility;
import dev.sluice.roller.runtime.model.RollNode;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.Node;

/**
 * Ensures that every node that holds a replica is a broker, so that the partition rules apply to
 * it.
 *
 * <p>The list of brokers is not enough, because DescribeCluster omits a broker that lacks the
 * listener on which the request arrived (KRaftMetadataCache.getBrokerNodes). Replica lists and ISRs
 * name such a broker like any other (KRaftMetadataCache.maybeFilterAliveReplicas).
 *
 * <p>Use only on the roll thread.
 */
final class ReplicaHolders {

  private static final String LACKS_LISTENER =
      "it has in-sync replicas, but Kafka does not list it for the listener that Sluice uses; set the bootstrap servers to a listener that every broker has";

  /** The roll cannot repair a broker that it cannot check, so the remedy comes first. */
  private static final String LOST_LISTENER =
      "it lost Sluice's listener; undo the change and restart the node yourself. If you removed that listener on purpose, set the bootstrap servers to a listener that every broker has";

  /** A configured broker counts as a holder until a complete list of partitions shows otherwise. */
  private final Set<Integer> holderIds = new HashSet<>();

  ReplicaHolders(List<RollNode> nodes) {
    for (RollNode node : nodes) {
      if (node.isBroker()) {
        holderIds.add(node.id());
      }
    }
  }

  /** Returns a copy of the snapshot in which each node that may hold a replica is a broker. */
  ClusterSnapshot track(
      ClusterSnapshot snapshot, Observed<Map<Integer, Node>> brokers, RollHistory history) {
    if (snapshot.partitions() instanceof Known<PartitionTable>(PartitionTable table, _)) {
      if (table.visibility().equals(PartitionVisibility.COMPLETE)) {
        holderIds.clear();
      }
      for (int id : table.nodeIds()) {
        holderIds.add(id);
      }
    }

    Set<Integer> hiddenIds = findHiddenBrokers(snapshot, brokers);
    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    for (NodeStatus node : snapshot.nodes().values()) {
      if (hiddenIds.contains(node.id())) {
        nodes.put(node.id(), asHiddenBroker(node, history));
      } else if (holderIds.contains(node.id()) && !node.isBroker()) {
        Observed<Boolean> fenced = brokers.map(byId -> isFenced(byId, node.id()));
        nodes.put(node.id(), node.asBroker(node.responsive(), fenced));
      } else {
        nodes.put(node.id(), node);
      }
    }
    return new ClusterSnapshot(
        snapshot.now(),
        nodes,
        snapshot.quorum(),
        snapshot.partitions(),
        snapshot.reassignments(),
        snapshot.obstacles());
  }

  /**
   * Returns the brokers that are not listed although they are not fenced. Fencing removes a broker
   * from every ISR that has another member (ReplicationControlManager.handleBrokerFenced).
   */
  private Set<Integer> findHiddenBrokers(
      ClusterSnapshot snapshot, Observed<Map<Integer, Node>> brokers) {
    if (!(brokers instanceof Known<Map<Integer, Node>>(var brokersById, _))
        || !(snapshot.partitions() instanceof Known<PartitionTable>(PartitionTable table, _))) {
      return Set.of();
    }
    Set<Integer> unlistedIds = new HashSet<>(holderIds);
    unlistedIds.removeIf(id -> isListed(brokersById, id));
    if (unlistedIds.isEmpty()) {
      return Set.of();
    }

    Set<Integer> hiddenIds = new HashSet<>();
    table.forEach(
        partition -> {
          if (partition.isrSize() <= 1) {
            return;
          }
          for (int i = 0; i < partition.replicaCount(); i++) {
            if (partition.isInSync(i) && unlistedIds.contains(partition.replica(i))) {
              hiddenIds.add(partition.replica(i));
            }
          }
        });
    return hiddenIds;
  }

  /** Treats an unlisted broker as fenced. {@link #track} corrects that if an ISR disproves it. */
  static boolean isFenced(Map<Integer, Node> brokers, int nodeId) {
    Node broker = brokers.get(nodeId);
    return broker == null || broker.isFenced();
  }

  /** Before Kafka 4.0, {@link ClusterMembershipProbe} adds an empty entry for an omitted broker. */
  private static boolean isListed(Map<Integer, Node> brokers, int id) {
    Node broker = brokers.get(id);
    return broker != null && !broker.isEmpty();
  }

  /**
   * A hidden broker must count neither as fenced nor as unresponsive, because either would lift
   * rules for it. If the roll's own change has hidden it, the probe's result lets that change fail.
   */
  private static NodeStatus asHiddenBroker(NodeStatus node, RollHistory history) {
    boolean changedByRoll = history.forNode(node.id()).change().pending().isPresent();
    Observed<Boolean> unknown = Observed.missing(changedByRoll ? LOST_LISTENER : LACKS_LISTENER);
    boolean keepsProbeResult = changedByRoll && node.responsive() instanceof Known<Boolean>;
    return node.asBroker(keepsProbeResult ? node.responsive() : unknown, unknown);
  }
}
