package dev.sluice.roller;

import dev.sluice.planner.Planner;
import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.NodeEvent;
import dev.sluice.planner.change.Steps;
import dev.sluice.planner.journal.JournalEntry;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.Incident;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.WaitReason;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.policy.MaintenanceWindow;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a roll by repeatedly observing the cluster, planning, journaling and executing one batch.
 *
 * <p>Call {@link #run} only once. {@link #stopAfterBatch} may be called from any thread.
 */
public final class RollLoop {

  /** The remaining partitions follow after the next observation. */
  private static final int MAX_ELECTIONS = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(RollLoop.class);

  private final ClusterStateSource observer;
  private final RollActionExecutor executor;
  private final RollJournal journal;
  private final RollListener listener;
  private final RollLoopConfig config;
  private final StepExecutor stepExecutor;
  private final StepRunner steps;
  private final ExternalRestartDetector externalRestartDetector = new ExternalRestartDetector();
  private final CountDownLatch stopLatch = new CountDownLatch(1);

  /** The logs of failed processes, from before their rollback replaced them. */
  private final SortedMap<Integer, List<String>> rolledBackLogs = new TreeMap<>();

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
    this.stepExecutor = executor.stepExecutor();
    this.steps = new StepRunner(stepExecutor, journal, listener);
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
        initialHistory.withManagedConfigs(journal.managedConfigs()).withSteps(stepExecutor.steps());
    while (true) {
      long startNanos = System.nanoTime();
      // Polling first ensures that no step relies on an observation from before the last one ended.
      var stepResults = steps.poll(history);
      Observation observation = observe(history, policy);
      history = Planner.track(observation.snapshot(), history, policy);
      RollHistory beforeSteps = history;
      history = steps.advance(stepResults, observation.snapshot(), history, policy);
      reportRollbacks(beforeSteps, history);

      RollDecision decision = Planner.decide(observation.snapshot(), history, policy);
      List<String> deniedAcls = executor.pollMissingAcls();
      if (!deniedAcls.isEmpty()) {
        // If a denied update counted as an attempt, the planner would go on to restart the node.
        history = history.withoutUpdateAttempts();
        decision = haltForDeniedUpdate(deniedAcls, decision, history);
      }
      LOG.debug("{}", decision.message());
      publishPlan(observation, history, policy);
      listener.onDecision(observation, decision);
      maybeElectPreferredLeaders(observation, decision);
      List<Incident> incidents = history.health().incidents();
      if (!(decision instanceof RollDecision.Execute)) {
        history = history.after(decision);
        save(history, decision.time());
      }
      Instant now = decision.time();
      boolean scheduled = followsSchedule(decision, history);
      switch (decision) {
        case RollDecision.Done done -> {
          return complete(new RollOutcome.Finished(done), decision.time());
        }
        case RollDecision.Halt halt -> {
          return complete(
              new RollOutcome.Halted(
                  halt,
                  collectLogTails(halt.reason().condition(), history),
                  incidents,
                  config.remedies().describeAll(halt.reason())),
              decision.time());
        }
        case RollDecision.Wait hold when canStop(hold) && shouldStop(now, scheduled) -> {
          return complete(stopped(history), decision.time());
        }
        case RollDecision.Wait _ -> awaitNextPoll(startNanos);
        case RollDecision.Execute _ when shouldStop(now, scheduled) -> {
          save(history, decision.time());
          return complete(stopped(history), decision.time());
        }
        case RollDecision.Execute batch -> {
          // A node that has been accepted stays so, even if this batch is dropped.
          history = history.afterObservation(decision.nodes(), decision.time());
          save(history, decision.time());
          observer.prepare(batch, history);
          ClusterSnapshot fresh = observe(history, policy).snapshot();
          history = Planner.track(fresh, history, policy);
          if (recheck(batch, fresh, history, policy)) {
            history = executeBatch(batch.withChecksFrom(fresh), history);
          } else {
            awaitNextPoll(startNanos);
          }
        }
      }
    }
  }

  private void reportRollbacks(RollHistory before, RollHistory after) {
    after
        .direction()
        .rollbackCauses()
        .forEach(
            (nodeId, cause) -> {
              if (!before.direction().rollbackCauses().containsKey(nodeId)) {
                listener.onRollbackStarted(nodeId, cause);
                rolledBackLogs.put(nodeId, executor.logTail(nodeId));
              }
            });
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

  private void publishPlan(Observation observation, RollHistory history, RollPolicy policy) {
    listener.onPlan(() -> Planner.plan(observation.snapshot(), history, policy));
  }

  private Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException {
    long startNanos = System.nanoTime();
    Observation observation = observer.observe(history, policy);
    listener.onObservation(Duration.ofNanos(System.nanoTime() - startNanos));
    observation.canary().ifPresent(listener::onCanaryStats);
    return observation.withSnapshot(
        externalRestartDetector.detect(
            observation.snapshot(), history, policy.timeouts().externalRestartCooldown()));
  }

  /**
   * Returns whether a fresh observation still allows the batch. A dropped batch is not added to the
   * history.
   */
  private boolean recheck(
      RollDecision.Execute batch, ClusterSnapshot fresh, RollHistory history, RollPolicy policy) {
    // The observation can take long enough for a stop request or a deadline to intervene.
    Instant now = fresh.now();

    boolean scheduled = followsSchedule(batch, history);
    boolean outOfWindow = scheduled && !MaintenanceWindow.permits(policy.maintenanceWindows(), now);
    if (fresh.obstacles().concurrentRoll().isPresent() || outOfWindow) {
      return false;
    }
    List<BlockedNode> blockedNodes = Planner.recheck(batch, fresh, history, policy);
    if (!blockedNodes.isEmpty()) {
      listener.onBatchDropped(batch, blockedNodes);
    }
    return blockedNodes.isEmpty() && !shouldStop(now, scheduled);
  }

  private RollHistory executeBatch(RollDecision.Execute batch, RollHistory before)
      throws InterruptedException {
    Instant now = batch.time();
    RollHistory history = before;
    SortedMap<Integer, NodeEvent> hooks = history.hooksBefore(batch);
    if (!hooks.isEmpty()) {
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
        Optional<String> failure = executor.update(nodeId, operations);
        if (failure.isPresent()) {
          history = steps.recordFailure(history, nodeId, failure.get(), now);
        }
      } else {
        history = steps.start(history, nodeId, now);
      }
    }
    return history;
  }

  private RollOutcome stopped(RollHistory history) {
    List<String> clauses = new ArrayList<>(List.of(stopReason));
    clauses.addAll(new TreeMap<>(history.actionFailures()).values());
    history.health().incidents().forEach(incident -> clauses.add(incident.message()));
    history
        .inMaintenance()
        .keySet()
        .forEach(nodeId -> clauses.add("the maintenance of node " + nodeId + " is unfinished"));
    return new RollOutcome.Stopped(String.join("; ", clauses));
  }

  private void save(RollHistory history, Instant now) {
    if (!history.managedConfigs().equals(journal.managedConfigs())) {
      journal.saveManagedConfigs(history.managedConfigs());
    }
    journal.checkpoint(history, now);
  }

  /**
   * Moves leadership back to restarted brokers that are in sync, so that they can be verified.
   * Kafka also leaves a partition with one replica offline if the ID of its directory changes, as
   * it does when a missing volume comes back.
   */
  private void maybeElectPreferredLeaders(Observation observation, RollDecision decision)
      throws InterruptedException {
    Set<Integer> inSyncIds = nodesAwaiting(decision, Check.LEADERSHIP);
    Set<Integer> offlineIds = nodesAwaiting(decision, Check.STORAGE, Check.OFFLINE_PARTITIONS);
    if ((inSyncIds.isEmpty() && offlineIds.isEmpty()) || !(decision instanceof RollDecision.Wait)) {
      return;
    }
    List<TopicPartition> partitions = new ArrayList<>();
    observation
        .snapshot()
        .partitions()
        .toOptional()
        .orElse(PartitionTable.EMPTY)
        .forEach(
            partition -> {
              int preferred = partition.replica(0);
              boolean due =
                  partition.isOffline()
                      ? partition.replicaCount() == 1 && offlineIds.contains(preferred)
                      : partition.awaitsPreferredLeader(preferred) && inSyncIds.contains(preferred);
              if (due && partitions.size() < MAX_ELECTIONS) {
                partitions.add(new TopicPartition(partition.topic(), partition.partition()));
              }
            });
    executor.electPreferredLeaders(partitions);
  }

  private static Set<Integer> nodesAwaiting(RollDecision decision, Check... checks) {
    return decision.nodes().stream()
        .filter(node -> Stream.of(checks).anyMatch(node::awaits))
        .map(NodeAssessment::nodeId)
        .collect(Collectors.toSet());
  }

  /**
   * Defers a stop until restarted nodes have returned. A resumed roll repeats an unfinished soak.
   */
  private static boolean canStop(RollDecision.Wait hold) {
    return switch (hold.reason()) {
      case WaitReason.RestartInProgress(var nodes) ->
          nodes.stream().allMatch(NodeAssessment::isSoaking);
      case WaitReason.MaintenanceInProgress _ -> false;
      default -> true;
    };
  }

  /**
   * A rollback or a repair is part of the batch that failed, so no window or deadline delays it.
   */
  private static boolean followsSchedule(RollDecision decision, RollHistory history) {
    boolean repair = decision instanceof RollDecision.Execute batch && batch.isRepair();
    return history.direction().isForward() && !repair;
  }

  private boolean shouldStop(Instant now, boolean deadlineApplies) {
    if (stopLatch.getCount() == 0) {
      return true;
    }
    if (config.deadline().isPresent()
        && deadlineApplies
        && !now.isBefore(config.deadline().get())) {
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

  private SortedMap<Integer, List<String>> collectLogTails(HaltReason reason, RollHistory history) {
    SortedMap<Integer, List<String>> logTails = new TreeMap<>(rolledBackLogs);
    boolean nodeFailed =
        reason instanceof HaltReason.RestartFailed
            || reason instanceof HaltReason.UpToDateNodeDown
            || reason instanceof HaltReason.NodeDownAfterRestart;
    for (int nodeId : reason.nodeIds()) {
      // A start command that waits for Kafka's port fails if Kafka exits.
      Steps nodeSteps = history.forNode(nodeId).change().steps();
      boolean startFailed = nodeSteps.isFailed() && nodeSteps.current().isStartCommand();
      if (nodeFailed || startFailed) {
        logTails.put(nodeId, executor.logTail(nodeId));
      }
    }
    return logTails;
  }

  private RollOutcome complete(RollOutcome outcome, Instant at) {
    journal.append(outcome.toJournalEntry(at));
    listener.onRollEnded(outcome);
    return outcome;
  }
}
