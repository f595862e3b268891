package dev.sluice.proxy.reload;

import dev.sluice.lifecycle.reload.ClusterChange;
import dev.sluice.lifecycle.reload.ClusterOutcome;
import dev.sluice.lifecycle.reload.ReloadPlan;
import dev.sluice.proxy.cluster.DryRunResult;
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
 * @param configHash in a dry run, a value that is equal for equal requests to the same process
 */
public record ReloadReport(
    Outcome outcome,
    Duration duration,
    List<ClusterReport> clusters,
    List<String> warnings,
    Optional<String> configHash) {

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
   * @param dryRun in a dry run, the impact on a removed or serving cluster, or why a cluster could
   *     not be started
   */
  public record ClusterReport(
      ClusterChange change,
      Optional<ClusterOutcome> outcome,
      Duration duration,
      Optional<DrainReport> drain,
      Optional<DryRunResult> dryRun) {

    static ClusterReport planned(ClusterChange change, Optional<DryRunResult> dryRun) {
      return new ClusterReport(change, Optional.empty(), Duration.ZERO, Optional.empty(), dryRun);
    }
  }

  /** Creates the report of a dry run. */
  static ReloadReport planned(ReloadPlan plan, List<ClusterReport> clusters, String configHash) {
    var warnings = new ArrayList<>(plan.warnings());
    for (var cluster : clusters) {
      if (cluster.dryRun().orElse(null) instanceof DryRunResult.Rejected(var message)) {
        warnings.add(
            "The reload of virtual cluster " + cluster.change().name() + " would fail: " + message);
      }
    }
    return new ReloadReport(
        Outcome.PLANNED, Duration.ZERO, clusters, warnings, Optional.of(configHash));
  }

  static ReloadReport notRun(Outcome outcome) {
    return new ReloadReport(outcome, Duration.ZERO, List.of(), List.of(), Optional.empty());
  }
}
