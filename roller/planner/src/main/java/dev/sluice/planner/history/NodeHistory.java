package dev.sluice.planner.history;

import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.OriginalConfig;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.snapshot.ListenerProperty;
import dev.sluice.planner.snapshot.PlatformStatus;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The history of one node in a roll.
 *
 * @param pendingRestart the restart that has not been verified yet
 * @param failedProcess if the pending restart or update halted a run, the start time of the node's
 *     process at that moment
 * @param restarts the number of restarts by kind of reason
 * @param lastRestart the last restart, once it has been verified
 * @param reconfigurations the number of dynamic updates attempted in this roll
 * @param reconfiguredAt the time of the last update; empty once it has taken effect
 * @param progress the furthest progress since the node was restarted or last ready
 * @param healthySince when the node became healthy, while the minimum ready time is running
 * @param verification the client checks of the latest change, until the node has passed them
 * @param originalConfigs the dynamic configs that this roll changed, for a rollback
 */
public record NodeHistory(
    Optional<Restart> pendingRestart,
    Optional<Instant> failedProcess,
    SortedMap<String, Integer> restarts,
    Optional<Restart> lastRestart,
    int reconfigurations,
    Optional<Instant> reconfiguredAt,
    Optional<RestartProgress> progress,
    Optional<Instant> healthySince,
    Optional<Verification> verification,
    List<OriginalConfig> originalConfigs) {
  public static final NodeHistory EMPTY =
      new NodeHistory(
          Optional.empty(),
          Optional.empty(),
          new TreeMap<>(),
          Optional.empty(),
          0,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          List.of());

  public NodeHistory {
    restarts = Collections.unmodifiableSortedMap(new TreeMap<>(restarts));
    originalConfigs = List.copyOf(originalConfigs);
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
      return reasons.contains(new RestartReason.Repair())
          || reasons.contains(new RestartReason.Rollback());
    }

    /** Returns whether there is a healthy process to compare the new one with. */
    public boolean replacesHealthyProcess() {
      return wasActive && !isRepair();
    }

    /** Returns whether the node served before this restart, or before the one that it repairs. */
    public boolean interruptedService() {
      return wasActive || isRepair();
    }
  }

  /** Returns whether the pending restart or update has halted a run. */
  public boolean hasFailed() {
    return failedProcess.isPresent();
  }

  /**
   * Returns whether a dynamic config update is the node's latest change and is not verified yet.
   */
  public boolean hasPendingUpdate() {
    return pendingRestart.isEmpty() && verification.filter(Verification::update).isPresent();
  }

  /**
   * Returns the checks of an unverified change. Those of a restart that never began do not count.
   */
  public Optional<Verification> activeVerification() {
    return verification.filter(checks -> checks.update() || pendingRestart.isPresent());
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
    return withProgress(Optional.empty(), Optional.empty())
        .withVerification(verification.map(Verification::withoutProgress), originalConfigs);
  }

  NodeHistory after(NodeAssessment node, Instant time) {
    NodeHistory next =
        switch (node.restartStatus()) {
          case COMPLETED ->
              withRestarts(Optional.empty(), Optional.empty(), pendingRestart.or(() -> lastRestart))
                  .withVerification(Optional.empty(), originalConfigs);
          case NOT_STARTED ->
              withRestarts(Optional.empty(), Optional.empty(), lastRestart)
                  .withVerification(Optional.empty(), originalConfigs);
          case NONE, IN_PROGRESS, FAILED, NEEDS_REPAIR -> this;
        };
    Optional<RestartProgress> newProgress = RestartProgress.after(progress, node.state(), time);
    if (next.pendingRestart.isEmpty()) {
      Optional<RestartProgress> start =
          Optional.of(RestartProgress.none(time)).filter(_ -> hasPendingUpdate());
      newProgress = newProgress.or(() -> start).filter(_ -> !node.isReady());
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
    boolean tookEffect =
        reconfiguredAt.isPresent() && node.operations().map(List::isEmpty).orElse(false);
    next =
        next.withVerification(
            next.verification.map(
                checks ->
                    tookEffect && checks.update()
                        ? Verification.of(checks.expected(), time, true)
                        : checks.after(node, time)),
            originalConfigs);
    return tookEffect ? next.withReconfigurations(reconfigurations, Optional.empty()) : next;
  }

  /**
   * Returns the history that includes an action on the node.
   *
   * @param recorded the original configs that other nodes hold for the whole cluster
   */
  NodeHistory afterAction(
      NodeAssessment node,
      RequiredAction requiredAction,
      Instant time,
      List<OriginalConfig> recorded) {
    List<ListenerProperty> expected =
        verification.map(Verification::expected).orElseGet(node.checks()::confirmed);
    return switch (requiredAction) {
      case RequiredAction.Restart(List<RestartReason> reasons) ->
          withRestartStarted(new Restart(time, node.processStartedAt(), reasons, node.isActive()))
              .withVerification(
                  Optional.of(Verification.of(expected, time, false)), originalConfigs);
      case RequiredAction.Reconfigure(List<ConfigOperation> operations) ->
          withUpdateStarted(time)
              .withVerification(
                  Optional.of(Verification.of(expected, time, pendingRestart.isEmpty())),
                  withOriginalsOf(operations, node.configDiff().orElseThrow(), recorded));
      case RequiredAction.None _, RequiredAction.Undetermined _ -> this;
    };
  }

  private List<OriginalConfig> withOriginalsOf(
      List<ConfigOperation> operations, ConfigDiff diff, List<OriginalConfig> recorded) {
    Stream<OriginalConfig> added =
        operations.stream()
            .filter(
                operation ->
                    Stream.concat(originalConfigs.stream(), recorded.stream())
                        .noneMatch(known -> known.isChangedBy(operation)))
            .map(diff::originalOf);
    return Stream.concat(originalConfigs.stream(), added).toList();
  }

  /** Marks a pending restart or update as failed, which allows a later run to repair the node. */
  NodeHistory afterHaltDecision(NodeAssessment node) {
    return withRestarts(
        pendingRestart,
        Optional.of(node.processStartedAt().orElse(PlatformStatus.UNKNOWN_SINCE))
            .filter(_ -> pendingRestart.isPresent() || hasPendingUpdate()),
        lastRestart);
  }

  /** Resets the attempt counts and timeouts. */
  NodeHistory withoutAttempts() {
    return EMPTY
        .withRestarts(pendingRestart, failedProcess, lastRestart)
        .withVerification(verification.map(Verification::withoutProgress), originalConfigs);
  }

  /** Returns what a different roll inherits: a change that was never verified. */
  NodeHistory forNextRoll() {
    return EMPTY
        .withRestarts(pendingRestart, failedProcess, Optional.empty())
        .withVerification(activeVerification().map(Verification::withoutProgress), List.of());
  }

  /** Restart timeouts count from the latest step. */
  NodeHistory afterStep(NodeMaintenance step) {
    boolean startsOver = step.isRunning() && !step.step().isHook();
    if ((hasFailed() || step.awaitsRollback()) && !startsOver) {
      return this;
    }
    // A node whose repair did not begin is still broken.
    Optional<Restart> pending =
        step.restart()
            .filter(_ -> !step.awaitsBatch())
            .or(() -> pendingRestart.filter(Restart::isRepair));
    // A retry of afterReady verifies a node that has already passed, and needs the timers again.
    Optional<Verification> checks =
        verification.or(() -> pending.map(_ -> Verification.of(List.of(), step.since(), false)));
    return withRestarts(pending, Optional.empty(), lastRestart)
        .withProgress(Optional.of(RestartProgress.none(step.since())), Optional.empty())
        .withVerification(checks, originalConfigs);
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
        pending,
        failed,
        restarts,
        last,
        reconfigurations,
        reconfiguredAt,
        progress,
        healthySince,
        verification,
        originalConfigs);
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
        Optional.empty(),
        verification,
        originalConfigs);
  }

  /** An update replaces an earlier one that failed, but leaves a failed restart to be repaired. */
  private NodeHistory withUpdateStarted(Instant time) {
    NodeHistory next =
        pendingRestart.isPresent()
            ? this
            : withRestarts(pendingRestart, Optional.empty(), lastRestart)
                .withProgress(Optional.empty(), Optional.empty());
    return next.withReconfigurations(reconfigurations + 1, Optional.of(time));
  }

  NodeHistory withReconfigurations(int attempts, Optional<Instant> time) {
    return new NodeHistory(
        pendingRestart,
        failedProcess,
        restarts,
        lastRestart,
        attempts,
        time,
        progress,
        healthySince,
        verification,
        originalConfigs);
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
        newHealthySince,
        verification,
        originalConfigs);
  }

  private NodeHistory withVerification(
      Optional<Verification> newVerification, List<OriginalConfig> newOriginals) {
    return new NodeHistory(
        pendingRestart,
        failedProcess,
        restarts,
        lastRestart,
        reconfigurations,
        reconfiguredAt,
        progress,
        healthySince,
        newVerification,
        newOriginals);
  }
}
