package dev.sluice.planner;

import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.history.NodeHistory;
import dev.sluice.planner.history.NodeHistory.PendingRestart;
import dev.sluice.planner.history.NodeMaintenance;
import dev.sluice.planner.history.RestartProgress;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeAssessment.RestartStatus;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RestartReason;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.policy.RollTimeouts;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.LogRecoveryStatus;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Determines the state and required action of each node. */
final class NodeClassifier {

  /** With a larger skew, timestamps cannot be used to order events. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofSeconds(10);

  private final Instant now;
  private final Observed<PartitionTable> partitions;
  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final RollTimeouts timeouts;

  /** Creates a classifier for a snapshot from which stale observations have been removed. */
  NodeClassifier(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    this.now = snapshot.now();
    this.partitions = snapshot.partitions();
    this.snapshot = snapshot;
    this.history = history;
    this.policy = policy;
    this.timeouts = policy.timeouts();
  }

  List<NodeAssessment> assess() {
    return snapshot.nodes().values().stream().map(this::assess).toList();
  }

  private NodeAssessment assess(NodeStatus node) {
    NodeHistory nodeHistory = history.forNode(node.id());
    int outOfSyncCount = outOfSyncCount(node);
    NodeState state = classify(node, nodeHistory, outOfSyncCount);
    Optional<Instant> processStartedAt =
        node.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
            ? Optional.of(platform.since())
            : Optional.empty();

    return new NodeAssessment(
        node.id(),
        node.roles(),
        !policy.skippedNodes().contains(node.id()),
        state,
        requiredAction(node, nodeHistory, state),
        node.configDiff() instanceof Known<ConfigDiff>(ConfigDiff diff, _)
            ? Optional.of(policy.skippedNodes().contains(node.id()) ? diff.skipped() : diff)
            : Optional.empty(),
        processStartedAt,
        Math.max(0, outOfSyncCount),
        node.isBroker() && node.fenced() instanceof Known<Boolean>(Boolean fenced, _) && fenced,
        nodeHistory
            .pendingRestart()
            .map(
                pendingRestart ->
                    expectsDowntime(node)
                        ? RestartStatus.IN_PROGRESS
                        : restartStatus(
                            node.id(), pendingRestart, nodeHistory, state, processStartedAt))
            .orElse(RestartStatus.NONE));
  }

  private NodeState classify(NodeStatus node, NodeHistory nodeHistory, int outOfSyncCount) {
    return switch (node.platform()) {
      case Known<PlatformStatus>(PlatformStatus platform, _)
          when !platform.isRunning() && expectsDowntime(node) ->
          new NodeState.NotRunning("stopped by this roll", platform.since());
      case Missing<PlatformStatus>(String reason) ->
          new NodeState.Unknown("cannot read the process status: " + reason);
      case Known<PlatformStatus>(PlatformStatus platform, _) when hasClockSkew(platform) ->
          new NodeState.Unknown(clockSkewMessage(platform));
      case Known<PlatformStatus>(PlatformStatus platform, _) when platform.isRunning() ->
          classifyRunning(node, platform, nodeHistory, outOfSyncCount);
      case Known<PlatformStatus>(PlatformStatus platform, _) -> classifyNotRunning(platform);
    };
  }

  private boolean expectsDowntime(NodeStatus node) {
    return history
        .maintenance()
        .forNode(node.id())
        .filter(NodeMaintenance::expectsDowntime)
        .isPresent();
  }

  private boolean hasClockSkew(PlatformStatus platform) {
    return platform.localSince().isAfter(now.plus(MAX_CLOCK_SKEW));
  }

  private static String clockSkewMessage(PlatformStatus platform) {
    return "clock skew detected: the process start time "
        + platform.localSince()
        + " is in the future";
  }

  private NodeState classifyNotRunning(PlatformStatus platform) {
    if (platform.localSince().equals(PlatformStatus.UNKNOWN_SINCE)) {
      return new NodeState.NotRunning(reasonOrDefault(platform.reason()), platform.localSince());
    }
    return switch (platform.processState()) {
      case CANNOT_START ->
          new NodeState.NotRunning(reasonOrDefault(platform.reason()), platform.localSince());
      case ABSENT, PENDING ->
          hasElapsed(platform.localSince(), timeouts.startupTimeout())
              ? new NodeState.NotRunning(
                  "did not start within "
                      + PlannerMessageFormat.duration(timeouts.startupTimeout())
                      + ": "
                      + reasonOrDefault(platform.reason()),
                  platform.localSince())
              : new NodeState.Starting(platform.localSince());
      case RUNNING -> throw new IllegalStateException("Unexpected process state RUNNING");
    };
  }

