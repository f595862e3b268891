package dev.sluice.app.cli.switchover;

import static dev.sluice.app.console.Plurals.count;

import dev.sluice.app.logging.LogEscaper;
import dev.sluice.switchover.command.check.Verdict;
import dev.sluice.switchover.command.cutover.Cutover;
import java.util.ArrayList;
import java.util.List;

/** Formats the results of the {@code sluice switchover} commands. */
final class SwitchoverReport {

  private static final int MAX_LISTED = 30;

  private SwitchoverReport() {}

  record RefusalJson(String message) {

    static List<RefusalJson> of(List<String> refusals) {
      return refusals.stream().map(RefusalJson::new).toList();
    }
  }

  /** Describes the result of the checks. */
  static List<String> describe(String virtualCluster, Verdict verdict) {
    var lines = new ArrayList<String>();
    verdict
        .summary()
        .ifPresent(
            summary ->
                lines.addAll(describe(virtualCluster, summary, verdict.refusals().isEmpty())));
    lines.addAll(list("login: ", verdict.logins()));
    lines.addAll(list("warning: ", verdict.warnings()));
    lines.addAll(list("refused: ", verdict.refusals()));
    return lines;
  }

  private static List<String> describe(
      String virtualCluster, Verdict.Summary summary, boolean accepted) {
    var lines = new ArrayList<String>();
    var ability = summary.uncomparedPartitions() == 0 ? "can move" : "can be copied";
    lines.add(
        "Virtual cluster %s %s from Kafka cluster %s to %s."
            .formatted(
                virtualCluster,
                accepted ? ability : "cannot move yet",
                summary.sourceClusterId(),
                summary.targetClusterId()));
    lines.add(
        "%s%s, %s and %s%s. Compared %s."
            .formatted(
                count(summary.topics(), "topic"),
                summary.prefix().isEmpty() ? "" : " with the prefix " + summary.prefix(),
                count(summary.partitions(), "partition"),
                count(summary.groups(), "group"),
                summary.bytes() < 0
                    ? ""
                    : ", with %,d MB in each replica"
                        .formatted(Math.ceilDiv(summary.bytes(), 1_000_000)),
                count(summary.comparedRecords(), "record")));
    if (summary.uncomparedPartitions() > 0) {
      lines.add(
          "'run' has yet to copy and compare %s. The copies delete nothing until the move, so they also keep all that is written meanwhile."
              .formatted(count(summary.uncomparedPartitions(), "partition")));
    }
    if (summary.surplusOffsets() > 0) {
      lines.add(
          "'run' deletes %s on the target that the source has deleted."
              .formatted(count(summary.surplusOffsets(), "record")));
    }
    return lines;
  }

  /** Returns a line for each of the first messages, which can contain names that clients chose. */
  static List<String> list(String label, List<String> messages) {
    var lines =
        new ArrayList<>(
            messages.stream()
                .limit(MAX_LISTED)
                .map(message -> label + LogEscaper.escape(message))
                .toList());
    if (messages.size() > MAX_LISTED) {
      lines.add(label + "and " + (messages.size() - MAX_LISTED) + " more, which -o json lists.");
    }
    return lines;
  }

  /** Describes the end of {@code run} or {@code abort}. */
  static List<String> describe(String virtualCluster, Cutover.Ending ending) {
    var lines = new ArrayList<>(list("refused: ", ending.refusals()));
    ending.problem().map(LogEscaper::escape).ifPresent(lines::add);
    var pause =
        ending
            .pause()
            .map(time -> " Clients were paused for up to %d ms.".formatted(time.toMillis()))
            .orElse("");
    lines.add(
        switch (ending.phase()) {
          case NOT_STARTED -> "Virtual cluster " + virtualCluster + " stays on the source.";
          case ABORTED ->
              "The last attempt is aborted. Virtual cluster %s stays on the source.%s The mirror keeps copying until 'sluice switchover run' or 'sluice switchover cancel'."
                  .formatted(virtualCluster, pause);
          case COMMITTED ->
              ending.problem().isEmpty()
                  ? "Virtual cluster %s has moved to the target.%s Leave the source fenced, and run 'sluice switchover finish'."
                      .formatted(virtualCluster, pause)
                  : "The move is committed, but not complete. Run 'sluice switchover run' again.";
          case REOPENED ->
              "The source accepts writes, but the mirror may be stopped. Once the error is fixed, run 'sluice switchover abort' to start it.";
          case UNKNOWN ->
              "The source may be fenced, and the mirror stopped. Once the error is fixed, run 'sluice switchover run' to complete the move, or 'sluice switchover abort', which does not undo a commit.";
        });
    return lines;
  }
}
