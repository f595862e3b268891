package dev.sluice.app.proxy.api;

import dev.sluice.app.http.ProblemException;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.app.proxy.reload.ReloadResult;
import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.reload.ReloadReport;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import java.util.List;

/** Creates the error responses for unsuccessful reloads. */
final class ReloadErrorResponses {

  private ReloadErrorResponses() {}

  /** Converts an unsuccessful reload to an RFC 9457 problem that includes the full result. */
  static ProblemException toProblem(ReloadResult result) {
    var status =
        switch (result.disposition()) {
          case Disposition.Invalid _,
              Disposition.RestartRequired _,
              Disposition.ConfirmationRequired _ ->
              Status.UNPROCESSABLE;
          case Disposition.Completed(var report, _) ->
              report.outcome() == Outcome.ABORTED ? Status.UNAVAILABLE : Status.CONFLICT;
        };
    return new ProblemException(status.code, status.title, detail(result), ReloadJson.of(result));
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
          "The configuration from "
              + result.source()
              + " has "
              + formatErrorCount(ConfigReloader.errors(issues).size())
              + ". No changes were made.";
      case Disposition.ConfirmationRequired held -> held.message();
      case Disposition.RestartRequired(var sections) ->
          "Changing "
              + String.join(", ", sections)
              + " requires a process restart. No changes were made.";
      case Disposition.Completed(var report, _) ->
          switch (report.outcome()) {
            case SUPERSEDED -> "The reload was superseded by a newer one before it started.";
            case ABORTED -> "The proxy shut down before the reload completed.";
            default ->
                "The reload failed for these virtual clusters: "
                    + String.join(", ", failedClusterNames(report))
                    + ".";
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
}
