// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import dev.sluice.proxy.runtime.cluster.DryRunResult;
import dev.sluice.proxy.runtime.drain.DrainReport;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The result of a reload.
 *
 * @param clusters all virtual clusters, including unchanged ones, sorted by name
 * @param warnings messages for the operator
 * @param configHash in a dry run, an ID that is the same for consecutive dry runs of the same
 *     configuration
 */
public record ReloadReport(
    Outcome outcome,
    List<ClusterReport> clusters,
    List<String> warnings,
    Optional<String> configHash) {

  public ReloadReport {
    clusters = List.copyOf(clusters);
    warnings = List.copyOf(warnings);
  }

  /** The outcome of a reload, or of its part for one virtual cluster. */
  public enum Outcome {
    /** No changes were needed. */
    UNCHANGED,
    /** All changes were applied. */
    APPLIED,
    /** Only some virtual clusters were changed as requested. */
    PARTIALLY_APPLIED,
    /** None of the changes was applied. In a dry run, this virtual cluster's change would fail. */
    FAILED,
    /** A newer reload replaced this one while it was queued. */
    SUPERSEDED,
    /** The proxy shut down before the reload completed. */
    ABORTED,
    /** The reload was a dry run. */
    PLANNED;

    /** Returns the name used in the API and metrics. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Returns whether the requested configuration is fully active, or was planned. */
    public boolean succeeded() {
      return this == UNCHANGED || this == APPLIED || this == PLANNED;
    }
  }

  /**
   * The result for one virtual cluster.
   *
   * @param message what has changed and why clients must reconnect, or why the change failed
   * @param duration the time from the start of the reload to the outcome
   * @param drain the result for the previous generation's connections
   * @param dryRun in a dry run, the impact on a removed or serving cluster, or why it would fail
   */
  public record ClusterReport(
      ClusterChange change,
      Outcome outcome,
      String message,
      Duration duration,
      Optional<DrainReport> drain,
      Optional<DryRunResult> dryRun) {}

  static ReloadReport of(List<ClusterReport> clusters, List<String> warnings) {
    var outcomes = clusters.stream().map(ClusterReport::outcome).collect(Collectors.toSet());
    return new ReloadReport(overall(outcomes), clusters, warnings, Optional.empty());
  }

  private static Outcome overall(Set<Outcome> outcomes) {
    if (outcomes.contains(Outcome.ABORTED)) {
      return Outcome.ABORTED;
    }
    if (outcomes.contains(Outcome.FAILED)) {
      return outcomes.contains(Outcome.APPLIED) ? Outcome.PARTIALLY_APPLIED : Outcome.FAILED;
    }
    return outcomes.contains(Outcome.APPLIED) ? Outcome.APPLIED : Outcome.UNCHANGED;
  }

  static ReloadReport notRun(Outcome outcome) {
    return new ReloadReport(outcome, List.of(), List.of(), Optional.empty());
  }
}
