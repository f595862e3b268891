// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The actual health of the cluster at one moment, to compare a later moment with.
 *
 * @param servingNodes the bit mask of the nodes that have served for long enough to be observed
 * @param caughtUpVoters a bit mask
 * @param outOfSync the partitions whose ISR each node is missing from, indexed by node ID
 * @param underMinIsr the partitions that some broker, as their leader, would refuse writes to
 */
record SimHealth(
    int servingNodes,
    int caughtUpVoters,
    List<List<SimPartition>> outOfSync,
    List<SimPartition> offline,
    List<SimPartition> underMinIsr) {

  /** Stands in for a cluster that could never be observed. Excuses no unavailable partition. */
  static final SimHealth UNKNOWN = new SimHealth(0, 0, List.of(), List.of(), List.of());

  static SimHealth of(SimKafkaCluster cluster) {
    Instant cutoff = cluster.time.now().minus(RollInvariantChecker.RACE_WINDOW);
    int servingNodes = 0;
    int caughtUpVoters = 0;
    List<List<SimPartition>> outOfSync = new ArrayList<>();
    for (SimNode node : cluster.nodes) {
      servingNodes |= node.isServing() && node.stateChangedAt.isBefore(cutoff) ? node.bit() : 0;
      caughtUpVoters |= cluster.isCaughtUp(node) ? node.bit() : 0;
      outOfSync.add(
          cluster.partitions.stream()
              .filter(partition -> (partition.replicas & ~partition.isr & node.bit()) != 0)
              .toList());
    }
    List<SimPartition> offline = new ArrayList<>();
    List<SimPartition> underMinIsr = new ArrayList<>();
    for (SimPartition partition : cluster.partitions) {
      if (partition.isOffline()) {
        offline.add(partition);
      }
      if (partition.isUnderMinIsr(SimKafkaCluster.ALL_NODES)) {
        underMinIsr.add(partition);
      }
    }
    return new SimHealth(servingNodes, caughtUpVoters, outOfSync, offline, underMinIsr);
  }

  /** Returns a health that excuses the same unavailable partitions, and claims nothing else. */
  SimHealth unavailablePartitionsOnly() {
    return new SimHealth(0, 0, List.of(), offline, underMinIsr);
  }

  int outOfSyncCount(int nodeId) {
    return outOfSync.isEmpty() ? 0 : outOfSync.get(nodeId).size();
  }

  /** Returns whether the partition has since lost its leader, or begun to refuse writes. */
  boolean hasFailedSince(SimPartition partition, int servingMask) {
    return partition.isOffline()
        ? !offline.contains(partition)
        : partition.isUnderMinIsr(servingMask & (1 << partition.leader))
            && !underMinIsr.contains(partition);
  }

  /**
   * Describes a way in which a roll has left the cluster less healthy.
   *
   * @param restartedNodes the bit mask of the nodes that the roll has restarted
   */
  Optional<String> findRegression(SimKafkaCluster cluster, int restartedNodes) {
    int servingMask = cluster.servingMask();
    // No request reveals a topic that is denied, or one whose brokers are all down.
    List<SimPartition> partitions =
        cluster.partitions.stream()
            .filter(
                partition ->
                    !partition.isHidden(cluster.time.now())
                        || (!partition.denied && (partition.replicas & servingMask) != 0))
            .toList();
    for (SimNode node : cluster.nodes) {
      if ((restartedNodes & node.bit()) == 0) {
        continue;
      }
      boolean served = (servingNodes & node.bit()) != 0;
      long newlyLagging =
          partitions.stream()
              .filter(partition -> !partition.isOffline() && partition.adding != node.bit())
              .filter(partition -> partition.hasReplica(node.id) && !partition.isInSync(node.id))
              .filter(partition -> served && !outOfSync.get(node.id).contains(partition))
              .count();
      if (served && !node.isServing()) {
        return Optional.of("node " + node + " no longer serves");
      }
      if (newlyLagging > 0) {
        return Optional.of("node " + node + " is in fewer ISRs: " + partitions);
      }
      if ((caughtUpVoters & node.bit()) != 0 && !cluster.isCaughtUp(node)) {
        return Optional.of("voter " + node + " is no longer caught up");
      }
    }
    return partitions.stream()
        .filter(partition -> hasFailedSince(partition, servingMask))
        .filter(cluster.producers::rejectsWritesBecauseOfRoll)
        .findFirst()
        .map(partition -> partition + " has become unavailable");
  }
}
