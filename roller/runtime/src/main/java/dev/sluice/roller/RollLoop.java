package dev.sluice.roller;

import dev.sluice.planner.MaintenancePlanner;
import dev.sluice.planner.Planner;
import dev.sluice.planner.history.NodeMaintenance;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.MaintenanceStep;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeAssessment.RestartStatus;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.planner.policy.MaintenanceWindow;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.roller.RollActionExecutor.ActionResult;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Runs a roll by repeatedly observing the cluster, planning, journaling and executing one batch.
 *
 * <p>Call {@link #run} only once. {@link #stopAfterBatch} may be called from any thread.
 */
public final class RollLoop {

  private static final int MAX_FAILURE_CHARS = 1_000;

  private final ClusterStateSource observer;
  private final RollActionExecutor executor;
  private final RollJournal journal;
  private final RollListener listener;
  private final RollLoopConfig config;
  private final MaintenanceRunner maintenance;
  private final ExternalRestartDetector externalRestartDetector;
  private final Set<Integer> electedSinceRestart = new HashSet<>();
  private final CountDownLatch stopLatch = new CountDownLatch(1);
  private volatile String stopReason = "";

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
    this.maintenance = new MaintenanceRunner(executor.stepExecutor(), journal, listener);
    this.externalRestartDetector = new ExternalRestartDetector(config.externalRestartCooldown());
  }

  /** Stops the roll once the current batch has completed. */
  public void stopAfterBatch(String reason) {
    stopReason = reason;
    stopLatch.countDown();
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
        initialHistory
            .withManagedConfigs(journal.managedConfigs())
            .withMaintenanceSteps(maintenance.steps());
    while (true) {
      long startNanos = System.nanoTime();
      // Polling first ensures that no step relies on an observation from before the last one ended.
      var stepResults = maintenance.poll(history);
      Observation observation = observe(history, policy);
      history = maintenance.advance(stepResults, observation.snapshot(), history, policy);
      history = recordLateFailures(history, observation.snapshot().now());
      RollDecision decision =
          haltIfActionWasDenied(Planner.decide(observation.snapshot(), history, policy));
      publishPlan(observation, history, policy);
      listener.onDecision(observation, decision);
      maybeElectPreferredLeaders(observation, decision);
      if (!(decision instanceof RollDecision.Execute)) {
        maybeSaveManagedConfigs(history.after(decision));
      }
      switch (decision) {
        case RollDecision.Done done -> {
          return complete(new RollOutcome.Finished(done), decision.time());
        }
        case RollDecision.Halt halt -> {
          return complete(
              new RollOutcome.Halted(halt, collectLogTails(halt.reason().condition())),
              decision.time());
        }
        case RollDecision.Wait hold when canStop(hold) && shouldStop(decision.time()) -> {
          return complete(stopped(history), decision.time());
        }
        case RollDecision.Wait hold -> {
          history = history.after(hold);
          awaitNextPoll(startNanos);
        }
        case RollDecision.Execute _ when shouldStop(decision.time()) -> {
          return complete(stopped(history), decision.time());
        }
        case RollDecision.Execute batch -> {
          if (recheck(batch, history, policy)) {
            history = executeBatch(batch, history);
          } else {
            awaitNextPoll(startNanos);
          }
        }
      }
    }
  }

  /** Otherwise the planner would retry a denied config update and then restart the node. */
  private RollDecision haltIfActionWasDenied(RollDecision decision) {
    List<String> acls = executor.pollMissingAcls();
    return acls.isEmpty()
        ? decision
        : new RollDecision.Halt(
            decision.time(),
            decision.nodes(),
            new HaltReason.ConfigRejected(
                "cannot update dynamic configs because the Kafka principal lacks these ACLs: "
                    + String.join("; ", acls)));
  }

  private void publishPlan(Observation observation, RollHistory history, RollPolicy policy) {
    listener.onPlan(() -> Planner.plan(observation.snapshot(), history, policy));
  }

  private Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException {
    long startNanos = System.nanoTime();
    Observation observation = observer.observe(history, policy);
    listener.onObservation(Duration.ofNanos(System.nanoTime() - startNanos));
    return observation.withSnapshot(
        externalRestartDetector.detect(observation.snapshot(), history));
  }

  /**
   * Returns whether a fresh observation still allows the batch. A dropped batch is not added to the
   * history.
   */
  private boolean recheck(RollDecision.Execute batch, RollHistory history, RollPolicy policy)
      throws InterruptedException {
    Observation fresh = observe(history, policy);
    // The observation can take long enough for a stop request or a deadline to intervene.
    Instant now = fresh.snapshot().now();
    if (fresh.snapshot().concurrentRoll().isPresent()
        || !MaintenanceWindow.permits(policy.maintenanceWindows(), now)) {
      return false;
    }
    List<BlockedNode> blockedNodes = Planner.recheck(batch, fresh.snapshot(), history, policy);
    if (!blockedNodes.isEmpty()) {
      listener.onBatchDropped(batch, blockedNodes);
    }
    return blockedNodes.isEmpty() && !shouldStop(now);
  }

  private RollHistory executeBatch(RollDecision.Execute batch, RollHistory before)
      throws InterruptedException {
    List<NodeMaintenance> steps = MaintenancePlanner.begin(batch, before);
    if (steps.stream().anyMatch(node -> node.step() == MaintenanceStep.BEFORE_STOP)) {
      return maintenance.apply(steps, before); // The batch is decided again after the hooks.
    }
    RollHistory after = before.after(batch);
    maybeSaveManagedConfigs(after);
    journal.appendBatch(batch, before, after);
    electedSinceRestart.removeAll(batch.targets().keySet());
    listener.onBatchStarted(batch);
    after = maintenance.apply(steps, after);
    List<ActionResult> results =
        steps.isEmpty()
            ? executor.execute(batch)
            : steps.stream()
                .map(node -> new ActionResult(node.nodeId(), Optional.empty()))
                .toList();
    for (ActionResult result : results) {
      after = recordFailure(result, after, batch.time());
    }
    listener.onBatchExecuted(batch, results);
    return after;
  }

  private RollHistory recordLateFailures(RollHistory before, Instant now)
      throws InterruptedException {
    RollHistory history = before;
    for (ActionResult result : executor.pollLateResults()) {
      history = recordFailure(result, history, now);
      describeFailure(result).ifPresent(message -> listener.onNodeEvent(now, message));
    }
    return history;
  }

  private RollHistory recordFailure(ActionResult result, RollHistory history, Instant now) {
    Optional<String> message = describeFailure(result);
    if (message.isEmpty()) {
      return history;
    }
    journal.appendFailure(result.nodeId(), message.get(), now);
    return history.withActionFailure(result.nodeId(), message.get());
  }

  private static Optional<String> describeFailure(ActionResult result) {
    return result
        .failure()
        .map(cause -> cause.substring(0, Math.min(cause.length(), MAX_FAILURE_CHARS)))
        .map(cause -> "action on node " + result.nodeId() + " failed: " + cause);
  }

  private RollOutcome stopped(RollHistory history) {
    List<String> clauses = new ArrayList<>(List.of(stopReason));
    clauses.addAll(new TreeMap<>(history.actionFailures()).values());
    history
        .maintenance()
        .unfinished()
        .forEach(
            node -> clauses.add("the maintenance of node " + node.nodeId() + " is unfinished"));
    return new RollOutcome.Stopped(String.join("; ", clauses));
  }

  private void maybeSaveManagedConfigs(RollHistory history) {
    if (!history.managedConfigs().equals(journal.managedConfigs())) {
      journal.saveManagedConfigs(history.managedConfigs());
    }
  }

  /** Moves leadership back to brokers that have just returned from a restart. */
  private void maybeElectPreferredLeaders(Observation observation, RollDecision decision)
      throws InterruptedException {
    Set<Integer> returnedBrokers =
        decision.nodes().stream()
            .filter(node -> node.restartStatus() == RestartStatus.COMPLETED && node.isBroker())
            .map(NodeAssessment::nodeId)
            .filter(id -> !electedSinceRestart.contains(id))
            .collect(Collectors.toSet());
    // A node is reported as returned again whenever the next plan is dropped.
    electedSinceRestart.addAll(returnedBrokers);
    List<Observation.NonPreferredLeader> partitions =
        observation.nonPreferredLeaders().stream()
            .filter(partition -> returnedBrokers.contains(partition.preferredReplica()))
            .toList();
    if (!partitions.isEmpty()) {
      executor.electPreferredLeaders(partitions);
    }
  }

  /** Defers a stop until restarted nodes have returned. */
  private static boolean canStop(RollDecision.Wait hold) {
    return !(hold.reason() instanceof WaitReason.RestartInProgress
        || hold.reason() instanceof WaitReason.MaintenanceInProgress);
  }

  private boolean shouldStop(Instant now) {
    if (stopLatch.getCount() == 0) {
      return true;
    }
    if (config.deadline().isPresent() && !now.isBefore(config.deadline().get())) {
      stopReason = "reached the deadline " + config.deadline().get();
      return true;
    }
    return false;
  }

  private void awaitNextPoll(long startNanos) throws InterruptedException {
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    Duration delay = elapsed.compareTo(config.pollInterval()) > 0 ? elapsed : config.pollInterval();
    if (stopLatch.getCount() == 0) {
      Thread.sleep(delay);
    } else {
      boolean _ = stopLatch.await(delay.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  private SortedMap<Integer, List<String>> collectLogTails(HaltReason reason) {
    SortedMap<Integer, List<String>> logTails = new TreeMap<>();
    switch (reason) {
      case HaltReason.RestartTimedOut(int nodeId, _, _) ->
          logTails.put(nodeId, executor.logTail(nodeId));
      case HaltReason.UpToDateNodeDown(int nodeId, _) ->
          logTails.put(nodeId, executor.logTail(nodeId));
      case HaltReason.MissingAcls _,
          HaltReason.PermanentErrors _,
          HaltReason.OutageForbidden _,
          HaltReason.StepsFailed _,
          HaltReason.ActionsFailed _,
          HaltReason.RestartLoop _,
          HaltReason.UnmanagedNodes _,
          HaltReason.TooManyRestarts _,
          HaltReason.TooManyReconfigurations _,
          HaltReason.ConfigRejected _,
          HaltReason.BlockedTimeout _ -> {}
    }
    return logTails;
  }

  private RollOutcome complete(RollOutcome outcome, Instant at) {
    journal.appendOutcome(outcome, at);
    listener.onRollEnded(outcome);
    return outcome;
  }
}
