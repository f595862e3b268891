// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.health.DeadlineCheck;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.pod.RevisionHistory;
import dev.sluice.roller.planner.policy.MaintenanceWindow;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a roll by repeatedly observing the cluster, planning, journaling and executing one batch.
 *
 * <p>Call {@link #run} only once. {@link #stopAfterBatch} may be called from any thread.
 */
public final class RollLoop {

  /**
   * How often to check, between two observations, whether a command or hook has ended. The check is
   * local, so it can be frequent.
   */
  private static final Duration STEP_POLL_INTERVAL = Duration.ofMillis(100);

  /**
   * A request to stop the roll waits for a node's {@code minReadyTime} only if this much is left.
   */
  private static final Duration MAX_WATCH_BEFORE_STOP = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(RollLoop.class);

  private final ClusterStateSource observer;
  private final RollActionExecutor executor;
  private final RollJournal journal;
  private final RollListener listener;
  private final RollLoopConfig config;
  private final StepExecutor stepExecutor;
  private final StepRunner steps;
  private final DecisionLog decisionLog = new DecisionLog(LOG);
  private final ExternalRestartDetector externalRestartDetector = new ExternalRestartDetector();

  /**
   * By node ID, the last lines of Kafka's log from the failed process. They are read before the
   * rollback restarts the node.
   */
  private final SortedMap<Integer, List<String>> rolledBackLogs = new TreeMap<>();

  private volatile String stopReason = "";
  private volatile boolean stopRequested;
  private volatile boolean cancelled;

  public RollLoop(
      ClusterStateSource observer,
      RollActionExecutor executor,
      RollJournal journal,
      RollListener listener,
      RollLoopConfig config) {
    this.observer = observer;
    this.executor = executor;
    this.journal = journal;
    this.listener = listener;
    this.config = config;
    this.stepExecutor = executor.stepExecutor();
    this.steps = new StepRunner(stepExecutor, journal, listener);
  }

  /**
   * Stops the roll once the current batch has completed. If a node of that batch is rolled back,
   * the rollback goes on for as long as it is not blocked, because the node would otherwise keep
   * serving with the bad change.
   */
  public void stopAfterBatch(String reason) {
    stopReason = reason;
    stopRequested = true;
  }

  /** Like {@link #stopAfterBatch}, but also ends a rollback, as the loss of the lock requires. */
  public void cancel(String reason) {
    cancelled = true;
    stopAfterBatch(reason);
  }

  /**
   * Runs until the roll finishes, halts or is stopped.
   *
   * @param initialHistory the history recovered from the journal
   * @throws java.io.UncheckedIOException if the journal cannot be written; no further action is
   *     executed
   */
  public RollOutcome run(RollHistory initialHistory, RollPolicy policy)
      throws InterruptedException {
    RollHistory history =
        initialHistory.withManagedConfigs(journal.managedConfigs()).withSteps(stepExecutor.steps());
    var scheduler = new PollScheduler(config.pollInterval(), policy.timeouts().minReadyTime());
    while (true) {
      long startNanos = System.nanoTime();
      // Collect the results of commands first, so that the observation shows their effects.
      var stepResults = steps.poll(history);
      Observation observation = observe(history, policy);
      ClusterSnapshot snapshot = observation.snapshot();
      RollHistory tracked = track(snapshot, history, policy);
      history = steps.advance(stepResults, snapshot, tracked, policy);
      reportNewRollbacks(tracked, history);

      RollDecision decision = Planner.decide(snapshot, history, policy);
      List<String> deniedAcls = executor.pollMissingAcls();
      if (!deniedAcls.isEmpty()) {
        // If a denied update counted as an attempt, the planner would go on to restart the node.
        history = history.withoutUpdateAttempts();
        decision = haltForDeniedUpdate(deniedAcls, decision, history);
      }
      recordRevisions(decision, history);
      reportDecision(observation, decision, history, policy);

      Instant now = decision.time();
      switch (decision) {
        case RollDecision.Done done -> {
          save(history.after(done), now);
          return complete(new RollOutcome.Finished(done), now);
        }
        case RollDecision.Halt halt -> {
          return completeWithHalt(halt, history);
        }
        case RollDecision.Wait wait -> {
          Duration pause = scheduler.nextPause(wait, elapsedSince(startNanos));
          long pauseStartNanos = System.nanoTime();
          executor.electPreferredLeaders(Elections.of(snapshot, wait));
          history = history.after(wait);
          save(history, now);
          if (canStopDuring(wait) && shouldStop(now, followsSchedule(wait, history))) {
            return complete(stopped(snapshot, wait, initialHistory, history), now);
          }
          if (stopRequested && isLongWatch(wait)) {
            return complete(stopped(snapshot, wait, initialHistory, history), now);
          }
          // The time of the elections counts as part of the pause.
          pause(pause.minus(elapsedSince(pauseStartNanos)), history);
        }
        case RollDecision.Execute batch -> {
          // Journal the nodes that have just passed their checks. They then need not pass again if
          // the roll stops here, or if the next observation shows that the batch is unsafe.
          history = history.afterObservation(batch.nodes(), now);
          save(history, now);
          if (shouldStopBefore(batch, history, now)) {
            decisionLog.onBatchDropped(batch, stopReason);
            return complete(stopped(snapshot, batch, initialHistory, history), now);
          }
          history = recheckAndExecute(batch, history, policy, scheduler);
        }
      }
    }
  }

  /**
   * Observes the cluster again, and executes the batch if it is still safe. Otherwise drops the
   * batch and waits for the next poll.
   */
  private RollHistory recheckAndExecute(
      RollDecision.Execute batch, RollHistory before, RollPolicy policy, PollScheduler scheduler)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    observer.prepare(batch, before);
    ClusterSnapshot fresh = observe(before, policy).snapshot();
    RollHistory history = track(fresh, before, policy);
    if (!isStillAllowed(batch, fresh, history, policy)) {
      pause(scheduler.nextPause(batch, elapsedSince(startNanos)), history);
      return history;
    }
    return executeBatch(batch.withChecksFrom(fresh), history);
  }

  private RollOutcome completeWithHalt(RollDecision.Halt halt, RollHistory before) {
    // Report every incident, including those that the halt removes from the history because a
    // node's failure explains them.
    List<Incident> incidents = before.health().incidents();
    RollHistory history = before.after(halt);
    save(history, halt.time());
    var logTails = collectLogTails(halt.reason().condition(), history);
    var remedies = config.remedies().describeAll(halt);
    return complete(new RollOutcome.Halted(halt, logTails, incidents, remedies), halt.time());
  }

  /** Announces each rollback that has just begun, and keeps the log of the failed process. */
  private void reportNewRollbacks(RollHistory before, RollHistory after) {
    for (var rollback : after.direction().rollbackCauses().entrySet()) {
      int nodeId = rollback.getKey();
      if (!before.direction().rollsBack(nodeId)) {
        listener.onRollbackStarted(nodeId, rollback.getValue());
        // A healthy node is rolled back with its host, and has nothing in its log.
        boolean hasFailed =
            after.forNode(nodeId).hasFailed() || before.forNode(nodeId).hasPendingRestart();
        if (hasFailed && logMayExplainFailure(nodeId, after)) {
          rolledBackLogs.put(nodeId, executor.logTail(nodeId));
        }
      }
    }
  }

  private static RollDecision haltForDeniedUpdate(
      List<String> acls, RollDecision decision, RollHistory history) {
    var denial =
        new HaltReason.ConfigRejected(
            "cannot update dynamic configs because the Kafka principal lacks these ACLs: "
                + String.join("; ", acls));
    return new RollDecision.Halt(
        decision.time(), decision.nodes(), history.direction().explain(denial));
  }

  /**
   * Saves which pod revisions are known to work. Call this before the decision is journaled.
   * Otherwise, a crash in between could leave a failed node in the journal while its revision still
   * counts as safe for evictions.
   */
  private void recordRevisions(RollDecision decision, RollHistory history) {
    RevisionHistory before = journal.revisions();
    for (String clause : before.findUnverifiedPods(decision, history)) {
      listener.onUnverifiedPod(decision.time(), clause);
    }
    RevisionHistory after = before.after(decision, history);
    if (!after.equals(before)) {
      journal.saveRevisions(after);
    }
  }

  private void reportDecision(
      Observation observation, RollDecision decision, RollHistory history, RollPolicy policy) {
    decisionLog.onDecision(decision, observation.snapshot(), history, policy);
    listener.onPlan(() -> Planner.plan(observation.snapshot(), history, policy));
    listener.onDecision(observation, decision);
  }

  /** Observes the cluster, and adds the operator's pause and any restart by someone else. */
  private Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException {
    long startNanos = System.nanoTime();
    Observation observation = observer.observe(history, policy);
    listener.onObservation(elapsedSince(startNanos));
    observation.canary().ifPresent(listener::onCanaryStats);
    Duration cooldown = policy.timeouts().externalRestartCooldown();
    ClusterSnapshot snapshot =
        externalRestartDetector.detect(observation.snapshot(), history, cooldown);
    return observation.withSnapshot(snapshot.withPause(journal.readPause()));
  }

  /** Adds an observation to the history, and reports new trouble in which the roll has no part. */
  private RollHistory track(ClusterSnapshot snapshot, RollHistory before, RollPolicy policy) {
    RollHistory history = Planner.track(snapshot, before, policy);
    for (Incident trouble : history.health().recent().unrelated()) {
      if (!before.health().recent().unrelated().contains(trouble)) {
        listener.onUnrelatedTrouble(trouble);
      }
    }
    return history;
  }

  /**
   * Returns whether the batch may start after a fresh observation. The observation can take long
   * enough for a maintenance window to close, a deadline to pass or a stop request to arrive.
   */
  private boolean isStillAllowed(
      RollDecision.Execute batch, ClusterSnapshot fresh, RollHistory history, RollPolicy policy) {
    Optional<String> otherRoll = fresh.obstacles().concurrentRoll();
    if (otherRoll.isPresent()) {
      decisionLog.onBatchDropped(batch, new WaitReason.ConcurrentRoll(otherRoll.get()).message());
      return false;
    }
    boolean scheduled = followsSchedule(batch, history);
    if (scheduled && !MaintenanceWindow.permits(policy.maintenanceWindows(), fresh.now())) {
      decisionLog.onBatchDropped(batch, "the maintenance window has closed");
      return false;
    }
    List<BlockedNode> blockedNodes = Planner.recheck(batch, fresh, history, policy);
    if (!blockedNodes.isEmpty()) {
      decisionLog.onBatchDropped(batch, BlockedNode.summarize(blockedNodes));
      listener.onBatchDropped(batch, blockedNodes);
      return false;
    }
    if (shouldStopBefore(batch, history, fresh.now())) {
      decisionLog.onBatchDropped(batch, stopReason);
      return false;
    }
    return true;
  }

  /** Journals the batch and then starts its actions, unless beforeStop hooks must run first. */
  private RollHistory executeBatch(RollDecision.Execute batch, RollHistory before)
      throws InterruptedException {
    Instant now = batch.time();
    RollHistory history = before;
    SortedMap<Integer, NodeEvent> hooks = history.hooksBefore(batch);
    if (!hooks.isEmpty()) {
      // A hook can take long, so the planner decides on the batch again when the hooks have ended.
      for (var hook : hooks.entrySet()) {
        history = steps.apply(history, hook.getKey(), hook.getValue(), now);
      }
      return history;
    }
    history = history.after(batch);
    save(history, now);
    journal.append(JournalEntry.Batch.of(batch));
    listener.onBatchStarted(batch);
    for (int nodeId : batch.targets().keySet()) {
      if (batch.actionFor(nodeId) instanceof RequiredAction.Reconfigure(var operations)) {
        var result = executor.update(nodeId, operations);
        if (result instanceof RollActionExecutor.UpdateResult.Failed(String reason)) {
          history = steps.recordFailure(history, nodeId, reason, now);
        }
      } else {
        history = steps.start(history, nodeId, now);
      }
    }
    return history;
  }

  /** Returns the outcome of a roll that stops early, which lists the problems that it leaves. */
  private RollOutcome stopped(
      ClusterSnapshot snapshot, RollDecision decision, RollHistory initial, RollHistory history) {
    List<String> clauses = new ArrayList<>(List.of(stopReason));
    clauses.addAll(new TreeMap<>(history.actionFailures()).values());
    for (Incident incident : history.health().incidents()) {
      clauses.add(incident.message());
    }
    for (var node : history.nodes().entrySet()) {
      if (node.getValue().change() instanceof NodeChange.Verifying) {
        clauses.add("node " + node.getKey() + " will be watched again when the roll resumes");
      }
    }
    if (!history.direction().isForward()) {
      clauses.add("the rollback is unfinished, so the bad change may still be in effect");
    }
    for (int nodeId : history.inMaintenance().keySet()) {
      clauses.add("the maintenance of node " + nodeId + " is unfinished");
    }
    if (stopRequested) {
      return new RollOutcome.Stopped(String.join("; ", clauses));
    }
    List<String> problems =
        DeadlineCheck.findProblems(snapshot, decision.nodes(), initial, history);
    clauses.addAll(problems.isEmpty() ? List.of("every node is ready and in sync") : problems);
    return new RollOutcome.Stopped(String.join("; ", clauses), problems.isEmpty());
  }

  private void save(RollHistory history, Instant now) {
    if (!history.managedConfigs().equals(journal.managedConfigs())) {
      journal.saveManagedConfigs(history.managedConfigs());
    }
    journal.checkpoint(history, now);
  }

  /**
   * Returns whether the roll can stop without leaving a node down or unverified. A soak may be cut
   * short, because a resumed roll repeats it.
   */
  private static boolean canStopDuring(RollDecision.Wait wait) {
    if (wait.reason() instanceof WaitReason.RestartInProgress(var nodes)) {
      return nodes.stream().allMatch(NodeAssessment::isSoaking);
    }
    return !(wait.reason() instanceof WaitReason.MaintenanceInProgress);
  }

  /**
   * Returns whether a request to stop the roll, such as Ctrl-C, may end this wait early. That is so
   * if the changed nodes are healthy and have more than {@link #MAX_WATCH_BEFORE_STOP} of their
   * minReadyTime left, unless an afterReady hook must still return a node to service.
   */
  private static boolean isLongWatch(RollDecision.Wait wait) {
    if (!(wait.reason() instanceof WaitReason.RestartInProgress(var nodes))) {
      return false;
    }
    boolean endsLate = false;
    for (NodeAssessment node : nodes) {
      boolean onlyWatched = node.awaits(Check.READY_TIME) || node.isSoaking();
      if (!onlyWatched || !node.change().owedSteps().isEmpty()) {
        return false;
      }
      if (node.state() instanceof NodeState.CatchingUp(_, _, long secondsLeft)) {
        endsLate |= secondsLeft > MAX_WATCH_BEFORE_STOP.toSeconds();
      }
    }
    return endsLate;
  }

  /**
   * Returns whether the maintenance windows and the deadline apply to a decision. They do not apply
   * to a rollback or a repair, because delaying either would leave a node broken.
   */
  private static boolean followsSchedule(RollDecision decision, RollHistory history) {
    boolean repair = decision instanceof RollDecision.Execute batch && batch.isRepair();
    return history.direction().isForward() && !repair;
  }

  private boolean shouldStopBefore(RollDecision.Execute batch, RollHistory history, Instant now) {
    boolean mayStop = history.direction().isForward() || cancelled;
    return mayStop && shouldStop(now, followsSchedule(batch, history));
  }

  /** Returns whether a stop was requested or the deadline has passed, and notes the reason. */
  private boolean shouldStop(Instant now, boolean deadlineApplies) {
    if (stopRequested) {
      return true;
    }
    if (config.deadline().isPresent()
        && deadlineApplies
        && !now.isBefore(config.deadline().get())) {
      stopReason = "reached the deadline " + PlannerMessageFormat.time(config.deadline().get());
      return true;
    }
    return false;
  }

  /**
   * Waits until the next observation is due. The end of a step cuts the wait short, so that a
   * stopped node is started at once. So does a new request to stop the roll.
   */
  private void pause(Duration duration, RollHistory history) throws InterruptedException {
    long startNanos = System.nanoTime();
    boolean wasStopRequested = stopRequested;
    while (!steps.hasEndedStep(history) && stopRequested == wasStopRequested) {
      Duration timeLeft = duration.minus(elapsedSince(startNanos));
      if (!timeLeft.isPositive()) {
        return;
      }
      Thread.sleep(Collections.min(List.of(timeLeft, STEP_POLL_INTERVAL)));
    }
  }

  private static Duration elapsedSince(long startNanos) {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /** Returns the last lines of Kafka's log for each node whose log may explain the halt. */
  private SortedMap<Integer, List<String>> collectLogTails(HaltReason reason, RollHistory history) {
    SortedMap<Integer, List<String>> logTails = new TreeMap<>(rolledBackLogs);
    boolean nodeFailed =
        reason instanceof HaltReason.RestartFailed
            || reason instanceof HaltReason.UpToDateNodeDown
            || reason instanceof HaltReason.NodeDownAfterRestart;
    for (int nodeId : reason.nodeIds()) {
      // A start command that waits for Kafka's port fails if Kafka exits, so Kafka's log may
      // explain that failure too.
      Steps nodeSteps = history.forNode(nodeId).change().steps();
      boolean startFailed = nodeSteps.isFailed() && nodeSteps.current().isStartCommand();
      if (startFailed || (nodeFailed && logMayExplainFailure(nodeId, history))) {
        logTails.put(nodeId, executor.logTail(nodeId));
      }
    }
    return logTails;
  }

  /** Kafka logs no error for weaker security or another version, because it runs as configured. */
  private static boolean logMayExplainFailure(int nodeId, RollHistory history) {
    Optional<Failure> failure = history.forNode(nodeId).change().pending().flatMap(Change::failure);
    if (failure.isEmpty()) {
      return true;
    }
    Check check = failure.get().check();
    return check != Check.SECURITY && check != Check.VERSION;
  }

  private RollOutcome complete(RollOutcome outcome, Instant at) {
    journal.append(outcome.toJournalEntry(at));
    listener.onRollEnded(outcome);
    return outcome;
  }
}
