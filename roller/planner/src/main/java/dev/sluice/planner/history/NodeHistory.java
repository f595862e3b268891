package dev.sluice.planner.history;

import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RestartReason;
import dev.sluice.planner.snapshot.PlatformStatus;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The history of one node in a roll.
 *
 * @param pendingRestart the restart that has not been verified yet
 * @param failedProcess if the pending restart halted a run, the start time of the node's process at
 *     that moment
 * @param restarts the number of restarts by kind of reason
 * @param lastRestart the last restart, once it has been verified
 * @param reconfigurations the number of dynamic updates attempted in this roll
 * @param reconfiguredAt the time of the last update; empty once it has taken effect
 * @param progress the furthest progress since the node was restarted or last ready
 * @param healthySince when the node became healthy, while the minimum ready time is running
 */
public record NodeHistory(
    Optional<Restart> pendingRestart,
    Optional<Instant> failedProcess,
    SortedMap<String, Integer> restarts,
    Optional<Restart> lastRestart,
    int reconfigurations,
    Optional<Instant> reconfiguredAt,
    Optional<RestartProgress> progress,
    Optional<Instant> healthySince) {
  public static final NodeHistory EMPTY =
      new NodeHistory(
          Optional.empty(),
          Optional.empty(),
          new TreeMap<>(),
          Optional.empty(),
          0,
          Optional.empty(),
          Optional.empty(),
          Optional.empty());

  public NodeHistory {
    restarts = Collections.unmodifiableSortedMap(new TreeMap<>(restarts));
  }

  /**
   * A restart that the roller initiated.
   *
   * @param processStartedAt identifies the process before the restart
   * @param wasActive whether the node was serving before the restart
   */
  public record Restart(
      Instant startedAt,
      Optional<Instant> processStartedAt,
      List<RestartReason> reasons,
      boolean wasActive) {
    public Restart {
      reasons = List.copyOf(reasons);
    }

    /** Returns whether the node runs a process that started after the restart began. */
    public boolean hasReplacedProcess(PlatformStatus platform) {
      return platform.isRunning()
          && processStartedAt
              .map(original -> !original.equals(platform.since()))
              .orElseGet(() -> !platform.localSince().isBefore(startedAt));
    }

    public boolean isRepair() {
      return reasons.contains(new RestartReason.Repair());
    }
  }

  /** Returns whether the pending restart has halted a run. */
  public boolean hasFailed() {
    return failedProcess.isPresent();
  }

  /** Returns the latest restart that has replaced the node's process. */
  public Optional<Restart> latestRestart(PlatformStatus platform) {
    return pendingRestart
        .filter(restart -> restart.hasReplacedProcess(platform))
        .or(() -> lastRestart);
  }

  /** Returns whether a pending restart has yet to replace the process with this start time. */
  public boolean isReplacing(Optional<Instant> processStartedAt) {
    return pendingRestart
        .filter(restart -> restart.processStartedAt().equals(processStartedAt))
        .isPresent();
  }

  /** Returns the part that stays valid while no roller observes the node. */
  public NodeHistory withoutProgress() {
    return withProgress(Optional.empty(), Optional.empty());
  }

  NodeHistory after(NodeAssessment node, Instant time) {
    NodeHistory next =
        switch (node.restartStatus()) {
          case COMPLETED -> withRestarts(Optional.empty(), Optional.empty(), pendingRestart);
          case NOT_STARTED -> withRestarts(Optional.empty(), Optional.empty(), lastRestart);
          case NONE, IN_PROGRESS, FAILED, NEEDS_REPAIR -> this;
        };
    Optional<RestartProgress> newProgress = RestartProgress.after(progress, node.state(), time);
    if (next.pendingRestart.isEmpty()) {
      newProgress = newProgress.filter(_ -> !node.isReady());
    } else if (next.isReplacing(node.processStartedAt()) || newProgress.isEmpty()) {
      // If the old process counted as progress, the new one could never get further.
      newProgress = progress.or(() -> Optional.of(RestartProgress.none(time)));
    }
    next =
        next.withProgress(
            newProgress,
            node.state() instanceof NodeState.CatchingUp catchingUp
                ? catchingUp.healthySince()
                : Optional.empty());
    boolean tookEffect = node.operations().map(List::isEmpty).orElse(false);
    return tookEffect && reconfiguredAt.isPresent()
        ? next.withReconfigurations(reconfigurations, Optional.empty())
        : next;
  }

  NodeHistory afterAction(NodeAssessment node, RequiredAction requiredAction, Instant time) {
    return switch (requiredAction) {
      case RequiredAction.Restart(List<RestartReason> reasons) ->
          withRestartStarted(new Restart(time, node.processStartedAt(), reasons, node.isActive()));
      case RequiredAction.Reconfigure _ ->
          withReconfigurations(reconfigurations + 1, Optional.of(time));
      case RequiredAction.None _, RequiredAction.Undetermined _ -> this;
    };
  }

  /** Marks a pending restart as failed, which allows a later run to repair the node. */
  NodeHistory afterHaltDecision(NodeAssessment node) {
    return withRestarts(
        pendingRestart,
        pendingRestart.map(_ -> node.processStartedAt().orElse(PlatformStatus.UNKNOWN_SINCE)),
        lastRestart);
  }

  /** Resets the attempt counts and timeouts. */
  NodeHistory withoutAttempts() {
    return EMPTY.withRestarts(pendingRestart, failedProcess, lastRestart);
  }

  /** Restart timeouts count from the latest step. */
  NodeHistory afterStep(NodeMaintenance step) {
    boolean startsOver = step.isRunning() && !step.step().isHook();
    if (hasFailed() && !startsOver) {
      return this;
    }
    // A node whose repair did not begin is still broken.
    Optional<Restart> pending =
        step.restart()
            .filter(_ -> !step.awaitsBatch())
            .or(() -> pendingRestart.filter(Restart::isRepair));
    return withRestarts(pending, Optional.empty(), lastRestart)
        .withProgress(Optional.of(RestartProgress.none(step.since())), Optional.empty());
  }

  /** Returns whether the node made progress, which resets the blocked timeout. */
  boolean hasProgressedSince(NodeHistory previous) {
    return progress.isPresent()
        && !progress
            .map(RestartProgress::reachedAt)
            .equals(previous.progress.map(RestartProgress::reachedAt));
  }

  NodeHistory withRestarts(
      Optional<Restart> pending, Optional<Instant> failed, Optional<Restart> last) {
    return new NodeHistory(
        pending, failed, restarts, last, reconfigurations, reconfiguredAt, progress, healthySince);
  }

  private NodeHistory withRestartStarted(Restart restart) {
    SortedMap<String, Integer> counts = new TreeMap<>(restarts);
    restart.reasons().stream()
        .map(RestartReason::kind)
        .distinct()
        .forEach(kind -> counts.merge(kind, 1, Integer::sum));
    return new NodeHistory(
        Optional.of(restart),
        Optional.empty(),
        counts,
        lastRestart,
        reconfigurations,
        reconfiguredAt,
        Optional.of(RestartProgress.none(restart.startedAt())),
        Optional.empty());
  }

  private NodeHistory withReconfigurations(int attempts, Optional<Instant> time) {
    return new NodeHistory(
        pendingRestart,
        failedProcess,
        restarts,
        lastRestart,
        attempts,
        time,
        progress,
        healthySince);
  }

  private NodeHistory withProgress(
      Optional<RestartProgress> newProgress, Optional<Instant> newHealthySince) {
    return new NodeHistory(
        pendingRestart,
        failedProcess,
        restarts,
        lastRestart,
        reconfigurations,
        reconfiguredAt,
        newProgress,
        newHealthySince);
  }
}
