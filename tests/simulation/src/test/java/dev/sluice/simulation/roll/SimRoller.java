package dev.sluice.simulation.roll;

import dev.sluice.planner.act.MaintenancePlanner;
import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.journal.HealthHistory;
import dev.sluice.planner.journal.NodeHistory;
import dev.sluice.planner.journal.NodeMaintenance;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Obstacles;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.PlatformStatus.RestartRequest;
import dev.sluice.planner.observe.PlatformStatus.RestartTrigger;
import dev.sluice.planner.policy.Exemption;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.policy.VerifyPolicy;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.PlannerUnderTest.Input;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Simulates {@code RollRunner} and {@code RollLoop}, and the operator who starts them. A run may
 * crash between any two steps, after which the next one has only the journal.
 */
final class SimRoller {

  private final SimKafkaCluster cluster;
  private final SimCommands commands;
  private final PlannerUnderTest planner;
  private final RollInvariantChecker checker;
  private final RollOutcomeChecker outcomeChecker;
  private final Consumer<RollDecision> onDecision;
  private final SeededRandom random;
  private final VirtualTime time;

  private RollPolicy policy;
  private List<RestartRequest> requests = List.of();

  /** The history at the last checkpoint, of which {@link #replayJournal} recovers a part. */
  private RollHistory journal = RollHistory.EMPTY;

  /** Incremented to invalidate the steps that were scheduled for a previous run. */
  private int epoch;

  private boolean finalRoll;
  private boolean done;
  private int droppedDecisions;
  private String lastTraceMessage = "";

  SimRoller(
      SimKafkaCluster cluster,
      SimCommands commands,
      PlannerUnderTest planner,
      RollInvariantChecker checker,
      RollOutcomeChecker outcomeChecker,
      Consumer<RollDecision> onDecision) {
    this.cluster = cluster;
    this.commands = commands;
    this.planner = planner;
    this.checker = checker;
    this.outcomeChecker = outcomeChecker;
    this.onDecision = onDecision;
    this.random = cluster.random;
    this.time = cluster.time;
    this.policy = cluster.faults.policy();
  }

  void forbidOutages() {
    policy = policy.withOutagesForbidden();
  }

  void soakFor(Duration duration) {
    policy = policy.withVerify(new VerifyPolicy(duration, Set.of(), false, Set.of()));
  }

  void start() {
    newRequest(cluster.faults.restartRequests());
    startRun();
  }

  /** Returns whether the last decision completed the roll. */
  boolean isDone() {
    return done;
  }

  /** Returns the number of decisions that failed their recheck. */
  int droppedDecisions() {
    return droppedDecisions;
  }

  /** Kills the roller, and starts one that selects all nodes and no longer crashes. */
  void startFinalRoll() {
    boolean resumes = !done && policy.skippedNodes().isEmpty() && random.oneIn(2);
    finalRoll = true;
    done = false;
    epoch++;
    policy = policy.withSkippedNodes(Set.of());
    cluster.configs.ifPresent(model -> policy = model.finalRequest(policy));
    if (!resumes) {
      newRequest(cluster.faults.restartRequests() && random.oneIn(2));
    }
    schedule(1_000, 1_000, this::startRun);
  }

  /** Moves leadership back to the restarted brokers that wait for it. */
  static void electPreferredLeaders(SimKafkaCluster cluster, RollDecision decision) {
    for (NodeAssessment node : decision.nodes()) {
      if (decision instanceof RollDecision.Wait && node.awaits(Check.LEADERSHIP)) {
        cluster.electPreferredLeader(cluster.nodes.get(node.nodeId()));
      }
    }
  }

  /** Like {@code RollRunner}, refuses to abandon a node in the middle of its steps. */
  private void newRequest(boolean withReason) {
    if (!journal.maintenance().canBeAbandoned()) {
      return;
    }
    commands.onNewRoll();
    cluster.configs.ifPresent(SimConfigs::onNewRoll);
    cluster.nodes.forEach(node -> node.reverted = false);
    if (!finalRoll) {
      policy =
          policy.withSkippedNodes(
              random.oneIn(4) ? Set.of(random.oneOf(cluster.nodes).id) : Set.of());
      cluster.configs.ifPresent(model -> policy = model.randomApprovals(policy));
    }
    requests =
        withReason
            ? List.of(new RestartRequest(RestartTrigger.ROLL, "OS patch", time.now()))
            : List.of();
    cluster.trace.append(time.now() + " new request, skipping " + policy.skippedNodes());
    journal = replayJournal().forNextRoll();
    checker.resetAttempts();
    outcomeChecker.onRequest(withReason);
  }

