package dev.sluice.app.proxy.reload;

import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.reload.ReloadResult.Disposition;
import dev.sluice.proxy.reload.ReloadReport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the results of reloads. */
final class ReloadResultLogger {

  private static final Logger LOG = LoggerFactory.getLogger(ConfigReloader.class);

  private ReloadResultLogger() {}

  static void log(ReloadResult result) {
    switch (result.disposition()) {
      case Disposition.Completed(var report, var warnings) -> {
        for (var warning : warnings) {
          LOG.atWarn()
              .addKeyValue("reload", result.number())
              .log("{}", warning.format(result.source()));
        }
        (result.succeeded() ? LOG.atInfo() : LOG.atWarn())
            .addKeyValue("reload", result.number())
            .addKeyValue("trigger", result.trigger())
            .addKeyValue("source", result.source())
            .addKeyValue("outcome", result.outcome())
            .addKeyValue("durationMs", result.duration().toMillis())
            .addKeyValue("unchanged", countUnchanged(report))
            .log(result.succeeded() ? "Reload completed" : "Reload did not apply all changes");
      }
      case Disposition.Invalid(var issues) -> {
        for (var issue : issues) {
          if (issue.severity() == Severity.ERROR) {
            LOG.atError()
                .addKeyValue("reload", result.number())
                .log("{}", issue.format(result.source()));
          }
        }
        logRejection(
            result,
            "Reload rejected: the configuration is invalid; keeping the current configuration");
      }
      case Disposition.ConfirmationRequired held ->
          logRejection(result, "Reload not applied: " + held.message());
      case Disposition.RestartRequired(var sections) ->
          logRejection(
              result,
              "Reload rejected: changing "
                  + String.join(", ", sections)
                  + " requires a process restart");
    }
  }

  private static void logRejection(ReloadResult result, String reason) {
    LOG.atError()
        .addKeyValue("reload", result.number())
        .addKeyValue("trigger", result.trigger())
        .addKeyValue("source", result.source())
        .log("{}", reason);
  }

  private static long countUnchanged(ReloadReport report) {
    return report.clusters().stream().filter(cluster -> cluster.outcome().isEmpty()).count();
  }
}
