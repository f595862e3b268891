// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.runtime.session.RollOptions;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Messages about an earlier roll, a deadline, a signal, a suspicious configuration or a run that
 * has nothing to do.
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
    String notice = "Resuming the roll requested at " + requestedAt(roll) + ".";
    return roll.canBeAbandoned() ? notice + " Use --no-resume to start a new one." : notice;
  }

  static String stopping(String signal) {
    return "Received %s. The roll will stop once no node is being changed. To resume it, run the same command again."
        .formatted(signal);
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

  /** Says what earlier runs of a resumed roll did, because the summary covers only this run. */
  static String reportScope(UnfinishedRoll roll) {
    RollHistory history = roll.history();
    var restartedIds = new TreeSet<Integer>();
    var begunIds = new TreeSet<Integer>();
    for (int id : history.nodes().keySet()) {
      NodeHistory node = history.forNode(id);
      boolean inMaintenance =
          history.inMaintenance().containsKey(id) && !history.awaitsRollback(id);
      if (node.pendingRestart().isPresent() || inMaintenance) {
        begunIds.add(id);
      } else if (node.lastRestart().isPresent()) {
        restartedIds.add(id);
      }
    }
    String notice = "This run resumed the roll requested at " + requestedAt(roll) + ".";
    if (!restartedIds.isEmpty()) {
      notice += " An earlier run restarted " + describe(restartedIds) + ".";
    }
    if (!begunIds.isEmpty()) {
      notice += " An earlier run began the restart of " + describe(begunIds) + ".";
    }
    if (roll.request().selection().isPresent()) {
      notice +=
          " --only-if chose the hosts when the roll began, and is asked again only by the next roll.";
    }
    return notice;
  }

  private static Instant requestedAt(UnfinishedRoll roll) {
    return roll.request().requestedAt().truncatedTo(ChronoUnit.SECONDS);
  }

  static String unchanged(RollOptions options) {
    if (options.onlyIf().isPresent()) {
      return "No node was restarted, because --only-if has selected no host.";
    }
    return "No node was restarted or reconfigured. "
        + (options.reason().isEmpty()
            ? "To restart nodes that have no detected changes, pass --reason."
            : "--reason does not apply to nodes that are skipped.");
  }

  static List<String> configWarnings(List<NodeAssessment> nodes) {
    return NodeAssessment.configWarnings(nodes).stream()
        .map(warning -> "Warning: " + warning)
        .toList();
  }

  static String describe(Collection<Integer> nodeIds) {
    return nodeIds.stream().map(id -> "node " + id).collect(Collectors.joining(", "));
  }
}
