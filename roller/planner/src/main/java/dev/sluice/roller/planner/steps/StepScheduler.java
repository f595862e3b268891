// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.steps;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.HostMaintenance;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.StepDecision;
import dev.sluice.roller.planner.plan.HaltDetector;
import dev.sluice.roller.planner.plan.NextStepPlanner;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Decides when a pending step may run, and when a failed node is rolled back. A step that stops a
 * running node is left to the planner, which begins it as part of a safe batch.
 */
public final class StepScheduler {

  private final NextStepPlanner planner;
  private final RollHistory history;
  private final RollPolicy policy;
  private final Instant now;

  private StepScheduler(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    this.planner = new NextStepPlanner(snapshot, history, policy);
    this.history = history;
    this.policy = policy;
    this.now = snapshot.now();
  }

  /** Returns the next event for a pending step of any node, or else a rollback that is due. */
  public static Optional<StepDecision> next(
      ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    boolean hasRollbackHook = history.steps().contains(MaintenanceStep.ROLLBACK);
    if (history.inMaintenance().isEmpty() && !hasRollbackHook) {
      return Optional.empty();
    }
    var scheduler = new StepScheduler(snapshot, history, policy);
    Optional<StepDecision> step = scheduler.findFirst(scheduler::advancePendingStep);
    if (step.isEmpty() && hasRollbackHook) {
      return scheduler.findFirst(scheduler::beginRollback);
    }
    return step;
  }

  private Optional<StepDecision> findFirst(Function<NodeAssessment, Optional<NodeEvent>> rule) {
    for (NodeAssessment node : planner.nodes()) {
      Optional<NodeEvent> event = rule.apply(node);
      if (event.isPresent()) {
        return Optional.of(new StepDecision(node, event.get(), nodesToJournal(node, event.get())));
      }
    }
    return Optional.empty();
  }

  private List<NodeAssessment> nodesToJournal(NodeAssessment node, NodeEvent event) {
    if (event instanceof NodeEvent.RebootBegan) {
      return rebootOf(node).orElseThrow().waitingNodes();
    }
    return List.of(node);
  }

  private Optional<RebootInProgress> rebootOf(NodeAssessment node) {
    return node.change()
        .awaitedReboot()
        .map(reboot -> new RebootInProgress(reboot, planner, history, policy.timeouts()));
  }

  /** Starts, skips or fails the node's pending step. Returns empty if the step has to wait. */
  private Optional<NodeEvent> advancePendingStep(NodeAssessment node) {
    Steps steps = node.change().steps();
    Optional<RebootInProgress> reboot = rebootOf(node);
    if (reboot.isPresent()
        && steps.current() == MaintenanceStep.REBOOT
        && reboot.get().isComplete()) {
      // The command's status proves nothing, because the host may have closed its connection.
      return Optional.of(new NodeEvent.HostRebooted(now));
    }
    if (steps.status() == Steps.Status.WAITING) {
      return reboot.orElseThrow().stopController(node);
    }
    if (steps.isEmpty() || steps.status() != Steps.Status.PENDING) {
      return Optional.empty();
    }
    return switch (steps.current()) {
      case BEFORE_STOP, REPLACE_POD -> Optional.empty(); // Only a batch begins these steps.
      case STOP, RESTART -> resumeAfterUnconfirmedStop(node);
      case WHILE_STOPPED, REBOOT ->
          history.rebootsHosts() ? advanceReboot(node, reboot) : runHookIfHostIsSpared(node);
      case START -> runWhenStopped(node);
      case ROLLBACK, AFTER_READY -> Optional.of(new NodeEvent.StepStarted(now));
    };
  }

  /**
   * Continues a restart whose stop took effect although its command did not report success. Returns
   * empty if the node must still be stopped, which takes a batch that passes the safety checks.
   */
  private Optional<NodeEvent> resumeAfterUnconfirmedStop(NodeAssessment node) {
    if (node.needsRepair()) {
      return Optional.empty();
    }
    ObservedProcess process = observeProcess(node);
    if (process == ObservedProcess.STOPPED) {
      // The node is down, but repeat the stop command, so that a service manager such as systemd
      // does not start the node again by itself.
      return Optional.of(runCurrentStep(node));
    }
    boolean mustStopForHook = node.change().owedSteps().contains(MaintenanceStep.WHILE_STOPPED);
    if (process == ObservedProcess.REPLACED && !mustStopForHook) {
      return Optional.of(new NodeEvent.StepEnded(now, new StepResult.NotNeeded()));
    }
    return Optional.empty();
  }

