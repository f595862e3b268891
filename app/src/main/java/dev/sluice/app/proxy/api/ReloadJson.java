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
import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.reload.ClusterChange.Changed;
import dev.sluice.lifecycle.reload.ClusterOutcome;
import dev.sluice.lifecycle.reload.ClusterOutcome.RolledBack;
import dev.sluice.lifecycle.reload.ClusterOutcome.Switched;
import dev.sluice.lifecycle.reload.ConfigSection;
import dev.sluice.proxy.cluster.DryRunResult;
import dev.sluice.proxy.drain.DrainReport;
import dev.sluice.proxy.reload.ReloadReport.ClusterReport;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
   * The change to one virtual cluster and, unless this is a dry run, its outcome.
   *
   * @param succeeded in a dry run, false if the change would fail and absent otherwise
   * @param connections the previous generation's connections, by outcome
   * @param impact in a dry run, what would happen to the open connections
   */
  public record Cluster(
      String name,
      String change,
      @JsonInclude(Include.NON_EMPTY) List<String> changedSections,
      String reason,
      @Nullable String outcome,
      @Nullable Boolean succeeded,
      @Nullable String mode,
      @Nullable String message,
      @Nullable Long durationMs,
      @JsonInclude(Include.NON_EMPTY) Map<String, Integer> connections,
      @Nullable ImpactJson impact) {

    static Cluster of(ClusterReport cluster) {
      var change = cluster.change();
      var outcome = cluster.outcome();
      var dryRun = cluster.dryRun().orElse(null);
      var planned =
          Optional.ofNullable(dryRun instanceof DryRunResult.Planned value ? value : null);
      var failure =
          Optional.ofNullable(
              dryRun instanceof DryRunResult.Rejected(var message) ? message : null);
      return new Cluster(
          change.name(),
          change.kind(),
          change instanceof Changed changed
              ? changed.changedSections().stream().map(ConfigSection::label).toList()
              : List.of(),
          change.message(),
          outcome.map(ClusterOutcome::label).orElse(null),
          outcome.map(ClusterOutcome::succeeded).or(() -> failure.map(_ -> false)).orElse(null),
          outcome
              .flatMap(Cluster::switchMode)
              .or(() -> planned.flatMap(DryRunResult.Planned::mode))
              .map(SwitchMode::label)
              .orElse(null),
          outcome.map(ClusterOutcome::message).or(() -> failure).orElse(null),
          outcome.isPresent() ? cluster.duration().toMillis() : null,
          cluster.drain().map(Cluster::countConnections).orElse(Map.of()),
          planned.map(DryRunResult.Planned::impact).map(ImpactJson::of).orElse(null));
    }

    private static Optional<SwitchMode> switchMode(ClusterOutcome outcome) {
      return switch (outcome) {
        case Switched(var decision) -> Optional.of(decision.mode());
        case RolledBack(var decision, _) -> Optional.of(decision.mode());
        default -> Optional.empty();
      };
    }

    private static Map<String, Integer> countConnections(DrainReport drain) {
      return Map.of(
          "kept",
          drain.counts().kept(),
          "closed",
          drain.counts().closed(),
          "forced",
          drain.counts().forceClosed());
    }
  }

  static ReloadJson of(ReloadResult result) {
    var disposition = result.disposition();
    var report = disposition instanceof Disposition.Completed completed ? completed.report() : null;
    var issues =
        switch (disposition) {
          case Disposition.Completed completed -> completed.warnings();
          case Disposition.Invalid invalid -> invalid.issues();
          case Disposition.RestartRequired _, Disposition.ConfirmationRequired _ -> null;
        };
    return new ReloadJson(
        result.number(),
        result.outcome(),
        result.trigger(),
        result.source(),
        result.requestedAt(),
        result.duration().toMillis(),
        report == null ? null : report.configHash().orElse(null),
        disposition instanceof Disposition.ConfirmationRequired held
            ? List.of(held.message())
            : report == null ? null : report.warnings(),
        issues == null ? null : issues.stream().map(Issue::of).toList(),
        disposition instanceof Disposition.RestartRequired(var sections) ? sections : List.of(),
        report == null ? null : report.clusters().stream().map(Cluster::of).toList());
  }

  /** Formats each issue as {@code file:line:column: message}. */
  public List<String> formatIssues() {
    return issues == null
        ? List.of()
        : issues.stream().map(issue -> issue.toConfigIssue().format(source)).toList();
  }
}
