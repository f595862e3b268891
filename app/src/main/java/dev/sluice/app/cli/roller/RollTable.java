// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.TableFormatter;
import dev.sluice.roller.planner.config.ConfigChange;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PartitionIsrStatus;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.StopCheckResult;
import dev.sluice.roller.planner.model.UnverifiedChecks;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.runtime.model.CanaryStats;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.session.RollOptions;
import dev.sluice.roller.runtime.status.RollReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats node states, roll plans and roll reports as tables. */
public final class RollTable {

  private static final int MAX_ACTION_WIDTH = 50;

  private RollTable() {}

  static List<String> format(List<NodeAssessment> nodes) {
    return formatNodes(nodes, List.of());
  }

  /**
   * Includes the host and rack columns if any location is known. The details of a state, and an
   * action that is too long for its column, follow the table.
   */
  private static List<String> formatNodes(List<NodeAssessment> nodes, List<RollNode> clusterNodes) {
    Map<Integer, List<String>> locations = hostAndRackCells(clusterNodes);
    var rows = new ArrayList<List<String>>();
    boolean usesTls = nodes.stream().anyMatch(node -> !node.certificates().isEmpty());
    var headers = new ArrayList<>(List.of("NODE", "ROLES"));
    if (!locations.isEmpty()) {
      headers.addAll(List.of("HOST", "RACK"));
    }
    if (usesTls) {
      headers.add("CERT EXPIRES");
    }
    headers.addAll(List.of("VERSION", "STATE", "ACTION"));
    rows.add(headers);
    var details = new ArrayList<String>();
    for (var node : nodes) {
      var row = new ArrayList<String>();
      row.add(Integer.toString(node.nodeId()));
      row.add(
          node.roles().stream()
              .map(role -> role.name().toLowerCase(Locale.ROOT))
              .collect(Collectors.joining(",")));
      if (!locations.isEmpty()) {
        row.addAll(locations.getOrDefault(node.nodeId(), List.of("-", "-")));
      }
      if (usesTls) {
        row.add(CertificateSummary.earliestExpiry(node.certificates()));
      }
      row.add(node.server().version().orElse("-"));
      row.add(node.state().label());
      String state = node.stateMessage();
      if (!state.equals(node.state().label())) {
        details.add("  node " + node.nodeId() + ": " + state);
      }
      String action = formatAction(node);
      if (action.length() <= MAX_ACTION_WIDTH) {
        row.add(action);
      } else {
        row.add(node.selected() ? node.requiredAction().summary() : "not selected");
        details.add("  node " + node.nodeId() + ": " + action);
      }
      rows.add(row);
    }
    return Stream.concat(TableFormatter.format(rows).stream(), details.stream()).toList();
  }

  /** Returns the two cells of each node whose host or rack is known, by node ID. */
  private static Map<Integer, List<String>> hostAndRackCells(List<RollNode> nodes) {
    Map<Integer, List<String>> cells = new HashMap<>();
    for (RollNode node : nodes) {
      if (node.host().isPresent() || node.rack().isPresent()) {
        cells.put(node.id(), List.of(node.host().orElse("-"), node.rack().orElse("-")));
      }
    }
    return cells;
  }

  static String formatUnfinished(RollRequest request, RollOptions options) {
    String nodes =
        request.includesAll()
            ? "all nodes"
            : "nodes " + request.selection().orElse(request.nodeIds());
    String reason = request.reason().map(text -> "reason: " + text).orElse("no reason");
    String effect =
        options.resumes(request)
            ? "This plan resumes it."
            : "This plan starts a new roll; to resume, pass the same --reason and --node.";
    return "The roll of %s requested at %s (%s) is unfinished. %s"
        .formatted(nodes, PlannerMessageFormat.time(request.requestedAt()), reason, effect);
  }

  static List<String> format(StopCheckResult result) {
    var lines = new ArrayList<>(List.of(result.message()));
    for (NodeAssessment node : result.nodes()) {
      if (node.isConfirmedDown()) {
        lines.add("  node " + node.nodeId() + " is " + node.state().message());
      }
    }
    lines.addAll(formatBlocked(result.blocked()));
    result.exempted().forEach(node -> lines.add("  exempt: " + node.message()));
    result.outages().forEach(outage -> lines.add("  outage: " + outage.message()));
    if (result.isSafe() && !result.outages().isEmpty() && result.exempted().isEmpty()) {
      lines.add("To make the check fail on an outage, pass --forbid-outages.");
    }
    result
        .permanentError()
        .ifPresent(error -> lines.add("Waiting will not help: " + error.message()));
    return lines;
  }

