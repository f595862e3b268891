package dev.sluice.app.cli.roller;

import dev.sluice.app.console.Terminal;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.MaintenanceStep;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeAssessment.RestartStatus;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollActionExecutor;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Prints a line for each node that is done, with the time of each milestone since its restart
 * began. A terminal shows the current wait in a last line that is updated in place.
 */
public final class RollProgressPrinter implements RollListener {
  /** How often a log gets a line about a wait whose details keep changing. */
  private static final Duration STATUS_INTERVAL = Duration.ofSeconds(30);

  /** Keeps the status on one line of a terminal, so that it can be erased. */
  private static final int STATUS_WIDTH = 79;

  private static final String ERASE_LINE = "\r\u001b[K";

  private final Terminal terminal;
  private final boolean verbose;
  private final Map<Integer, Restart> restarts = new TreeMap<>();
  private final Map<Integer, String> nodeStates = new HashMap<>();
  private final Set<Integer> begunIds = new HashSet<>();
  private final Set<Integer> updatedIds = new HashSet<>();
  private final Set<String> printedWarnings = new HashSet<>();
  private int totalNodes;
  private String statusKey = "";
  private String waitMessage = "";
  private Instant statusPrintedAt = Instant.MIN;
  private boolean statusShown;
  private boolean listenersNamed;

  /** A restart in progress, with the time from its start to each milestone that was seen. */
  private record Restart(
      Instant startedAt, Optional<Instant> oldProcess, Map<String, Duration> milestones) {}

  public RollProgressPrinter(Terminal terminal, boolean verbose) {
    this.terminal = terminal;
    this.verbose = verbose;
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    long remaining =
        decision.nodes().stream()
            .filter(
                node ->
                    !begunIds.contains(node.nodeId())
                        && (isRestarting(node)
                            || (node.selected()
                                && node.requiredAction() instanceof RequiredAction.Restart)))
            .count();
    totalNodes = Math.max(totalNodes, begunIds.size() + (int) remaining);
    for (var node : decision.nodes()) {
      var state = node.state().label();
      if (verbose
          && !state.equals(
              Objects.requireNonNullElse(nodeStates.put(node.nodeId(), state), state))) {
        onNodeEvent(decision.time(), "node " + node.nodeId() + " is " + node.stateMessage());
      }
      if (node.restartStatus() == RestartStatus.COMPLETED && updatedIds.remove(node.nodeId())) {
        println("node " + node.nodeId() + "  reconfigured  OK");
      }
      if (node.restartStatus() == RestartStatus.IN_PROGRESS
          && isRestarting(node)
          && !restarts.containsKey(node.nodeId())) {
        begin(node, decision.time());
      }
      var restart = restarts.get(node.nodeId());
      if (restart != null) {
        update(node, restart, decision.time());
      }
    }
    if (decision instanceof RollDecision.Wait wait) {
      printWait(wait);
    }
  }

  private boolean isRestarting(NodeAssessment node) {
    return node.restartStatus() != RestartStatus.NONE && !updatedIds.contains(node.nodeId());
  }

  private void begin(NodeAssessment node, Instant time) {
    updatedIds.remove(node.nodeId());
    begunIds.add(node.nodeId());
    restarts.put(node.nodeId(), new Restart(time, node.processStartedAt(), new LinkedHashMap<>()));
  }

  private void update(NodeAssessment node, Restart restart, Instant now) {
    boolean completed = node.restartStatus() == RestartStatus.COMPLETED;
    boolean replaced =
        node.processStartedAt().isPresent()
            && !node.processStartedAt().equals(restart.oldProcess());
    var milestones = new ArrayList<String>();
    if (replaced) {
      milestones.add("stopped");
    }
    if (replaced && node.state().isServing()) {
      milestones.add("started");
    }
    if (replaced
        && (completed
            || (node.state() instanceof NodeState.CatchingUp(var phase, _, _)
                && phase.compareTo(NodeState.CatchingUp.Phase.ISR) > 0))) {
      milestones.add("in sync");
    }
    boolean soaking =
        node.state() instanceof NodeState.CatchingUp(var phase, _, _)
            && phase == NodeState.CatchingUp.Phase.SOAK;
    if (replaced && (completed || soaking)) {
      milestones.add(node.isBroker() ? "leading" : "ready");
    }
    milestones.forEach(
        name -> restart.milestones().putIfAbsent(name, Duration.between(restart.startedAt(), now)));
    if (completed
        || node.restartStatus() == RestartStatus.FAILED
        || node.restartStatus() == RestartStatus.NOT_STARTED) {
      restarts.remove(node.nodeId());
      var times =
          restart.milestones().entrySet().stream()
              .map(
                  milestone ->
                      milestone.getKey()
                          + " "
                          + PlannerMessageFormat.duration(milestone.getValue()))
              .collect(Collectors.joining(", "));
      println(
          prefix(node.nodeId())
              + (times.isEmpty() ? "" : times + "  ")
              + (completed ? "OK" : "FAILED"));
    } else if (node.restartStatus() != RestartStatus.IN_PROGRESS) {
      restarts.remove(node.nodeId());
    }
  }

