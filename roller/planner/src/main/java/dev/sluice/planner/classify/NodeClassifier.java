package dev.sluice.planner.classify;

import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.NodeStateMachine;
import dev.sluice.planner.change.Progress;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.change.Steps;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.OriginalConfig;
import dev.sluice.planner.journal.NodeHistory;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.RecoveryEvidence;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.LogRecoveryStatus;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.Observed.Missing;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.ProcessState;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.policy.RollTimeouts;
import dev.sluice.planner.verify.ChangeVerifier;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Determines the state and required action of each node. The direction of the roll decides the
 * target: the desired state, or the state from before the roll.
 */
public final class NodeClassifier {

  /** With a larger skew, timestamps cannot be used to order events. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofSeconds(10);

  private final Instant now;
  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final RollTimeouts timeouts;

  /** Creates a classifier for a snapshot from which stale observations have been removed. */
  public NodeClassifier(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    this.now = snapshot.now();

    this.snapshot = snapshot;
    this.history = history;
    this.policy = policy;
    this.timeouts = policy.timeouts();
  }

  public List<NodeAssessment> assess() {
    return snapshot.nodes().values().stream().map(this::assess).toList();
  }

  private NodeAssessment assess(NodeStatus node) {
    boolean selected = !policy.skippedNodes().contains(node.id());
    NodeHistory nodeHistory = history.forNode(node.id());
    boolean forward = history.direction().isForward();
    Observed<ConfigDiff> configDiff = forward ? node.configDiff() : diffFromOriginals(node);
    ChangeVerifier.Verdict verdict =
        ChangeVerifier.verify(
            snapshot,
            history,
            policy,
            node,
            classify(node, nodeHistory),
            configDiff.toOptional().map(ConfigDiff::operations));
    NodeChange change =
        verdict
            .event()
            .map(event -> NodeStateMachine.next(nodeHistory.change(), event))
            .orElse(nodeHistory.change());
    boolean needsRepair = change instanceof NodeChange.AwaitingRepair;
    return new NodeAssessment(
        node.id(),
        node.roles(),
        selected,
        verdict.state(),
        forward
            ? requiredAction(node, verdict.state(), needsRepair)
            : rollbackAction(node, verdict.state(), configDiff, needsRepair),
        configDiff.toOptional().map(diff -> selected ? diff : diff.skipped()),
        node.platform().toOptional().map(PlatformStatus::since),
        snapshot.partitions().toOptional().map(table -> table.outOfSyncCount(node.id())).orElse(0),
        node.isFenced(),
        change,
        node.server(),
        node.checks(),
        verdict.failedCheck());
  }

  /** During a rollback, a node's desired dynamic configs are those that it had before the roll. */
  private Observed<ConfigDiff> diffFromOriginals(NodeStatus node) {
    List<OriginalConfig> originals = history.forNode(node.id()).originalConfigs();
    return !originals.isEmpty()
            && node.configDiff().toOptional().filter(diff -> !diff.compared()).isPresent()
        ? Observed.missing("configuration.file is no longer set")
        : node.configDiff().map(diff -> diff.restoring(originals));
  }

  /** A rollback restarts only failed nodes, and restores the dynamic configs of all nodes. */
  private RequiredAction rollbackAction(
      NodeStatus node, NodeState state, Observed<ConfigDiff> configDiff, boolean needsRepair) {
    NodeHistory nodeHistory = history.forNode(node.id());
    RequiredAction restore =
        switch (configDiff) {
          case Known<ConfigDiff>(ConfigDiff diff, _) when !diff.operations().isEmpty() ->
              new RequiredAction.Reconfigure(diff.operations());
          case Missing<ConfigDiff>(String reason) when !nodeHistory.originalConfigs().isEmpty() ->
              new RequiredAction.Undetermined("cannot compare the configuration: " + reason);
          default -> new RequiredAction.None();
        };
    // A dynamic config would outlive the restart, so it goes first if the node can take an update.
    boolean restoresFirst =
        state.isServing()
            && (nodeHistory.hasPendingUpdate()
                ? !(restore instanceof RequiredAction.None)
                : restore instanceof RequiredAction.Reconfigure
                    && nodeHistory.attempts().updates() < RollPolicy.MAX_ATTEMPTS);
    boolean restarts = needsRepair && history.direction().rollsBack(node.id());
    return restarts && !restoresFirst
        ? new RequiredAction.Restart(List.of(new RestartReason.Rollback()))
        : restore;
  }

