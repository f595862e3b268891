package dev.sluice.app.cli.switchover;

import static dev.sluice.app.console.Plurals.count;

import dev.sluice.app.logging.LogEscaper;
import dev.sluice.switchover.Cutover;
import dev.sluice.switchover.Preflight;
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

  /** Describes a move that is not refused. */
  static List<String> describe(String virtualCluster, Preflight.Verdict verdict) {
    var map = verdict.plan().orElseThrow().map();
    int partitions = map.topics().values().stream().mapToInt(topic -> topic.deltas().size()).sum();
    var lines = new ArrayList<String>();
    lines.add(
        "Virtual cluster %s can move from Kafka cluster %s to %s."
            .formatted(virtualCluster, map.sourceClusterId(), map.targetClusterId()));
    lines.add(
        "%s%s, %s and %s. Compared %s."
            .formatted(
                count(map.topics().size(), "topic"),
                map.prefix().isEmpty() ? "" : " with the prefix " + map.prefix(),
                count(partitions, "partition"),
                count(verdict.groups(), "group"),
                count(verdict.comparedRecords(), "record")));
    lines.add(
        "The copies take %,d MB on the target, and grow until the move.%s"
            .formatted(
                Math.ceilDiv(verdict.copyBytes(), 1_000_000),
                verdict.surplusOffsets() == 0
                    ? ""
                    : " 'run' deletes %s there that the source has deleted."
                        .formatted(count(verdict.surplusOffsets(), "record"))));
    lines.addAll(list("warning: ", verdict.warnings()));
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
              "The last attempt is aborted. Virtual cluster %s stays on the source.%s"
                  .formatted(virtualCluster, pause);
          case COMMITTED ->
              ending.problem().isEmpty()
                  ? "Virtual cluster %s has moved to the target. Do not start the mirror again, or remove the fence from the source.%s"
                      .formatted(virtualCluster, pause)
                  : "The move is committed, but not complete. Run 'sluice switchover run' again.";
          case REOPENED ->
              "The source accepts writes, but the mirror may be stopped. Once the error is fixed, run 'sluice switchover abort' to start it.";
          case UNKNOWN ->
              "The source may be fenced, and the mirror stopped. Once the error is fixed, run 'sluice switchover abort'. It does not undo a commit.";
        });
    return lines;
  }
}