  private static String reasonOrDefault(String reason) {
    return reason.isBlank() ? "no reason reported" : reason;
  }

  private NodeState classifyRunning(
      NodeStatus node, PlatformStatus platform, NodeHistory nodeHistory, int outOfSyncCount) {
    if (node.recovery() instanceof Known<LogRecoveryStatus>(LogRecoveryStatus recovery, _)
        && recovery.recovering()) {
      return classifyRecovering(recovery, nodeHistory);
    }
    if (!platform.ready()) {
      return classifyNotServing(node, platform, "readiness check failed");
    }
    return switch (node.responsive()) {
      case Missing<Boolean>(String reason) ->
          new NodeState.Unknown("cannot confirm that it responds to requests: " + reason);
      case Known<Boolean>(Boolean responsive, _) when !responsive ->
          classifyNotServing(node, platform, "no response to Kafka requests");
      case Known<Boolean> _ -> classifyServing(node, platform, nodeHistory, outOfSyncCount);
    };
  }

  private NodeState classifyRecovering(LogRecoveryStatus recovery, NodeHistory nodeHistory) {
    NodeState state =
        new NodeState.Recovering(
            recovery.remainingLogs(), recovery.remainingSegments(), Optional.empty());
    Instant lastProgressAt =
        RestartProgress.after(nodeHistory.progress(), state, now)
            .map(RestartProgress::reachedAt)
            .orElse(now);
    Duration stalledFor = Duration.between(lastProgressAt, now);
    return stalledFor.compareTo(timeouts.recoveryStallTimeout()) < 0
        ? state
        : new NodeState.Recovering(
            recovery.remainingLogs(), recovery.remainingSegments(), Optional.of(stalledFor));
  }

  /**
   * A node is not ready only if the probe rules out log recovery. If the probe fails, the state is
   * unknown.
   */
  private NodeState classifyNotServing(NodeStatus node, PlatformStatus platform, String reason) {
    if (!hasElapsed(platform.localSince(), timeouts.startupTimeout())) {
      return new NodeState.Starting(platform.localSince());
    }
    return switch (node.recovery()) {
      case Known<LogRecoveryStatus> _ -> new NodeState.NotReady(reason, platform.localSince());
      case Missing<LogRecoveryStatus>(String probeFailure) ->
          new NodeState.Unknown(reason + ", and log recovery cannot be ruled out: " + probeFailure);
    };
  }

  private NodeState classifyServing(
      NodeStatus node, PlatformStatus platform, NodeHistory nodeHistory, int outOfSyncCount) {
    if (node.isBroker()) {
      switch (node.fenced()) {
        case Missing<Boolean>(String reason) -> {
          return new NodeState.Unknown("cannot determine whether it is fenced: " + reason);
        }
        case Known<Boolean>(Boolean fenced, _) when fenced -> {
          return new NodeState.CatchingUp(true, 0, Optional.empty());
        }
        case Known<Boolean> _ -> {}
      }
    }
    return classifyUnfenced(node, platform, nodeHistory, outOfSyncCount);
  }

  private NodeState classifyUnfenced(
      NodeStatus node, PlatformStatus platform, NodeHistory nodeHistory, int outOfSyncCount) {
    if (nodeHistory.pendingRestart().isPresent() && node.isBroker()) {
      if (outOfSyncCount < 0) {
        return new NodeState.CatchingUp(
            false, NodeState.CatchingUp.UNKNOWN_COUNT, Optional.empty());
      }
      int newlyOutOfSync = outOfSyncCount - nodeHistory.pendingRestart().get().outOfSyncCount();
      if (newlyOutOfSync > 0) {
        return new NodeState.CatchingUp(false, newlyOutOfSync, Optional.empty());
      }
    }
    Instant since =
        nodeHistory.pendingRestart().isPresent()
                && !nodeHistory.isReplacing(Optional.of(platform.since()))
            ? nodeHistory.healthySince().orElse(now)
            : platform.localSince();
    return hasElapsed(since, timeouts.minReadyTime())
        ? new NodeState.Ready()
        : new NodeState.CatchingUp(false, 0, Optional.of(since));
  }

  private int outOfSyncCount(NodeStatus node) {
    return switch (partitions) {
      case Known<PartitionTable>(PartitionTable table, _) -> table.outOfSyncCount(node.id());
      case Missing<PartitionTable> _ -> NodeState.CatchingUp.UNKNOWN_COUNT;
    };
  }

  private boolean hasElapsed(Instant since, Duration duration) {
    return Duration.between(since, now).compareTo(duration) >= 0;
  }