  private void startRun() {
    if (finalRoll) {
      restartForeignDefects();
    }
    outcomeChecker.onRunStarted();
    new Run().poll();
  }

  /** A roll repairs only the nodes that it has yet to verify. The operator restarts the others. */
  private void restartForeignDefects() {
    for (SimNode node : cluster.nodes) {
      if (node.defect != SimNode.Defect.NONE
          && journal.forNode(node.id).pendingRestart().isEmpty()) {
        cluster.restartByHand(node);
      }
      if (journal.forNode(node.id).change().pending().isEmpty()) {
        cluster.clients.ifPresent(model -> model.repairByHand(node));
      }
    }
  }

  /** Returns what {@code JournalEntry.Checkpoint} stores and {@code JournalReplay} restores. */
  private RollHistory replayJournal() {
    Map<Integer, NodeHistory> nodes = new HashMap<>(journal.nodes());
    nodes.replaceAll((_, node) -> node.withoutProgress());
    return new RollHistory(
            new TreeMap<>(),
            Optional.empty(),
            Optional.empty(),
            journal.managedConfigs(),
            journal.maintenance(),
            Map.of(),
            HealthHistory.NONE)
        .withMaintenanceSteps(commands.steps)
        .withNodes(nodes, journal.lastActionAt())
        .withHealth(
            new HealthHistory(
                journal.health().baseline().filter(_ -> journal.lastActionAt().isPresent()),
                Optional.empty(),
                journal.health().incidents()));
  }

  /** Schedules a step that is skipped if the roller has been killed by then. */
  private void schedule(int minDelayMs, int maxDelayMs, Runnable step) {
    int expectedEpoch = epoch;
    time.schedule(
        random.durationMs(minDelayMs, maxDelayMs),
        () -> {
          if (epoch == expectedEpoch) {
            step.run();
          }
        });
  }

  private boolean maybeCrash() {
    if (finalRoll || !cluster.faults.rollerCrashes() || !random.oneIn(40)) {
      return false;
    }
    cluster.trace.append(time.now() + " roller crashed");
    commands.onRollerCrashed();
    schedule(2_000, 40_000, this::startRun);
    return true;
  }

  /** One roller process. */
  private final class Run {
    private final SimObserver observer = new SimObserver(cluster, requests);
    private final Map<Integer, Instant> startTimes = new HashMap<>();
    private Instant externalRestartAt = Instant.MIN;
    private RollHistory history = planner.recover(replayJournal());
    private boolean resumed;

    void poll() {
      Map<NodeMaintenance, StepResult> results = new LinkedHashMap<>();
      for (NodeMaintenance step : history.maintenance().unfinished()) {
        if (step.isRunning()) {
          commands
              .poll(cluster.nodes.get(step.nodeId()), step.step(), step.since())
              .ifPresent(result -> results.put(step, result));
        }
      }
      observe(2_000, input -> advance(results, input.snapshot()));
    }

    /** Takes the steps that the results and the observation allow, and then decides. */
    private void advance(Map<NodeMaintenance, StepResult> results, ClusterSnapshot snapshot) {
      if (!resumed) {
        resumed = true;
        MaintenancePlanner.resume(history, time.now()).forEach(this::journalStep);
      }
      results.forEach(
          (step, result) -> journalStep(MaintenancePlanner.onResult(step, result, time.now())));
      Optional<NodeMaintenance> next;
      while ((next = planner.nextStep(new Input(snapshot, history, policy))).isPresent()) {
        journalStep(next.get());
        if (maybeCrash()) {
          return;
        }
        startCommand(next.get());
      }
      decide(new Input(snapshot, history, policy));
    }

    private void journalStep(NodeMaintenance step) {
      cluster.trace.append(time.now() + " " + step.message());
      if (step.isRunning() && step.step() == MaintenanceStep.ROLLBACK) {
        checker.onRollbackBegan();
        outcomeChecker.onRollbackBegan(step.nodeId());
      } else if (step.awaitsBatch()) {
        checker.onStopDeferred(step.nodeId());
      }
      history = history.afterStep(step);
      journal = journal.withMaintenanceSteps(commands.steps).afterStep(step);
    }

    private void startCommand(NodeMaintenance step) {
      if (step.isRunning()) {
        commands.start(
            cluster.nodes.get(step.nodeId()),
            step.step(),
            step.since(),
            step.restart().filter(Restart::wasActive).isPresent());
      }
    }

