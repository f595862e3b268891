package dev.sluice.planner.act;

import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.journal.MaintenanceState;
import dev.sluice.planner.journal.NodeMaintenance;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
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

/**
 * Moves nodes through their maintenance steps. {@link Planner} still decides when a running node
 * may be stopped.
 *
 * <p>For each returned transition, the caller must journal it, add it to the history, and then
 * start the step's command if the transition {@linkplain NodeMaintenance#isRunning is running}.
 */
public final class MaintenancePlanner {
  private final NextStepPlanner planner;
  private final RollHistory history;
  private final RollPolicy policy;
  private final Instant now;
  private final MaintenanceStep stopStep;

  private MaintenancePlanner(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    this.planner = new NextStepPlanner(snapshot, history, policy);
    this.history = history;
    this.policy = policy;
    this.now = snapshot.now();
    this.stopStep =
        history.maintenance().steps().contains(MaintenanceStep.STOP)
            ? MaintenanceStep.STOP
            : MaintenanceStep.RESTART;
  }

  /** Returns the transitions that retry failed steps and reset the timeouts of a resumed roll. */
  public static List<NodeMaintenance> resume(RollHistory history, Instant now) {
    List<NodeMaintenance> transitions = new ArrayList<>();
    for (NodeMaintenance node : history.maintenance().unfinished()) {
      boolean halted = history.forNode(node.nodeId()).hasFailed();
      if (halted && node.step() == MaintenanceStep.AWAIT_READY) {
        // The operator may have repaired a node that exited during startup.
        transitions.add(node.rewoundTo(MaintenanceStep.START).pending(now));
      } else if (!node.isRunning()) {
        transitions.add(retry(node, now));
      }
    }
    return transitions;
  }

  /**
   * Returns the transitions that begin a batch which passed {@link Planner#recheck}; empty if the
   * batch needs no steps. If they are {@code beforeStop} hooks, the batch must be left out of the
   * history, so that it is decided again after them.
   */
  public static List<NodeMaintenance> begin(RollDecision.Execute batch, RollHistory history) {
    MaintenanceState state = history.maintenance();
    if (state.steps().isEmpty() || batch.stage() == RollStage.RECONFIGURE) {
      return List.of();
    }
    RollHistory after = history.after(batch);
    List<NodeMaintenance> hooks = new ArrayList<>();
    List<NodeMaintenance> stops = new ArrayList<>();
    for (int nodeId : batch.targets().keySet()) {
      Optional<String> rollbackCause =
          state.forNode(nodeId).flatMap(NodeMaintenance::rollbackCause);
      List<MaintenanceStep> steps =
          state
              .forNode(nodeId)
              .filter(NodeMaintenance::awaitsBatch)
              .map(NodeMaintenance::remaining)
              .orElseGet(() -> restartSteps(state, nodeId, rollbackCause.isPresent()));
      boolean stopping = steps.getFirst().stopsNode();
      Optional<Restart> restart =
          stopping ? after.forNode(nodeId).pendingRestart() : Optional.empty();
      var node =
          new NodeMaintenance(
              nodeId,
              steps,
              NodeMaintenance.Status.PENDING,
              batch.time(),
              restart,
              "",
              rollbackCause);
      (stopping ? stops : hooks).add(node.started(batch.time()));
    }
    return hooks.isEmpty() ? stops : hooks;
  }

  /**
   * A rollback leaves out the hooks that may apply the change. It runs {@code afterReady} only to
   * finish what the failed restart began.
   */
  private static List<MaintenanceStep> restartSteps(
      MaintenanceState state, int nodeId, boolean rollback) {
    List<MaintenanceStep> unfinished =
        state.forNode(nodeId).map(NodeMaintenance::remaining).orElse(List.of());
    return state.steps().stream()
        .filter(
            step ->
                switch (step) {
                  case ROLLBACK -> false;
                  case BEFORE_STOP, WHILE_STOPPED -> !rollback;
                  case AFTER_READY -> !rollback || unfinished.contains(step);
                  case RESTART, STOP, START, AWAIT_READY -> true;
                })
        .toList();
  }

