// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.console.Plurals;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of a reload request.
 *
 * @param number the sequence number, starting at 1; 0 for a dry run
 * @param trigger the trigger, such as {@code SIGHUP} or {@code management API}
 * @param source a file path or {@code request body}
 * @param duration the time from request to completion
 */
public record ReloadResult(
    long number,
    String trigger,
    String source,
    Instant requestedAt,
    Duration duration,
    Disposition disposition) {

  /**
   * Indicates whether the configuration was passed to the proxy or rejected. A rejection changes
   * nothing, but does not hold up revocations.
   */
  public sealed interface Disposition {

    /**
     * The proxy ran or planned the reload; the report says whether it succeeded.
     *
     * @param warnings the warnings from loading the configuration
     */
    record Completed(ReloadReport report, List<ConfigIssue> warnings) implements Disposition {
      public Completed {
        warnings = List.copyOf(warnings);
      }
    }

    /** The configuration has errors. */
    record Invalid(List<ConfigIssue> issues) implements Disposition {
      public Invalid {
        issues = List.copyOf(issues);
      }
    }

    /** The configuration changes non-reloadable settings. */
    record RestartRequired(List<String> sections) implements Disposition {
      public RestartRequired {
        sections = List.copyOf(sections);
      }
    }
  }

  /** Returns the label used in the API and metrics, such as {@code applied}. */
  public String outcome() {
    return switch (disposition) {
      case Disposition.Completed(var report, _) -> report.outcome().label();
      case Disposition.Invalid _ -> "invalid";
      case Disposition.RestartRequired _ -> "restart_required";
    };
  }

  /** Returns whether the requested configuration is fully active or was planned successfully. */
  public boolean succeeded() {
    return disposition instanceof Disposition.Completed(var report, _)
        && report.outcome().succeeded();
  }

  /** Returns the errors and warnings from loading the configuration. */
  public List<ConfigIssue> issues() {
    return switch (disposition) {
      case Disposition.Completed(_, var warnings) -> warnings;
      case Disposition.Invalid(var issues) -> issues;
      case Disposition.RestartRequired _ -> List.of();
    };
  }

  /**
   * Explains a reload that has not {@linkplain #succeeded() succeeded}, for the log and the API.
   */
  public String problem() {
    return switch (disposition) {
      case Disposition.Invalid(var issues) -> describeErrors(issues);
      case Disposition.RestartRequired(var sections) ->
          "Changing %s requires a process restart. Nothing was applied."
              .formatted(String.join(", ", sections));
      case Disposition.Completed(var report, _) -> describeFailure(report);
    };
  }

  private String describeErrors(List<ConfigIssue> issues) {
    long errors = issues.stream().filter(issue -> issue.severity() == Severity.ERROR).count();
    return "The configuration from %s has %s, and was not applied."
        .formatted(source, Plurals.count(errors, "error"));
  }

  private static String describeFailure(ReloadReport report) {
    if (report.outcome() == ReloadReport.Outcome.SUPERSEDED) {
      return "The reload was superseded by a newer one before it started.";
    }
    if (report.outcome() == ReloadReport.Outcome.ABORTED) {
      return "The proxy shut down before the reload completed.";
    }
    var failed = new ArrayList<String>();
    for (var cluster : report.clusters()) {
      if (!cluster.outcome().succeeded()) {
        failed.add(cluster.change().name());
      }
    }
    return "The reload failed for these virtual clusters: " + String.join(", ", failed) + ".";
  }

  /** Returns all values of {@link #outcome} except the one for dry runs. */
  static List<String> outcomes() {
    return List.of(
        "unchanged",
        "applied",
        "partially_applied",
        "failed",
        "superseded",
        "aborted",
        "invalid",
        "restart_required");
  }
}