  private NodeState classify(NodeStatus node, NodeHistory nodeHistory) {
    return switch (node.platform()) {
      case Known<PlatformStatus>(PlatformStatus platform, _)
          when !platform.isRunning() && nodeHistory.change().expectsDowntime() ->
          new NodeState.NotRunning("stopped by this roll", platform.since());
      case Known<PlatformStatus>(PlatformStatus platform, _)
          when platform.isStopped() && isRepairable(node) ->
          new NodeState.NotRunning(platform.describeReason(), platform.since());
      case Missing<PlatformStatus>(String reason) -> new NodeState.Unknown(reason);
      case Known<PlatformStatus>(PlatformStatus platform, _) when hasClockSkew(platform) ->
          new NodeState.Unknown(clockSkewMessage(platform));
      case Known<PlatformStatus>(PlatformStatus platform, _) when isShuttingDown(node, platform) ->
          new NodeState.Stopping(false, platform.localSince());
      case Known<PlatformStatus>(PlatformStatus platform, _) when platform.isRunning() ->
          classifyRunning(node, platform, nodeHistory);
      case Known<PlatformStatus>(PlatformStatus platform, _) -> classifyNotRunning(node, platform);
    };
  }

  private boolean isShuttingDown(NodeStatus node, PlatformStatus platform) {
    boolean stoppedByRoll =
        history
            .forNode(node.id())
            .pendingRestart()
            .filter(restart -> restart.wasActive() && !restart.hasReplacedProcess(platform))
            .isPresent();
    return platform.processState() == ProcessState.STOPPING
        || (platform.isRunning() && stoppedByRoll && (node.isFenced() || !node.responds()));
  }

  /** Nothing else is about to start such a node, so the startup timeout need not pass first. */
  private boolean isRepairable(NodeStatus node) {
    return history.forNode(node.id()).change() instanceof NodeChange.AwaitingRepair
        || history.pendingChange(node).filter(Change::allowsRepair).isPresent();
  }

  /** A start that has already been superseded is not worth the whole timeout. */
  private Duration startupTimeout(NodeStatus node) {
    return history.pendingChange(node).filter(Change::isSuperseded).isPresent()
        ? Collections.min(List.of(timeouts.startupTimeout(), ChangeVerifier.REPAIR_DELAY))
        : timeouts.startupTimeout();
  }

  private boolean hasClockSkew(PlatformStatus platform) {
    return platform.localSince().isAfter(now.plus(MAX_CLOCK_SKEW));
  }

  private static String clockSkewMessage(PlatformStatus platform) {
    return "clock skew detected: the process start time "
        + platform.localSince()
        + " is in the future";
  }

  private NodeState classifyNotRunning(NodeStatus node, PlatformStatus platform) {
    if (platform.localSince().equals(PlatformStatus.UNKNOWN_SINCE)) {
      return new NodeState.NotRunning(platform.describeReason(), platform.localSince());
    }
    return switch (platform.processState()) {
      case CANNOT_START ->
          new NodeState.NotRunning(platform.describeReason(), platform.localSince());
      case ABSENT, PENDING ->
          hasElapsed(platform.localSince(), startupTimeout(node))
              ? new NodeState.NotRunning(
                  "did not start within "
                      + PlannerMessageFormat.duration(startupTimeout(node))
                      + ": "
                      + platform.describeReason(),
                  platform.localSince())
              : platform.isStopped()
                  ? new NodeState.Stopping(true, platform.localSince())
                  : new NodeState.Starting(platform.localSince(), platform.reason(), "");
      case RUNNING, STOPPING -> throw new IllegalStateException("The process is running");
    };
  }

  private NodeState classifyRunning(
      NodeStatus node, PlatformStatus platform, NodeHistory nodeHistory) {
    Optional<RecoveryEvidence> recovery = findRecovery(node, platform);
    if (recovery.isPresent()) {
      return classifyRecovering(recovery.get(), nodeHistory);
    }
    if (!platform.ready()) {
      return classifyNotServing(node, platform, "readiness check failed");
    }
    return switch (node.responsive()) {
      case Missing<Boolean>(String reason) ->
          new NodeState.Unknown(
              (node.isFenced() ? "it may be stopped or in log recovery; " : "")
                  + "cannot confirm that it responds to requests: "
                  + reason);
      case Known<Boolean>(Boolean responsive, _) when !responsive ->
          classifyNotServing(node, platform, "no response to Kafka requests");
      case Known<Boolean> _ -> classifyServing(node, platform);
    };
  }

  /** Kafka's metrics take precedence over its threads, because they count the remaining work. */
  private static Optional<RecoveryEvidence> findRecovery(NodeStatus node, PlatformStatus platform) {
    if (node.recovery() instanceof Known<LogRecoveryStatus>(LogRecoveryStatus status, _)) {
      if (!status.recovering()) {
        return Optional.empty();
      }
      return Optional.of(
          new RecoveryEvidence.Metrics(status.remainingLogs(), status.remainingSegments()));
    }
    // Kafka unfences a broker only after log recovery, whatever threads remain.
    if (node.servesRequests()) {
      return Optional.empty();
    }
    return platform.recoveryCpuTime().map(RecoveryEvidence.Threads::new);
  }

