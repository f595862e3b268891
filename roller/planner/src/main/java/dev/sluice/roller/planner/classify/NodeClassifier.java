// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.classify;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeStateMachine;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.OriginalConfig;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RecoveryEvidence;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Hosts;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.verify.ChangeVerifier;
import dev.sluice.roller.planner.verify.FollowerTracker;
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
final class NodeClassifier {

  /** With a larger skew, timestamps cannot be used to order events. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofSeconds(10);

  private final Instant now;
  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final RollTimeouts timeouts;
  private final FollowerTracker followers;
  private final Hosts hosts;

  /** Creates a classifier for a snapshot from which stale observations have been removed. */
  NodeClassifier(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy, Hosts hosts) {
    this.now = snapshot.now();

    this.snapshot = snapshot;
    this.history = history;
    this.policy = policy;
    this.timeouts = policy.timeouts();
    this.followers = new FollowerTracker(snapshot, history, timeouts.checkTimeout());
    this.hosts = hosts;
  }

  List<NodeAssessment> assess() {
    return snapshot.nodes().values().stream().map(this::assess).toList();
  }

  private NodeAssessment assess(NodeStatus node) {
    boolean forward = history.direction().isForward();
    Observed<ConfigDiff> configDiff = forward ? node.configDiff() : diffFromOriginals(node);
    Optional<List<ConfigOperation>> updates = configDiff.toOptional().map(ConfigDiff::operations);

    // If the roll has restarted or updated the node, run the node's checks. A serving node counts
    // as ready only when it passes them.

    var verdict =
        ChangeVerifier.verify(
            snapshot, history, policy, node, classify(node), updates, followers, hosts);
    NodeState state = verdict.state();
    NodeChange change = history.forNode(node.id()).change();
    if (verdict.event().isPresent()) {
      change = NodeStateMachine.next(change, verdict.event().get());
    }

    boolean needsRepair = change instanceof NodeChange.AwaitingRepair;
    RequiredAction action =
        forward
            ? requiredAction(node, state, needsRepair)
            : rollbackAction(node, state, configDiff, needsRepair);
    boolean selected = !policy.skippedNodes().contains(node.id());
    if (!selected) {
      configDiff = configDiff.map(ConfigDiff::withChangesMarkedSkipped);
    }

    return new NodeAssessment(
        node.id(),
        node.roles(),
        selected,
        state,
        action,
        configDiff.toOptional(),
        node.platform().toOptional(),
        snapshot.knownPartitions().outOfSyncCount(node.id()),
        node.isFenced(),
        node.servesRequests() && !(state instanceof NodeState.NotRunning),
        change,
        node.server(),
        node.checks(),
        verdict.failedCheck(),
        followers.statusOf(node),
        verdict.sharedCause());
  }

  /** Returns the updates that give a node the dynamic configs that it had before the roll. */
  private Observed<ConfigDiff> diffFromOriginals(NodeStatus node) {
    List<OriginalConfig> originals = history.forNode(node.id()).originalConfigs();
    // Dynamic configs are read only if configuration.file is set. Without it, a rollback cannot
    // tell which values it still has to restore.
    boolean notCompared =
        node.configDiff() instanceof Known<ConfigDiff>(var diff, _) && !diff.compared();
    if (notCompared && !originals.isEmpty()) {
      return Observed.missing("configuration.file is no longer set");
    }
    return node.configDiff().map(current -> current.restoring(originals));
  }

  /** A rollback restarts only failed nodes, and restores the dynamic configs of all nodes. */
  private RequiredAction rollbackAction(
      NodeStatus node, NodeState state, Observed<ConfigDiff> configDiff, boolean needsRepair) {
    NodeHistory nodeHistory = history.forNode(node.id());
    RequiredAction restore = actionToRestoreConfigs(nodeHistory, configDiff);
    boolean needsRestart = needsRepair && history.direction().rollsBack(node.id());
    if (!needsRestart) {
      return restore;
    }
    // A bad dynamic config would outlive the restart, so restore it while the node still serves.
    if (state.isServing() && restoresBeforeRestart(nodeHistory, restore)) {
      return restore;
    }
    return new RequiredAction.Restart(List.of(new RestartReason.Rollback()));
  }