  /**
   * Formats blocked nodes, with each example partition on its own line. One missing replica blocks
   * many brokers, so only the first of those brokers gets examples.
   */
  static List<String> formatBlocked(List<BlockedNode> nodes) {
    var lines = new ArrayList<String>();
    var explained = new ArrayList<BlockedNode>();
    for (BlockedNode node : nodes) {
      Optional<BlockedNode> sameCause =
          explained.stream().filter(node::awaitsSameReplicasAs).findFirst();
      if (sameCause.isEmpty()) {
        explained.add(node);
      }
      switch (node.reason()) {
        case BlockReason.InsufficientIsr(_, int count) ->
            lines.addAll(
                formatPartitions(node, "is needed to maintain min ISR for", count, sameCause));
        case BlockReason.EligibleLeaderReplica(_, int count) ->
            lines.addAll(
                formatPartitions(
                    node,
                    "is an eligible leader replica and may hold the only complete log of",
                    count,
                    sameCause));
        default -> lines.add("  blocked: " + node.message());
      }
    }
    return lines;
  }

  private static List<String> formatPartitions(
      BlockedNode node, String reason, int count, Optional<BlockedNode> sameCause) {
    String heading =
        "  blocked: node %d %s %s"
            .formatted(node.nodeId(), reason, Plurals.count(count, "partition"));
    if (sameCause.isPresent()) {
      return List.of(heading + ", for the same reason as node " + sameCause.get().nodeId());
    }
    List<PartitionIsrStatus> examples = node.reason().examples();
    var lines = new ArrayList<String>();
    lines.add(heading + (count > examples.size() ? ", including:" : ":"));
    PartitionIsrStatus.describeAll(examples).forEach(line -> lines.add("    " + line));
    return lines;
  }

  /** Formats the config changes and drift of all nodes, and says what was not compared. */
  static List<String> formatConfigChanges(List<NodeAssessment> nodes) {
    var rows = new ArrayList<List<String>>();
    for (var node : nodes) {
      for (var change : node.configChangesAndEdits()) {
        rows.add(configRow(node.nodeId(), change));
      }
    }
    var lines = new ArrayList<String>();
    if (!rows.isEmpty()) {
      rows.addFirst(
          List.of("NODE", "CONFIG", "SCOPE", "CURRENT", "DESIRED", "RESULTING", "ACTION"));
      lines.add("");
      lines.addAll(TableFormatter.format(rows));
    }
    if (nodes.stream()
        .anyMatch(node -> node.configChangesAndEdits().size() > node.configChanges().size())) {
      lines.add(
          "An edit in a host's file causes no restart by itself. The node's next start loads it, whoever starts the node.");
    }
    if (!NodeAssessment.configKeys(nodes, ConfigChange.Action.MAYBE_CHANGED).isEmpty()) {
      lines.add(
          "maybe_changed: Kafka does not report the value, and the desired file changed after the node started.");
    }
    if (!NodeAssessment.configKeys(nodes, ConfigChange.Action.UNVERIFIED).isEmpty()) {
      lines.add(
          "unverified: Kafka does not report the value, and it is unknown whether the node started before the file changed.");
      lines.add(
          "  A restart loads the value, so this does not block a plan that restarts the node. Otherwise, the roll exits with status 3.");
    }
    lines.addAll(RollNotices.configWarnings(nodes));
    var uncompared =
        nodes.stream()
            .filter(node -> node.lacksDesiredConfig() && node.hostComparison().isEmpty())
            .map(NodeAssessment::nodeId)
            .toList();
    if (!uncompared.isEmpty()) {
      lines.add(
          "Configuration is not compared"
              + (uncompared.size() == nodes.size() ? "" : " on nodes " + uncompared)
              + ": set configuration.file to the properties file that the nodes should use.");
    }
    return lines;
  }

  private static List<String> configRow(int nodeId, ConfigChange change) {
    String key = change.key();
    if (!change.desiredKey().equals(change.key())) {
      key += " (from " + change.desiredKey() + ")";
    }
    String action = change.action().name().toLowerCase(Locale.ROOT);
    if (change.destructive()) {
      action += " (destructive)";
    }
    return List.of(
        Integer.toString(nodeId),
        key,
        change.scope().name().toLowerCase(Locale.ROOT),
        Objects.toString(change.current(), "-"),
        Objects.toString(change.desired(), "-"),
        Objects.toString(change.resulting(), "-"),
        action);
  }

