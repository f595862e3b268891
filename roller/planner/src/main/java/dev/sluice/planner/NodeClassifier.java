package dev.sluice.planner;

import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.OriginalConfig;
import dev.sluice.planner.history.NodeHistory;
import dev.sluice.planner.history.NodeMaintenance;
import dev.sluice.planner.history.RestartProgress;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.MaintenanceStep;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeAssessment.RestartStatus;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.policy.RollTimeouts;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.LogRecoveryStatus;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Determines the state and required action of each node. */
final class NodeClassifier {

  /** With a larger skew, timestamps cannot be used to order events. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofSeconds(10);

  /** How long a node that halted an earlier run may make no progress before it is repaired. */
  private static final Duration REPAIR_DELAY = Duration.ofSeconds(30);

  private final Instant now;
  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final RollTimeouts timeouts;
  private final ClientVerifier clients;

  /** Creates a classifier for a snapshot from which stale observations have been removed. */
  NodeClassifier(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
    this.now = snapshot.now();

    this.snapshot = snapshot;
    this.history = history;
    this.policy = policy;
    this.timeouts = policy.timeouts();
    this.clients = new ClientVerifier(snapshot, history, policy);
  }

  List<NodeAssessment> assess() {
    Map<Integer, NodeState> states = new TreeMap<>();
    snapshot.nodes().forEach((id, node) -> states.put(id, classify(node, history.forNode(id))));
    Set<Integer> activeIds =
        states.entrySet().stream()
            .filter(
                entry -> entry.getValue().isServing() && !isFenced(snapshot.node(entry.getKey())))
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    var verifier = new RestartVerifier(snapshot, history, policy, activeIds);
    List<NodeAssessment> nodes = new ArrayList<>();
    states.forEach(
        (id, state) -> {
          NodeStatus node = snapshot.node(id);
          boolean updated =
              state instanceof NodeState.Ready && history.forNode(id).hasPendingUpdate();
          nodes.add(
              assess(
                  node,
                  node.platform()
                      .toOptional()
                      .filter(process -> activeIds.contains(id) && isReplaced(node, process))
                      .map(process -> verifier.verify(node, process))
                      .orElseGet(
                          () ->
                              updated
                                  ? clients.verifyUpdate(node, hasOperations(configDiff(node)))
                                  : state)));
        });
    return nodes;
  }

  private boolean isReplaced(NodeStatus node, PlatformStatus process) {
    return history
        .forNode(node.id())
        .pendingRestart()
        .filter(restart -> restart.hasReplacedProcess(process))
        .isPresent();
  }

  private static boolean hasOperations(Observed<ConfigDiff> configDiff) {
    return configDiff instanceof Known<ConfigDiff>(ConfigDiff diff, _)
        && !diff.operations().isEmpty();
  }

  private static boolean isFenced(NodeStatus node) {
    return node.isBroker() && node.fenced().toOptional().orElse(false);
  }

  private NodeAssessment assess(NodeStatus node, NodeState observed) {
    boolean selected = !policy.skippedNodes().contains(node.id());
    Optional<String> failedCheck = findFailedCheck(node, observed);
    boolean failed = failedCheck.isPresent() && clients.hasFailedFor(node.id(), 1);
    NodeState state =
        failed && !(observed instanceof NodeState.NotRunning)
            ? new NodeState.Faulty(failedCheck.get())
            : observed;
    Observed<ConfigDiff> configDiff = configDiff(node);
    RestartStatus restartStatus =
        restartStatus(node, state, configDiff, failed || state instanceof NodeState.Faulty);
    return new NodeAssessment(
        node.id(),
        node.roles(),
        selected,
        state,
        history.maintenance().isRollingBack()
            ? rollbackAction(node, state, configDiff, restartStatus)
            : requiredAction(node, state, restartStatus),
        configDiff.toOptional().map(diff -> selected ? diff : diff.skipped()),
        node.platform().toOptional().map(PlatformStatus::since),
        snapshot.partitions().toOptional().map(table -> table.outOfSyncCount(node.id())).orElse(0),
        isFenced(node),
        restartStatus,
        node.server(),
        node.checks(),
        failedCheck);
  }

  private Optional<String> findFailedCheck(NodeStatus node, NodeState state) {
    if (state instanceof NodeState.CatchingUp(var phase, _, _)) {
      return clients.findFailure(node, phase);
    }
    if (!(node.platform() instanceof Known<PlatformStatus>(PlatformStatus process, _))) {
      return Optional.empty();
    }
    if (process.processState() == ProcessState.CANNOT_START) {
      // Kubernetes has no steps, and its crash loops and pending pods can resolve themselves.
      return history
          .maintenance()
          .forNode(node.id())
          .filter(step -> !step.isComplete() && step.step() == MaintenanceStep.AWAIT_READY)
          .map(_ -> "it has exited: " + reasonOrDefault(process.reason()));
    }
    // Kafka unfences a broker only after log recovery, so this one has nothing left to wait for.
    boolean unreachable =
        (isReplaced(node, process) || history.forNode(node.id()).hasPendingUpdate())
            && process.processState() == ProcessState.RUNNING
            && node.isBroker()
            && !node.fenced().toOptional().orElse(true)
            && !node.responds()
            && !(state instanceof NodeState.Recovering);
    return Optional.of(
            "it is unfenced, but does not serve Sluice on its advertised address"
                + (node.responsive() instanceof Missing<Boolean>(String reason)
                    ? " (" + reason + ")"
                    : ""))
        .filter(_ -> unreachable);
  }

