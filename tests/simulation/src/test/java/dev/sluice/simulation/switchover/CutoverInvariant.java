package dev.sluice.simulation.switchover;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/**
 * The invariants checked by the simulation of a switchover. The decisions about groups' offsets and
 * topics' settings need Kafka's classes, so their mutants are in {@code LogComparisonPropertyTest}
 * and {@code TopicSettingsPropertyTest}.
 */
enum CutoverInvariant {
  /** Once the target may accept a client's write, no broker of the source would accept one. */
  ONE_WRITABLE_CLUSTER,
  /** After a commit, the target has each acknowledged record once, unless the source deleted it. */
  EXACTLY_ONCE,

  /** After a commit, {@code cancel} neither deletes the copy nor releases the target. */
  CANCELS_ONLY_UNCOMMITTED_MOVE,

  /** At the commit, the target has no record that the source had deleted before the pause. */
  NO_DELETED_RECORD,

  /** After a commit, no earlier configuration would serve either cluster. */
  NO_OUTDATED_MAP,
  /** A producer behind a listed instance gets only retriable errors. */
  NO_FATAL_ERROR,

  /** Without the target, {@code abort} reopens the source unless the attempt is claimed. */
  REOPENS_WITHOUT_TARGET,
  /** No command begins to fence later than ten seconds into its pause. */
  NO_LATE_FENCE,
  /** A command reports a commit only if a control log has had it. */
  TRUE_REPORT,
  /**
   * Without faults, {@code run} moves every instance, {@code abort} restores everything, and {@code
   * cancel} ends any move that is not committed.
   */
  FINISHES;

  void require(boolean condition, Supplier<String> details) {
    if (!condition) {
      throw new InvariantViolation(name(), details.get());
    }
  }
}