  private static RequiredAction actionToRestoreConfigs(
      NodeHistory nodeHistory, Observed<ConfigDiff> configDiff) {
    if (configDiff instanceof Known<ConfigDiff>(var diff, _) && !diff.operations().isEmpty()) {
      return new RequiredAction.Reconfigure(diff.operations());
    }
    boolean rollChangedConfigs = !nodeHistory.originalConfigs().isEmpty();
    if (rollChangedConfigs && configDiff instanceof Missing<ConfigDiff>(String reason)) {
      return new RequiredAction.Undetermined("cannot compare the configuration: " + reason);
    }
    return new RequiredAction.None();
  }

  /**
   * Returns whether a rollback's restart waits for the node's dynamic configs to be restored. If an
   * update broke the node, it always waits. Otherwise it waits only while an update can be tried.
   */
  private static boolean restoresBeforeRestart(NodeHistory nodeHistory, RequiredAction restore) {
    if (nodeHistory.hasPendingUpdate()) {
      return !(restore instanceof RequiredAction.None);
    }
    boolean hasAttemptsLeft = nodeHistory.attempts().updates() < RollPolicy.MAX_ATTEMPTS;
    return restore instanceof RequiredAction.Reconfigure && hasAttemptsLeft;
  }

  /** Returns the state that the platform and Kafka report, without checking any change. */
  private NodeState classify(NodeStatus node) {
    if (node.platform() instanceof Missing<PlatformStatus>(String reason)) {
      return new NodeState.Unknown(reason);
    }
    PlatformStatus platform = node.platform().toOptional().orElseThrow();
    Optional<String> unreadyNode = platform.pod().flatMap(PodStatus::unreadyNode);
    if (unreadyNode.isPresent()) {
      // Only the kubelet updates a container's status, so a process that is reported as running may
      // be long gone, or cut off and in any state.
      return platform.isRunning()
          ? new NodeState.Unknown(unreadyNode.get())
          : new NodeState.NotRunning(unreadyNode.get(), platform.since());
    }
    if (!platform.isRunning() && history.forNode(node.id()).change().expectsDowntime()) {
      return new NodeState.NotRunning("stopped by this roll", platform.since());
    }
    if (platform.isStopped() && mayBeRepaired(node)) {
      // The node has stopped after its change, and stays down until the roll starts it again, so do
      // not wait for the startup timeout.
      return new NodeState.NotRunning(platform.describeReason(), platform.since());
    }
    if (hasClockSkew(platform)) {
      return new NodeState.Unknown(clockSkewMessage(platform));
    }
    if (!platform.isRunning()) {
      return classifyNotRunning(node, platform);
    }
    if (isShuttingDown(node, platform)) {
      return new NodeState.Stopping(/* exited= */ false, platform.localSince());
    }
    return classifyRunning(node, platform);
  }

  /**
   * Returns whether a running process is shutting down. Not every platform reports that, so a
   * process also counts if the roll is stopping it and it no longer serves.
   */
  private boolean isShuttingDown(NodeStatus node, PlatformStatus platform) {
    if (platform.processState() == ProcessState.STOPPING) {
      return true;
    }
    Optional<Restart> restart = history.forNode(node.id()).pendingRestart();
    boolean awaitsStop = history.forNode(node.id()).change().startedDuringHook();
    if (restart.isEmpty() || awaitsStop || restart.get().hasReplacedProcess(platform)) {
      return false;
    }
    boolean notServing = node.isFenced() || !node.responds();
    return restart.get().wasActive() && notServing;
  }

