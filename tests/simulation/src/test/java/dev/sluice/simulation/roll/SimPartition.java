package dev.sluice.simulation.roll;

import java.time.Instant;

/** The actual state of a simulated partition. Replica sets are bit masks of node IDs. */
final class SimPartition {

  final String topic;
  final int minimum;
  int replicas;
  int inSync;
  int eligible;
  boolean reassigning;

  /** Observations omit the partition until this time. */
  Instant hiddenUntil = Instant.MIN;

  /** Whether an ACL hides it, rather than brokers that fail to list their replicas. */
  boolean denied;

  /** The time of the last injected change, which earlier observations cannot reflect. */
  Instant changed;

  SimPartition(String topic, int minimum, int replicas, Instant now) {
    this.topic = topic;
    this.minimum = minimum;
    this.replicas = replicas;
    this.inSync = replicas;
    this.changed = now;
  }

  boolean constrains() {
    return Integer.bitCount(replicas) > minimum;
  }

  int margin(int wanted) {
    return Math.clamp(Integer.bitCount(replicas) - minimum - 1, 0, wanted);
  }

  boolean has(int server) {
    return (replicas & (1 << server)) != 0;
  }

  /**
   * Removes a replica from the ISR unless it is the last member. Nothing is committed below min
   * ISR, so a replica that leaves then remains an eligible leader (KIP-966).
   */
  void leave(int server) {
    int bit = 1 << server;
    if ((inSync & bit) == 0 || inSync == bit) {
      return;
    }
    inSync &= ~bit;
    if (Integer.bitCount(inSync) < minimum) {
      eligible |= bit;
    }
  }

  /** Removes a replica that may have lost data from the ISR and the ELR. */
  void distrust(int server) {
    leave(server);
    eligible &= ~(1 << server);
  }

  /** Adds a replica to the ISR and returns true if the partition has a live leader. */
  boolean join(int server, int serving) {
    int bit = 1 << server;
    boolean leads = (inSync & serving) != 0 || (inSync & bit) != 0;
    if (leads) {
      inSync |= bit;
      eligible &= ~bit;
      if (Integer.bitCount(inSync) >= minimum) {
        eligible = 0;
      }
    }
    return leads;
  }

  int present(int serving) {
    return Integer.bitCount(inSync & serving);
  }

  @Override
  public String toString() {
    return "%s(min %d, replicas %s, in sync %s)"
        .formatted(
            topic, minimum, Integer.toBinaryString(replicas), Integer.toBinaryString(inSync));
  }
}
