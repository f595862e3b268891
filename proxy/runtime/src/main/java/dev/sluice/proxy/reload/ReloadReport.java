package dev.sluice.proxy.reload;

import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.reload.ClusterChange;
import dev.sluice.lifecycle.reload.ClusterChange.Changed;
import dev.sluice.lifecycle.reload.ClusterOutcome;
import dev.sluice.lifecycle.reload.ReloadPlan;
import dev.sluice.lifecycle.reload.ReloadStrategy;
import dev.sluice.lifecycle.reload.SwitchDecision;
import dev.sluice.proxy.drain.DrainReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The result of a reload.
 *
 * @param duration the duration, excluding time spent in the queue
 * @param clusters all virtual clusters, including unchanged ones, sorted by name
 * @param warnings messages for the operator
 */
public record ReloadReport(
    Outcome outcome, Duration duration, List<ClusterReport> clusters, List<String> warnings) {

  public ReloadReport {
    clusters = List.copyOf(clusters);
    warnings = List.copyOf(warnings);
  }

  /** The overall outcome of a reload. */
  public enum Outcome {
    /** No changes were needed. */
    UNCHANGED,
    /** All changes were applied. */
    APPLIED,
    /** Only some virtual clusters were changed as requested. */
    PARTIALLY_APPLIED,
    /** No virtual cluster was changed as requested. */
    FAILED,
    /** A newer reload replaced this one while it was queued. */
    SUPERSEDED,
    /** The proxy shut down before the reload completed. */
    ABORTED,
    /** The reload was a dry run. */
    PLANNED
  }

  /**
   * The result for one virtual cluster.
   *
   * @param change the planned change
   * @param outcome the outcome, or empty if nothing was done
   * @param duration the time from the first action to the outcome
   * @param drain the result for the previous generation's connections
   * @param modes in a dry run, the possible switch modes, most likely first
   */
  public record ClusterReport(
      ClusterChange change,
      Optional<ClusterOutcome> outcome,
      Duration duration,
      Optional<DrainReport> drain,
      List<SwitchMode> modes) {

    public ClusterReport {
      modes = List.copyOf(modes);
    }

    private static ClusterReport planned(ClusterChange change, ReloadStrategy strategy) {
      List<SwitchMode> modes =
          change instanceof Changed changed && changed.serving()
              ? SwitchDecision.possibleModes(changed.changedSections(), strategy)
              : List.of();
      return new ClusterReport(change, Optional.empty(), Duration.ZERO, Optional.empty(), modes);
    }
  }

  /** Creates the report of a dry run. */
  public static ReloadReport planned(ReloadPlan plan, ReloadStrategy strategy) {
    var clusters =
        plan.changes().stream().map(change -> ClusterReport.planned(change, strategy)).toList();
    var warnings = new ArrayList<>(plan.warnings());
    plan.rejectionReason().ifPresent(warnings::add);
    return new ReloadReport(Outcome.PLANNED, Duration.ZERO, clusters, warnings);
  }

  static ReloadReport notRun(Outcome outcome) {
    return new ReloadReport(outcome, Duration.ZERO, List.of(), List.of());
  }
}
