// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import java.time.Instant;
import java.util.Optional;

/**
 * Why a changed node failed.
 *
 * @param cause a phrase that follows the node's name, such as "failed verification: …"
 * @param process the start time of the process that failed
 * @param stalledAt if the node failed by getting no further, how far it had come
 */
public record Failure(
    Type type, Check check, String cause, Instant process, Optional<Progress.Milestone> stalledAt) {

  /**
   * The kind of failure, which decides whether the node may be rolled back or restarted. The
   * journal stores these names.
   */
  public enum Type {
    /** The node is known to be broken. It is rolled back, or restarted by the next run. */
    DEFECT,
    /**
     * The node has not passed, but may be healthy. It may be in a long log recovery, or the
     * evidence fits another node as well. It is not rolled back, and its repair lifts no safety
     * rule.
     */
    UNCONFIRMED,
    /** The node has less data than before. A restart or a rollback would only hide the loss. */
    STORAGE_LOST,
    /**
     * The controller was a voter of the quorum, and is now only an observer. No restart makes it a
     * voter again.
     */
    NOT_A_VOTER,

    /**
     * The roll was resumed without an option, such as {@code --canary}, that was in use when the
     * node was changed.
     */
    CHECK_MISSING
  }

  /** Returns whether the node failed by stalling, and has now passed the point where it stalled. */
  public boolean isOvercomeAt(Progress.Milestone current) {
    return stalledAt.isPresent() && current.isAheadOf(stalledAt.get());
  }

  /**
   * Returns whether the operator may accept the node despite this failure. A node that does not
   * serve or replicate can never be accepted.
   */
  public boolean isWaivable() {
    return switch (check) {
      case VERSION, LISTENERS, COORDINATORS, CANARY, HOOK -> true;
      default -> type == Type.STORAGE_LOST;
    };
  }
}
