// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.SimNode.Defect;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Injects faults and operator actions at times determined by the seed. */
final class FaultInjector {

  private final SimKafkaCluster cluster;
  private final FaultSelection faults;
  private final SeededRandom random;
  private final VirtualTime time;
  private boolean enabled = true;
  private int revision;

  FaultInjector(SimKafkaCluster cluster) {
    this.cluster = cluster;
    this.faults = cluster.faults;
    this.random = cluster.random;
    this.time = cluster.time;
  }

  void start(boolean serves) {
    if (serves || !faults.restartRequests()) {
      deployRevision();
    }
    if (faults.calm()) {
      cluster.nodes.forEach(node -> node.pendingConfigUpdate = random.oneIn(4));
      return;
    }
    if (random.oneIn(2)) {
      maybeShrinkIsr();
      maybeBreakNextRestart(random.oneOf(cluster.nodes));
    }
    scheduleNextFault();
  }

  private void scheduleNextFault() {
    time.schedule(
        random.durationMs(500, 20_000),
        () -> {
          if (enabled) {
            injectFault();
            scheduleNextFault();
          }
        });
  }

  private void injectFault() {
    SimNode node = random.oneOf(cluster.nodes);
    Instant now = time.now();
    if (cluster.configs.isPresent() && random.oneIn(2)) {
      cluster.configs.get().changeAsOperator(node);
      return;
    }
    if (cluster.clients.isPresent() && random.oneIn(8)) {
      cluster.clients.get().injectFault(node);
      return;
    }
    switch (random.between(0, 15)) {
      case 0, 1 -> maybeCrash(node);
      case 2 -> maybeFailAgent(node, now);
      case 3 -> maybeFailPlatform(node, now);
      case 4 -> {
        maybeCreateOrDeleteTopic();
        maybeHideTopic(now);
      }
      case 5 -> maybeReassign();
      case 6, 7 -> maybeShrinkIsr();
      case 8 -> {
        if (faults.votersLag() && node.controller) {
          cluster.injectVoterLag(node, random.durationMs(2_000, 60_000));
        }
      }
      case 9 -> {
        // A new revision restarts every node, and so would hide a request that is ignored.
        if (!faults.restartRequests() || random.oneIn(4)) {
          deployRevision();
        }
      }
      case 10 -> node.pendingConfigUpdate = node.pendingConfigUpdate || random.oneIn(2);
      case 11 -> maybeBreakNextRestart(node);
      case 12 -> maybeChangeVoters(now);
      case 13 -> {
        if (faults.restartsByHand() && node.isServing()) {
          cluster.restartByHand(node);
        }
      }
      case 14 -> maybeLoseLock(node, now);
      default -> maybeIgnoreUpdates(node);
    }
  }

  private void maybeCrash(SimNode node) {
    if (faults.crashes() && node.state != State.DOWN) {
      cluster.crash(node, faults.longOutages() && random.oneIn(3));
    }
  }

  /** Breaks the file, disk or stop command of one broker or of all, or fixes them again. */
  private void maybeBreakNextRestart(SimNode target) {
    boolean all = random.oneIn(2);
    boolean broken = !random.oneIn(3);
    for (SimNode node : cluster.nodes) {
      if (node.broker && (all || node.id == target.id)) {
        node.defectAtNextStart = broken ? faults.defect() : Defect.NONE;
        node.storageFault = broken ? faults.storageFault() : SimNode.StorageFault.NONE;
        node.stopCommandKills = broken && faults.killingStopCommands();
      }
    }
  }

  private void maybeChangeVoters(Instant now) {
    if (faults.missingVoters()) {
      cluster.missingVoters = random.between(0, 2);
      cluster.votersChangedAt = now;
    }
  }

  /** The lock becomes unavailable, or passes to a second roller, which then restarts a node. */
  private void maybeLoseLock(SimNode node, Instant now) {
    if (!faults.lockOutages() || now.isBefore(cluster.lockLostUntil)) {
      return;
    }
    cluster.lockLostAt = now;
    cluster.lockLostUntil = now.plus(random.durationMs(20_000, 120_000));
    if (random.oneIn(2)) {
      time.schedule(
          random.durationMs(5_000, 15_000),
          () -> {
            if (enabled && node.isServing()) {
              cluster.restartByHand(node);
            }
          });
    }
  }

