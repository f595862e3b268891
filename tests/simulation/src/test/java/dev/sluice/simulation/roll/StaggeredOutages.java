// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.util.List;

/**
 * Takes down the brokers of a partition that allows unclean elections, the leader last, and leaves
 * them for the roll to start. Also plays the operator who answers a halt about the order of starts.
 */
final class StaggeredOutages {

  private final SimKafkaCluster cluster;
  private final SeededRandom random;

  /** The brokers that these outages have taken down. */
  private int victimMask;

  /** With a generator of their own, the outages do not change the faults that a seed selects. */
  StaggeredOutages(SimKafkaCluster cluster, SeededRandom random) {
    this.cluster = cluster;
    this.random = random;
  }

  void start() {
    cluster.partitions.forEach(partition -> partition.allowsUncleanElection = random.oneIn(2));
    scheduleOutage(random.durationMs(0, 60_000));
  }

  private void scheduleOutage(Duration delay) {
    cluster.time.schedule(
        delay,
        () -> {
          List<SimPartition> targets =
              cluster.partitions.stream()
                  .filter(partition -> partition.allowsUncleanElection)
                  .filter(partition -> partition.replicaCount() > 1)
                  .toList();
          if (!cluster.healed && !targets.isEmpty()) {
            crashNextBroker(random.oneOf(targets));
            scheduleOutage(random.durationMs(120_000, 400_000));
          }
        });
  }

  private void crashNextBroker(SimPartition partition) {
    if (cluster.healed || partition.isOffline()) {
      return;
    }
    SimNode victim = cluster.nodes.get(partition.leader);
    for (SimNode node : cluster.nodes) {
      if (node.id != partition.leader && partition.hasReplica(node.id) && node.isServing()) {
        victim = node;
      }
    }
    if (victim.isServing()) {
      victimMask |= victim.bit();
      cluster.crash(victim, /* staysDown= */ true);
      cluster.time.schedule(random.durationMs(1_000, 20_000), () -> crashNextBroker(partition));
    }
  }

  /** Does what a halt advises. Without such outages, that is needed if all brokers are down. */
  void afterDecision(RollDecision decision) {
    if (!(decision instanceof RollDecision.Halt halt) || !cluster.healed) {
      return;
    }
    HaltReason reason = halt.reason().condition();
    if (reason instanceof HaltReason.BlockedTimeout(_, List<BlockedNode> blocked)) {
      blocked.forEach(this::followAdvice);
    } else if (reason instanceof HaltReason.StepsFailed) {
      startLastLeaders();
    }
  }

  private void followAdvice(BlockedNode blocked) {
    switch (blocked.reason()) {
      case BlockReason.StartOrderUnknown _ -> startLastLeaders();
      case BlockReason.BestCopyFirst(var obstacle, _, _)
          when obstacle != BlockReason.BestCopyFirst.Obstacle.OPPOSITE_ORDERS ->
          startLastLeaders();
      case BlockReason.BestCopyFirst _ -> disableUncleanElections();
      case BlockReason.InsufficientIsr _ -> {
        disableUncleanElections(); // They also block the repair of a leader.
        restartIfUntested(cluster.nodes.get(blocked.nodeId()));
      }
      default -> {}
    }
  }

  private void disableUncleanElections() {
    cluster.partitions.forEach(partition -> partition.allowsUncleanElection = false);
  }

  /**
   * A broker that starts while the other replicas are down passes without showing that it holds
   * them back. To a later roll, that is a defect from before, which the operator must repair.
   */
  private void restartIfUntested(SimNode node) {
    if ((victimMask & node.bit()) != 0 && node.defect.holdsBackFollowers()) {
      cluster.restartByHand(node);
    }
  }

  private void startLastLeaders() {
    boolean allBrokersDown = cluster.servingMask() == 0;
    for (SimNode node : cluster.nodes) {
      boolean isLastLeader =
          cluster.partitions.stream()
              .anyMatch(
                  partition -> cluster.wouldLoseRecords(partition) && partition.isInSync(node.id));
      if (node.broker && node.state == State.DOWN && (isLastLeader || allBrokersDown)) {
        cluster.restartByHand(node);
      }
    }
  }
}
