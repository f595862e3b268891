package dev.sluice.simulation.roll;

import java.time.Instant;

/** The actual state of a simulated partition. Replica sets are bit masks of node IDs. */
final class SimPartition {

  final String topic;
  final int minIsr;
  int replicas;
  int isr;
  int elr;
  boolean reassigning;

  /** Observations omit the partition until this time. */
  Instant hiddenUntil = Instant.MIN;

  /** Whether an ACL hides it, rather than brokers that fail to list their replicas. */
  boolean denied;

  /** The time of the last injected change, which earlier observations cannot reflect. */
  Instant changedAt;

  SimPartition(String topic, int minIsr, int replicas, Instant now) {
    this.topic = topic;
    this.minIsr = minIsr;
    this.replicas = replicas;
    this.isr = replicas;
    this.changedAt = now;
  }

  boolean hasSpareReplica() {
    return Integer.bitCount(replicas) > minIsr;
  }

  int effectiveMargin(int requested) {
    return Math.clamp(Integer.bitCount(replicas) - minIsr - 1, 0, requested);
  }

  boolean hasReplica(int nodeId) {
    return (replicas & (1 << nodeId)) != 0;
  }

  /**
   * Removes a replica from the ISR unless it is the last member. Nothing is committed below min
   * ISR, so a replica that leaves then remains an eligible leader (KIP-966).
   */
  void leaveIsr(int nodeId) {
    int bit = 1 << nodeId;
    if ((isr & bit) == 0 || isr == bit) {
      return;
    }
    isr &= ~bit;
    if (Integer.bitCount(isr) < minIsr) {
      elr |= bit;
    }
  }

  /** Removes a replica that may have lost data from the ISR and the ELR. */
  void onUncleanRestart(int nodeId) {
    leaveIsr(nodeId);
    elr &= ~(1 << nodeId);
  }

  /** Adds a replica to the ISR and returns true if the partition has a live leader. */
  boolean tryJoinIsr(int nodeId, int servingMask) {
    int bit = 1 << nodeId;
    boolean hasLeader = (isr & servingMask) != 0 || (isr & bit) != 0;
    if (hasLeader) {
      isr |= bit;
      elr &= ~bit;
      if (Integer.bitCount(isr) >= minIsr) {
        elr = 0;
      }
    }
    return hasLeader;
  }

  int liveIsrSize(int servingMask) {
    return Integer.bitCount(isr & servingMask);
  }

  @Override
  public String toString() {
    return "%s(min ISR %d, replicas %s, ISR %s)"
        .formatted(topic, minIsr, Integer.toBinaryString(replicas), Integer.toBinaryString(isr));
  }
}
