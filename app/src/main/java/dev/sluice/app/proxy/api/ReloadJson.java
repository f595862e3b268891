package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.http.ProblemException;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.app.proxy.reload.ConfigSource;
import dev.sluice.app.proxy.reload.ReloadResult;
import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.reload.ClusterChange.Changed;
import dev.sluice.lifecycle.reload.ClusterOutcome;
import dev.sluice.lifecycle.reload.ClusterOutcome.RolledBack;
import dev.sluice.lifecycle.reload.ClusterOutcome.Switched;
import dev.sluice.lifecycle.reload.ConfigSection;
import dev.sluice.proxy.drain.DrainReport;
import dev.sluice.proxy.reload.ReloadReport;
import dev.sluice.proxy.reload.ReloadReport.ClusterReport;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Converts reload results to the JSON documented in {@code openapi.json}. */
public final class ReloadJson {

  private ReloadJson() {}

  static ObjectNode of(ConfigSource source) {
    return VirtualClusterJson.object()
        .put("source", source.source())
        .put("since", VirtualClusterJson.formatTime(source.since()))
        .put("reload", source.reloadNumber())
        .put("complete", source.fullyApplied());
  }

  public static ObjectNode of(ReloadResult result) {
    var node = VirtualClusterJson.object();
    node.put("number", result.number());
    node.put("outcome", result.outcome());
    node.put("trigger", result.trigger());
    node.put("source", result.source());
    node.put("at", VirtualClusterJson.formatTime(result.requestedAt()));
    node.put("durationMs", result.duration().toMillis());
    switch (result.disposition()) {
      case Disposition.Completed(var report, var issues) -> {
        node.set("warnings", VirtualClusterJson.array(report.warnings()));
        addIssues(node, issues);
        var clusters = node.putArray("virtualClusters");
        report.clusters().forEach(cluster -> clusters.add(of(cluster)));
      }
      case Disposition.Invalid(var issues) -> addIssues(node, issues);
      case Disposition.RestartRequired(var sections) ->
          node.set("sections", VirtualClusterJson.array(sections));
    }
    return node;
  }

  /** Converts an unsuccessful reload to an RFC 9457 problem that includes the full result. */
  static ProblemException toProblem(ReloadResult result) {
    var status =
        switch (result.disposition()) {
          case Disposition.Invalid _, Disposition.RestartRequired _ -> Status.UNPROCESSABLE;
          case Disposition.Completed(var report, _) ->
              report.outcome() == Outcome.ABORTED ? Status.UNAVAILABLE : Status.CONFLICT;
        };
    return new ProblemException(
        status.code, status.title, detail(result), node -> node.setAll(of(result)));
  }

  private enum Status {
    CONFLICT(409, "Conflict"),
    UNPROCESSABLE(422, "Unprocessable Content"),
    UNAVAILABLE(503, "Service Unavailable");

    private final int code;
    private final String title;

    Status(int code, String title) {
      this.code = code;
      this.title = title;
    }
  }

  private static String detail(ReloadResult result) {
    return switch (result.disposition()) {
      case Disposition.Invalid(var issues) ->
          "Expected a valid configuration from "
              + result.source()
              + ", found "
              + formatErrorCount(ConfigReloader.errors(issues).size())
              + "; nothing was touched.";
      case Disposition.RestartRequired(var sections) ->
          "Expected no change of what holds for as long as the process runs, found another "
              + String.join(", ", sections)
              + "; nothing was touched. Start the process again for that.";
      case Disposition.Completed(var report, _) ->
          switch (report.outcome()) {
            case SUPERSEDED -> "It never ran: a newer reload was asked for while it waited.";
            case ABORTED -> "The proxy shut down before it was done.";
            default ->
                "Expected every virtual cluster to come to what was asked for, found that "
                    + String.join(", ", failedClusterNames(report))
                    + " did not; see what is told of each.";
          };
    };
  }

  private static List<String> failedClusterNames(ReloadReport report) {
    return report.clusters().stream()
        .filter(cluster -> cluster.outcome().filter(outcome -> !outcome.succeeded()).isPresent())
        .map(cluster -> cluster.change().name())
        .toList();
  }

  private static String formatErrorCount(int errors) {
    return errors + (errors == 1 ? " error" : " errors");
  }

  private static void addIssues(ObjectNode node, List<ConfigIssue> issues) {
    var array = node.putArray("issues");
    for (var issue : issues) {
      array
          .addObject()
          .put("severity", issue.severity().name().toLowerCase(Locale.ROOT))
          .put("path", issue.path())
          .put("line", issue.line())
          .put("column", issue.column())
          .put("message", issue.message());
    }
  }

  private static ObjectNode of(ClusterReport cluster) {
    var node = VirtualClusterJson.object();
    node.put("name", cluster.change().name());
    node.put("change", cluster.change().kind());
    if (cluster.change() instanceof Changed changed) {
      node.set(
          "changedSections",
          VirtualClusterJson.array(
              changed.changedSections().stream().map(ConfigSection::label).toList()));
    }
    node.put("reason", cluster.change().message());
    if (!cluster.modes().isEmpty()) {
      node.set(
          "modes",
          VirtualClusterJson.array(cluster.modes().stream().map(ReloadJson::label).toList()));
    }
    cluster.outcome().ifPresent(outcome -> addOutcome(node, outcome, cluster));
    cluster.drain().ifPresent(drain -> node.set("connections", of(drain)));
    return node;
  }

  private static void addOutcome(ObjectNode node, ClusterOutcome outcome, ClusterReport cluster) {
    node.put("outcome", outcome.label());
    node.put("succeeded", outcome.succeeded());
    mode(outcome).ifPresent(mode -> node.put("mode", label(mode)));
    node.put("message", outcome.message());
    node.put("durationMs", cluster.duration().toMillis());
  }

  private static Optional<SwitchMode> mode(ClusterOutcome outcome) {
    return switch (outcome) {
      case Switched(var decision) -> Optional.of(decision.mode());
      case RolledBack(var decision, _) -> Optional.of(decision.mode());
      default -> Optional.empty();
    };
  }

  private static String label(SwitchMode mode) {
    return mode.name().toLowerCase(Locale.ROOT);
  }

  /** Counts the previous generation's connections by outcome. */
  private static ObjectNode of(DrainReport drain) {
    var node = VirtualClusterJson.object();
    node.put("before", drain.connections());
    drain
        .totals()
        .outcomes()
        .forEach((outcome, formatErrorCount) -> node.put(outcome.label(), formatErrorCount));
    node.put("unanswered", totalUnanswered(drain));
    return node;
  }

  private static int totalUnanswered(DrainReport drain) {
    return drain.totals().unanswered().values().stream().mapToInt(Integer::intValue).sum();
  }
}
