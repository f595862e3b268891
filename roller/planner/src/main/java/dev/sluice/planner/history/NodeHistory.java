package dev.sluice.planner.history;

import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RestartReason;
import dev.sluice.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The history of one node in a roll.
 *
 * @param pendingRestart the restart that has not completed yet
 * @param restarts the number of restarts by kind of reason
 * @param lastRestartReasons the reasons for the last restart, once it has completed
 * @param reconfigurations the number of dynamic updates attempted in this roll
 * @param reconfiguredAt the time of the last update; empty once it has taken effect
 * @param progress the furthest progress since the node was restarted or last ready
 * @param healthySince when the node became healthy, while the minimum ready time is running
 * @param completedRestarts the number of completed restarts
 * @param totalRestartTime the total duration of the completed restarts
 */
public record NodeHistory(
    Optional<PendingRestart> pendingRestart,
    SortedMap<String, Integer> restarts,
    List<RestartReason> lastRestartReasons,
    int reconfigurations,
    Optional<Instant> reconfiguredAt,
    Optional<RestartProgress> progress,
    Optional<Instant> healthySince,
    int completedRestarts,
    Duration totalRestartTime) {

  static final NodeHistory EMPTY =
      new NodeHistory(
          Optional.empty(),
          new TreeMap<>(),
          List.of(),
          0,
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          0,
          Duration.ZERO);

  public NodeHistory {
    restarts = Collections.unmodifiableSortedMap(new TreeMap<>(restarts));
    lastRestartReasons = List.copyOf(lastRestartReasons);
  }

  /**
   * A restart that has not completed.
   *
   * @param processStartedAt identifies the process before the restart
   * @param outOfSyncCount the number of replicas that were already out of sync before the restart
   */
  public record PendingRestart(
      Instant startedAt,
      Optional<Instant> processStartedAt,
      List<RestartReason> reasons,
      int outOfSyncCount) {
    public PendingRestart {
      reasons = List.copyOf(reasons);
    }
  }

  NodeHistory after(NodeAssessment node, Instant time) {
    NodeHistory next =
        switch (node.restartStatus()) {
          case COMPLETED -> withRestartCompleted(time);
          case NOT_STARTED -> withProgress(Optional.empty(), progress, healthySince);
          case NONE, IN_PROGRESS, TIMED_OUT -> this;
        };
    Optional<RestartProgress> newProgress =
        RestartProgress.after(next.progress, node.state(), time);
    if (node.isReady() && next.pendingRestart.isEmpty()) {
      newProgress = Optional.empty();
    } else if (node.isReady() && next.isReplacing(node.processStartedAt())) {
      // If the old process counted as progress, the new one could never get further.
      newProgress = next.progress;
    }
    Optional<Instant> newHealthySince =
        node.state() instanceof NodeState.CatchingUp catchingUp
            ? catchingUp.healthySince()
            : Optional.empty();
    next = next.withProgress(next.pendingRestart, newProgress, newHealthySince);
    boolean tookEffect = node.operations().map(List::isEmpty).orElse(false);
    return tookEffect && reconfiguredAt.isPresent()
        ? next.withReconfigurations(reconfigurations, Optional.empty())
        : next;
  }

  NodeHistory afterAction(NodeAssessment node, RequiredAction requiredAction, Instant time) {
    return switch (requiredAction) {
      case RequiredAction.Restart(List<RestartReason> reasons) ->
          withRestartStarted(node, reasons, time);
      case RequiredAction.Reconfigure _ ->
          withReconfigurations(reconfigurations + 1, Optional.of(time));
      case RequiredAction.None _, RequiredAction.Undetermined _ -> this;
    };
  }

  /** Returns whether the node made progress, which resets the blocked timeout. */
  boolean hasProgressedSince(NodeHistory previous) {
    return !progress
            .map(RestartProgress::reachedAt)
            .equals(previous.progress.map(RestartProgress::reachedAt))
        && progress.isPresent();
  }

  /**
   * Returns whether the roller restarted the node for this request. Compares process identity, so
   * it is not affected by clock skew.
   */
  public boolean wasRestartedFor(RestartReason.Requested reason, PlatformStatus platform) {
    return pendingRestart
        .map(
            restart ->
                restart.reasons().contains(reason)
                    && !restart.processStartedAt().equals(Optional.of(platform.since())))
        .orElseGet(() -> lastRestartReasons.contains(reason));
  }

  /** Returns whether a pending restart has yet to replace the process with this start time. */
  public boolean isReplacing(Optional<Instant> processStartedAt) {
    return pendingRestart
        .filter(restart -> restart.processStartedAt().equals(processStartedAt))
        .isPresent();
  }

  Optional<Duration> averageRestartTime() {
    return completedRestarts == 0
        ? Optional.empty()
        : Optional.of(totalRestartTime.dividedBy(completedRestarts));
  }

  /** Replaces the pending restart and measures its progress from the given time. */
  NodeHistory withPendingRestart(Optional<PendingRestart> restart, Instant time) {
    return withProgress(restart, Optional.of(RestartProgress.none(time)), Optional.empty());
  }

  private NodeHistory withRestartStarted(
      NodeAssessment node, List<RestartReason> reasons, Instant time) {
    SortedMap<String, Integer> counts = new TreeMap<>(restarts);
    reasons.stream()
        .map(RestartReason::kind)
        .distinct()
        .forEach(kind -> counts.merge(kind, 1, Integer::sum));
    return new NodeHistory(
        Optional.of(
            new PendingRestart(time, node.processStartedAt(), reasons, node.outOfSyncCount())),
        counts,
        List.of(),
        reconfigurations,
        reconfiguredAt,
        Optional.of(RestartProgress.none(time)),
        Optional.empty(),
        completedRestarts,
        totalRestartTime);
  }

  private NodeHistory withRestartCompleted(Instant time) {
    PendingRestart restart = pendingRestart.orElseThrow();
    return new NodeHistory(
        Optional.empty(),
        restarts,
        restart.reasons(),
        reconfigurations,
        reconfiguredAt,
        Optional.empty(),
        Optional.empty(),
        completedRestarts + 1,
        totalRestartTime.plus(Duration.between(restart.startedAt(), time)));
  }

  private NodeHistory withReconfigurations(int attempts, Optional<Instant> time) {
    return new NodeHistory(
        pendingRestart,
        restarts,
        lastRestartReasons,
        attempts,
        time,
        progress,
        healthySince,
        completedRestarts,
        totalRestartTime);
  }

  private NodeHistory withProgress(
      Optional<PendingRestart> newPendingRestart,
      Optional<RestartProgress> newProgress,
      Optional<Instant> newHealthySince) {
    return new NodeHistory(
        newPendingRestart,
        restarts,
        lastRestartReasons,
        reconfigurations,
        reconfiguredAt,
        newProgress,
        newHealthySince,
        completedRestarts,
        totalRestartTime);
  }
}
