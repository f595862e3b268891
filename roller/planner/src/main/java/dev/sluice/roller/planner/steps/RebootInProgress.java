// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.steps;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.journal.HostMaintenance;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.plan.NextStepPlanner;
import dev.sluice.roller.planner.policy.RollTimeouts;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One observation of a host whose nodes a batch has begun to stop for a reboot.
 *
 * <p>The brokers stop first, and then the controllers. The <em>owner</em>, which is the first of
 * the nodes, then runs the whileStopped hook and the reboot command. A new boot ID lets every node
 * go on to its start.
 *
 * <p>If one node cannot be stopped, or runs again before the reboot, the reboot is
 * <em>postponed</em>: the stopped nodes are started, and the host waits for another batch. The hook
 * and the reboot command therefore run only while every node on the host is seen to be stopped.
 */
final class RebootInProgress {
  private final RestartReason.Reboot reboot;
  private final NextStepPlanner planner;
  private final RollHistory history;
  private final RollTimeouts timeouts;
  private final Instant now;

  /** The nodes of the host that still wait for the reboot. */
  private final List<NodeAssessment> waiting;

  RebootInProgress(
      RestartReason.Reboot reboot,
      NextStepPlanner planner,
      RollHistory history,
      RollTimeouts timeouts) {
    this.reboot = reboot;
    this.planner = planner;
    this.history = history;
    this.timeouts = timeouts;
    this.now = planner.snapshot().now();
    this.waiting =
        planner.nodes().stream()
            .filter(node -> node.change().awaitedReboot().equals(Optional.of(reboot)))
            .toList();
  }

  List<NodeAssessment> waitingNodes() {
    return waiting;
  }

  /**
   * Returns whether the host has a new boot ID. The old ID is noted only after the hook has
   * succeeded, so a reboot by hand after a failed hook does not count.
   */
  boolean isComplete() {
    if (reboot.nodeIds().stream()
        .anyMatch(id -> history.forNode(id).host() == HostMaintenance.REBOOTED)) {
      return true;
    }
    Optional<Restart.RebootRequest> request =
        history.forNode(reboot.ownerId()).pendingRestart().flatMap(Restart::rebootRequest);
    if (request.isEmpty()) {
      return false;
    }
    for (NodeAssessment node : waiting) {
      Optional<String> bootId = planner.snapshot().node(node.nodeId()).bootId();
      if (bootId.isPresent() && !bootId.get().equals(request.get().bootId())) {
        return true;
      }
    }
    return false;
  }

  /** Stops a controller once the brokers are down, if the cluster can still spare it. */
  Optional<NodeEvent> stopController(NodeAssessment controller) {
    Optional<String> dropout = findDropout();
    if (dropout.isPresent()) {
      return postpone(dropout.get());
    }
    if (waiting.stream().anyMatch(node -> !node.isController() && isStopping(node))) {
      return Optional.empty();
    }
    List<BlockedNode> blocked = planner.hostChecks().checkDelayedStop(controller);
    if (blocked.isEmpty()) {
      return Optional.of(new NodeEvent.StepStarted(now));
    }
    // The brokers are down meanwhile, so outlast only a short disturbance, such as an election.
    if (hasWaitedFor(timeouts.checkTimeout())) {
      return postpone(BlockedNode.summarize(blocked));
    }
    return Optional.empty();
  }

  /**
   * Returns why a node that is at its hook or at the reboot must be started instead, if it must.
   */
  Optional<String> findReasonToPostpone(NodeAssessment node) {
    if (node.nodeId() != reboot.ownerId()) {
      boolean ownerWaits = NodeAssessment.ids(waiting).contains(reboot.ownerId());
      return ownerWaits
          ? Optional.empty()
          : Optional.of("the reboot of " + reboot.host() + " cannot go ahead");
    }
    for (NodeAssessment other : waiting) {
      if (!isStopping(other) && process(other) == ObservedProcess.REPLACED) {
        boolean hasHook = history.steps().contains(MaintenanceStep.WHILE_STOPPED);
        String starter =
            hasHook ? "by the whileStopped hook or outside this roll" : "outside this roll";
        return Optional.of("node " + other.nodeId() + " was started " + starter);
      }
    }
    return findDropout();
  }

  /**
   * Runs the next step of the owner, which must be stopped, once the other nodes are stopped too.
   */
  Optional<NodeEvent> runOwnersStep(NodeAssessment owner) {
    if (waiting.stream().anyMatch(RebootInProgress::isStopping)) {
      return Optional.empty();
    }
    for (NodeAssessment node : waiting) {
      if (process(node) != ObservedProcess.STOPPED) {
        if (hasWaitedFor(timeouts.restartProgressTimeout())) {
          return postpone("node " + node.nodeId() + " was not seen stopped");
        }
        return Optional.empty();
      }
    }
    if (owner.change().steps().current() == MaintenanceStep.WHILE_STOPPED) {
      return Optional.of(new NodeEvent.StepStarted(now));
    }
    Optional<String> bootId = planner.snapshot().node(owner.nodeId()).bootId();
    if (bootId.isEmpty()) {
      var result = new StepResult.Failed("cannot run because the status command printed no bootId");
      return Optional.of(new NodeEvent.StepEnded(now, result));
    }
    return Optional.of(new NodeEvent.RebootBegan(now, bootId.get()));
  }

  /** Describes a node that no longer waits for the reboot, as after its stop has failed. */
  private Optional<String> findDropout() {
    List<Integer> missingIds = new ArrayList<>(reboot.nodeIds());
    missingIds.removeAll(NodeAssessment.ids(waiting));
    if (missingIds.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "the stop of "
            + PlannerMessageFormat.nodes(missingIds)
            + " on the same host has failed or was postponed");
  }

  /** Returns whether no node of the host has finished a step for the given time. */
  private boolean hasWaitedFor(Duration timeout) {
    Instant cutoff = now.minus(timeout);
    return waiting.stream()
        .noneMatch(node -> node.change().progress().progressAt().isAfter(cutoff));
  }

  private static boolean isStopping(NodeAssessment node) {
    return node.change().steps().current().stopsNode();
  }

  private ObservedProcess process(NodeAssessment node) {
    return ObservedProcess.of(node, planner.snapshot());
  }

  private Optional<NodeEvent> postpone(String reason) {
    return Optional.of(new NodeEvent.StepEnded(now, new StepResult.Postponed(reason)));
  }
}
