// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.VerificationGap;
import java.util.Collection;
import java.util.Optional;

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
   * The node has yet to meet the condition, and the roll halts if the node makes no progress.
   *
   * @param remaining the work that is left, in a unit of the check's choice
   * @param hint what such a halt adds to the condition, to name other possible causes
   */
  record Pending(String condition, long remaining, Optional<String> hint) implements CheckResult {

    Pending(String condition, long remaining) {
      this(condition, remaining, Optional.empty());
    }

    static Pending onOtherNodes(String condition, long remaining, Collection<Integer> otherIds) {
      String hint = "the cause may be this node or " + PlannerMessageFormat.nodes(otherIds);
      return new Pending(condition, remaining, Optional.of(hint));
    }
  }

  /** The check has no answer yet. If it gets none, the roll halts without blaming the node. */
  record Unconfirmed(String condition) implements CheckResult {}

  /**
   * The node does not pass, but one of its {@link Controls} fails in the same way. If that lasts,
   * the roll halts without blaming the node.
   *
   * @param sharedCause what the failures have in common
   * @param condition what the node itself lacks
   * @param remaining as for {@link Pending}
   */
  record SharedFailure(String sharedCause, String condition, long remaining)
      implements CheckResult {}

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

  static Failed defect(String cause) {
    return new Failed(Failure.Type.DEFECT, cause);
  }

  /** Returns how the check fails, as a clause that has its own subject. */
  default Optional<String> failure() {
    return switch (this) {
      case Failing(String cause) -> Optional.of(cause);
      case Failed failed -> Optional.of(failed.asClause());
      default -> Optional.empty();
    };
  }

  default boolean allowsNextCheck() {
    return this instanceof Passed
        || this instanceof NotVerifiable
        || this instanceof ToleratedFailure;
  }
}
