package dev.sluice.simulation.switchover;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/** The invariants checked by the simulation of a switchover. */
enum CutoverInvariant {
  /** Once the target may accept a client's write, no broker of the source would accept one. */
  ONE_WRITABLE_CLUSTER,
  /** At the commit, the target has every record that the source has acknowledged. */
  NO_LOST_RECORD,
  /** The mirror is stopped at the commit. */
  MIRROR_STOPPED,
  /** No command begins to fence later than ten seconds into its pause. */
  NO_LATE_FENCE,
  /** A command reports a commit or an abort only if the markers have it. */
  TRUE_REPORT,
  /** Without faults, {@code run} moves every instance, and {@code abort} restores everything. */
  FINISHES;

  void require(boolean condition, Supplier<String> details) {
    if (!condition) {
      throw new InvariantViolation(name(), details.get());
    }
  }
}