  /** During a rollback, a node's desired dynamic configs are those that it had before the roll. */
  private Observed<ConfigDiff> configDiff(NodeStatus node) {
    if (!history.maintenance().isRollingBack()) {
      return node.configDiff();
    }
    List<OriginalConfig> originals = history.forNode(node.id()).originalConfigs();
    return !originals.isEmpty()
            && node.configDiff().toOptional().filter(diff -> !diff.compared()).isPresent()
        ? Observed.missing("configuration.file is no longer set")
        : node.configDiff().map(diff -> diff.restoring(originals));
  }

  /** A rollback restarts only failed nodes, and restores the dynamic configs of all nodes. */
  private RequiredAction rollbackAction(
      NodeStatus node,
      NodeState state,
      Observed<ConfigDiff> configDiff,
      RestartStatus restartStatus) {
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
                    && nodeHistory.reconfigurations() < RollPolicy.MAX_ATTEMPTS);
    boolean restarts =
        restartStatus == RestartStatus.NEEDS_REPAIR
            && history.maintenance().rollbackCauses().containsKey(node.id());
    return restarts && !restoresFirst
        ? new RequiredAction.Restart(List.of(new RestartReason.Rollback()))
        : restore;
  }

  private NodeState classify(NodeStatus node, NodeHistory nodeHistory) {
    return switch (node.platform()) {
      case Known<PlatformStatus>(PlatformStatus platform, _)
          when !platform.isRunning() && expectsDowntime(node) ->
          new NodeState.NotRunning("stopped by this roll", platform.since());
      case Known<PlatformStatus>(PlatformStatus platform, _)
          when platform.isStopped() && history.maintenance().awaitsRollback(node.id()) ->
          new NodeState.NotRunning(reasonOrDefault(platform.reason()), platform.since());
      case Missing<PlatformStatus>(String reason) ->
          new NodeState.Unknown("cannot read the process status: " + reason);
      case Known<PlatformStatus>(PlatformStatus platform, _) when hasClockSkew(platform) ->
          new NodeState.Unknown(clockSkewMessage(platform));
      case Known<PlatformStatus>(PlatformStatus platform, _) when isShuttingDown(node, platform) ->
          new NodeState.Stopping(false, platform.localSince());
      case Known<PlatformStatus>(PlatformStatus platform, _) when platform.isRunning() ->
          classifyRunning(node, platform, nodeHistory);
      case Known<PlatformStatus>(PlatformStatus platform, _) -> classifyNotRunning(platform);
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
        || (platform.isRunning() && stoppedByRoll && (isFenced(node) || !node.responds()));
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
              : platform.isStopped()
                  ? new NodeState.Stopping(true, platform.localSince())
                  : new NodeState.Starting(platform.localSince());
      case RUNNING, STOPPING -> throw new IllegalStateException("The process is running");
    };
  }

  private static String reasonOrDefault(String reason) {
    return reason.isBlank() ? "no reason reported" : reason;
  }

  private NodeState classifyRunning(
      NodeStatus node, PlatformStatus platform, NodeHistory nodeHistory) {
    if (node.recovery() instanceof Known<LogRecoveryStatus>(LogRecoveryStatus recovery, _)
        && recovery.recovering()) {
      return classifyRecovering(recovery, nodeHistory);
    }
    if (!platform.ready()) {
      return classifyNotServing(node, platform, "readiness check failed");
    }
    return switch (node.responsive()) {
      case Missing<Boolean>(String reason) ->
          new NodeState.Unknown(
              (isFenced(node) ? "it may be stopped or in log recovery; " : "")
                  + "cannot confirm that it responds to requests: "
                  + reason);
      case Known<Boolean>(Boolean responsive, _) when !responsive ->
          classifyNotServing(node, platform, "no response to Kafka requests");
      case Known<Boolean> _ -> classifyServing(node, platform);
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
    return stalledFor.compareTo(timeouts.restartProgressTimeout()) < 0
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
      return new NodeState.Starting(
          platform.localSince(),
          node.recovery() instanceof Missing<LogRecoveryStatus>(String failure) ? failure : "");
    }
    return switch (node.recovery()) {
      case Known<LogRecoveryStatus> _ -> new NodeState.NotReady(reason, platform.localSince());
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
          return new NodeState.CatchingUp(NodeState.CatchingUp.Phase.FENCED, 0);
        }
        case Known<Boolean> _ -> {}
      }
    }
    return hasElapsed(platform.localSince(), timeouts.minReadyTime())
        ? new NodeState.Ready()
        : NodeState.CatchingUp.healthySince(platform.localSince());
  }

  private boolean hasElapsed(Instant since, Duration duration) {
    return Duration.between(since, now).compareTo(duration) >= 0;
  }

  private RequiredAction requiredAction(
      NodeStatus node, NodeState state, RestartStatus restartStatus) {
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
        && nodeHistory.reconfigurations() >= RollPolicy.MAX_ATTEMPTS) {
      reasons.add(
          new RestartReason.ReconfigurationFailed(
              operations.stream().map(ConfigOperation::key).distinct().toList()));
    }
    if (state instanceof NodeState.NotReady(String detail, _)) {
      reasons.add(new RestartReason.NotServing(detail));
    }
    if (restartStatus == RestartStatus.NEEDS_REPAIR) {
      reasons.add(new RestartReason.Repair());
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
    Optional<NodeHistory.Restart> restart = nodeHistory.latestRestart(platform);
    return restart.filter(done -> done.reasons().contains(request)).isPresent()
        || (request.trigger() == PlatformStatus.RestartTrigger.ROLL
            ? restart.filter(done -> !done.startedAt().isBefore(request.requestedAt())).isPresent()
            : platform.localSince().isAfter(request.requestedAt()));
  }

  /** An incomplete update is left to be retried. After a halt, that may also correct a bad one. */
  private RestartStatus updateStatus(
      NodeStatus node, NodeState state, Observed<ConfigDiff> configDiff, boolean faulty) {
    NodeHistory nodeHistory = history.forNode(node.id());
    if (hasOperations(configDiff)) {
      boolean correctable = nodeHistory.hasFailed() && !policy.skippedNodes().contains(node.id());
      return faulty && !correctable ? RestartStatus.FAILED : RestartStatus.NONE;
    }
    if (state instanceof NodeState.Ready) {
      return RestartStatus.COMPLETED;
    }
    // A restart would load the change that a rollback has not undone on this node.
    return unreadyStatus(
        state,
        RestartProgress.after(nodeHistory.progress(), state, now),
        faulty,
        nodeHistory.hasFailed() && !history.maintenance().isRollingBack());
  }

  private RestartStatus restartStatus(
      NodeStatus node, NodeState state, Observed<ConfigDiff> configDiff, boolean faulty) {
    NodeHistory nodeHistory = history.forNode(node.id());
    if (history.maintenance().awaitsRollback(node.id())) {
      return RestartStatus.NEEDS_REPAIR;
    }
    if (nodeHistory.hasPendingUpdate()) {
      return updateStatus(node, state, configDiff, faulty);
    }
    if (nodeHistory.pendingRestart().isEmpty()) {
      return RestartStatus.NONE;
    }
    if (expectsDowntime(node)) {
      return RestartStatus.IN_PROGRESS;
    }
    NodeHistory.Restart restart = nodeHistory.pendingRestart().get();
    Optional<PlatformStatus> process = node.platform().toOptional();
    boolean replaced = process.filter(restart::hasReplacedProcess).isPresent();
    boolean unchanged =
        state instanceof NodeState.NotRunning
            ? nodeHistory.isReplacing(process.map(PlatformStatus::since))
            : state instanceof NodeState.Ready && !replaced;
    if (unchanged) {
      Instant lastStepAt =
          history
              .maintenance()
              .forNode(node.id())
              .filter(step -> !step.isComplete())
              .map(NodeMaintenance::since)
              .orElse(restart.startedAt());
      if (!hasElapsed(lastStepAt, timeouts.actionStartTimeout())) {
        return RestartStatus.IN_PROGRESS;
      }
      // Forgetting a repair that never began would let the broken node pass for a healthy one.
      return restart.isRepair() ? RestartStatus.NEEDS_REPAIR : RestartStatus.NOT_STARTED;
    }
    if (replaced && state instanceof NodeState.Ready) {
      return RestartStatus.COMPLETED;
    }
    if (replaced
        && state instanceof NodeState.CatchingUp catchingUp
        && catchingUp.healthySince().isPresent()) {
      return RestartStatus.IN_PROGRESS;
    }
    return unreadyStatus(
        state,
        replaced
            ? RestartProgress.after(nodeHistory.progress(), state, now)
            : nodeHistory.progress(),
        faulty,
        nodeHistory.hasFailed());
  }

  /**
   * Returns the status of a changed node that is not ready.
   *
   * @param repairable whether a halt has reported the failure, so that a restart may follow
   */
  private RestartStatus unreadyStatus(
      NodeState state, Optional<RestartProgress> progress, boolean faulty, boolean repairable) {
    Instant lastProgressAt = progress.map(RestartProgress::reachedAt).orElse(now);
    if (repairable) {
      boolean broken =
          state instanceof NodeState.Faulty
              || state instanceof NodeState.NotRunning
              || state instanceof NodeState.NotReady;
      return broken || hasElapsed(lastProgressAt, REPAIR_DELAY)
          ? RestartStatus.NEEDS_REPAIR
          : RestartStatus.IN_PROGRESS;
    }
    return faulty || hasElapsed(lastProgressAt, timeouts.restartProgressTimeout())
        ? RestartStatus.FAILED
        : RestartStatus.IN_PROGRESS;
  }
}