  /** Returns the transition for a command that has ended. */
  public static NodeMaintenance onResult(NodeMaintenance node, StepResult result, Instant now) {
    return switch (result) {
      case StepResult.Succeeded _ -> node.advanced(now, "succeeded");
      case StepResult.Failed(String reason) -> node.failed(now, reason);
      case StepResult.Lost _ -> retry(node, now);
    };
  }

  private static NodeMaintenance retry(NodeMaintenance node, Instant now) {
    // The node may have fallen out of sync since the previous attempt.
    return node.step() == MaintenanceStep.AFTER_READY
        ? node.pending(now).rewoundTo(MaintenanceStep.AWAIT_READY)
        : node.pending(now);
  }

  /**
   * Returns the next transition that the snapshot allows, which may begin a rollback. Call this
   * until it returns empty, and then {@link Planner#decide}.
   *
   * @param snapshot an observation that began after the last command ended
   */
  public static Optional<NodeMaintenance> next(
      ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    List<NodeMaintenance> pending =
        history.maintenance().unfinished().stream()
            .filter(node -> node.status() == NodeMaintenance.Status.PENDING)
            .toList();
    if (pending.isEmpty() && !history.maintenance().steps().contains(MaintenanceStep.ROLLBACK)) {
      return Optional.empty();
    }
    var planner = new MaintenancePlanner(snapshot, history, policy);
    return pending.stream()
        .map(planner::next)
        .flatMap(Optional::stream)
        .findFirst()
        .or(planner::beginRollback);
  }

  /**
   * Starts the rollback hook of a failed node. A node that has had its rollback never gets another.
   */
  private Optional<NodeMaintenance> beginRollback() {
    MaintenanceState state = history.maintenance();
    if (!state.steps().contains(MaintenanceStep.ROLLBACK)) {
      return Optional.empty();
    }
    for (NodeAssessment node : planner.nodes()) {
      int id = node.nodeId();
      Optional<String> cause = findFailure(node);
      if (cause.isPresent() && node.selected() && !state.rollbackCauses().containsKey(id)) {
        List<MaintenanceStep> steps = new ArrayList<>(restartSteps(state, id, true));
        steps.addFirst(MaintenanceStep.ROLLBACK);
        return Optional.of(
            new NodeMaintenance(
                    id, steps, NodeMaintenance.Status.PENDING, now, Optional.empty(), "", cause)
                .started(now));
      }
    }
    return Optional.empty();
  }

  /** A node that is or may be in log recovery has not been shown to fail because of the change. */
  private Optional<String> findFailure(NodeAssessment node) {
    if (node.state() instanceof NodeState.Unknown || node.state() instanceof NodeState.Recovering) {
      return Optional.empty();
    }
    Optional<NodeMaintenance> step =
        history.maintenance().forNode(node.nodeId()).filter(current -> !current.isComplete());
    if (step.filter(this::failedToStart).isPresent()) {
      return step.map(NodeMaintenance::message);
    }
    boolean failed =
        node.change() instanceof NodeChange.Failed(_, Failure failure)
            && failure.type() == Failure.Type.DEFECT;
    // During a rollback, a repair would apply the change again, and an update only restores.
    boolean needsRollback =
        history.maintenance().isRollingBack()
            ? (failed || node.needsRepair()) && !history.forNode(node.nodeId()).hasPendingUpdate()
            : failed;
    return needsRollback && step.filter(NodeMaintenance::isActive).isEmpty()
        ? Optional.of(HaltDetector.restartFailure(node).problem())
        : Optional.empty();
  }

  private boolean failedToStart(NodeMaintenance node) {
    return node.isFailed()
        && (node.step() == MaintenanceStep.START || node.step() == MaintenanceStep.RESTART)
        && node.restart().isPresent()
        && observeProcess(node) == ObservedProcess.STOPPED
        && planner.configRejection().isEmpty();
  }

  private Optional<NodeMaintenance> next(NodeMaintenance node) {
    return switch (node.step()) {
      case BEFORE_STOP -> Optional.empty();
      case STOP, RESTART -> node.restart().isPresent() ? retryStop(node) : Optional.empty();
      case WHILE_STOPPED, START -> runWhenStopped(node);
      case AWAIT_READY -> awaitReady(node);
      case ROLLBACK, AFTER_READY -> Optional.of(node.started(now));
    };
  }

