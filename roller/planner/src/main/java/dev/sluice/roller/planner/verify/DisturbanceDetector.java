// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.journal.ClusterHealth;
import dev.sluice.roller.planner.journal.RecentTrouble.Disturbance;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Finds the trouble of some nodes that can make another, healthy node fail a check. */
final class DisturbanceDetector {

  private DisturbanceDetector() {}

  /**
   * Returns the latest disturbance of each broker, including those that this snapshot shows.
   *
   * @param activeIds the nodes that serve now
   */
  static Map<Integer, Disturbance> trackDisturbances(
      ClusterSnapshot snapshot,
      RollHistory history,
      Set<Integer> activeIds,
      RollInvolvement involvement) {
    Instant now = snapshot.now();
    Map<Integer, Disturbance> disturbances =
        new HashMap<>(history.health().recent().disturbances());
    Optional<ClusterHealth> previous = history.health().latest();
    for (NodeStatus node : snapshot.nodes().values()) {
      // A frozen follower holds up every write with acks=all, until Kafka fences it
      // (Partition.maybeIncrementLeaderHW).
      boolean holdsUpWrites = node.isUnfenced() && !node.responds();
      // Leaders and coordinators move when a broker leaves or returns.
      boolean leftOrReturned =
          previous.isPresent()
              && previous.get().activeNodes().contains(node.id()) != activeIds.contains(node.id());
      if (node.isBroker() && (holdsUpWrites || leftOrReturned)) {
        disturbances.put(node.id(), new Disturbance(now, now));
      }
    }
    PartitionTable table = snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY);
    table.forEach(
        partition -> {
          if (!partition.isUnderMinIsr()) {
            return;
          }
          boolean continues =
              previous.isPresent() && previous.get().underMinIsr().contains(partition);
          for (int brokerId : involvement.missingReplicas(partition)) {
            Disturbance earlier = disturbances.get(brokerId);
            Instant beganAt = continues && earlier != null ? earlier.beganAt() : now;
            disturbances.put(brokerId, new Disturbance(beganAt, now));
          }
        });
    return disturbances;
  }

  /**
   * Returns whether the quorum has no leader, and would have none even if the voters that the roll
   * is changing were healthy. No node can finish its start then, and a starting broker exits after
   * {@code initial.broker.registration.timeout.ms}.
   */
  static boolean isQuorumDownWithoutRoll(ClusterSnapshot snapshot, RollHistory history) {
    Optional<QuorumStatus> quorum = snapshot.quorum().toOptional();
    if (quorum.isPresent() && quorum.get().leader().isPresent()) {
      return false;
    }
    List<NodeStatus> controllers =
        snapshot.nodes().values().stream().filter(NodeStatus::isController).toList();
    int changing = 0;
    int down = 0;
    for (NodeStatus controller : controllers) {
      if (history.forNode(controller.id()).change().pending().isPresent()) {
        changing++;
      } else if (!controller.responds()) {
        down++;
      }
    }
    boolean confirmedLeaderless = quorum.isPresent();
    boolean noMajorityPossible = down > 0 && 2 * down >= controllers.size();
    return noMajorityPossible || (confirmedLeaderless && changing == 0);
  }
}
