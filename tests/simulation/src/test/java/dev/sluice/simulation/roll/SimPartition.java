// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import java.time.Instant;
import java.util.Arrays;

/** The actual state of a simulated partition. Replica sets are bit masks of node IDs. */
final class SimPartition {

  /** Starts the name of a topic that has no min ISR of its own. */
  static final String DEFAULT_MIN_ISR_PREFIX = "default";

  /** As a topic's min ISR, stands for the default of its leader. */
  static final int BROKER_DEFAULT = 0;

  final int id;
  final String topic;
  final int topicMinIsr;

  final boolean hasWrites;
  boolean allowsUncleanElection;
  int preferredLeader;
  int replicas;
  int isr;
  int elr;
  int leader = -1;
  Instant leaderSince;

  /** The replica that a reassignment is adding, and the one that it then removes, if any. */
  int adding;

  int removing;

  /** The replica that is being added cannot join the ISR until this time. */
  Instant copiedAt = Instant.MIN;

  /** Observations omit the partition until this time. */
  Instant hiddenUntil = Instant.MIN;

  /** Whether an ACL hides it, rather than brokers that fail to list their replicas. */
  boolean denied;

  /** The time of the last injected change, which earlier observations cannot reflect. */
  Instant changedAt;

  /** When its leader last dropped a follower that lagged. */
  Instant isolatedAt = Instant.MIN;

  /** When a replica last joined the ISR. */
  Instant expandedAt = Instant.MIN;

  Instant shrunkAt = Instant.MIN;

  /** The replicas that came back empty, and have not caught up since. */
  int emptyReplicas;

  /** How often its only copy was lost. Producers refill the log, but in a later leader epoch. */
  int losses;

  /** The nodes that lost its records in a restart, as long as no halt has reported that. */
  int unreportedLosses;

  /** Up to when each in-sync follower has the leader's records, indexed by node ID. */
  final Instant[] caughtUpAt = new Instant[Integer.SIZE];

  /** The followers that have fetched since the leader was elected. */
  int fetchedFromLeader;

  /** The records that were written up to this time are committed. */
  Instant highWatermark;

  /** The replicas that were available until the roll stopped them, and have not been since. */
  int stoppedByRoll;

  private final int strictBrokers;

  /**
   * Creates a partition that has no leader yet.
   *
   * @param strictBrokers the brokers whose default min ISR is 2 instead of 1
   */
  SimPartition(
      int id,
      int topicMinIsr,
      int strictBrokers,
      int replicas,
      int preferredLeader,
      boolean hasWrites,
      Instant now) {
    this.id = id;
    this.topic = (topicMinIsr == BROKER_DEFAULT ? DEFAULT_MIN_ISR_PREFIX : "t") + id;
    this.topicMinIsr = topicMinIsr;
    this.strictBrokers = strictBrokers;
    this.replicas = replicas;
    this.isr = replicas;
    this.preferredLeader = preferredLeader;
    this.hasWrites = hasWrites;
    this.leaderSince = now;
    this.changedAt = now;
    this.highWatermark = now;
    Arrays.fill(caughtUpAt, now);
  }

  /** Returns the highest min ISR that any of the brokers would apply as the leader. */
  int minIsr(int brokers) {
    if (topicMinIsr != BROKER_DEFAULT) {
      return topicMinIsr;
    }
    return (brokers & strictBrokers) == 0 ? 1 : 2;
  }

  boolean hasSpareReplica(int brokers) {
    return replicaCount() > minIsr(brokers);
  }

  boolean isUnderMinIsr(int brokers) {
    return isOffline() || Integer.bitCount(isr) < Math.min(minIsr(brokers), replicaCount());
  }

  /** Returns whether the leader, if there is one, refuses {@code acks=all}. */
  boolean rejectsWrites() {
    return isOffline() || Integer.bitCount(isr) < requiredReplicas();
  }

  int requiredReplicas() {
    return Math.min(minIsr(1 << leader), replicaCount());
  }

  int missingReplicas() {
    return isOffline() ? replicas : replicas & ~isr;
  }

  int replicaCount() {
    return Integer.bitCount(replicas);
  }

  boolean hasReplica(int nodeId) {
    return (replicas & (1 << nodeId)) != 0;
  }

  boolean isInSync(int nodeId) {
    return (isr & (1 << nodeId)) != 0;
  }

  boolean isOffline() {
    return leader < 0;
  }

  boolean isHidden(Instant now) {
    return now.isBefore(hiddenUntil);
  }

  /**
   * Removes a replica from the ISR unless it is the last member. Nothing is committed below min
   * ISR, so a replica that leaves then remains an eligible leader (KIP-966). Kafka does not combine
   * that feature with per-broker defaults.
   */
  void leaveIsr(int nodeId, Instant now) {
    int bit = 1 << nodeId;
    if ((isr & bit) == 0 || isr == bit) {
      return;
    }
    isr &= ~bit;
    shrunkAt = now;
    if (Integer.bitCount(isr) < effectiveMinIsr()) {
      elr |= bit;
    }
  }

  void joinIsr(int nodeId, Instant now) {
    isr |= 1 << nodeId;
    caughtUpAt[nodeId] = now;
    fetchedFromLeader |= 1 << nodeId;
    stoppedByRoll &= ~(1 << nodeId);
    emptyReplicas &= ~isr;
    elr = Integer.bitCount(isr) >= effectiveMinIsr() ? 0 : elr & ~isr;
    expandedAt = now;
  }

  private int effectiveMinIsr() {
    return Math.min(topicMinIsr, replicaCount());
  }

  @Override
  public String toString() {
    return "%s(min ISR %d, leader %d, replicas %s, ISR %s)"
        .formatted(
            topic,
            minIsr(isr),
            leader,
            Integer.toBinaryString(replicas),
            Integer.toBinaryString(isr));
  }
}
