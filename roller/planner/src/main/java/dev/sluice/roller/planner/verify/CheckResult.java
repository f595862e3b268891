// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.snapshot.VerificationGap;
import java.util.List;

/**
 * The result of one {@link Check} at one observation. A cause is a clause that starts with "it".
 */
sealed interface CheckResult {

  static CheckResult passed() {
    return new Passed();
  }

  record Passed() implements CheckResult {}

  /** The check can never be made for this change. The node may pass, and the summary says so. */
  record NotVerifiable(VerificationGap gap) implements CheckResult {
    NotVerifiable(String reason) {
      this(VerificationGap.warning(reason));
    }
  }

  /**
   * The check has failed, but the node's current process is not at fault, as when the old process
   * was killed. The other checks go on. {@link Check#IMPACT} then holds the node back, unless the
   * operator waives the failure or has exempted the node.
   */
  record ToleratedFailure(String cause) implements CheckResult {}

  /**
   * The node has yet to meet the condition, and fails if it makes no progress.
   *
   * @param remaining the work that is left, in a unit of the check's choice
   */
  record Pending(String condition, long remaining) implements CheckResult {}

  /**
   * The node has yet to meet the condition, but something other than the node can be the cause. If
   * the node makes no progress, the roll halts without blaming it.
   *
   * @param remaining as for {@link Pending}
   * @param suspectIds the other nodes that may be the cause, if any are known
   */
  record Inconclusive(String condition, long remaining, List<Integer> suspectIds)
      implements CheckResult {}

  /** The check has no answer yet. If it gets none, the roll halts without blaming the node. */
  record Unconfirmed(String condition) implements CheckResult {}

  /**
   * The check fails now, but a node that has just started may recover. The node fails if the check
   * keeps failing for {@link RollTimeouts#checkTimeout}.
   */
  record Failing(String cause) implements CheckResult {}

  /**
   * The node has failed, and waiting cannot help.
   *
   * @param cause for a defect, a clause such as "its log directory is offline"; for the other
   *     types, a phrase without a subject, such as "lost its storage"
   */
  record Failed(Failure.Type type, String cause) implements CheckResult {

    /** Returns the cause as a clause that has its own subject. */
    String asClause() {
      return type == Failure.Type.DEFECT ? cause : "it " + cause;
    }

    /** Returns the cause as a phrase that can follow "node 1". */
    String afterNodeName() {
      return type == Failure.Type.DEFECT ? "failed verification: " + cause : cause;
    }
  }

  static CheckResult defect(String cause) {
    return new Failed(Failure.Type.DEFECT, cause);
  }

  default boolean isFailure() {
    return this instanceof Failing || this instanceof Failed;
  }

  default boolean allowsNextCheck() {
    return this instanceof Passed
        || this instanceof NotVerifiable
        || this instanceof ToleratedFailure;
  }
}
