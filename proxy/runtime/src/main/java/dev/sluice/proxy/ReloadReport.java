package dev.sluice.proxy;

import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.lifecycle.reload.ClusterChange;
import dev.sluice.lifecycle.reload.ClusterChange.Changed;
import dev.sluice.lifecycle.reload.ClusterOutcome;
import dev.sluice.lifecycle.reload.ReloadPlan;
import dev.sluice.lifecycle.reload.ReloadStrategy;
import dev.sluice.lifecycle.reload.SwitchDecision;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The result of a reload.
 *
 * @param took the duration, excluding time spent in the queue
 * @param clusters all virtual clusters, including unchanged ones, sorted by name
 * @param warnings messages for the operator
 */
public record ReloadReport(
    Verdict verdict, Duration took, List<ClusterReport> clusters, List<String> warnings) {

  public ReloadReport {
    clusters = List.copyOf(clusters);
    warnings = List.copyOf(warnings);
  }

  /** The overall outcome of a reload. */
  public enum Verdict {
    /** No changes were needed. */
    UNCHANGED,
    /** All changes were applied. */
    APPLIED,
    /** Only some virtual clusters were changed as requested. */
    PARTLY,
    /** No virtual cluster was changed as requested. */
    FAILED,
    /** A newer reload replaced this one while it was queued. */
    SUPERSEDED,
    /** The proxy shut down before the reload completed. */
    CUT_SHORT,
    /** The reload was a dry run. */
    PLANNED
  }

  /**
   * The result for one virtual cluster.
   *
   * @param change the planned change
   * @param outcome the outcome, or empty if nothing was done
   * @param took the time from the first action to the outcome
   * @param departure the result for the previous generation's connections
   * @param ways in a dry run, the possible switch modes, most likely first
   */
  public record ClusterReport(
      ClusterChange change,
      Optional<ClusterOutcome> outcome,
      Duration took,
      Optional<DrainReport> departure,
      List<Way> ways) {

    public ClusterReport {
      ways = List.copyOf(ways);
    }

    private static ClusterReport planned(ClusterChange change, ReloadStrategy strategy) {
      List<Way> ways =
          change instanceof Changed changed && changed.beside()
              ? SwitchDecision.possible(changed.aspects(), strategy)
              : List.of();
      return new ClusterReport(change, Optional.empty(), Duration.ZERO, Optional.empty(), ways);
    }
  }

  /** Creates the report of a dry run. */
  static ReloadReport planned(ReloadPlan plan, ReloadStrategy strategy) {
    var clusters =
        plan.changes().stream().map(change -> ClusterReport.planned(change, strategy)).toList();
    var warnings = new ArrayList<>(plan.warnings());
    plan.obstacle().ifPresent(warnings::add);
    return new ReloadReport(Verdict.PLANNED, Duration.ZERO, clusters, warnings);
  }

  static ReloadReport never(Verdict verdict) {
    return new ReloadReport(verdict, Duration.ZERO, List.of(), List.of());
  }
}
