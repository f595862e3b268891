// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * What happens to a busy cluster whether or not it is being rolled: brokers pause, lag, crash and
 * return, partitions move, and topics come and go. It spares the nodes that the roll is changing,
 * so none of it is their fault. A {@link SharedFault} does reach them, but through no fault of
 * theirs either.
 */
final class BackgroundTrouble {

  private static final int MAX_PARTITIONS = 20;

  private final SimKafkaCluster cluster;
  private final SeededRandom random;
  private final VirtualTime time;
  private final IntPredicate isBeingChanged;

  /** A rebalancer keeps most brokers from being restarted, so only some runs have one. */
  private final boolean movesPartitions;

  /** A fault that makes a changed node fail its checks, and that a control shows too. */
  private enum SharedFault {
    NONE,
    ROLLER_LOGIN_EXPIRES,
    CANARY_LOGIN_EXPIRES,
    /** A leader that has passed loses its followers while the next broker is stopped. */
    LATE_CUT
  }

  private final SharedFault sharedFault;
  private boolean enabled = true;

  BackgroundTrouble(SimKafkaCluster cluster, IntPredicate isBeingChanged) {
    this.cluster = cluster;
    this.random = cluster.random;
    this.time = cluster.time;
    this.isBeingChanged = isBeingChanged;
    this.movesPartitions = random.oneIn(2);
    this.sharedFault =
        cluster.hasOnlyBackgroundTrouble && random.oneIn(3)
            ? random.oneOf(List.of(SharedFault.values()))
            : SharedFault.NONE;
  }

  /** A run with a shared fault has no other trouble, which could take its only control away. */
  void start() {
    switch (sharedFault) {
      case NONE -> scheduleTrouble();
      case ROLLER_LOGIN_EXPIRES, CANARY_LOGIN_EXPIRES ->
          time.schedule(random.durationMs(0, 120_000), this::expireLogin);
      case LATE_CUT -> cutOffLeaderOfStoppedBroker();
    }
  }

  private void expireLogin() {
    if (cluster.nodes.stream().filter(node -> node.broker).count() < 2) {
      return; // Without a control, a login that has expired looks like a fault of the node.
    }
    cluster.trace.append(time.now() + " " + sharedFault);
    for (SimNode node : cluster.nodes) {
      if (sharedFault == SharedFault.ROLLER_LOGIN_EXPIRES) {
        node.rejectsRoller = true;
      } else {
        node.rejectsCanarySince = time.now();
      }
    }
    time.schedule(random.durationMs(20_000, 400_000), this::endSharedFault);
  }

  /** Waits for a partition with writes, a stopped follower, and an in-sync follower as control. */
  private void cutOffLeaderOfStoppedBroker() {
    if (!enabled) {
      return;
    }
    for (SimPartition partition : cluster.partitions) {
      if (partition.hasWrites && !partition.isOffline() && canShowLateCut(partition)) {
        SimNode leader = cluster.nodes.get(partition.leader);
        cluster.trace.append(time.now() + " " + sharedFault + " of " + leader);
        leader.lostItsFollowers = true;
        return;
      }
    }
    time.schedule(Duration.ofSeconds(1), this::cutOffLeaderOfStoppedBroker);
  }

  private boolean canShowLateCut(SimPartition partition) {
    boolean hasStoppedFollower = false;
    boolean hasControl = false;
    for (SimNode node : cluster.nodes) {
      if (node.id != partition.leader && partition.hasReplica(node.id)) {
        boolean changing = isBeingChanged.test(node.id);
        hasStoppedFollower |= changing && node.state == SimNode.State.STARTING;
        hasControl |= !changing && node.isServing() && partition.isInSync(node.id);
      }
    }
    SimNode leader = cluster.nodes.get(partition.leader);
    boolean leaderHasPassed = leader.startedByRoll && !isBeingChanged.test(leader.id);
    return leaderHasPassed && hasStoppedFollower && hasControl;
  }

  private void endSharedFault() {
    for (SimNode node : cluster.nodes) {
      node.rejectsRoller = false;
      node.rejectsCanarySince = Instant.MAX;
      node.lostItsFollowers = false;
    }
  }

  private void scheduleTrouble() {
    time.schedule(
        random.durationMs(2_000, 60_000),
        () -> {
          if (enabled) {
            inject();
            scheduleTrouble();
          }
        });
  }

  /** Begins no more trouble, and ends the pauses and stalls. Replicas still have to catch up. */
  void end() {
    enabled = false;
    endSharedFault();
    for (SimNode node : cluster.nodes) {
      cluster.resume(node);
      node.stalledUntil = Collections.min(List.of(node.stalledUntil, time.now()));
    }
  }

  private void inject() {
    List<SimNode> brokers =
        cluster.nodes.stream()
            .filter(node -> node.broker && node.isServing() && !isBeingChanged.test(node.id))
            .toList();
    if (brokers.isEmpty()) {
      return;
    }
    SimNode broker = random.oneOf(brokers);
    switch (random.between(0, 7)) {
      case 0, 1 -> pause(broker);
      case 2 -> cluster.throttle(broker, random.durationMs(20_000, 900_000));
      case 3 ->
          cluster.stall(broker, random.durationMs(12_000, random.oneIn(2) ? 400_000 : 60_000));
      case 4 -> crash(broker);
      case 5 -> maybeMovePartitionTo(broker);
      default -> createOrDeleteTopic();
    }
  }

  /** Half of the brokers that wake up have so much to copy that their throttle matters. */
  private void pause(SimNode broker) {
    cluster.pause(broker, random.durationMs(5_000, random.oneIn(4) ? 400_000 : 30_000));
    if (random.oneIn(2)) {
      broker.catchesUpAt = time.now().plus(random.durationMs(60_000, 400_000));
    }
  }

  private void crash(SimNode broker) {
    boolean staysDown = random.oneIn(3);
    cluster.crash(broker, staysDown);
    int epoch = broker.epoch;
    time.schedule(
        random.durationMs(30_000, 400_000),
        () -> {
          if (broker.epoch == epoch && !broker.stoppedByCommand) {
            cluster.startIfDown(broker);
          }
        });
  }

  private void maybeMovePartitionTo(SimNode target) {
    if (!movesPartitions || cluster.partitions.isEmpty()) {
      return;
    }
    SimPartition partition = random.oneOf(cluster.partitions);
    Duration copyTime = random.durationMs(5_000, random.oneIn(4) ? 900_000 : 60_000);
    cluster.reassign(partition, target, /* replacesReplica= */ true, copyTime);
  }

  private void createOrDeleteTopic() {
    if (random.oneIn(2) && !cluster.partitions.isEmpty()) {
      cluster.partitions.remove(random.oneOf(cluster.partitions));
    } else if (cluster.partitions.size() < MAX_PARTITIONS) {
      cluster.createTopic();
    }
  }
}
