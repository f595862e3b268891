package dev.sluice.planner.change;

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

  /** Decides what may follow. The names are journaled. */
  public enum Type {
    /** There is evidence against the node. It is rolled back, or restarted by the next run. */
    DEFECT,
    /** It was not seen to make progress, but may be healthy. It is not rolled back. */
    UNCONFIRMED,
    /** It has less data than before. A restart or a rollback would only hide that. */
    STORAGE_LOST,
    /** It was a voter, and is now only an observer. No restart makes it a voter again. */
    NOT_A_VOTER,

    /** This run lacks a check that the change began with. */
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
      case VERSION, LISTENERS, CANARY, HOOK -> true;
      default -> type == Type.STORAGE_LOST;
    };
  }
}