  /** Returns whether the roll has changed the node, and may restart it again if it is broken. */
  private boolean mayBeRepaired(NodeStatus node) {
    if (history.forNode(node.id()).change() instanceof NodeChange.AwaitingRepair) {
      return true;
    }
    Optional<Change> change = history.pendingChange(node);
    return change.isPresent() && change.get().allowsRepair();
  }

  /**
   * Returns how long the node may take to start. The time is shorter if the operator has corrected
   * the change that the node is starting with, because the node must restart again anyway.
   */
  private Duration startupTimeout(NodeStatus node) {
    Optional<Change> change = history.pendingChange(node);
    if (change.isPresent() && change.get().isSuperseded()) {
      return Collections.min(List.of(timeouts.startupTimeout(), timeouts.repairDelay()));
    }
    return timeouts.startupTimeout();
  }

  private boolean hasClockSkew(PlatformStatus platform) {
    return platform.localSince().isAfter(now.plus(MAX_CLOCK_SKEW));
  }

  private static String clockSkewMessage(PlatformStatus platform) {
    return "clock skew detected: the process start time "
        + PlannerMessageFormat.time(platform.localSince())
        + " is in the future";
  }

  /** A node without a process gets the startup timeout, because its platform may yet start it. */
  private NodeState classifyNotRunning(NodeStatus node, PlatformStatus platform) {
    Instant since = platform.localSince();
    boolean cannotStart = platform.processState() == ProcessState.CANNOT_START;
    if (cannotStart || since.equals(PlatformStatus.UNKNOWN_SINCE)) {
      return new NodeState.NotRunning(platform.describeReason(), since);
    }
    Duration timeout = startupTimeout(node);
    if (hasElapsed(since, timeout)) {
      String problem = "did not start within " + PlannerMessageFormat.duration(timeout);
      return new NodeState.NotRunning(problem + ": " + platform.describeReason(), since);
    }
    if (platform.isStopped()) {
      return new NodeState.Stopping(/* exited= */ true, since);
    }
    return new NodeState.Starting(since, platform.reason());
  }

  private NodeState classifyRunning(NodeStatus node, PlatformStatus platform) {
    Optional<RecoveryEvidence> recovery = findRecovery(node, platform);
    if (recovery.isPresent()) {
      return classifyRecovering(node, recovery.get());
    }
    if (!platform.ready()) {
      return classifyUnreadyOrUnresponsive(node, platform, "readiness check failed");
    }
    if (node.responsive() instanceof Missing<Boolean>(String reason)) {
      String hint = node.isFenced() ? "it may be stopped or in log recovery; " : "";
      return new NodeState.Unknown(hint + "cannot confirm that it responds to requests: " + reason);
    }
    if (!node.responds()) {
      return classifyUnreadyOrUnresponsive(node, platform, "no response to Kafka requests");
    }
    return classifyResponding(node, platform);
  }

  /**
   * Returns evidence that the node is in log recovery. Kafka's metrics decide if they can be read.
   * Otherwise, the platform may see log recovery threads in the process.
   */
  private static Optional<RecoveryEvidence> findRecovery(NodeStatus node, PlatformStatus platform) {
    if (node.recovery() instanceof Known<LogRecoveryStatus>(LogRecoveryStatus status, _)) {
      if (!status.recovering()) {
        return Optional.empty();
      }
      return Optional.of(
          new RecoveryEvidence.Metrics(status.remainingLogs(), status.remainingSegments()));
    }
    // Kafka unfences a broker only after log recovery (BrokerServer.startup), whatever threads
    // remain.
    if (node.servesRequests()) {
      return Optional.empty();
    }
    return platform.recoveryCpuTime().map(RecoveryEvidence.Threads::new);
  }

  private NodeState classifyRecovering(NodeStatus node, RecoveryEvidence evidence) {
    Progress progress =
        history.forNode(node.id()).progress().after(evidence.milestone(), List.of(), now);
    Optional<Duration> stalledFor = Optional.empty();
    if (hasElapsed(progress.progressAt(), timeouts.restartProgressTimeout())) {
      stalledFor = Optional.of(Duration.between(progress.progressAt(), now));
    }
    return new NodeState.Recovering(evidence, stalledFor);
  }

