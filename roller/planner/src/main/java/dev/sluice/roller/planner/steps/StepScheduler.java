// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.steps;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.HookCommands;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.host.HostRefusals;
import dev.sluice.roller.planner.host.HostRestartInProgress;
import dev.sluice.roller.planner.host.ObservedProcess;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.StepDecision;
import dev.sluice.roller.planner.plan.HaltDetector;
import dev.sluice.roller.planner.plan.NextStepPlanner;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.safety.QuorumSafety;
import dev.sluice.roller.planner.safety.StartOrder;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Decides when a pending step may run, and when a failed node is rolled back. A step that stops a
 * running node is left to the planner, which begins it as part of a safe batch.
 */
public final class StepScheduler {

  private final NextStepPlanner planner;
  private final RollHistory history;
  private final RollPolicy policy;
  private final StartOrder startOrder;
  private final HostRefusals refusals;
  private final Instant now;

  private StepScheduler(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    this.planner = new NextStepPlanner(snapshot, history, policy);
    this.history = history;
    this.policy = policy;
    this.now = snapshot.now();
    this.refusals = new HostRefusals(planner.groups(), planner.nodes());
    Map<Integer, NodeAssessment> nodes =
        planner.nodes().stream().collect(Collectors.toMap(NodeAssessment::nodeId, node -> node));
    var quorum = new QuorumSafety(planner.snapshot().quorum(), nodes);
    this.startOrder = new StartOrder(planner.snapshot(), history.steps(), nodes, quorum, policy);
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
      return hostOf(node).waitingNodes();
    }
    return List.of(node);
  }

  private HostRestartInProgress hostOf(NodeAssessment node) {
    return new HostRestartInProgress(node, planner.nodes(), planner.groups(), planner.hostChecks());
  }

  /** Starts, skips or fails the node's pending step. Returns empty if the step has to wait. */
  private Optional<NodeEvent> advancePendingStep(NodeAssessment node) {
    Steps steps = node.change().steps();
    if (steps.isEmpty()) {
      return Optional.empty();
    }
    if (steps.status() == Steps.Status.WAITING) {
      return hostOf(node).stopController(node);
    }
    // A new boot ID ends the reboot even if its command still runs or has failed.
    if (steps.status() != Steps.Status.PENDING && steps.current() != MaintenanceStep.REBOOT) {
      return Optional.empty();
    }

    return switch (steps.current()) {
      case BEFORE_STOP, REPLACE_POD -> Optional.empty(); // Only a batch begins these steps.
      case STOP, RESTART -> resumeAfterUnconfirmedStop(node);
      case WHILE_STOPPED, REBOOT -> advanceHost(node);
      case START -> hostOf(node).isStopping() ? Optional.empty() : startWhenStopped(node);
      case ROLLBACK, AFTER_READY -> Optional.of(new NodeEvent.StepStarted(now));
    };
  }

  /** Holds back a reboot like a start, because the host may start its nodes when it boots. */
  private Optional<NodeEvent> advanceHost(NodeAssessment node) {
    HostRestartInProgress host = hostOf(node);
    Optional<NodeEvent> event = host.advance(node);
    if (!(event.orElse(null) instanceof NodeEvent.RebootBegan)) {
      return event;
    }
    for (NodeAssessment member : host.waitingNodes()) {
      Optional<BlockedNode> blocked = unlessExempt(member, refusals.checkReboot(member));
      if (blocked.isPresent()) {
        return waitOrRefuse(node, blocked.get());
      }
    }
    return event;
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
    boolean mustStopForHook = node.change().owedSteps().contains(MaintenanceStep.WHILE_STOPPED);
    boolean hostWasChecked =
        node.change()
            .unaccepted()
            .flatMap(Change::restart)
            .flatMap(Restart::hostRestart)
            .isPresent();
    boolean needsBatch =
        planner.groups().stopsOtherNode(node.nodeId()) || (mustStopForHook && !hostWasChecked);
    if (process == ObservedProcess.STOPPED && !needsBatch) {
      // The node is down, but repeat the stop command, so that a service manager such as systemd
      // does not start the node again by itself.
      return runCurrentStep(node);
    }
    if (process == ObservedProcess.REPLACED && !mustStopForHook) {
      return Optional.of(new NodeEvent.StepEnded(now, new StepResult.NotNeeded()));
    }
    return Optional.empty();
  }

  /** Runs the start command once the node is seen to be stopped. */
  private Optional<NodeEvent> startWhenStopped(NodeAssessment node) {
    ObservedProcess process = observeProcess(node);
    if (process == ObservedProcess.STOPPED) {
      return runCurrentStep(node);
    }
    if (process == ObservedProcess.REPLACED) {
      // Kafka has already started, which is usual after a reboot.
      return Optional.of(new NodeEvent.StepEnded(now, new StepResult.NotNeeded()));
    }
    return process.awaitStop(node, policy.timeouts(), now);
  }

  /**
   * Runs the node's current step, unless it would start Kafka with a rejected configuration, or
   * ahead of a better copy. Since the node was stopped, its files may have been edited, and the
   * leader of one of its partitions may have failed.
   */
  private Optional<NodeEvent> runCurrentStep(NodeAssessment node) {
    if (!node.change().steps().current().isStartCommand()) {
      return Optional.of(new NodeEvent.StepStarted(now));
    }
    Optional<HaltReason> rejection = planner.configRejection();
    if (rejection.isPresent()) {
      return refuse(rejection.get().message());
    }
    Optional<BlockedNode> blocked =
        unlessExempt(node, refusals.checkStart(node))
            .or(() -> unlessExempt(node, startOrder.check(node, Set.of())));
    if (blocked.isEmpty()) {
      return Optional.of(new NodeEvent.StepStarted(now));
    }
    return waitOrRefuse(node, blocked.get());
  }

  private Optional<NodeEvent> waitOrRefuse(NodeAssessment node, BlockedNode blocked) {
    if (blocked.reason() instanceof BlockReason.RefusedForHost(String problem)) {
      return refuse("on node %d, %s".formatted(blocked.nodeId(), problem));
    }
    return mayWaitLonger(node, blocked.reason()) ? Optional.empty() : refuse(blocked.message());
  }

  private Optional<NodeEvent> refuse(String reason) {
    return Optional.of(new NodeEvent.StepEnded(now, new StepResult.Refused(reason)));
  }

  private Optional<BlockedNode> unlessExempt(NodeAssessment node, Optional<BlockReason> reason) {
    return reason
        .filter(found -> !policy.isExempt(node.nodeId(), found.rule()))
        .map(found -> new BlockedNode(node.nodeId(), found));
  }

  /**
   * Returns whether a blocked start waits instead of halting the roll. The node is down meanwhile,
   * so it outlasts only a short disturbance, or the start of a broker that is already on its way.
   */
  private boolean mayWaitLonger(NodeAssessment node, BlockReason reason) {
    // A halt waits for the running commands anyway, and the obstacle may end meanwhile.
    List<Steps> allSteps = planner.nodes().stream().map(other -> other.change().steps()).toList();
    if (allSteps.stream().anyMatch(Steps::isRunning)) {
      return true;
    }
    // A failed step normally ends the wait. But if this node's host only could not be read, keep
    // waiting, because the next successful read may let the node start.
    boolean awaitsReading = reason instanceof BlockReason.HostUnreadable;
    if (!awaitsReading && allSteps.stream().anyMatch(Steps::isFailed)) {
      return false;
    }
    Duration timeout = policy.timeouts().checkTimeout();
    if (reason instanceof BlockReason.StartOrderUnknown
        || awaitsReading
        || awaitsStartingBroker(reason)) {
      timeout = policy.timeouts().restartProgressTimeout();
    }
    return now.minus(timeout).isBefore(waitingSince(node));
  }

  /** Only a restart that is being applied has a timer, which each retry starts again. */
  private static Instant waitingSince(NodeAssessment node) {
    if (node.change().expectsDowntime()) {
      return node.change().progress().progressAt();
    }
    return node.change().steps().since();
  }

  private boolean awaitsStartingBroker(BlockReason reason) {
    if (!(reason instanceof BlockReason.BestCopyFirst(var obstacle, var bestCopyIds, _))
        || obstacle != BlockReason.BestCopyFirst.Obstacle.NOT_BACK_YET) {
      return false;
    }
    return planner.nodes().stream()
        .filter(other -> bestCopyIds.contains(other.nodeId()))
        .allMatch(StartOrder::isStarting);
  }

  /**
   * Begins the rollback of a node that the change has broken, or of another node in its group. No
   * node is rolled back twice, and a group runs each distinct command once, one after another.
   */
  private Optional<NodeEvent> beginRollback(NodeAssessment node) {
    int id = node.nodeId();
    if (!node.selected() || history.direction().rollsBack(id)) {
      return Optional.empty();
    }
    List<Integer> earlierIds =
        planner.groups().groupOf(id).stream().filter(history.direction()::rollsBack).toList();
    for (int otherId : earlierIds) {
      if (history.forNode(otherId).change().owedSteps().contains(MaintenanceStep.ROLLBACK)) {
        return Optional.empty();
      }
    }
    Optional<String> cause =
        findCauseForRollback(node).or(() -> findCauseInGroup(node, earlierIds));
    if (cause.isEmpty()) {
      return Optional.empty();
    }

    List<MaintenanceStep> steps = new ArrayList<>(history.restartSteps().afterRollbackHook());
    HookCommands commands = history.hookCommands();
    if (earlierIds.stream()
        .noneMatch(otherId -> commands.areSame(MaintenanceStep.ROLLBACK, id, otherId))) {
      steps.addFirst(MaintenanceStep.ROLLBACK);
    }
    return Optional.of(
        new NodeEvent.RollbackBegan(now, steps, cause.get(), history.baselineOf(node)));
  }

  /** The rollback hook of another node in the group may have changed this node's files too. */
  private static Optional<String> findCauseInGroup(
      NodeAssessment node, List<Integer> rolledBackIds) {
    // A restart would hide a loss of storage, for which the roll must halt.
    boolean lostStorage = node.change().pending().filter(Change::hasLostStorage).isPresent();
    if (rolledBackIds.isEmpty() || lostStorage || node.change().steps().isRunning()) {
      return Optional.empty();
    }
    return Optional.of(
        "node %d shares its host with node %d".formatted(node.nodeId(), rolledBackIds.getFirst()));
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
    if (hasFailedToStart(node) || isStoppedByBadFile(node)) {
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
    if (steps.status() != Steps.Status.FAILED
        || !steps.current().isStartCommand()
        || observeProcess(node) != ObservedProcess.STOPPED) {
      return false;
    }

    // A start command that waits for Kafka fails while the quorum is down, whatever the change is.
    Instant restartBegan = node.change().unaccepted().orElseThrow().startedAt();
    return !history.health().recent().wasQuorumDownAfter(restartBegan);
  }

  /** Returns whether a properties file on the host has kept the node from its start or reboot. */
  private boolean isStoppedByBadFile(NodeAssessment node) {
    if (node.change().steps().status() != Steps.Status.REFUSED
        || observeProcess(node) != ObservedProcess.STOPPED) {
      return false;
    }
    List<NodeAssessment> suspects = List.of(node);
    if (node.change().steps().current() == MaintenanceStep.REBOOT) {
      suspects = hostOf(node).waitingNodes();
    }
    return suspects.stream().anyMatch(suspect -> refusals.findFileProblem(suspect).isPresent());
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
