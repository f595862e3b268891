package dev.sluice.planner.verify;

import dev.sluice.planner.change.Failure;

/**
 * The result of one {@link Check} at one observation. A cause is a clause that starts with "it".
 */
sealed interface CheckResult {

  static CheckResult passed() {
    return new Passed();
  }

  record Passed() implements CheckResult {}

  /** The check can never be made for this change. The node may pass, and the summary says so. */
  record NotVerifiable(String reason) implements CheckResult {}

  /**
   * The node has yet to meet the condition, and fails if it makes no progress.
   *
   * @param remaining the work that is left, in a unit of the check's choice
   */
  record Pending(String condition, long remaining) implements CheckResult {}

  /** Like {@link Pending}, but a timeout is no evidence against the node. */
  record Unconfirmed(String condition) implements CheckResult {}

  /** The node fails if this lasts for {@link RollTimeouts#checkTimeout}, which lets it settle. */
  record Failing(String cause) implements CheckResult {}

  /** Waiting cannot help. */
  record Failed(Failure.Type type, String cause) implements CheckResult {}

  static CheckResult defect(String cause) {
    return new Failed(Failure.Type.DEFECT, cause);
  }

  default boolean allowsNextCheck() {
    return this instanceof Passed || this instanceof NotVerifiable;
  }
}