  /**
   * Classifies a running process that fails its readiness check or does not answer requests. The
   * roll restarts a node that is not ready, so that state requires evidence that the node is not in
   * log recovery.
   */
  private NodeState classifyUnreadyOrUnresponsive(
      NodeStatus node, PlatformStatus platform, String reason) {
    Instant since = platform.localSince();
    if (!hasElapsed(since, startupTimeout(node))) {
      return new NodeState.Starting(since, platform.reason());
    }
    boolean probeRulesOutRecovery = node.recovery() instanceof Known<LogRecoveryStatus>;
    // Never restart a node that may be in log recovery. If the roll itself has broken the node, it
    // is enough that the node serves requests, because Kafka unfences a broker only after log
    // recovery (BrokerServer.startup).
    if (probeRulesOutRecovery || (mayBeRepaired(node) && node.servesRequests())) {
      return new NodeState.NotReady(reason, since);
    }
    String probeFailure =
        node.recovery() instanceof Missing<LogRecoveryStatus>(String failure) ? failure : "";
    String problem = reason + ", and log recovery cannot be ruled out: " + probeFailure;
    if (mayBeRepaired(node)) {
      // The operator expects the roll to repair this node, so say what to do instead.
      return new NodeState.Unknown(
          problem
              + "; if Kafka's log shows no recovery and the other nodes are healthy, restart this node yourself");
    }
    return new NodeState.Unknown(problem);
  }

  /** A node that responds is ready once it is unfenced and has run for {@code minReadyTime}. */
  private NodeState classifyResponding(NodeStatus node, PlatformStatus platform) {
    if (node.isBroker() && node.fenced() instanceof Missing<Boolean>(String reason)) {
      return new NodeState.Unknown("cannot determine whether it is fenced: " + reason);
    }
    if (node.isFenced()) {
      String detail = platform.reason().isBlank() ? "" : ": " + platform.reason();
      return new NodeState.CatchingUp(Check.REGISTRATION, "still fenced" + detail, 0);
    }
    Duration timeLeft = Duration.between(now, platform.localSince().plus(timeouts.minReadyTime()));
    if (timeLeft.isPositive()) {
      // The falling number of seconds counts as progress, so this wait causes no blockedTimeout.
      return new NodeState.CatchingUp(
          Check.READY_TIME, "healthy, but not yet for minReadyTime", timeLeft.toSeconds());
    }
    return new NodeState.Ready();
  }

  private boolean hasElapsed(Instant since, Duration duration) {
    return Duration.between(since, now).compareTo(duration) >= 0;
  }

  /** Returns the action that brings the node to its desired state. */
  private RequiredAction requiredAction(NodeStatus node, NodeState state, boolean needsRepair) {
    List<RestartReason> restartReasons = findRestartReasons(node, state, needsRepair);
    if (!restartReasons.isEmpty()) {
      return new RequiredAction.Restart(restartReasons);
    }
    if (node.configDiff() instanceof Known<ConfigDiff>(var diff, _)
        && !diff.operations().isEmpty()) {
      return new RequiredAction.Reconfigure(diff.operations());
    }
    List<String> unknowns = findUnknowns(node);
    if (!unknowns.isEmpty()) {
      return new RequiredAction.Undetermined(String.join("; ", unknowns));
    }
    return new RequiredAction.None();
  }

