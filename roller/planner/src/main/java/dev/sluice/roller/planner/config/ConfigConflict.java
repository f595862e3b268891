// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

/**
 * A dynamic config that stands in the way of the desired value, and that Sluice leaves as it is.
 *
 * @param key the name under which Kafka stores the dynamic value
 */
public record ConfigConflict(String key, Kind kind) {

  /**
   * Decides what the operator can safely do about a conflict. Each kind allows less than the one
   * before.
   */
  public enum Kind {
    /** Sluice can apply the desired value itself, once the operator allows that. */
    NEEDS_APPROVAL,
    /** The operator can remove the node's dynamic value without harm. */
    REMOVABLE,
    /** Removing the dynamic value would bring back a value that keeps or protects less. */
    DESTRUCTIVE_REMOVAL,
    /** A removal would affect other nodes too, or bring back a value that Sluice cannot read. */
    UNKNOWN_REMOVAL,
    /** Nobody should change the value; see {@link DynamicConfigSupport#forbidsChange}. */
    OLD_KAFKA_LOG_DEFAULT,
    /** The node would ignore the edited retention; see {@link RetentionFallback}. */
    IGNORED_RETENTION
  }
}