  static List<String> format(RollPlan plan, List<RollNode> clusterNodes) {
    var lines = new ArrayList<>(formatNodes(plan.nextDecision().nodes(), clusterNodes));
    lines.addAll(formatConfigChanges(plan.nextDecision().nodes()));
    lines.addAll(formatWarnings(plan));
    lines.addAll(formatToleratedFailures(plan.nextDecision().nodes()));
    lines.addAll(formatUnverified(UnverifiedChecks.warnings(plan.nextDecision().nodes())));
    UnverifiedChecks.describeLimits(plan.nextDecision().nodes())
        .ifPresent(limits -> lines.add("Note: " + limits));
    lines.add("");
    switch (plan.nextDecision()) {
      case RollDecision.Done _ -> lines.add("Next: nothing to do");
      case RollDecision.Wait(_, _, WaitReason.AllBlocked(var blockedNow)) -> {
        lines.add("Next: wait, because all remaining actions are blocked");
        // The plan omits blocks that it expects to clear, so list those as well.
        var temporary = new ArrayList<>(blockedNow);
        temporary.removeAll(plan.blocked());
        lines.addAll(formatBlocked(temporary));
      }
      default -> lines.add("Next: " + plan.nextDecision().message());
    }
    if (!plan.steps().isEmpty()) {
      lines.add("");
    }
    int number = 1;
    for (var step : plan.steps()) {
      lines.add(
          "%3d. %s: %s"
              .formatted(
                  number++,
                  step.stage().describe(step.targets().values()),
                  RollNotices.describe(step.targets().keySet())));
      step.outages().forEach(outage -> lines.add("     outage: " + outage.message()));
      for (RollPlan.BatchConflict conflict : relevantConflicts(step, clusterNodes)) {
        lines.add("     " + conflict.message());
      }
    }
    lines.addAll(formatBlocked(plan.blocked()));

    plan.parallelismHint().map(RollTable::formatHint).ifPresent(lines::add);
    return lines;
  }

  /**
   * Selects which conflicts to print. A conflict is a broker that cannot join a batch, because it
   * shares partitions with the batch's brokers. Brokers in different racks are meant to share
   * partitions, so only a conflict within a rack is worth fixing. Without racks, selects the
   * conflict with the fewest partitions.
   */
  private static List<RollPlan.BatchConflict> relevantConflicts(
      RollPlan.Step step, List<RollNode> clusterNodes) {
    Set<String> batchRacks = new HashSet<>();
    for (RollNode node : clusterNodes) {
      if (step.targets().containsKey(node.id())) {
        node.rack().ifPresent(batchRacks::add);
      }
    }
    if (batchRacks.isEmpty()) {
      return step.conflicts().stream().limit(1).toList();
    }
    Set<Integer> sameRackIds = new HashSet<>();
    for (RollNode node : clusterNodes) {
      if (node.rack().isPresent() && batchRacks.contains(node.rack().get())) {
        sameRackIds.add(node.id());
      }
    }
    return step.conflicts().stream()
        .filter(conflict -> sameRackIds.contains(conflict.nodeId()))
        .toList();
  }

  static List<String> formatUnverified(List<String> clauses) {
    return clauses.stream().map(clause -> "Not verified: " + clause).toList();
  }

  static List<String> formatToleratedFailures(List<NodeAssessment> nodes) {
    return NodeAssessment.describeToleratedFailures(nodes).stream()
        .map(failure -> "Failed, but waived or exempt: " + failure)
        .toList();
  }

  /** Formats what the canary experienced before the roll and during each batch. */
  static List<String> formatCanary(RollReport report) {
    if (report.canaryBaseline().isEmpty() || report.batches().isEmpty()) {
      return List.of();
    }
    var rows = new ArrayList<List<String>>();
    rows.add(List.of("CANARY", "ROUND TRIPS", "ERRORS", "LONGEST PAUSE"));
    rows.add(canaryRow("baseline", report.canaryBaseline().get()));
    int number = 1;
    for (var batch : report.batches()) {
      var nodes =
          PlannerMessageFormat.nodes(
              batch.actions().stream().map(RollReport.NodeAction::nodeId).toList());
      rows.add(
          canaryRow(
              "batch %d (%s)".formatted(number++, nodes), batch.canary().orElse(CanaryStats.ZERO)));
    }
    return TableFormatter.format(rows);
  }

