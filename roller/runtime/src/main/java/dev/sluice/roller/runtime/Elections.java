// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * The preferred leader elections without which changed brokers cannot pass their checks, according
 * to one observation.
 *
 * @param offline the partitions that only an election brings online
 * @param byBroker the partitions that another broker leads, by the ID of their preferred leader
 */
public record Elections(
    List<TopicPartition> offline, SortedMap<Integer, List<TopicPartition>> byBroker) {

  /** Bounds each list. Any other partitions follow after a later observation. */
  private static final int MAX_PARTITIONS = 10_000;

  static Elections of(ClusterSnapshot snapshot, RollDecision.Wait wait) {
    var elections = new Elections(new ArrayList<>(), new TreeMap<>());
    Set<Integer> awaitingLeadership = nodesAwaiting(wait, Check.LEADERSHIP);
    Set<Integer> awaitingLogs = nodesAwaiting(wait, Check.STORAGE, Check.OFFLINE_PARTITIONS);
    if (awaitingLeadership.isEmpty() && awaitingLogs.isEmpty()) {
      return elections;
    }

    PartitionTable table = snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY);
    table.forEach(
        partition -> {
          int preferredId = partition.replica(0);
          if (staysOffline(partition) && awaitingLogs.contains(preferredId)) {
            add(partition, elections.offline);
          } else if (partition.awaitsPreferredLeader(preferredId)
              && awaitingLeadership.contains(preferredId)) {
            add(partition, elections.byBroker.computeIfAbsent(preferredId, _ -> new ArrayList<>()));
          }
        });
    return elections;
  }

  /**
   * Kafka leaves a partition with one replica offline if the ID of its directory changes, as it
   * does when a missing volume comes back (ReplicationControlManager.LeaderAcceptor).
   */
  private static boolean staysOffline(PartitionCursor partition) {
    return partition.isOffline() && partition.replicaCount() == 1;
  }

  private static void add(PartitionCursor partition, List<TopicPartition> list) {
    if (list.size() < MAX_PARTITIONS) {
      list.add(new TopicPartition(partition.topic(), partition.partition()));
    }
  }

  private static Set<Integer> nodesAwaiting(RollDecision decision, Check... checks) {
    return decision.nodes().stream()
        .filter(node -> Stream.of(checks).anyMatch(node::awaits))
        .map(NodeAssessment::nodeId)
        .collect(Collectors.toSet());
  }
}
