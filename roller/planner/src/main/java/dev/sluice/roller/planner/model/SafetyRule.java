// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

/** A rule that can block an action. Only an exemption for a specific node bypasses a rule. */
public enum SafetyRule {
  /** A partition would have fewer in-sync replicas than min ISR plus the margin. */
  MIN_ISR,
  /**
   * The node is an eligible leader replica of a partition that is below min ISR, or its start could
   * make it the leader of a partition whose records it lacks.
   */
  ELIGIBLE_LEADER,
  /** The broker may host partitions that cannot be described. */
  VISIBILITY,
  /** The metadata quorum would lose its majority, has no leader, or is unknown. */
  QUORUM,
  /** The controllers that are down could outvote the others if they have lost their logs. */
  METADATA_LOG,
  /** The policy forbids outages, and a partition or the quorum has no replica to spare. */
  OUTAGE,
  /** Partitions of the node are being reassigned. */
  REASSIGNMENT,
  /** The node is in log recovery. */
  RECOVERING,
  /** The node's state or required action is unknown. */
  UNKNOWN,
  /** The node is starting or catching up. */
  STARTING,
  /** The roll stopped the broker, but it exited without handing over its partitions. */
  CONTROLLED_SHUTDOWN,
  /** A restarted broker has an offline log directory. */
  LOG_DIRECTORY,
  /** A restarted broker does not lead the partitions that prefer it. */
  LEADERSHIP,
  /**
   * The platform would reject the restart, the roller lacks the lock, or a roll is unfinished. No
   * exemption applies.
   */
  PLATFORM,
  /** The operator excluded the node from the roll. */
  SKIPPED
}
