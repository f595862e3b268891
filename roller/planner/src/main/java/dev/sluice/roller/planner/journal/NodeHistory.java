// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.NodeStateMachine;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.config.OriginalConfig;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The history of one node in a roll.
 *
 * @param startup how far the node has come in a start that the roll did not cause; not journaled
 * @param lastRestart the last restart that was accepted
 * @param reverted whether the node was rolled back. The other nodes may still have the bad change
 *     in their files, so a successful restart of this node does not show that they can restart
 *     safely. A finished roll of all nodes clears the flag.
 * @param originalConfigs the earlier values of the dynamic configs that this roll changed
 * @param hookDigests the hooks with which this roll has restarted the node; see {@link HookDigests}
 */
public record NodeHistory(
    NodeChange change,
    Attempts attempts,
    Progress startup,
    Optional<Restart> lastRestart,
    boolean reverted,
    List<OriginalConfig> originalConfigs,
    HostMaintenance host,
    Map<MaintenanceStep, String> hookDigests,
    Optional<StoppedServices> services) {

  public static final NodeHistory EMPTY =
      new NodeHistory(
          new NodeChange.Untouched(),
          Attempts.NONE,
          Progress.NONE,
          Optional.empty(),
          false,
          List.of(),
          HostMaintenance.NONE,
          Map.of(),
          Optional.empty());

  public NodeHistory {
    originalConfigs = List.copyOf(originalConfigs);
    hookDigests = Collections.unmodifiableMap(new TreeMap<>(hookDigests));
  }

  /**
   * The actions on the node since the last retry.
   *
   * @param restarts the number of restarts by kind of reason
   * @param updates the number of dynamic config updates
   * @param updatedAt the time of the last update; empty once it has taken effect
   */
  public record Attempts(
      SortedMap<String, Integer> restarts, int updates, Optional<Instant> updatedAt) {

    public static final Attempts NONE = new Attempts(new TreeMap<>(), 0, Optional.empty());

    public Attempts {
      restarts = Collections.unmodifiableSortedMap(new TreeMap<>(restarts));
    }
  }

  /** Returns how far the node has come, with or without a change. */
  public Progress progress() {
    return change.pending().isPresent() ? change.progress() : startup;
  }

  /** Returns the restart that the node has yet to pass. */
  public Optional<Restart> pendingRestart() {
    return change.pending().flatMap(Change::restart);
  }

  public boolean hasPendingRestart() {
    return pendingRestart().isPresent();
  }

  /**
   * Returns whether the roll's latest restart of the node has tested a revision against a baseline.
   */
  public boolean hasTriedRevision() {
    Optional<Restart> restart = pendingRestart().or(this::lastRestart);
    if (restart.isEmpty()) {
      return false;
    }
    boolean changedRevision =
        restart.get().reasons().stream().anyMatch(RestartReason.RevisionChanged.class::isInstance);
    return restart.get().isRepair() || (restart.get().wasActive() && changedRevision);
  }

  /** Returns the nodes of the group with which this node last restarted, or none. */
  public List<Integer> restartedWith() {
    Optional<Restart> latest = change.unaccepted().flatMap(Change::restart).or(() -> lastRestart);
    return latest
        .flatMap(Restart::hostRestart)
        .map(RestartReason.HostRestart::nodeIds)
        .orElse(List.of());
  }

  /** Returns whether the roll has begun to change the node, whether or not the node has passed. */
  public boolean isChangedByRoll() {
    return !(change instanceof NodeChange.Untouched) || lastRestart.isPresent();
  }

  /** Returns whether the node has yet to pass a dynamic config update. */
  public boolean hasPendingUpdate() {
    Optional<Change> pending = change.pending();
    return pending.isPresent() && pending.get().isUpdate();
  }

  /** Returns whether the node has failed its pending change. */
  public boolean hasFailed() {
    return change.pending().flatMap(Change::failure).isPresent();
  }

  /** Returns the latest restart that has replaced the node's process. */
  public Optional<Restart> latestRestart(PlatformStatus platform) {
    Optional<Restart> pending = pendingRestart();
    if (pending.isPresent() && pending.get().hasReplacedProcess(platform)) {
      return pending;
    }
    return lastRestart;
  }

  /** Returns the last accepted restart, counting a restart that the node has only just passed. */
  public Optional<Restart> lastPassedRestart(NodeAssessment node) {
    return node.hasPassed() && hasPendingRestart() ? pendingRestart() : lastRestart;
  }

  /**
   * Returns whether the success of this restart would show that the change is safe for other nodes.
   * It would not if the node was already unhealthy, or was rolled back and so may lack the change.
   * Nor would a restart from before a retry, because the operator may have edited the change since.
   */
  public boolean isValidTrial(Restart restart) {
    boolean restartedSinceRetry = !attempts.restarts().isEmpty();
    return restart.replacesHealthyProcess() && !reverted && restartedSinceRetry;
  }

  /** Returns whether a pending restart has yet to replace the process with this start time. */
  public boolean isReplacing(Optional<Instant> processStartedAt) {
    Optional<Restart> pending = pendingRestart();
    return pending.isPresent() && pending.get().processStartedAt().equals(processStartedAt);
  }

  /** Returns the history without its timers, which are valid only while a roller is watching. */
  public NodeHistory withoutProgress() {
    return new NodeHistory(
        change.withoutProgress(),
        attempts,
        Progress.NONE,
        lastRestart,
        reverted,
        originalConfigs,
        host,
        hookDigests,
        services);
  }

  public NodeHistory with(NodeChange newChange) {
    return new NodeHistory(
        newChange,
        attempts,
        startup,
        lastRestart,
        reverted,
        originalConfigs,
        host,
        hookDigests,
        services);
  }

  public NodeHistory with(Attempts newAttempts) {
    return new NodeHistory(
        change,
        newAttempts,
        startup,
        lastRestart,
        reverted,
        originalConfigs,
        host,
        hookDigests,
        services);
  }

  NodeHistory withReverted(boolean value) {
    return new NodeHistory(
        change,
        attempts,
        startup,
        lastRestart,
        value,
        originalConfigs,
        host,
        hookDigests,
        services);
  }

  NodeHistory withHost(HostMaintenance value) {
    return new NodeHistory(
        change,
        attempts,
        startup,
        lastRestart,
        reverted,
        originalConfigs,
        value,
        hookDigests,
        services);
  }

  NodeHistory withHookDigests(Map<MaintenanceStep, String> digests) {
    return new NodeHistory(
        change, attempts, startup, lastRestart, reverted, originalConfigs, host, digests, services);
  }

  NodeHistory withServices(Optional<StoppedServices> value) {
    return new NodeHistory(
        change,
        attempts,
        startup,
        lastRestart,
        reverted,
        originalConfigs,
        host,
        hookDigests,
        value);
  }

  NodeHistory withUpdates(int updates, Optional<Instant> updatedAt) {
    return with(new Attempts(attempts.restarts(), updates, updatedAt));
  }

  /** Returns the failing checks of the pending change that the operator can accept. */
  List<Failure.Waiver> waivers() {
    return change.pending().flatMap(Change::failure).map(Failure::waivers).orElse(List.of());
  }

  NodeHistory after(NodeEvent event) {
    NodeChange next = NodeStateMachine.next(change, event);
    return new NodeHistory(
        next,
        attempts,
        startup,
        lastRestart,
        reverted,
        originalConfigs,
        hostAfter(event),
        hookDigests,
        services);
  }

  private HostMaintenance hostAfter(NodeEvent event) {
    if (host == HostMaintenance.REBOOTED || event instanceof NodeEvent.HostRebooted) {
      return HostMaintenance.REBOOTED;
    }
    if (event instanceof NodeEvent.HostHooksEnded || event instanceof NodeEvent.StartedDuringHook) {
      boolean rebootIsDue = change.steps().remaining().contains(MaintenanceStep.REBOOT);
      return rebootIsDue ? host : HostMaintenance.NONE;
    }
    if (host == HostMaintenance.HOOK_DONE
        || !(event instanceof NodeEvent.StepEnded(_, StepResult result))) {
      return host;
    }
    if (result instanceof StepResult.Postponed) {
      boolean skipsStep =
          change.steps().remaining().stream().anyMatch(MaintenanceStep::affectsHost);
      return skipsStep ? HostMaintenance.POSTPONED : host;
    }
    if (change.steps().current() != MaintenanceStep.WHILE_STOPPED) {
      return host;
    }
    boolean succeeded =
        result instanceof StepResult.Succeeded || result instanceof StepResult.Shared;
    return succeeded ? HostMaintenance.HOOK_DONE : HostMaintenance.HOOK_FAILED;
  }

  /** Returns the history that includes an observation of the node. */
  NodeHistory after(NodeAssessment node, Instant time) {
    Attempts newAttempts = attemptsAt(node);
    boolean updateInEffect = node.configDiff().isPresent() && !node.needsConfigUpdate();
    if (updateInEffect) {
      newAttempts = new Attempts(newAttempts.restarts(), newAttempts.updates(), Optional.empty());
    }
    Progress newStartup = startupAfter(node, time);
    Optional<StoppedServices> newServices = services;
    if (node.change().isSettled()) {
      newServices = services.flatMap(stopped -> stopped.withoutRunning(node));
    }
    return new NodeHistory(
        node.change(),
        newAttempts,
        newStartup,
        lastPassedRestart(node),
        reverted,
        originalConfigs,
        host,
        hookDigests,
        newServices);
  }

  /** Tracks a node that starts without the roll's doing. A pending change has its own progress. */
  private Progress startupAfter(NodeAssessment node, Instant time) {
    if (node.isReady() || node.change().pending().isPresent()) {
      return Progress.NONE;
    }
    Progress.Milestone milestone = node.state().milestone();
    if (milestone.equals(Progress.Milestone.NONE)) {
      return startup;
    }
    return startup.after(milestone, List.of(), time);
  }

  /**
   * Returns the attempts that count toward the node's limits, given its latest assessment. The
   * count begins anew each time that the operator corrects a change that did not work.
   */
  public Attempts attemptsAt(NodeAssessment node) {
    Optional<Change> pending = node.change().pending();
    boolean corrected = pending.isPresent() && pending.get().isSuperseded();
    if (!corrected || node.isChanging()) {
      return attempts;
    }
    boolean repairHasBegun = !node.change().steps().isEmpty();
    if (pending.get().isUpdate() && !repairHasBegun) {
      return Attempts.NONE;
    }
    // Reset only the count of restarts. This code runs at every poll until the node restarts, so
    // resetting the count of config updates would allow unlimited updates.
    return new Attempts(new TreeMap<>(), attempts.updates(), attempts.updatedAt());
  }

  /** Begins a restart, which counts as one attempt for each kind of reason that it has. */
  NodeHistory afterRestart(Restart restart, Baseline current) {
    SortedMap<String, Integer> counts = new TreeMap<>(attempts.restarts());
    List<String> kinds = restart.reasons().stream().map(RestartReason::kind).distinct().toList();
    for (String kind : kinds) {
      counts.merge(kind, 1, Integer::sum);
    }
    NodeHistory counted = with(new Attempts(counts, attempts.updates(), attempts.updatedAt()));
    return counted.after(new NodeEvent.RestartBegan(restart, current));
  }

  /**
   * Begins a dynamic config update, which counts as one attempt.
   *
   * @param originals the values that the update replaces, for a rollback to restore
   */
  NodeHistory afterUpdate(Instant time, Baseline current, List<OriginalConfig> originals) {
    var allOriginals = Stream.concat(originalConfigs.stream(), originals.stream()).toList();
    return new NodeHistory(
            change,
            attempts,
            startup,
            lastRestart,
            reverted,
            allOriginals,
            host,
            hookDigests,
            services)
        .after(new NodeEvent.UpdateBegan(time, current))
        .withUpdates(attempts.updates() + 1, Optional.of(time));
  }

  /**
   * Returns the part of this history that a new roll must keep, such as a restart or update whose
   * checks the node has not passed.
   */
  NodeHistory forNextRoll() {
    return EMPTY
        .with(change)
        .after(new NodeEvent.RollReplaced())
        .withReverted(reverted)
        .withServices(services);
  }
}