  /** Handles a stop that may have taken effect although its command did not report success. */
  private Optional<NodeMaintenance> retryStop(NodeMaintenance node) {
    return switch (observeProcess(node)) {
      // The command also cancels an automatic restart by the service manager.
      case STOPPED -> Optional.of(startCommand(node));
      case REPLACED ->
          node.remaining().contains(MaintenanceStep.WHILE_STOPPED)
              ? Optional.empty()
              : Optional.of(alreadyRestarted(node));
      case ORIGINAL, UNKNOWN -> Optional.empty();
    };
  }

  private Optional<NodeMaintenance> runWhenStopped(NodeMaintenance node) {
    Duration timeout = policy.timeouts().restartProgressTimeout();
    ObservedProcess process = observeProcess(node);
    if (process == ObservedProcess.STOPPED) {
      return Optional.of(startCommand(node));
    }
    if (process == ObservedProcess.REPLACED) {
      // A reboot in the whileStopped hook usually starts Kafka.
      return Optional.of(
          node.step() == MaintenanceStep.START
              ? alreadyRestarted(node)
              : node.failed(now, "cannot run because the node was started outside this roll")
                  .rewoundTo(stopStep));
    }
    if (now.isBefore(node.since().plus(timeout))) {
      return Optional.empty();
    }
    NodeMaintenance failed =
        node.failed(
            now,
            "cannot run because the node was not seen stopped within %s; it is %s"
                .formatted(
                    PlannerMessageFormat.duration(timeout), assessment(node).state().message()));
    return Optional.of(process == ObservedProcess.ORIGINAL ? failed.rewoundTo(stopStep) : failed);
  }

  /** A start loads the properties file, which may have changed since the node was stopped. */
  private NodeMaintenance startCommand(NodeMaintenance node) {
    boolean startsNode =
        node.step() == MaintenanceStep.START || node.step() == MaintenanceStep.RESTART;
    var rejection = planner.configRejection();
    if (startsNode && rejection.isPresent()) {
      return node.failed(now, "cannot run: " + rejection.get().message());
    }
    return node.started(now);
  }

  private NodeMaintenance alreadyRestarted(NodeMaintenance node) {
    return node.advanced(now, "is not needed because the node has already restarted");
  }

  private Optional<NodeMaintenance> awaitReady(NodeMaintenance node) {
    return switch (assessment(node).change()) {
      case NodeChange.Accepted _ -> Optional.of(node.advanced(now, "succeeded"));
      case NodeChange.Untouched _ ->
          Optional.of(
              node.rewoundTo(stopStep == MaintenanceStep.STOP ? MaintenanceStep.START : stopStep)
                  .failed(now, "exited with status 0, but no new process started"));
      default -> Optional.empty();
    };
  }

  private NodeAssessment assessment(NodeMaintenance node) {
    return planner.nodes().stream()
        .filter(candidate -> candidate.nodeId() == node.nodeId())
        .findFirst()
        .orElseThrow();
  }

  /** A node's process, compared with the one that the roll set out to stop. */
  private enum ObservedProcess {
    ORIGINAL,
    STOPPED,
    REPLACED,
    UNKNOWN
  }

  private ObservedProcess observeProcess(NodeMaintenance node) {
    NodeStatus status = planner.snapshot().node(node.nodeId());
    if (!(status.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _))) {
      return ObservedProcess.UNKNOWN;
    }

    return switch (platform.processState()) {
      case RUNNING, STOPPING ->
          node.restart().orElseThrow().hasReplacedProcess(platform)
              ? ObservedProcess.REPLACED
              : ObservedProcess.ORIGINAL;
      // systemd reports a JVM that exits on SIGTERM as failed.
      case ABSENT, CANNOT_START ->
          status.responds() ? ObservedProcess.UNKNOWN : ObservedProcess.STOPPED;
      case PENDING -> ObservedProcess.UNKNOWN;
    };
  }
}
