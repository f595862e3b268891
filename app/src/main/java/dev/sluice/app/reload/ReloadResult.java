package dev.sluice.app.reload;

import dev.sluice.app.configuration.ConfigIssue;
import dev.sluice.proxy.ReloadReport;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The result of a reload request.
 *
 * @param number the sequence number, starting at 1; 0 for a dry run
 * @param askedBy the trigger, such as {@code SIGHUP} or {@code management API}
 * @param source a file path or {@code request body}
 * @param took the time from request to completion
 */
public record ReloadResult(
    long number, String askedBy, String source, Instant at, Duration took, Ending ending) {

  /** Indicates whether the configuration was passed to the proxy or rejected. */
  public sealed interface Ending {

    /**
     * The proxy ran or planned the reload; the report says whether it succeeded.
     *
     * @param warnings the warnings from loading the configuration
     */
    record Done(ReloadReport report, List<ConfigIssue> warnings) implements Ending {
      public Done {
        warnings = List.copyOf(warnings);
      }
    }

    /** The configuration has errors. Nothing was changed. */
    record Invalid(List<ConfigIssue> findings) implements Ending {
      public Invalid {
        findings = List.copyOf(findings);
      }
    }

    /** The configuration changes non-reloadable settings. Nothing was changed. */
    record Unchangeable(List<String> sections) implements Ending {
      public Unchangeable {
        sections = List.copyOf(sections);
      }
    }
  }

  /** Returns the label used in the API and metrics, such as {@code applied}. */
  public String outcome() {
    return switch (ending) {
      case Ending.Done(var report, _) ->
          switch (report.verdict()) {
            case UNCHANGED -> "unchanged";
            case APPLIED -> "applied";
            case PARTLY -> "partly";
            case FAILED -> "failed";
            case SUPERSEDED -> "superseded";
            case CUT_SHORT -> "cut-short";
            case PLANNED -> "planned";
          };
      case Ending.Invalid _ -> "invalid";
      case Ending.Unchangeable _ -> "unchangeable";
    };
  }

  /** Returns whether the requested configuration is fully active or was planned successfully. */
  public boolean isAsAsked() {
    return ending instanceof Ending.Done(var report, _)
        && switch (report.verdict()) {
          case UNCHANGED, APPLIED, PLANNED -> true;
          case PARTLY, FAILED, SUPERSEDED, CUT_SHORT -> false;
        };
  }

  /** Returns all values of {@link #outcome} except the one for dry runs. */
  static List<String> outcomes() {
    return List.of(
        "unchanged",
        "applied",
        "partly",
        "failed",
        "superseded",
        "cut-short",
        "invalid",
        "unchangeable");
  }
}