  private Optional<NodeEvent> advanceReboot(
      NodeAssessment node, Optional<RebootInProgress> reboot) {
    if (reboot.isEmpty()) {
      return postpone("the node was not stopped as part of a reboot");
    }
    Optional<String> reasonToPostpone = reboot.get().findReasonToPostpone(node);
    if (reasonToPostpone.isPresent()) {
      return postpone(reasonToPostpone.get());
    }
    if (node.change().awaitedReboot().orElseThrow().ownerId() != node.nodeId()) {
      return Optional.empty();
    }
    if (observeProcess(node) != ObservedProcess.STOPPED) {
      return runWhenStopped(node); // Waits for the node, and fails the step after a timeout.
    }
    return reboot.get().runOwnersStep(node);
  }

  /**
   * The hook may reboot the host. If the cluster needs the host now, the node starts without it.
   */
  private Optional<NodeEvent> runHookIfHostIsSpared(NodeAssessment node) {
    if (observeProcess(node) != ObservedProcess.STOPPED) {
      return runWhenStopped(node);
    }
    List<BlockedNode> blocked = planner.hostChecks().checkHook(node);
    if (blocked.isEmpty()) {
      return runWhenStopped(node);
    }
    // The stop of a healthy node can itself disturb the cluster for a moment, as by an election.
    boolean wasHealthy =
        node.change().pending().flatMap(Change::restart).orElseThrow().replacesHealthyProcess();
    Instant deadline = node.change().progress().progressAt().plus(policy.timeouts().checkTimeout());
    if (wasHealthy && now.isBefore(deadline)) {
      return Optional.empty();
    }
    String reason = "it could take down the host, and " + BlockedNode.summarize(blocked);
    if (history.forNode(node.nodeId()).host() == HostMaintenance.HOOK_FAILED) {
      // The host may be half patched, so Kafka must not start there.
      String failure = "cannot run again, because " + reason + adviceForStoppedNodes();
      return Optional.of(new NodeEvent.StepEnded(now, new StepResult.Failed(failure)));
    }
    return postpone(reason);
  }

  /**
   * Tells the operator to start the nodes that are down although the roll did not stop them. The
   * hook may be waiting for those nodes, and the roll changes no other node after a failed hook.
   */
  private String adviceForStoppedNodes() {
    List<Integer> stoppedIds = new ArrayList<>();
    for (NodeAssessment node : planner.nodes()) {
      if (node.state() instanceof NodeState.NotRunning && node.change().steps().isEmpty()) {
        stoppedIds.add(node.nodeId());
      }
    }
    if (stoppedIds.isEmpty()) {
      return "";
    }
    return "; start %s yourself, because Sluice starts no other node until the hook has passed"
        .formatted(PlannerMessageFormat.nodes(stoppedIds));
  }

  private Optional<NodeEvent> postpone(String reason) {
    return Optional.of(new NodeEvent.StepEnded(now, new StepResult.Postponed(reason)));
  }

