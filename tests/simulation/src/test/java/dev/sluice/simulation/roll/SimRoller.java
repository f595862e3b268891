// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.Resolution;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.KnownHalt;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.model.StepDecision;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartRequest;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartTrigger;
import dev.sluice.roller.runtime.lock.RollMark;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.PlannerUnderTest.Input;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Simulates {@code RollRunner} and {@code RollLoop} with the real journal replay, as {@code roll
 * run} or as {@code roll serve}. A run may crash between any two steps, after which the next one
 * has only the journal.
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

  /** Who has died between two slices of an election. */
  final Set<String> faultsBetweenSlices = new HashSet<>();

  private RollPolicy policy;
  private List<RestartRequest> requests = List.of();

  private JournalReplay journal = new JournalReplay();
  private final SimMarks marks = new SimMarks();
  private boolean running;

  /** Whether the job runs on a fresh machine after each rollback. */
  private boolean losesJournal;

  private Set<String> waivedMarks = Set.of();
  private ManagedConfigs managedConfigs = ManagedConfigs.NONE;

  /** Incremented to invalidate the steps that were scheduled for a previous run. */
  private int epoch;

  /** Whether this is {@code roll serve}, which has no options and never retries by itself. */
  private final boolean serves;

  private final SimOperator operator;
  private final BlameChecker blameChecker;
  private final SimPauses pauses;
  private boolean onlyRepeats;
  private boolean unattended;
  private String revisionAtHalt = "";
  private Optional<KnownHalt> knownHalt = Optional.empty();
  private boolean finalRoll;

  /** Whether the final run answers a halt, and so is the one retry that trouble may cost. */
  private boolean finalRollIsRetry;

  private boolean done;
  private int droppedDecisions;
  private String lastTraceMessage = "";

  SimRoller(
      SimKafkaCluster cluster,
      SimCommands commands,
      PlannerUnderTest planner,
      RollInvariantChecker checker,
      RollOutcomeChecker outcomeChecker,
      Consumer<RollDecision> onDecision,
      boolean serves) {
    this.serves = serves;
    this.operator = new SimOperator(cluster);
    this.blameChecker = new BlameChecker(cluster);
    this.pauses = new SimPauses(cluster);
    this.onlyRepeats = cluster.random.oneIn(3);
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
    policy = SimRecords.withVerify(policy, new VerifyPolicy(duration, Set.of(), false));
  }

  void pauseAtTimes(SeededRandom pauseRandom) {
    pauses.start(pauseRandom);
  }

  void repeatOnly() {
    onlyRepeats = true;
  }

  void loseJournalAfterRollbacks() {
    losesJournal = true;
  }

  SimMarks marks() {
    return marks;
  }

  /** Returns whether a roller process is at work. */
  boolean isRunning() {
    return running;
  }

  /** Keeps the simulated operator from answering any halt. */
  void leaveUnattended() {
    unattended = true;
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
    boolean resumes = !done && policy.skippedNodes().isEmpty() && (serves || random.oneIn(2));
    finalRoll = true;
    finalRollIsRetry =
        !serves && journal.unfinishedRoll().flatMap(UnfinishedRoll::halt).isPresent();
    done = false;
    epoch++;
    policy = policy.withSkippedNodes(Set.of());
    cluster.configs.ifPresent(model -> policy = model.finalRequest(policy));
    if (!resumes) {
      resolve(serves ? SimOperator.NO_ANSWER : Resolution.RETRY);
      newRequest(cluster.faults.restartRequests() && random.oneIn(2));
    }
    schedule(1_000, 1_000, this::startRun);
  }

  /**
   * Moves leadership back to the restarted brokers that wait for it, and returns those that wait
   * for another slice.
   */
  static List<SimNode> electPreferredLeaders(SimKafkaCluster cluster, RollDecision decision) {
    List<SimNode> betweenSlices = new ArrayList<>();
    for (NodeAssessment node : decision.nodes()) {
      SimNode broker = cluster.nodes.get(node.nodeId());
      if (decision instanceof RollDecision.Wait
          && node.awaits(Check.LEADERSHIP)
          && cluster.electPreferredLeader(broker)) {
        betweenSlices.add(broker);
      }
    }
    return betweenSlices;
  }

  /** Kills the roller or the new leader between two slices. Returns whether the roller died. */
  private boolean maybeFailBetweenSlices(SimNode leader) {
    if (finalRoll || cluster.faults.calm() || !leader.isServing() || !random.oneIn(4)) {
      return false;
    }
    if (random.oneIn(2)) {
      faultsBetweenSlices.add("leader");
      cluster.crash(leader, /* staysDown= */ false);
      return false;
    }
    faultsBetweenSlices.add("roller");
    crash();
    return true;
  }

  /** Like {@code RollRunner}, refuses to abandon a node in the middle of its steps. */
  private void newRequest(boolean wantsReason) {
    boolean withReason = wantsReason && !serves;
    if (!journal.unfinishedRoll().map(UnfinishedRoll::canBeAbandoned).orElse(true)) {
      return;
    }
    commands.onNewRoll();
    cluster.configs.ifPresent(SimConfigs::onNewRoll);
    cluster.nodes.forEach(node -> node.reverted = false);
    if (!finalRoll) {
      policy =
          policy.withSkippedNodes(
              !serves && random.oneIn(4) ? Set.of(random.oneOf(cluster.nodes).id) : Set.of());
      cluster.configs.ifPresent(model -> policy = model.randomApprovals(policy));
    }
    requests =
        withReason
            ? List.of(new RestartRequest(RestartTrigger.ROLL, "OS patch", time.now()))
            : List.of();
    cluster.trace.append(time.now() + " new request, skipping " + policy.skippedNodes());
    RollHistory inherited = journal.historyFor(false, SimOperator.NO_ANSWER, Set.of());
    Set<Integer> selected = new TreeSet<>();
    if (!policy.skippedNodes().isEmpty()) {
      cluster.nodes.forEach(node -> selected.add(node.id));
      selected.removeAll(policy.skippedNodes());
    }
    journal.accept(
        JournalEntry.Request.of(
            new RollRequest(time.now(), Optional.empty(), selected), inherited));
    cluster.desiredStateChanges += withReason ? 1 : 0;
    checker.resetAttempts();
    outcomeChecker.onRequest(withReason);
  }

  /** Starts {@code roll run}, which always asks for a retry, or {@code roll serve}. */
  private void startRun() {
    knownHalt = Optional.empty();
    startRun(serves ? SimOperator.NO_ANSWER : Resolution.RETRY);
  }

  private void startRun(Resolution resolution) {
    epoch++;
    if (journal.unfinishedRoll().isEmpty()) {
      newRequest(false);
    }
    resolve(resolution);
    if (finalRoll) {
      operator.restartForeignDefects(journaled());
    }
    outcomeChecker.onRunStarted();
    running = true;
    RollHistory history =
        marks.beginRun(journaled().withManagedConfigs(managedConfigs), waivedMarks);
    save(waivedMarks.isEmpty() ? history : planner.afterForeignMark(history));
    marks.removeWaived();
    waivedMarks = Set.of();
    new Run().poll();
  }

  private void endRun(String result) {
    journal.accept(new JournalEntry.Outcome(time.now(), result, ""));
    marks.endRun(journal);
    running = false;
    boolean isUnverified =
        cluster.nodes.stream().anyMatch(node -> outcomeChecker.hasUnverifiedChange(node.id));
    RollInvariant.CHECK_KNOWS_ROLL.require(
        !isUnverified || marks.refusesOtherJournal(), () -> "the run has left no mark");
  }

  /**
   * The next run has an empty journal. It waives the mark, if a rollback is all that it stands for.
   */
  private void loseJournal() {
    if (marks.marks().stream().allMatch(RollMark::rolledBack)) {
      cluster.trace.append(time.now() + " the journal is lost");
      journal = new JournalReplay();
      waivedMarks = marks.marks().stream().map(RollMark::id).collect(Collectors.toSet());
    }
  }

  private void resolve(Resolution resolution) {
    if (journal.unfinishedRoll().isEmpty()) {
      return;
    }
    outcomeChecker.onWaivers(journaled(), resolution.waivers());
    if (resolution.retry() && journal.unfinishedRoll().get().halt().isPresent()) {
      checker.resetAttempts();
      outcomeChecker.onRetry();
    }
    save(journal.historyFor(true, resolution, Set.of()).withManagedConfigs(managedConfigs));
  }

  private RollHistory journaled() {
    return journal.unfinishedRoll().map(UnfinishedRoll::history).orElse(RollHistory.EMPTY);
  }

  private void save(RollHistory history) {
    managedConfigs = history.managedConfigs();
    JournalEntry.Checkpoint.between(journaled(), history, time.now()).ifPresent(journal);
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
    crash();
    return true;
  }

  private void crash() {
    cluster.trace.append(time.now() + " roller crashed");
    commands.onRollerCrashed();
    running = false;
    marks.expireLock();
    schedule(2_000, 40_000, this::startRun);
  }

  /** One roller process. */
  private final class Run {
    private final SimObserver observer = new SimObserver(cluster, requests);
    private final Map<Integer, Instant> startTimes = new HashMap<>();
    private Instant externalRestartAt = Instant.MIN;
    private RollHistory history =
        planner.recover(journaled().withManagedConfigs(managedConfigs).withSteps(commands.steps));

    void poll() {
      Map<Integer, StepResult> results = new TreeMap<>();
      for (SimNode node : cluster.nodes) {
        Steps steps = history.forNode(node.id).change().steps();
        if (steps.isRunning()) {
          commands
              .poll(node, steps.current(), steps.since())
              .ifPresent(result -> results.put(node.id, result));
        }
      }
      observe(2_000, input -> advance(results, input.snapshot()));
    }

    /** Takes the steps that the results and the observation allow, and then decides. */
    private void advance(Map<Integer, StepResult> results, ClusterSnapshot snapshot) {
      results.forEach(
          (id, result) -> journalEvent(id, new NodeEvent.StepEnded(time.now(), result)));
      while (true) {
        Optional<StepDecision> next = planner.nextStep(new Input(snapshot, history, policy));
        if (next.isEmpty()) {
          break;
        }
        NodeAssessment node = next.get().node();
        outcomeChecker.afterAssessment(node, policy);
        history = history.afterObservation(next.get().observed(), time.now());
        journalEvent(node.nodeId(), next.get().event());
        outcomeChecker.afterObservationJournaled(List.of(node));
        if (maybeCrash()) {
          return;
        }
        startStep(node.nodeId());
      }
      decide(new Input(snapshot, history, policy));
    }

    private void journalEvent(int nodeId, NodeEvent event) {
      history = history.after(nodeId, event);
      save(history);
      Steps steps = history.forNode(nodeId).change().steps();
      cluster.trace.append(
          time.now() + " node " + nodeId + " " + steps.status() + steps.remaining());
      if (event instanceof NodeEvent.StepEnded(_, StepResult.NotNeeded _)) {
        commands.onRestartedByItself(nodeId);
      }
      if (event instanceof NodeEvent.RollbackBegan) {
        checker.onRollbackBegan();
        outcomeChecker.onRollbackBegan(nodeId);
      } else if (steps.awaitsBatch()) {
        checker.onStopDeferred(nodeId);
      } else if (event instanceof NodeEvent.StepEnded(_, StepResult result)
          && !(result instanceof StepResult.Succeeded)
          && commands.hasPods()) {
        checker.onStopUnconfirmed(nodeId);
      }
    }

    private void startStep(int nodeId) {
      NodeHistory node = history.forNode(nodeId);
      if (node.change().steps().isRunning()) {
        commands.start(
            cluster.nodes.get(nodeId),
            node.change().steps().current(),
            node.change().steps().since(),
            node.pendingRestart().filter(Restart::wasActive).isPresent());
      }
    }

    private void observe(int maxDurationMs, Consumer<Input> next) {
      if (maybeCrash()) {
        return;
      }
      boolean heldLock = cluster.isLockAvailable();
      SimObserver.Observation observation = observer.start(history, policy, maxDurationMs > 1_000);
      schedule(
          50,
          observation.isTorn() ? (int) SimObserver.MAX_TORN_DURATION.toMillis() : maxDurationMs,
          () -> {
            ClusterSnapshot snapshot = observation.complete();
            Obstacles obstacles =
                snapshot.obstacles().withConcurrentRoll(detectExternalRestart(snapshot));
            if (!heldLock || !cluster.isLockAvailable()) {
              obstacles = obstacles.withLockFailure("the lock is unavailable");
            }
            snapshot = snapshot.withObstacles(obstacles).withPause(pauses.read());
            outcomeChecker.afterObservation(observation, policy);
            blameChecker.afterObservation();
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
      return externalRestartAt
              .plus(policy.timeouts().externalRestartCooldown())
              .isAfter(snapshot.now())
          ? Optional.of("a node was restarted outside this roll")
          : Optional.empty();
    }

    private void decide(Input input) {
      RollDecision decision = planner.decide(input);
      checker.afterDecision(decision);
      blameChecker.afterDecision(decision, finalRollIsRetry ? 0 : 1);
      checker.checkCorrection(decision, history);
      outcomeChecker.afterDecision(decision, policy);
      for (SimNode leader : electPreferredLeaders(cluster, decision)) {
        if (maybeFailBetweenSlices(leader)) {
          return;
        }
      }
      if (decision instanceof RollDecision.Execute batch) {
        history = history.afterObservation(decision.nodes(), decision.time());
        save(history);
        outcomeChecker.afterObservationJournaled(decision.nodes());
        marks.beforeBatch(batch, history);
        observe(1_000, fresh -> recheck(batch, fresh));
      } else {
        apply(decision);
      }
    }

    /** Drops the decision without recording it if the new observation blocks it. */
    private void recheck(RollDecision.Execute batch, Input fresh) {
      if (fresh.snapshot().obstacles().concurrentRoll().isEmpty()
          && planner.recheck(batch, fresh)) {
        var hooks = history.hooksBefore(batch);
        if (!hooks.isEmpty()) {
          hooks.forEach(this::journalEvent);
          hooks.keySet().forEach(this::startStep);
          schedule(500, 3_000, this::poll);
        } else {
          apply(batch.withChecksFrom(fresh.snapshot()));
        }
      } else {
        cluster.trace.append(time.now() + " dropped: " + batch.message());
        droppedDecisions++;
        schedule(1_500, 9_000, this::poll);
      }
    }

    private void apply(RollDecision decision) {
      history = history.after(decision);
      save(history);
      if (decision instanceof RollDecision.Execute batch) {
        journal.accept(JournalEntry.Batch.of(batch));
        if (history.direction().isForward()) {
          cluster.configs.ifPresent(model -> model.onJournaled(batch));
        }
      }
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
        case RollDecision.Execute batch -> schedule(20, 1_000, () -> execute(batch));
        case RollDecision.Wait _ -> schedule(1_500, 9_000, this::poll);
        case RollDecision.Done _ -> {
          endRun(JournalEntry.Outcome.FINISHED);
          schedule(5_000, 30_000, SimRoller.this::startNextRoll);
        }
        case RollDecision.Halt halt -> {
          boolean rolledBack = halt.reason() instanceof HaltReason.RolledBack;
          endRun(rolledBack ? JournalEntry.Outcome.ROLLED_BACK : JournalEntry.Outcome.HALTED);

          if (rolledBack) {
            cluster.configs.ifPresent(SimConfigs::checkRestored);
            outcomeChecker.onRolledBack();
            cluster.clients.ifPresent(SimClients::forgetRepairedVictims);

            if (losesJournal) {
              loseJournal();
            }
            newRequest(!requests.isEmpty());
          }
          schedule(5_000, serves ? 25_000 : 120_000, () -> continueAfterHalt(halt));
          if (serves) {
            knownHalt = Optional.of(new KnownHalt(halt.reason()));
            revisionAtHalt = cluster.desiredRevision;
            schedule(1_000, 30_000, () -> pollWhileHalted(0));
          }
        }
      }
    }

    private void execute(RollDecision.Execute batch) {
      boolean rollingBack = !history.direction().isForward();
      checker.beforeAction(batch, policy.forbidOutages(), rollingBack);
      if (!rollingBack) {
        pauses.beforeAction(batch);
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
                if (action instanceof RequiredAction.Restart) {
                  startStep(id);
                }
              });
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
   * During the faults, a job may only repeat its command, with or without {@code --no-resume}.
   * Afterward, the operator takes one of the remedies that the halt names, and does nothing else.
   */
  private void continueAfterHalt(RollDecision.Halt halt) {
    HaltReason reason = halt.reason();
    if (unattended) {
      return;
    }

    policy = operator.endCause(reason.condition(), policy);
    // The operator checks the leaders that a halt suspects, whichever other remedy follows.
    planner.remedies(halt).stream()
        .filter(Remedy.RepairLeaders.class::isInstance)
        .forEach(operator::apply);
    List<Remedy> remedies =
        planner.remedies(halt).stream()
            .filter(named -> !(named instanceof Remedy.RepairLeaders))
            .filter(named -> !(named instanceof Remedy.StartInOrder))
            // A server that has halted asks only once, and endCause has already done what it can.
            .filter(named -> !(serves && named instanceof Remedy.EndCause))
            .filter(named -> finalRoll || !(onlyRepeats || named instanceof Remedy.Correct))
            .toList();
    Remedy remedy = remedies.isEmpty() ? new Remedy.EndCause() : random.oneOf(remedies);
    Resolution answer = operator.apply(remedy);
    if (remedy instanceof Remedy.Exempt(int nodeId, _)) {
      policy = SimRecords.withExemption(policy, new Exemption(nodeId, SafetyRule.MIN_ISR));
    }
    if (serves) {
      if (answer.retry()) {
        startRun(answer);
      } else if (finalRoll) {
        operator.restartForeignDefects(journaled());
      }
      return;
    }
    resolve(new Resolution(true, answer.waivers()));
    if (remedy instanceof Remedy.NewRoll
        || (!finalRoll
            && (random.oneIn(3) || reason.condition() instanceof HaltReason.ConfigRejected))) {
      newRequest(cluster.faults.restartRequests() && (onlyRepeats || random.oneIn(2)));
    }
    startRun();
  }

  /** Like {@code Reconciler}, observes a halted roll, and resumes it if the decision is news. */
  private void pollWhileHalted(int polls) {
    RollHistory history = journaled().withManagedConfigs(managedConfigs).withSteps(commands.steps);
    ClusterSnapshot snapshot =
        new SimObserver(cluster, requests)
            .withoutCanary()
            .start(history, policy)
            .complete()
            .withPause(pauses.read());
    var tracked = planner.track(new Input(snapshot, history, policy));
    RollDecision preview = planner.decide(new Input(snapshot, tracked, policy));
    checker.checkCorrection(preview, tracked);
    if (!cluster.desiredRevision.equals(revisionAtHalt)) {
      RollDecision retried = planner.decide(new Input(snapshot, tracked.afterRetry(), policy));
      checker.checkCorrectionEqualsRetry(preview, retried, tracked);
    }
    if (polls == 19) {
      cluster.trace.append(time.now() + " still halted: " + preview.message());
    }
    if (!knownHalt.orElseThrow().wouldRecurAfter(preview)) {
      startRun(SimOperator.NO_ANSWER);
      return;
    }
    // The status shows what blocks the roll now, which may be more than the halt said.
    if (polls % 20 == 19
        && preview instanceof RollDecision.Wait(_, _, WaitReason.AllBlocked(var blocked))) {
      policy = operator.endCause(new HaltReason.BlockedTimeout(Duration.ZERO, blocked), policy);
    }
    schedule(20_000, 40_000, () -> pollWhileHalted(polls + 1));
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