  private RequiredAction requiredAction(NodeStatus node, NodeHistory nodeHistory, NodeState state) {
    List<RestartReason> reasons = new ArrayList<>();
    List<String> unknownReasons = new ArrayList<>();
    switch (node.platform()) {
      case Known<PlatformStatus>(PlatformStatus platform, _) -> {
        addPlatformReasons(node.id(), platform, nodeHistory, reasons);
        if (hasClockSkew(platform) && !platform.restartRequests().isEmpty()) {
          // The node may already have restarted since the request.
          unknownReasons.add(clockSkewMessage(platform));
        }
      }
      case Missing<PlatformStatus>(String detail) ->
          unknownReasons.add("cannot read the process status: " + detail);
    }
    List<ConfigOperation> operations = List.of();
    switch (node.configDiff()) {
      case Known<ConfigDiff>(ConfigDiff diff, _) -> {
        operations = diff.operations();
        if (!diff.restartKeys().isEmpty()) {
          reasons.add(new RestartReason.StaticConfigChanged(diff.restartKeys()));
        }
      }
      case Missing<ConfigDiff>(String detail) ->
          unknownReasons.add("cannot compare the configuration: " + detail);
    }
    if (!operations.isEmpty()
        && nodeHistory.reconfiguredAt().isPresent()
        && nodeHistory.reconfigurations() >= policy.maxReconfigurations()) {
      reasons.add(
          new RestartReason.ReconfigurationFailed(
              operations.stream().map(ConfigOperation::key).distinct().toList()));
    }
    if (state instanceof NodeState.NotReady(String detail, _)) {
      reasons.add(new RestartReason.NotServing(detail));
    }
    if (reasons.isEmpty() && history.maintenance().awaitsBatch(node.id())) {
      Instant since = history.maintenance().forNode(node.id()).orElseThrow().since();
      reasons.add(
          new RestartReason.Requested(
              PlatformStatus.RestartTrigger.BY_HAND, "unfinished maintenance", since));
    }
    if (!reasons.isEmpty()) {
      return new RequiredAction.Restart(reasons);
    }
    if (!operations.isEmpty()) {
      return new RequiredAction.Reconfigure(operations);
    }
    return unknownReasons.isEmpty()
        ? new RequiredAction.None()
        : new RequiredAction.Undetermined(String.join("; ", unknownReasons));
  }

  private void addPlatformReasons(
      int nodeId, PlatformStatus platform, NodeHistory nodeHistory, List<RestartReason> reasons) {
    if (!platform.runningRevision().equals(platform.desiredRevision())) {
      reasons.add(
          new RestartReason.RevisionChanged(
              platform.runningRevision(), platform.desiredRevision()));
    }
    for (PlatformStatus.RestartRequest request : platform.restartRequests()) {
      var reason =
          new RestartReason.Requested(request.trigger(), request.detail(), request.requestedAt());
      boolean fulfilled =
          platform.isRunning()
              && history
                  .maintenance()
                  .fulfillsRequest(
                      nodeId,
                      platform.localSince().isAfter(request.requestedAt())
                          || nodeHistory.wasRestartedFor(reason, platform));
      if (!fulfilled) {
        reasons.add(reason);
      }
    }
  }

  private RestartStatus restartStatus(
      int nodeId,
      PendingRestart pendingRestart,
      NodeHistory nodeHistory,
      NodeState state,
      Optional<Instant> processStartedAt) {
    boolean sameProcess =
        processStartedAt.isPresent() && processStartedAt.equals(pendingRestart.processStartedAt());
    boolean sameState = state instanceof NodeState.Ready || state instanceof NodeState.NotRunning;
    if (sameProcess && sameState) {
      Instant lastStepAt =
          history
              .maintenance()
              .forNode(nodeId)
              .filter(node -> !node.isComplete())
              .map(NodeMaintenance::since)
              .orElse(pendingRestart.startedAt());
      return hasElapsed(lastStepAt, timeouts.actionStartTimeout())
          ? RestartStatus.NOT_STARTED
          : RestartStatus.IN_PROGRESS;
    }
    if (!sameProcess && state instanceof NodeState.Ready) {
      return RestartStatus.COMPLETED;
    }
    Instant lastProgressAt =
        RestartProgress.after(nodeHistory.progress(), state, now)
            .map(RestartProgress::reachedAt)
            .orElse(pendingRestart.startedAt());
    return hasElapsed(lastProgressAt, timeouts.restartProgressTimeout())
        ? RestartStatus.TIMED_OUT
        : RestartStatus.IN_PROGRESS;
  }
}
