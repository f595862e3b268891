package dev.sluice.planner.journal;

import dev.sluice.planner.change.Baseline;
import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.NodeEvent;
import dev.sluice.planner.change.NodeStateMachine;
import dev.sluice.planner.change.Progress;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.config.OriginalConfig;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.observe.PlatformStatus;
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
 * @param startup how far a node without a change has come since it was last ready; not journaled
 * @param lastRestart the last restart that was accepted
 * @param reverted whether it was rolled back, so that it may lack a change that other nodes still
 *     have in their files. Such a node proves nothing for them until a roll of all nodes has
 *     finished.
 * @param originalConfigs the dynamic configs that this roll changed, for a rollback
 */
public record NodeHistory(
    NodeChange change,
    Attempts attempts,
    Progress startup,
    Optional<Restart> lastRestart,
    boolean reverted,
    List<OriginalConfig> originalConfigs) {

  public static final NodeHistory EMPTY =
      new NodeHistory(
          new NodeChange.Untouched(),
          Attempts.NONE,
          Progress.NONE,
          Optional.empty(),
          false,
          List.of());

  public NodeHistory {
    originalConfigs = List.copyOf(originalConfigs);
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

  /** Returns whether the node has yet to pass a dynamic config update. */
  public boolean hasPendingUpdate() {
    return change.pending().filter(Change::isUpdate).isPresent();
  }

  /** Returns whether the node has failed its pending change. */
  public boolean hasFailed() {
    return change.pending().flatMap(Change::failure).isPresent();
  }

  /** Returns the latest restart that has replaced the node's process. */
  public Optional<Restart> latestRestart(PlatformStatus platform) {
    return pendingRestart()
        .filter(restart -> restart.hasReplacedProcess(platform))
        .or(() -> lastRestart);
  }

  /** Returns whether a pending restart has yet to replace the process with this start time. */
  public boolean isReplacing(Optional<Instant> processStartedAt) {
    return pendingRestart()
        .filter(restart -> restart.processStartedAt().equals(processStartedAt))
        .isPresent();
  }

  /** Returns the part that stays valid while no roller observes the node. */
  public NodeHistory withoutProgress() {
    return new NodeHistory(
        change.withoutProgress(), attempts, Progress.NONE, lastRestart, reverted, originalConfigs);
  }

  public NodeHistory with(NodeChange newChange) {
    return new NodeHistory(newChange, attempts, startup, lastRestart, reverted, originalConfigs);
  }

  public NodeHistory with(Attempts newAttempts) {
    return new NodeHistory(change, newAttempts, startup, lastRestart, reverted, originalConfigs);
  }

  NodeHistory withReverted(boolean value) {
    return new NodeHistory(change, attempts, startup, lastRestart, value, originalConfigs);
  }

  NodeHistory withUpdates(int updates, Optional<Instant> updatedAt) {
    return with(new Attempts(attempts.restarts(), updates, updatedAt));
  }

  Optional<Change> waivableChange() {
    return change
        .pending()
        .filter(pending -> pending.failure().filter(Failure::isWaivable).isPresent());
  }

  NodeHistory after(NodeEvent event) {
    return with(NodeStateMachine.next(change, event));
  }

  NodeHistory after(NodeAssessment node, Instant time) {
    Progress.Milestone milestone = node.state().milestone();
    Progress nextStartup =
        milestone.equals(Progress.Milestone.NONE) ? startup : startup.after(milestone, 0, time);
    boolean accepted = node.hasPassed();
    var next =
        new NodeHistory(
            node.change(),
            attemptsAt(node),
            node.isReady() || node.change().pending().isPresent() ? Progress.NONE : nextStartup,
            accepted ? pendingRestart().or(() -> lastRestart) : lastRestart,
            reverted,
            originalConfigs);
    boolean updateInEffect = node.operations().map(List::isEmpty).orElse(false);
    return updateInEffect ? next.withUpdates(next.attempts.updates(), Optional.empty()) : next;
  }

  /**
   * Returns the attempts that count against a node as it was observed. A correction of a change
   * that did not work gets new attempts, however many corrections came before it.
   */
  public Attempts attemptsAt(NodeAssessment node) {
    Optional<Change> superseded = node.change().pending().filter(Change::isSuperseded);
    if (superseded.isEmpty() || node.isChanging()) {
      return attempts;
    }
    // Once the steps of a repair have begun, a further update no longer replaces the superseded
    // change, so it would get new attempts forever.
    return superseded.get().isUpdate() && node.change().steps().isEmpty()
        ? Attempts.NONE
        : new Attempts(new TreeMap<>(), attempts.updates(), attempts.updatedAt());
  }

  NodeHistory afterRestart(Restart restart, Baseline current) {
    SortedMap<String, Integer> counts = new TreeMap<>(attempts.restarts());
    restart.reasons().stream()
        .map(RestartReason::kind)
        .distinct()
        .forEach(kind -> counts.merge(kind, 1, Integer::sum));
    return with(new Attempts(counts, attempts.updates(), attempts.updatedAt()))
        .after(new NodeEvent.RestartBegan(restart, current));
  }

  /** Records an update, with the values that it replaces and that no node has recorded yet. */
  NodeHistory afterUpdate(Instant time, Baseline current, List<OriginalConfig> originals) {
    var allOriginals = Stream.concat(originalConfigs.stream(), originals.stream()).toList();
    return new NodeHistory(change, attempts, startup, lastRestart, reverted, allOriginals)
        .after(new NodeEvent.UpdateBegan(time, current))
        .withUpdates(attempts.updates() + 1, Optional.of(time));
  }

  /** Returns what a different roll inherits: a change that was never accepted. */
  NodeHistory forNextRoll() {
    return EMPTY.with(change).after(new NodeEvent.RollReplaced()).withReverted(reverted);
  }
}
