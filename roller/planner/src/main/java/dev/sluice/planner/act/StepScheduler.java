package dev.sluice.planner.act;

import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.NodeEvent;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.change.Steps;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.StepDecision;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.plan.HaltDetector;
import dev.sluice.planner.plan.NextStepPlanner;
import dev.sluice.planner.policy.RollPolicy;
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

  /** A node's process, compared with the one that the roll set out to stop. */
  private enum ObservedProcess {
    ORIGINAL,
    STOPPED,
    REPLACED,
    UNKNOWN
  }

  private StepScheduler(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    this.planner = new NextStepPlanner(snapshot, history, policy);
    this.history = history;
    this.policy = policy;
    this.now = snapshot.now();
  }

  /** Implements {@code Planner.nextStep}. */
  public static Optional<StepDecision> next(
      ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    if (history.inMaintenance().isEmpty() && !history.steps().contains(MaintenanceStep.ROLLBACK)) {
      return Optional.empty();
    }
    var scheduler = new StepScheduler(snapshot, history, policy);
    return scheduler
        .findFirst(scheduler::nextStep)
        .or(() -> scheduler.findFirst(scheduler::beginRollback));
  }

  private Optional<StepDecision> findFirst(Function<NodeAssessment, Optional<NodeEvent>> rule) {
    return planner.nodes().stream()
        .flatMap(node -> rule.apply(node).map(event -> new StepDecision(node, event)).stream())
        .findFirst();
  }

  private Optional<NodeEvent> nextStep(NodeAssessment node) {
    Steps steps = node.change().steps();
    if (steps.isEmpty() || steps.status() != Steps.Status.PENDING) {
      return Optional.empty();
    }
    return switch (steps.current()) {
      case BEFORE_STOP, REPLACE_POD -> Optional.empty();
      case STOP, RESTART -> node.needsRepair() ? Optional.empty() : retryStop(node);
      case WHILE_STOPPED, START -> runWhenStopped(node);
      case ROLLBACK, AFTER_READY -> Optional.of(new NodeEvent.StepStarted(now));
    };
  }

  /** Handles a stop that may have taken effect although its command did not report success. */
  private Optional<NodeEvent> retryStop(NodeAssessment node) {
    return switch (observeProcess(node)) {
      // The command also cancels an automatic restart by the service manager.
      case STOPPED -> Optional.of(startCommand(node));
      case REPLACED ->
          node.change().owedSteps().contains(MaintenanceStep.WHILE_STOPPED)
              ? Optional.empty()
              : Optional.of(new NodeEvent.StepEnded(now, new StepResult.NotNeeded()));
      case ORIGINAL, UNKNOWN -> Optional.empty();
    };
  }

  private Optional<NodeEvent> runWhenStopped(NodeAssessment node) {
    ObservedProcess process = observeProcess(node);
    if (process == ObservedProcess.STOPPED) {
      return Optional.of(startCommand(node));
    }
    if (process == ObservedProcess.REPLACED) {
      // A reboot in the whileStopped hook usually starts Kafka.
      return Optional.of(
          node.change().steps().current() == MaintenanceStep.START
              ? new NodeEvent.StepEnded(now, new StepResult.NotNeeded())
              : new NodeEvent.FoundRunning(
                  now,
                  new StepResult.Failed(
                      "cannot run because the node was started outside this roll")));
    }
    Duration timeout = policy.timeouts().restartProgressTimeout();
    if (now.isBefore(node.change().progress().progressAt().plus(timeout))) {
      return Optional.empty();
    }
    var result =
        new StepResult.Failed(
            "cannot run because the node was not seen stopped within %s; it is %s"
                .formatted(PlannerMessageFormat.duration(timeout), node.state().message()));
    return Optional.of(
        process == ObservedProcess.ORIGINAL
            ? new NodeEvent.FoundRunning(now, result)
            : new NodeEvent.StepEnded(now, result));
  }

  /** A start loads the properties file, which may have changed since the node was stopped. */
  private NodeEvent startCommand(NodeAssessment node) {
    Optional<HaltReason> rejection = planner.configRejection();
    return node.change().steps().current().isStartCommand() && rejection.isPresent()
        ? new NodeEvent.StepEnded(
            now, new StepResult.Failed("cannot run: " + rejection.get().message()))
        : new NodeEvent.StepStarted(now);
  }

  /** A node that has had its rollback never gets another. */
  private Optional<NodeEvent> beginRollback(NodeAssessment node) {
    if (!history.steps().contains(MaintenanceStep.ROLLBACK)
        || !node.selected()
        || history.direction().rollsBack(node.nodeId())) {
      return Optional.empty();
    }
    List<MaintenanceStep> steps = new ArrayList<>(history.rollbackSteps());
    steps.addFirst(MaintenanceStep.ROLLBACK);
    return findFailure(node).map(cause -> new NodeEvent.RollbackBegan(now, steps, cause));
  }

  /** A node that is or may be in log recovery has not been shown to fail because of the change. */
  private Optional<String> findFailure(NodeAssessment node) {
    if (node.state() instanceof NodeState.Unknown || node.state() instanceof NodeState.Recovering) {
      return Optional.empty();
    }
    Steps steps = node.change().steps();
    if (steps.isFailed()
        && steps.current().isStartCommand()
        && observeProcess(node) == ObservedProcess.STOPPED
        && planner.configRejection().isEmpty()) {
      return Optional.of(steps.describe(node.nodeId(), steps.error()));
    }
    boolean failed =
        node.change() instanceof NodeChange.Failed state
            && state.failure().type() == Failure.Type.DEFECT;
    // During a rollback, a repair would apply the change again, and an update only restores.
    boolean needsRollback =
        history.direction().isForward()
            ? failed
            : (failed || node.needsRepair()) && !history.forNode(node.nodeId()).hasPendingUpdate();
    return needsRollback && !steps.isRunning()
        ? Optional.of(HaltDetector.restartFailure(node).message())
        : Optional.empty();
  }

  private ObservedProcess observeProcess(NodeAssessment node) {
    NodeStatus status = planner.snapshot().node(node.nodeId());
    Optional<Restart> restart = node.change().unaccepted().flatMap(Change::restart);
    if (restart.isEmpty()
        || !(status.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _))) {
      return ObservedProcess.UNKNOWN;
    }
    return switch (platform.processState()) {
      case RUNNING, STOPPING ->
          restart.get().hasReplacedProcess(platform)
              ? ObservedProcess.REPLACED
              : ObservedProcess.ORIGINAL;
      // systemd reports a JVM that exits on SIGTERM as failed.
      case ABSENT, CANNOT_START ->
          status.responds() ? ObservedProcess.UNKNOWN : ObservedProcess.STOPPED;
      case PENDING -> ObservedProcess.UNKNOWN;
    };
  }
}