  private static List<String> canaryRow(String period, CanaryStats stats) {
    return List.of(
        period,
        Long.toString(stats.roundTrips()),
        Long.toString(stats.errors()),
        stats.longestPause().toMillis() + "ms");
  }

  static List<String> formatWarnings(RollPlan plan) {
    return plan.warnings().stream().map(warning -> "Warning: " + warning).toList();
  }

  /** Formats the warnings about the configurations too, which a plan prints below their table. */
  static List<String> formatAllWarnings(RollPlan plan) {
    var lines = new ArrayList<>(RollNotices.configWarnings(plan.nextDecision().nodes()));
    lines.addAll(formatWarnings(plan));
    return lines;
  }

  /** Formats the last lines of a run. */
  public static List<String> formatSummary(RollOutcome outcome, RollReport report) {
    var message = outcome.message();
    if (!(outcome instanceof RollOutcome.Finished(var done)) || report.batches().isEmpty()) {
      return List.of(message);
    }
    String batches = formatBatchCount(report.batches().size());
    String duration = PlannerMessageFormat.duration(report.duration());
    List<String> lines = new ArrayList<>();
    lines.add(
        "%s in %s. %s".formatted(batches, duration, describeAvailability(report, done.waivers())));
    for (Incident trouble : report.unrelatedTrouble()) {
      lines.add("Not caused by this roll: " + trouble.message());
    }
    lines.add(message);
    return lines;
  }

  private static String describeAvailability(RollReport report, List<String> waivers) {
    if (!report.underMinIsr().isEmpty()) {
      return "Partitions seen below min.insync.replicas: "
          + String.join(", ", report.underMinIsr());
    }
    if (report.unrelatedTrouble().stream()
        .anyMatch(trouble -> trouble.type() != Incident.Type.NODE_DOWN)) {
      return "The cluster had trouble that this roll did not cause.";
    }
    if (report.batches().stream().anyMatch(batch -> !batch.outages().isEmpty())) {
      return "No outage was seen other than those announced above.";
    }
    if (!waivers.isEmpty()) {
      return "No partition was seen below min.insync.replicas since the roll resumed.";
    }
    return "No partition was seen below min.insync.replicas.";
  }

  private static String formatHint(RollPlan.ParallelismHint hint) {
    return "With --max-parallel %d, the %d brokers restart in %s instead of %2$d. Use it if the other brokers can carry the load."
        .formatted(hint.maxParallel(), hint.brokerCount(), formatBatchCount(hint.batchCount()));
  }

  static List<String> format(RollReport report) {
    var lines = new ArrayList<String>();
    var rows = new ArrayList<List<String>>();
    rows.add(List.of("BATCH", "STARTED", "NODE", "DURATION", "ACTION"));
    int number = 1;
    for (var batch : report.batches()) {
      for (var action : batch.actions()) {
        String startedAt = PlannerMessageFormat.time(batch.startedAt());
        String nodeId = Integer.toString(action.nodeId());
        String duration = action.duration().map(PlannerMessageFormat::duration).orElse("-");
        String failure = action.failure().map(reason -> " (failed: " + reason + ")").orElse("");
        String description = action.description() + failure;
        rows.add(List.of(Integer.toString(number), startedAt, nodeId, duration, description));
      }
      number++;
    }
    if (!report.batches().isEmpty()) {
      lines.addAll(TableFormatter.format(rows));
    }
    for (int i = 0; i < report.batches().size(); i++) {
      for (var outage : report.batches().get(i).outages()) {
        lines.add("Expected outage during batch %d: %s".formatted(i + 1, outage.message()));
      }
    }
    report
        .waitTimes()
        .forEach(
            (reason, duration) ->
                lines.add("Waited " + PlannerMessageFormat.duration(duration) + ": " + reason));
    lines.add(
        "Reading the cluster state took at most "
            + PlannerMessageFormat.duration(report.maxObservationTime()));
    return lines;
  }

  /** Omits a reason that the details of the state already give. */
  private static String formatAction(NodeAssessment node) {
    boolean repeatsState =
        node.state() instanceof NodeState.Unknown(var reason)
            && node.requiredAction().equals(new RequiredAction.Undetermined(reason));
    if (!repeatsState) {
      return node.actionMessage();
    }
    String summary = node.requiredAction().summary();
    return node.selected() ? summary : "not selected (" + summary + ")";
  }

  private static String formatBatchCount(int count) {
    return count + (count == 1 ? " batch" : " batches");
  }
}
