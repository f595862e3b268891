// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

/** A broker's limit on the rate of replication, as reassignment tools set it (KIP-73). */
public enum ReplicationThrottle {
  LEADER("leader.replication.throttled.rate"),
  FOLLOWER("follower.replication.throttled.rate");

  private final String key;

  ReplicationThrottle(String key) {
    this.key = key;
  }

  public String key() {
    return key;
  }
}