  private void maybeFailAgent(SimNode node, Instant now) {
    if (faults.agentOutages() && !node.isAgentDown(now)) {
      node.agentDownSince = now;
      node.agentDownUntil = now.plus(random.durationMs(10_000, 300_000));
    }
  }

  private void maybeFailPlatform(SimNode node, Instant now) {
    if (faults.platformOutages() && !node.isPlatformDown(now)) {
      node.platformDownSince = now;
      node.platformDownUntil = now.plus(random.durationMs(5_000, 60_000));
    }
  }

  private void maybeCreateOrDeleteTopic() {
    if (!faults.topicChurn()) {
      return;
    }
    if (random.oneIn(2) && !cluster.partitions.isEmpty()) {
      cluster.partitions.remove(random.oneOf(cluster.partitions));
    } else if (cluster.partitions.size() < 16) {
      cluster.createTopic();
    }
  }

  private void maybeHideTopic(Instant now) {
    if (faults.hiddenTopics() && !cluster.partitions.isEmpty()) {
      SimPartition partition = random.oneOf(cluster.partitions);
      partition.hiddenUntil = now.plus(random.durationMs(10_000, 300_000));
      partition.denied = random.oneIn(2);
    }
  }

  /** Adds a replica, which has to catch up. */
  private void maybeReassign() {
    List<SimNode> brokers =
        cluster.nodes.stream().filter(node -> node.broker && node.isServing()).toList();
    if (!faults.reassignments() || cluster.partitions.isEmpty() || brokers.isEmpty()) {
      return;
    }
    SimPartition partition = random.oneOf(cluster.partitions);
    SimNode target = random.oneOf(brokers);
    cluster.reassign(
        partition, target, /* replacesReplica= */ false, random.durationMs(10_000, 60_000));
  }

  /** Removes a follower from the ISR temporarily. */
  private void maybeShrinkIsr() {
    if (!faults.followersLag() || cluster.partitions.isEmpty()) {
      return;
    }
    SimPartition partition = random.oneOf(cluster.partitions);
    SimNode node = random.oneOf(cluster.nodes);
    if (partition.isInSync(node.id) && partition.leader != node.id && node.isServing()) {
      partition.leaveIsr(node.id, time.now());
      partition.changedAt = time.now();
      int epoch = node.epoch;
      time.schedule(
          random.durationMs(5_000, 120_000),
          () -> {
            if (node.epoch == epoch) {
              cluster.scheduleReplicaCatchUp(node, epoch);
            }
          });
    }
  }

  private void deployRevision() {
    cluster.setDesiredRevision("r" + ++revision);
    if (faults.badRevisions() && random.oneIn(3)) {
      cluster.badRevision = cluster.desiredRevision;
    }
    cluster.clients.ifPresent(SimClients::onRevisionDeployed);
  }

  private void maybeIgnoreUpdates(SimNode node) {
    node.stuckRevision |= faults.stuckRevisions();
    node.rejectsConfigUpdates |= faults.rejectedConfigUpdates();
  }

  /** Stops injecting faults and removes their causes. A running process keeps its defect. */
  void heal() {
    enabled = false;
    cluster.healed = true;
    Instant now = time.now();
    cluster.clients.ifPresent(SimClients::heal);
    if (cluster.desiredRevision.equals(cluster.badRevision)
        || cluster.clients.filter(model -> model.isBad(cluster.desiredRevision)).isPresent()) {
      cluster.setDesiredRevision("r" + ++revision);
    }
    cluster.missingVoters = 0;
    cluster.lockLostUntil = now;
    for (SimNode node : cluster.nodes) {
      node.defectAtNextStart = Defect.NONE;
      node.stopCommandKills = false;
      node.storageFault = SimNode.StorageFault.NONE;
      node.agentDownUntil = now;
      node.platformDownUntil = now;
      node.stuckRevision = false;
      node.reverted = false;
      node.hasBadFile = false;
      node.rejectsConfigUpdates = false;
      if (node.staysDown && node.state == State.DOWN) {
        node.staysDown = false;
        cluster.start(node);
      }
    }
    if (!cluster.hasOnlyBackgroundTrouble) {
      cluster.cancelReassignments(); // A broken broker could keep one from ever finishing.
    }
    cluster.maybeScheduleElection();
    cluster.nodes.stream()
        .filter(SimNode::isServing)
        .forEach(node -> cluster.scheduleReplicaCatchUp(node, node.epoch));
    time.schedule(Duration.ofSeconds(1), cluster::maybeScheduleElection);
  }
}