    private void observe(int maxDurationMs, Consumer<Input> next) {
      if (maybeCrash()) {
        return;
      }
      boolean heldLock = cluster.isLockAvailable();
      SimObserver.Observation observation = observer.start(history, policy);
      schedule(
          50,
          observation.isTorn() ? 10_000 : maxDurationMs,
          () -> {
            ClusterSnapshot snapshot = observation.complete();
            Obstacles obstacles =
                snapshot.obstacles().withConcurrentRoll(detectExternalRestart(snapshot));
            if (!heldLock || !cluster.isLockAvailable()) {
              obstacles = obstacles.withLockFailure("the lock is unavailable");
            }
            snapshot = snapshot.withObstacles(obstacles);
            outcomeChecker.afterObservation(observation, policy);
            history = planner.track(new Input(snapshot, history, policy));
            next.accept(new Input(snapshot, history, policy));
          });
    }

    private Optional<String> detectExternalRestart(ClusterSnapshot snapshot) {
      for (NodeStatus node : snapshot.nodes().values()) {
        PlatformStatus process =
            node.platform().toOptional().filter(PlatformStatus::isRunning).orElse(null);
        if (process == null) {
          continue;
        }
        Instant previous = startTimes.put(node.id(), process.since());
        if (previous != null
            && !previous.equals(process.since())
            && history.forNode(node.id()).pendingRestart().isEmpty()) {
          externalRestartAt = snapshot.now();
        }
      }
      return externalRestartAt.plus(policy.timeouts().idleReadyTime()).isAfter(snapshot.now())
          ? Optional.of("a node was restarted outside this roll")
          : Optional.empty();
    }

    private void decide(Input input) {
      RollDecision decision = planner.decide(input);
      checker.afterDecision(decision);
      outcomeChecker.afterDecision(decision, policy);
      electPreferredLeaders(cluster, decision);
      if (decision instanceof RollDecision.Execute batch) {
        history = history.afterObservation(decision);
        journal = history;
        outcomeChecker.afterObservationJournaled(decision);
        observe(1_000, fresh -> recheck(batch, fresh));
      } else {
        apply(decision, List.of());
      }
    }

    /** Drops the decision without recording it if the new observation blocks it. */
    private void recheck(RollDecision.Execute batch, Input fresh) {
      if (fresh.snapshot().obstacles().concurrentRoll().isEmpty()
          && planner.recheck(batch, fresh)) {
        List<NodeMaintenance> steps = MaintenancePlanner.begin(batch, history);
        if (steps.stream().anyMatch(step -> step.step() == MaintenanceStep.BEFORE_STOP)) {
          steps.forEach(this::journalStep);
          steps.forEach(this::startCommand);
          schedule(500, 3_000, this::poll);
        } else {
          apply(batch.withChecksFrom(fresh.snapshot()), steps);
        }
      } else {
        cluster.trace.append(time.now() + " dropped: " + batch.message());
        droppedDecisions++;
        schedule(1_500, 9_000, this::poll);
      }
    }

    private void apply(RollDecision decision, List<NodeMaintenance> steps) {
      history = history.after(decision);
      journal = history;
      steps.forEach(this::journalStep);
      onDecision.accept(decision);
      trace(decision);
      outcomeChecker.afterJournaled(decision, policy);
      if (decision instanceof RollDecision.Halt) {
        checker.afterHalt();
      }
      done = decision instanceof RollDecision.Done;
      if (done) {
        commands.checkComplete();
      }
      if (maybeCrash()) {
        return;
      }
      switch (decision) {
        case RollDecision.Execute batch -> schedule(20, 1_000, () -> execute(batch, steps));
        case RollDecision.Wait _ -> schedule(1_500, 9_000, this::poll);
        case RollDecision.Done _ -> schedule(5_000, 30_000, SimRoller.this::startNextRoll);
        case RollDecision.Halt halt -> {
          journal = journal.afterHalt();
          outcomeChecker.onHaltReported();
          if (halt.reason() instanceof HaltReason.RolledBack) {
            cluster.configs.ifPresent(SimConfigs::checkRestored);
            journal = RollHistory.EMPTY.withManagedConfigs(journal.managedConfigs());
            newRequest(!requests.isEmpty());
          }
          schedule(5_000, 120_000, () -> continueAfterHalt(halt.reason().condition()));
        }
      }
    }

    private void execute(RollDecision.Execute batch, List<NodeMaintenance> steps) {
      boolean rollingBack = history.maintenance().isRollingBack();
      checker.beforeAction(batch, policy.forbidOutages(), rollingBack);
      if (!rollingBack) {
        cluster.configs.ifPresent(model -> model.onAction(batch, policy));
      }
      batch
          .targets()
          .forEach(
              (id, action) -> {
                SimNode node = cluster.nodes.get(id);
                if (rollingBack) {
                  restoreConfigs(node, action);
                } else if (node.pendingConfigUpdate && !node.rejectsConfigUpdates) {
                  node.pendingConfigUpdate = false;
                  node.appliedUpdate = cluster.desiredUpdate;
                }
                if (action instanceof RequiredAction.Restart && steps.isEmpty()) {
                  cluster.restartForRoll(node, batch.nodes().get(id).isActive());
                }
              });
      steps.forEach(this::startCommand);
      schedule(500, 3_000, this::poll);
    }
  }

