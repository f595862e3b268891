// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.reload.ReloadResult;
import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.runtime.cluster.ConfigSection;
import dev.sluice.proxy.runtime.cluster.DryRunResult;
import dev.sluice.proxy.runtime.drain.DrainReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.ClusterReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a reload, as documented in {@code openapi.json}.
 *
 * @param sections the changed sections that require a process restart
 * @param virtualClusters absent if the configuration was rejected
 */
public record ReloadJson(
    long number,
    String outcome,
    String trigger,
    String source,
    Instant at,
    long durationMs,
    @Nullable String configHash,
    @Nullable List<String> warnings,
    @Nullable List<Issue> issues,
    @JsonInclude(Include.NON_EMPTY) List<String> sections,
    @JsonSetter(nulls = Nulls.SET) @Nullable List<Cluster> virtualClusters) {

  /** An error or warning in the configuration. */
  public record Issue(String severity, String path, int line, int column, String message) {
    static Issue of(ConfigIssue issue) {
      return new Issue(
          Json.label(issue.severity()),
          issue.path(),
          issue.line(),
          issue.column(),
          issue.message());
    }

    ConfigIssue toConfigIssue() {
      var level = severity.equals("warning") ? Severity.WARNING : Severity.ERROR;
      return new ConfigIssue(level, path, line, column, message);
    }
  }

  /**
   * The change to one virtual cluster and its outcome.
   *
   * @param message what changes and why clients must reconnect, or why the change fails
   * @param connections what happened to the open connections
   * @param impact in a dry run, what would happen to the open connections
   */
  public record Cluster(
      String name,
      String change,
      @JsonInclude(Include.NON_EMPTY) List<String> changedSections,
      String outcome,
      String message,
      long durationMs,
      @Nullable DrainCounts connections,
      @Nullable ImpactJson impact) {

    static Cluster of(ClusterReport cluster) {
      var change = cluster.change();
      return new Cluster(
          change.name(),
          change.kind().label(),
          change.changedSections().stream().map(ConfigSection::label).toList(),
          cluster.outcome().label(),
          cluster.message(),
          cluster.duration().toMillis(),
          cluster.drain().map(DrainReport::counts).orElse(null),
          cluster.dryRun().orElse(null) instanceof DryRunResult.Planned(_, var impact, _)
              ? ImpactJson.of(impact)
              : null);
    }
  }

  static ReloadJson of(ReloadResult result) {
    var disposition = result.disposition();
    var report = disposition instanceof Disposition.Completed completed ? completed.report() : null;

    return new ReloadJson(
        result.number(),
        result.outcome(),
        result.trigger(),
        result.source(),
        result.requestedAt(),
        result.duration().toMillis(),
        report == null ? null : report.configHash().orElse(null),
        report == null ? null : report.warnings(),
        result.issues().stream().map(Issue::of).toList(),
        disposition instanceof Disposition.RestartRequired(var sections) ? sections : List.of(),
        report == null ? null : report.clusters().stream().map(Cluster::of).toList());
  }

  /** Formats each issue as {@code file:line:column: message}. */
  public List<String> formatIssues() {
    return issues == null
        ? List.of()
        : issues.stream().map(issue -> issue.toConfigIssue().format(source)).toList();
  }

  /** Formats the causes of a failed reload, one for each line. */
  public List<String> formatCauses() {
    var lines = new ArrayList<String>();
    if (warnings != null) {
      lines.addAll(warnings);
    }
    lines.addAll(formatIssues());
    sections.forEach(section -> lines.add("Changing " + section + " requires a process restart."));
    if (virtualClusters != null) {
      virtualClusters.stream()
          .filter(cluster -> List.of("failed", "aborted").contains(cluster.outcome()))
          .forEach(cluster -> lines.add(cluster.name() + ": " + cluster.message()));
    }
    return lines;
  }
}
