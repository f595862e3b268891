// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RecoveryEvidence;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ShutdownReport;
import java.util.Optional;

/** Checks how each serving process that the roll stops has ended, also in a repair or rollback. */
public final class ShutdownCheck {

  private ShutdownCheck() {}

  /**
   * Reports how the old process ended. An uncontrolled shutdown does not fail the new process. It
   * is recorded as an incident, which halts the roll once the node has recovered.
   */
  static CheckResult check(Change change) {
    if (!change.stoppedServingProcess()) {
      return CheckResult.passed();
    }
    if (change.shutdown().isEmpty()) {
      return new CheckResult.NotVerifiable(
          "neither Kafka nor the platform showed how the old process ended");
    }
    ShutdownReport report = change.shutdown().get();
    if (report.outcome() == ShutdownReport.Outcome.CONTROLLED) {
      return CheckResult.passed();
    }
    if (report.outcome() == ShutdownReport.Outcome.HANDED_OVER) {
      return new CheckResult.NotVerifiable(
          report.evidence()
              + ", but its exit status is unknown, so it may have been killed while it flushed its logs");
    }
    return new CheckResult.ToleratedFailure(report.evidence());
  }

  /** Returns how the process that a restart stopped has ended, by all the evidence so far. */
  public static Optional<ShutdownReport> findShutdown(
      NodeStatus node, NodeState state, NodeChange previous) {
    Change change = previous.pending().orElseThrow();
    if (!change.stoppedServingProcess()) {
      return Optional.empty();
    }
    Optional<ShutdownReport> report =
        ShutdownReport.combine(change.shutdown(), node.checks().shutdown());
    // Kafka recovers log segments only after an unclean shutdown (LogLoader.recoverLog). Conclude
    // that the roll's stop was unclean, unless a newer process has since failed or exited, which
    // could also be the cause.
    boolean recoversSegments =
        state instanceof NodeState.Recovering(RecoveryEvidence.Metrics metrics, _)
            && metrics.remainingSegments() > 0;
    boolean newProcessMayBeCause =
        change.failure().isPresent() || (report.isPresent() && hasNewProcessExited(node, previous));
    if (recoversSegments && !newProcessMayBeCause) {
      var uncontrolled = ShutdownReport.uncontrolled("it had to recover its logs");
      return ShutdownReport.combine(report, Optional.of(uncontrolled));
    }
    return report;
  }

  /** Returns whether more than one process has been seen since the roll started the node. */
  private static boolean hasNewProcessExited(NodeStatus node, NodeChange previous) {
    Optional<Progress.Starts> starts = previous.progress().starts();
    Optional<PlatformStatus> platform = node.platform().toOptional();
    if (starts.isEmpty() || platform.isEmpty()) {
      return false;
    }
    return starts.get().after(platform.get().since()).restarts() > 0;
  }
}