  private NodeState classifyRecovering(RecoveryEvidence evidence, NodeHistory nodeHistory) {
    Progress progress = nodeHistory.progress().after(evidence.milestone(), 0, now);
    Duration stalledFor = Duration.between(progress.progressAt(), now);
    return new NodeState.Recovering(
        evidence,
        stalledFor.compareTo(timeouts.restartProgressTimeout()) >= 0
            ? Optional.of(stalledFor)
            : Optional.empty());
  }

  /**
   * A node is not ready only if the probe rules out log recovery. If the probe fails, the state is
   * unknown.
   */
  private NodeState classifyNotServing(NodeStatus node, PlatformStatus platform, String reason) {
    if (!hasElapsed(platform.localSince(), startupTimeout(node))) {
      return new NodeState.Starting(
          platform.localSince(),
          platform.reason(),
          node.recovery() instanceof Missing<LogRecoveryStatus>(String failure) ? failure : "");
    }
    return switch (node.recovery()) {
      case Known<LogRecoveryStatus> _ -> new NodeState.NotReady(reason, platform.localSince());
      // Kafka unfences a broker only after log recovery.
      case Missing<LogRecoveryStatus> _ when isRepairable(node) && node.servesRequests() ->
          new NodeState.NotReady(reason, platform.localSince());
      case Missing<LogRecoveryStatus>(String probeFailure) ->
          new NodeState.Unknown(reason + ", and log recovery cannot be ruled out: " + probeFailure);
    };
  }

  private NodeState classifyServing(NodeStatus node, PlatformStatus platform) {
    if (node.isBroker()) {
      switch (node.fenced()) {
        case Missing<Boolean>(String reason) -> {
          return new NodeState.Unknown("cannot determine whether it is fenced: " + reason);
        }
        case Known<Boolean>(Boolean fenced, _) when fenced -> {
          return new NodeState.CatchingUp(
              Check.REGISTRATION,
              platform.reason().isBlank() ? "still fenced" : "still fenced: " + platform.reason(),
              0);
        }
        case Known<Boolean> _ -> {}
      }
    }
    return hasElapsed(platform.localSince(), timeouts.minReadyTime())
        ? new NodeState.Ready()
        : new NodeState.CatchingUp(Check.READY_TIME, "healthy, but not yet for minReadyTime", 0);
  }

  private boolean hasElapsed(Instant since, Duration duration) {
    return Duration.between(since, now).compareTo(duration) >= 0;
  }

  private RequiredAction requiredAction(NodeStatus node, NodeState state, boolean needsRepair) {
    NodeHistory nodeHistory = history.forNode(node.id());
    List<RestartReason> reasons = new ArrayList<>();
    List<String> unknownReasons = new ArrayList<>();
    switch (node.platform()) {
      case Known<PlatformStatus>(PlatformStatus platform, _) -> {
        addPlatformReasons(platform, nodeHistory, reasons);
        if (hasClockSkew(platform) && !platform.restartRequests().isEmpty()) {
          // The node may already have restarted since the request.
          unknownReasons.add(clockSkewMessage(platform));
        }
      }
      case Missing<PlatformStatus>(String detail) -> unknownReasons.add(detail);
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
        && nodeHistory.attempts().updatedAt().isPresent()
        && nodeHistory.attempts().updates() >= RollPolicy.MAX_ATTEMPTS) {
      reasons.add(
          new RestartReason.ReconfigurationFailed(
              operations.stream().map(ConfigOperation::key).distinct().toList()));
    }
    if (state instanceof NodeState.NotReady(String detail, _)) {
      reasons.add(new RestartReason.NotServing(detail));
    }
    if (needsRepair) {
      reasons.add(new RestartReason.Repair());
    }
    if (reasons.isEmpty() && nodeHistory.change() instanceof NodeChange.Preparing(Steps steps, _)) {
      Instant since = steps.since();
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
      PlatformStatus platform, NodeHistory nodeHistory, List<RestartReason> reasons) {
    if (!platform.runningRevision().equals(platform.desiredRevision())) {
      reasons.add(
          new RestartReason.RevisionChanged(
              platform.runningRevision(), platform.desiredRevision()));
    }
    for (PlatformStatus.RestartRequest request : platform.restartRequests()) {
      var reason =
          new RestartReason.Requested(request.trigger(), request.detail(), request.requestedAt());
      if (!platform.isRunning() || !isFulfilled(reason, platform, nodeHistory)) {
        reasons.add(reason);
      }
    }
  }

  /** A restart outside the roll may have had another purpose, and did not run the roll's hooks. */
  private static boolean isFulfilled(
      RestartReason.Requested request, PlatformStatus platform, NodeHistory nodeHistory) {
    Optional<Restart> restart = nodeHistory.latestRestart(platform);
    return restart.filter(done -> done.reasons().contains(request)).isPresent()
        || (request.trigger() == PlatformStatus.RestartTrigger.ROLL
            ? restart.filter(done -> !done.startedAt().isBefore(request.requestedAt())).isPresent()
            : platform.localSince().isAfter(request.requestedAt()));
  }
}