  private List<RestartReason> findRestartReasons(
      NodeStatus node, NodeState state, boolean needsRepair) {
    NodeHistory nodeHistory = history.forNode(node.id());
    List<RestartReason> reasons = new ArrayList<>();
    if (node.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)) {
      reasons.addAll(platformRestartReasons(platform, nodeHistory));
    }
    if (node.configDiff() instanceof Known<ConfigDiff>(ConfigDiff diff, _)) {
      reasons.addAll(configRestartReasons(diff, nodeHistory.attempts()));
    }
    if (state instanceof NodeState.NotReady(String detail, _)) {
      reasons.add(new RestartReason.NotServing(detail));
    }
    if (needsRepair) {
      reasons.add(new RestartReason.Repair());
    }
    if (nodeHistory.change().startedDuringHook()) {
      reasons.add(new RestartReason.StartedDuringHook());
    }
    if (reasons.isEmpty() && nodeHistory.change() instanceof NodeChange.Preparing(Steps steps, _)) {
      // The node no longer needs a restart, but its beforeStop hook or stop command has already
      // run. Finish the restart, so that the later hooks run too.
      var trigger = PlatformStatus.RestartTrigger.BY_HAND;
      reasons.add(new RestartReason.Requested(trigger, "unfinished maintenance", steps.since()));
    }
    return reasons;
  }

  private static List<RestartReason> platformRestartReasons(
      PlatformStatus platform, NodeHistory nodeHistory) {
    List<RestartReason> reasons = new ArrayList<>();
    String running = platform.runningRevision();
    String desired = platform.desiredRevision();
    if (platform.isOutdated()) {
      reasons.add(new RestartReason.RevisionChanged(running, desired));
    }
    for (PlatformStatus.RestartRequest request : platform.restartRequests()) {
      var reason =
          new RestartReason.Requested(request.trigger(), request.detail(), request.requestedAt());
      if (!isFulfilled(reason, platform, nodeHistory)) {
        reasons.add(reason);
      }
    }
    return reasons;
  }

  /** A node restarts for static configs, and for dynamic configs that no update could apply. */
  private static List<RestartReason> configRestartReasons(
      ConfigDiff diff, NodeHistory.Attempts attempts) {
    List<RestartReason> reasons = new ArrayList<>();
    if (!diff.restartKeys().isEmpty()) {
      reasons.add(new RestartReason.StaticConfigChanged(diff.restartKeys()));
    }
    boolean lastUpdateHadNoEffect =
        !diff.operations().isEmpty() && attempts.updatedAt().isPresent();
    if (lastUpdateHadNoEffect && attempts.updates() >= RollPolicy.MAX_ATTEMPTS) {
      List<String> keys = diff.operations().stream().map(ConfigOperation::key).distinct().toList();
      reasons.add(new RestartReason.ReconfigurationFailed(keys));
    }
    return reasons;
  }

  /** Describes each missing or unreliable observation that could hide a reason to restart. */
  private List<String> findUnknowns(NodeStatus node) {
    List<String> unknowns = new ArrayList<>();
    switch (node.platform()) {
      case Missing<PlatformStatus>(String reason) -> unknowns.add(reason);
      case Known<PlatformStatus>(PlatformStatus platform, _) -> {
        // With clock skew, the start time does not show whether a request has been fulfilled.
        if (hasClockSkew(platform) && !platform.restartRequests().isEmpty()) {
          unknowns.add(clockSkewMessage(platform));
        }
      }
    }
    if (node.configDiff() instanceof Missing<ConfigDiff>(String reason)) {
      unknowns.add("cannot compare the configuration: " + reason);
    }
    return unknowns;
  }

  /** Returns whether the node has had the restart that was requested, and is running. */
  private static boolean isFulfilled(
      RestartReason.Requested request, PlatformStatus platform, NodeHistory nodeHistory) {
    if (!platform.isRunning()
        || request.trigger() == PlatformStatus.RestartTrigger.POD_ANNOTATION) {
      return false;
    }
    Optional<Restart> restart = nodeHistory.latestRestart(platform);
    if (restart.isPresent() && restart.get().reasons().contains(request)) {
      return true;
    }
    if (request.trigger() == PlatformStatus.RestartTrigger.ROLL) {
      // Only a restart by this roll counts, because any other restart did not run the roll's hooks.
      return restart.isPresent() && !restart.get().startedAt().isBefore(request.requestedAt());
    }
    return platform.localSince().isAfter(request.requestedAt());
  }
}