  private void restoreConfigs(SimNode node, RequiredAction action) {
    if (action instanceof RequiredAction.Reconfigure(var operations)
        && !node.rejectsConfigUpdates) {
      if (cluster.configs.isPresent()) {
        cluster.configs.get().restore(node.id, operations);
      } else {
        node.appliedUpdate = ((ConfigOperation.Set) operations.getFirst()).value();
        node.pendingConfigUpdate = true;
      }
    }
  }

  private void startNextRoll() {
    newRequest(!finalRoll && cluster.faults.restartRequests() && random.oneIn(2));
    startRun();
  }

  /**
   * Simulates an operator who runs the same command again, or another one. The operator accepts
   * forbidden outages, removes an unmanaged node and corrects rejected credentials. Only a node
   * that does not run gets another exemption, so the repair of a running one must need none.
   */
  private void continueAfterHalt(HaltReason reason) {
    Set<Exemption> exemptions = new HashSet<>(policy.exemptions());
    if (reason instanceof HaltReason.BlockedTimeout(_, List<BlockedNode> blocked)) {
      blocked.stream()
          .filter(node -> requiresExemption(node.reason()))
          .forEach(node -> exemptions.add(new Exemption(node.nodeId(), node.reason().rule())));
      resolveLogDirDeadlock();
    }
    if (reason instanceof HaltReason.OutageForbidden(List<BlockedNode> blocked)) {
      blocked.forEach(node -> exemptions.add(new Exemption(node.nodeId(), SafetyRule.OUTAGE)));
    }
    exemptions.removeIf(
        exemption ->
            exemption.rule() != SafetyRule.OUTAGE
                && cluster.nodes.get(exemption.nodeId()).state == SimNode.State.UP);
    policy = withRules(policy, policy.forbidOutages(), exemptions);
    cluster.hasUnmanagedNode &= !(reason instanceof HaltReason.UnmanagedNodes);
    cluster.rejectsCredentials &= !(reason instanceof HaltReason.PermanentErrors);
    if (reason instanceof HaltReason.RestartFailed(int nodeId, _, var type, _)
        && type == Failure.Type.STORAGE_LOST
        && random.oneIn(2)) {
      // The operator accepts the loss with --no-resume.
      journal.nodesWithLostStorage().forEach(outcomeChecker::onLossAccepted);
      journal = journal.withLossesAccepted();
      cluster.trace.append(time.now() + " accepted the loss of node " + nodeId);
      startNextRoll();
    } else if (random.oneIn(3) || (!finalRoll && reason instanceof HaltReason.ConfigRejected)) {
      startNextRoll();
    } else {
      startRun();
    }
  }

  /**
   * Two brokers with a failed disk can each be needed for min ISR where the other is missing. No
   * restart is safe then, so the operator has to accept the outage.
   */
  private void resolveLogDirDeadlock() {
    List<SimNode> damaged =
        cluster.nodes.stream()
            .filter(node -> node.defect == SimNode.Defect.OFFLINE_LOG_DIR)
            .toList();
    if (damaged.size() > 1) {
      cluster.restartByHand(damaged.getFirst());
    }
  }

  private boolean requiresExemption(BlockReason reason) {
    return reason instanceof BlockReason.EligibleLeaderReplica
        || reason instanceof BlockReason.MetadataLogUnknown
        || (cluster.servingMask() == 0
            && (reason instanceof BlockReason.PartitionsUnknown
                || reason instanceof BlockReason.ReassignmentInProgress));
  }

  private void trace(RollDecision decision) {
    String message =
        decision instanceof RollDecision.Wait wait
            ? wait.reason().getClass().getSimpleName()
            : decision.message();
    if (!message.equals(lastTraceMessage)) {
      lastTraceMessage = message;
      cluster.trace.append(time.now() + " " + message);
    }
  }

  static RollPolicy withRules(RollPolicy policy, boolean forbidOutages, Set<Exemption> exemptions) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.continueWithNodesDown(),
        forbidOutages,
        policy.skippedNodes(),
        exemptions,
        policy.maintenanceWindows(),
        policy.configApprovals(),
        policy.expectedVersion(),
        policy.verify());
  }
}