  /** Runs the whileStopped hook or the start command once the node is seen to be stopped. */
  private Optional<NodeEvent> runWhenStopped(NodeAssessment node) {
    ObservedProcess process = observeProcess(node);
    if (process == ObservedProcess.STOPPED) {
      return Optional.of(runCurrentStep(node));
    }
    if (process == ObservedProcess.REPLACED) {
      if (node.change().steps().current() == MaintenanceStep.START) {
        // Kafka has already started, which is usual after a reboot in the whileStopped hook.
        return Optional.of(new NodeEvent.StepEnded(now, new StepResult.NotNeeded()));
      }
      String reason = "cannot run because the node was started outside this roll";
      return Optional.of(new NodeEvent.FoundRunning(now, new StepResult.Failed(reason)));
    }
    Duration timeout = policy.timeouts().restartProgressTimeout();
    Instant deadline = node.change().progress().progressAt().plus(timeout);
    if (now.isBefore(deadline)) {
      return Optional.empty();
    }
    String reason =
        "cannot run because the node was not seen stopped within %s; it is %s"
            .formatted(PlannerMessageFormat.duration(timeout), node.state().message());
    if (process == ObservedProcess.ORIGINAL) {
      return Optional.of(new NodeEvent.FoundRunning(now, new StepResult.Failed(reason)));
    }
    return Optional.of(new NodeEvent.StepEnded(now, new StepResult.Failed(reason)));
  }

  /**
   * Runs the node's current step, unless it would start Kafka with a rejected configuration. The
   * properties file may have been edited since the node was stopped.
   */
  private NodeEvent runCurrentStep(NodeAssessment node) {
    Optional<HaltReason> rejection = planner.configRejection();
    if (rejection.isPresent() && node.change().steps().current().isStartCommand()) {
      var result = new StepResult.Failed("cannot run: " + rejection.get().message());
      return new NodeEvent.StepEnded(now, result);
    }
    return new NodeEvent.StepStarted(now);
  }

  /** Begins the rollback of a node that the change has broken. No node is rolled back twice. */
  private Optional<NodeEvent> beginRollback(NodeAssessment node) {
    if (!node.selected() || history.direction().rollsBack(node.nodeId())) {
      return Optional.empty();
    }
    Optional<String> cause = findCauseForRollback(node);
    if (cause.isEmpty()) {
      return Optional.empty();
    }
    List<MaintenanceStep> steps = new ArrayList<>(history.rollbackSteps());
    steps.addFirst(MaintenanceStep.ROLLBACK);
    return Optional.of(new NodeEvent.RollbackBegan(now, steps, cause.get()));
  }

  /**
   * Describes how the change has broken the node, or returns empty if there is no such evidence.
   */
  private Optional<String> findCauseForRollback(NodeAssessment node) {
    // A node that is, or may be, in log recovery may only need more time.
    if (node.state() instanceof NodeState.Unknown || node.state() instanceof NodeState.Recovering) {
      return Optional.empty();
    }
    Steps steps = node.change().steps();
    if (hasFailedToStart(node)) {
      return Optional.of(steps.describe(node.nodeId(), steps.error()));
    }
    if (hasDefectToRollBack(node) && !steps.isRunning()) {
      return Optional.of(HaltDetector.restartFailure(node).message());
    }
    return Optional.empty();
  }

  /** Returns whether the start command has run and failed, and has left the node stopped. */
  private boolean hasFailedToStart(NodeAssessment node) {
    Steps steps = node.change().steps();
    if (!steps.isFailed()
        || !steps.current().isStartCommand()
        || observeProcess(node) != ObservedProcess.STOPPED) {
      return false;
    }
    boolean rollerRefusedStart = planner.configRejection().isPresent();
    // A start command that waits for Kafka fails while the quorum is down, whatever the change is.
    Instant restartBegan = node.change().unaccepted().orElseThrow().startedAt();
    boolean quorumWasDown = history.health().recent().wasQuorumDownAfter(restartBegan);
    return !rollerRefusedStart && !quorumWasDown;
  }

  private boolean hasDefectToRollBack(NodeAssessment node) {
    boolean hasDefect =
        node.change() instanceof NodeChange.Failed failed
            && failed.failure().type() == Failure.Type.DEFECT;
    if (history.direction().isForward()) {
      return hasDefect;
    }
    // The roll is already rolling back because of another node. That restores the dynamic configs
    // of all nodes, so this node's config update needs no rollback of its own.
    if (history.forNode(node.nodeId()).hasPendingUpdate()) {
      return false;
    }
    // Restarting the broken node as it is would load the bad change again, so roll it back instead.
    return hasDefect || node.needsRepair();
  }

  private ObservedProcess observeProcess(NodeAssessment node) {
    return ObservedProcess.of(node, planner.snapshot());
  }
}
