package dev.sluice.app.cli.roller;

import dev.sluice.planner.journal.UnfinishedRoll;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.roller.RollOptions;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Messages about an earlier roll, a deadline, a suspicious configuration or a run that has nothing
 * to do.
 */
final class RollNotices {
  private static final DateTimeFormatter DEADLINE_FORMAT =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm z", Locale.ENGLISH);

  private RollNotices() {}

  /** Names the day, because a time that has just passed allows the roll another 24 hours. */
  static String deadline(Instant until, ZonedDateTime now) {
    var deadline = until.atZone(now.getZone());
    return "No batch will start after %s (%s)."
        .formatted(
            DEADLINE_FORMAT.format(deadline),
            deadline.toLocalDate().equals(now.toLocalDate()) ? "today" : "tomorrow");
  }

  static String resuming(UnfinishedRoll roll) {
    return RollTable.truncateTimestamps(
            "Resuming the roll requested at " + roll.request().requestedAt() + ".")
        + (roll.canBeAbandoned() ? " Use --no-resume to start a new one." : "");
  }

  static Optional<String> abandoning(UnfinishedRoll roll) {
    var nodeIds = new TreeSet<>(roll.preparedNodes());
    nodeIds.removeAll(roll.replaced().history().inMaintenance().keySet());
    if (nodeIds.isEmpty() || !roll.canBeAbandoned()) {
      return Optional.empty();
    }
    return Optional.of(
        "Warning: the earlier roll's afterReady hook will not run on %s. Undo any effects of its beforeStop hook yourself."
            .formatted(describe(nodeIds)));
  }

  static String reportScope(UnfinishedRoll roll) {
    var nodeIds = new TreeSet<>(roll.history().nodes().keySet());
    nodeIds.removeIf(id -> roll.history().forNode(id).pendingRestart().isEmpty());
    roll.history().inMaintenance().keySet().stream()
        .filter(id -> !roll.history().awaitsRollback(id))
        .forEach(nodeIds::add);
    var earlier = new TreeSet<>(roll.history().nodes().keySet());
    earlier.removeIf(id -> roll.history().forNode(id).lastRestart().isEmpty());
    return RollTable.truncateTimestamps(
            "This run resumed the roll requested at " + roll.request().requestedAt() + ".")
        + (earlier.isEmpty() ? "" : " An earlier run restarted " + describe(earlier) + ".")
        + (nodeIds.isEmpty()
            ? ""
            : " An earlier run began the restart of " + describe(nodeIds) + ".");
  }

  static String unchanged(RollOptions options) {
    return "No node was restarted or reconfigured. "
        + (options.reason().isEmpty()
            ? "To restart nodes that have no detected changes, pass --reason."
            : "--reason does not apply to nodes that are skipped.");
  }

  static List<String> configWarnings(List<NodeAssessment> nodes) {
    return nodes.stream()
        .flatMap(node -> node.configChanges().stream())
        .flatMap(change -> change.warning().stream())
        .distinct()
        .map(warning -> "Warning: " + warning)
        .toList();
  }

  static String describe(Collection<Integer> nodeIds) {
    return nodeIds.stream().map(id -> "node " + id).collect(Collectors.joining(", "));
  }
}