  private void printWait(RollDecision.Wait wait) {
    var restarting =
        wait.nodes().stream().filter(node -> restarts.containsKey(node.nodeId())).toList();
    boolean verifiesUpdate =
        wait.reason() instanceof WaitReason.RestartInProgress(var nodes)
            && nodes.stream().allMatch(node -> updatedIds.contains(node.nodeId()));
    if (verifiesUpdate && wait.time().isBefore(statusPrintedAt.plus(STATUS_INTERVAL))) {
      return; // Verifying a config update normally takes a moment.
    }
    if (restarting.isEmpty()) {
      var key =
          wait.reason() instanceof WaitReason.AllBlocked(var blocked)
              ? blocked.stream()
                  .map(node -> node.nodeId() + " " + node.reason().getClass().getSimpleName())
                  .toList()
                  .toString()
              : wait.reason().getClass().getSimpleName();
      if (!key.equals(statusKey)
          || (!wait.message().equals(waitMessage)
              && !wait.time().isBefore(statusPrintedAt.plus(STATUS_INTERVAL)))) {
        statusKey = key;
        statusPrintedAt = wait.time();
        waitMessage = wait.message();
        println(waitMessage);
      }
      return;
    }
    var node = restarting.getFirst();
    var step =
        wait.reason() instanceof WaitReason.MaintenanceInProgress(var steps)
            ? Optional.ofNullable(steps.get(node.nodeId()))
            : Optional.<MaintenanceStep>empty();
    boolean recovering = node.state() instanceof NodeState.Recovering;
    // A log shows at once that one of these has begun.
    var longWait = recovering ? "recovery" : node.isSoaking() ? "soak" : "";
    var status =
        prefix(node.nodeId())
            + step.filter(_ -> !recovering)
                .map(current -> "running the " + current.description())
                .orElse(node.isReady() ? "waiting for it to stop" : node.stateMessage());
    if (terminal.interactive()) {
      var line = RollTable.truncateTimestamps(status);
      terminal.err().print(ERASE_LINE + line.substring(0, Math.min(line.length(), STATUS_WIDTH)));
      terminal.err().flush();
      statusShown = true;
    } else if ((!longWait.isEmpty() && !statusKey.equals(longWait))
        || !wait.time().isBefore(statusPrintedAt.plus(STATUS_INTERVAL))) {
      statusPrintedAt = wait.time();
      statusKey = longWait;
      println(status);
    }
  }

  @Override
  public void onBatchDropped(RollDecision.Execute batch, List<BlockedNode> blockedNodes) {
    onNodeEvent(
        batch.time(),
        "batch postponed by the final safety check: " + blockedNodes.getFirst().message());
  }

  @Override
  public void onBatchStarted(RollDecision.Execute batch) {
    statusKey = "";
    statusPrintedAt = batch.time();
    if (verbose) {
      RollTable.format(batch.nodes()).forEach(this::println);
    }
    if (!listenersNamed) {
      listenersNamed = true;
      RollTable.formatUnverified(batch.nodes()).forEach(this::println);
    }
    RollNotices.configWarnings(batch.nodes()).stream()
        .filter(printedWarnings::add)
        .forEach(this::println);
    onNodeEvent(batch.time(), batch.message());
    if (verbose) {
      batch.blocked().forEach(node -> RollTable.format(node).forEach(this::println));
    }
    for (var node : batch.nodes()) {
      switch (batch.targets().get(node.nodeId())) {
        case RequiredAction.Restart restart -> {
          begin(node, batch.time());
          // On a terminal, the status line already shows a restart that was simply requested.
          if (!terminal.interactive()
              || !restart.reasons().stream().allMatch(RestartReason.Requested.class::isInstance)) {
            println(
                prefix(node.nodeId())
                    + (batch.stage() == RollStage.ACTIVE_CONTROLLER ? "(active controller)  " : "")
                    + restart.message());
          }
        }
        case RequiredAction.Reconfigure update -> {
          updatedIds.add(node.nodeId());
          println("node " + node.nodeId() + "  " + update.message());
        }
        case null, default -> {}
      }
    }
    batch.warnings().forEach(warning -> println("  warning: " + warning.message()));
    batch
        .exempted()
        .forEach(
            exemption ->
                println("  safety check bypassed by an exemption: " + exemption.message()));
  }

  @Override
  public void onBatchExecuted(
      RollDecision.Execute batch, List<RollActionExecutor.ActionResult> results) {
    results.forEach(
        result ->
            result
                .failure()
                .ifPresent(
                    reason -> println("action on node " + result.nodeId() + " failed: " + reason)));
  }

  @Override
  public void onRollbackStarted(int nodeId, String cause) {
    restarts.remove(nodeId);
    println(cause + ". Rolling it back.");
  }

  @Override
  public void onNodeEvent(Instant time, String message) {
    if (verbose) {
      println(time + " " + message);
    }
  }

  @Override
  public void onRollEnded(RollOutcome outcome) {
    eraseStatus();
    restarts.clear();
    begunIds.clear();
    updatedIds.clear();
    listenersNamed = false;
    totalNodes = 0;
  }

  private String prefix(int nodeId) {
    return "[%d/%d] node %d  "
        .formatted(begunIds.size(), Math.max(totalNodes, begunIds.size()), nodeId);
  }

  private void println(String line) {
    eraseStatus();
    terminal.err().println(RollTable.truncateTimestamps(line));
  }

  private void eraseStatus() {
    if (statusShown) {
      statusShown = false;
      terminal.err().print(ERASE_LINE);
      terminal.err().flush();
    }
  }
}
