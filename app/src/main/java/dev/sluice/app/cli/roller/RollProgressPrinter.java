package dev.sluice.app.cli.roller;

import dev.sluice.app.console.Terminal;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.MaintenanceStep;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeAssessment.RestartStatus;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollActionExecutor;
import dev.sluice.roller.RollListener;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Prints the progress of a roll: all nodes before each batch, and state changes and wait reasons in
 * between.
 */
public final class RollProgressPrinter implements RollListener {

  private static final int BAR_WIDTH = 20;
  private static final String SHUTTING_DOWN = "shutting down";

  private final Terminal terminal;

  private final Map<Integer, String> nodeStates = new HashMap<>();
  private String lastWaitKey = "";
  private int totalNodes;

  public RollProgressPrinter(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    for (var node : decision.nodes()) {
      boolean shuttingDown = isShuttingDown(node, decision);
      var key = shuttingDown ? SHUTTING_DOWN : deduplicationKey(node.state());
      var previousKey = nodeStates.put(node.nodeId(), key);
      if (previousKey != null && !previousKey.equals(key)) {
        print(
            decision,
            "node "
                + node.nodeId()
                + " is "
                + (shuttingDown ? SHUTTING_DOWN : node.state().message()));
      }
    }
    if (decision instanceof RollDecision.Wait hold) {
      var key = deduplicationKey(hold.reason());
      if (!key.equals(lastWaitKey)) {
        lastWaitKey = key;
        print(decision, decision.message());
      }
    }
  }

  @Override
  public void onBatchDropped(RollDecision.Execute act, List<BlockedNode> blockedNodes) {
    lastWaitKey = "";
    print(act, "batch postponed by the final safety check: " + blockedNodes.getFirst().message());
  }

  @Override
  public void onBatchStarted(RollDecision.Execute act) {
    lastWaitKey = "";
    terminal.err().println();
    RollTable.format(act.nodes()).forEach(terminal.err()::println);
    print(act, act.message());
    act.blocked().forEach(node -> RollTable.format(node).forEach(terminal.err()::println));
  }

  @Override
  public void onBatchExecuted(
      RollDecision.Execute act, List<RollActionExecutor.ActionResult> results) {
    for (var result : results) {
      result
          .failure()
          .ifPresent(
              reason -> print(act, "action on node " + result.nodeId() + " failed: " + reason));
    }
  }

  @Override
  public void onNodeEvent(Instant time, String message) {
    terminal.err().println(RollTable.truncateTimestamps(time + " " + message));
  }

  private void print(RollDecision decision, String message) {
    terminal
        .err()
        .println(
            RollTable.truncateTimestamps(
                decision.time() + " " + progressBar(decision) + " " + message));
  }

  /** Formats the share of nodes that needed an action and have completed it. */
  private String progressBar(RollDecision decision) {
    int remaining =
        (int)
            decision.nodes().stream()
                .filter(
                    node ->
                        !(node.requiredAction() instanceof RequiredAction.None)
                            || node.restartStatus() == RestartStatus.IN_PROGRESS)
                .count();
    totalNodes = Math.max(totalNodes, remaining);
    int filledWidth =
        totalNodes == 0 ? BAR_WIDTH : BAR_WIDTH * (totalNodes - remaining) / totalNodes;
    return "["
        + "#".repeat(filledWidth)
        + "-".repeat(BAR_WIDTH - filledWidth)
        + "] "
        + (totalNodes - remaining)
        + "/"
        + totalNodes;
  }

  /** A broker leaves the ISR during a controlled shutdown, so it is classified as catching up. */
  private static boolean isShuttingDown(NodeAssessment node, RollDecision decision) {
    return node.state() instanceof NodeState.CatchingUp
        && decision instanceof RollDecision.Wait(_, _, WaitReason.MaintenanceInProgress(var steps))
        && steps.get(node.nodeId()) == MaintenanceStep.STOP;
  }

  /** Includes the log count during recovery, so that each recovered log is reported. */
  private static String deduplicationKey(NodeState state) {
    return state instanceof NodeState.Recovering recovering
        ? state.label() + recovering.remainingLogs()
        : state.label();
  }

  /** Excludes timestamps, which change with every observation. */
  private static String deduplicationKey(WaitReason reason) {
    return switch (reason) {
      case WaitReason.RestartInProgress(var nodes) ->
          nodes.stream().map(NodeAssessment::nodeId).toList().toString();
      case WaitReason.AllBlocked(var blocked) ->
          blocked.stream()
              .map(node -> node.nodeId() + node.reason().getClass().getSimpleName())
              .toList()
              .toString();
      case WaitReason.MaintenanceInProgress _,
          WaitReason.OutOfWindow _,
          WaitReason.ConcurrentRoll _ ->
          reason.message();
    };
  }
}
