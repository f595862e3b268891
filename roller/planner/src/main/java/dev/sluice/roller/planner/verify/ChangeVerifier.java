// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.journal.RecentTrouble;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RecoveryEvidence;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.ReplicaLag;
import dev.sluice.roller.planner.snapshot.ShutdownReport;
import dev.sluice.roller.planner.snapshot.VerificationGap;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Judges one observation of a node that has yet to pass a restart or a config update. It runs the
 * checks, updates the node's timers, and returns the event for the node's state machine.
 *
 * <p>A node passes only if every {@link Check} passes or is reported to the operator as not
 * verifiable or as a tolerated failure. It is found defective only on evidence that describes its
 * current process and that fits no other node. Evidence that also fits other nodes is a reason to
 * wait. If that wait ends without progress, the failure is {@link Failure.Type#UNCONFIRMED}.
 *
 * <p>{@link RepairRules} decides whether a node that does not pass may restart again.
 */
public final class ChangeVerifier {

  /** The checks that run during an incomplete update, which can already have broken clients. */
  private static final Set<Check> CLIENT_CHECKS =
      EnumSet.of(Check.LISTENERS, Check.SECURITY, Check.CANARY, Check.HOOK);

  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final NodeStatus node;
  private final Instant now;
  private final Effect effect;
  private final Change change;
  private final RepairRules repair;
  private final FollowerTracker.Report followers;

  /** The node's state as the platform and Kafka report it, without the results of any check. */
  private final NodeState observed;

  /** What the roll was doing to the node before this observation. */
  private final NodeChange previous;

  /** Identifies the node's current process. Empty if the platform cannot be read. */
  private final Optional<Instant> processStartedAt;

  /** How much of the change the node has. */
  private enum Effect {
    /** No new process runs yet, or the configuration cannot be read after an update. */
    UNSEEN,

    /** The node still needs some of the dynamic updates. */
    PARTIAL,
    FULL
  }

  /**
   * The result of the checks.
   *
   * @param check the first check that the node does not pass, or else the last one that ran
   * @param unverified if no check holds the node back, the checks that could not be made
   * @param toleratedFailures if no check holds the node back, the checks that failed nevertheless
   */
  private record Findings(
      Check check,
      CheckResult result,
      SortedMap<Check, VerificationGap> unverified,
      SortedMap<Check, String> toleratedFailures) {

    Findings(Check check, CheckResult result) {
      this(check, result, new TreeMap<>(), new TreeMap<>());
    }

    boolean hasReached(Check other) {
      return check.compareTo(other) >= 0;
    }

    boolean hasPassed(Check other) {
      return check.compareTo(other) > 0;
    }
  }

  /**
   * What the observation shows.
   *
   * @param event empty if the node has no pending change
   * @param state the observed state, or the check that keeps a serving node from being ready
   * @param failedCheck why a check fails now
   */
  public record Verdict(Optional<NodeEvent> event, NodeState state, Optional<String> failedCheck) {}

  private ChangeVerifier(
      ClusterSnapshot snapshot,
      RollHistory history,
      RollPolicy policy,
      NodeStatus node,
      NodeState observed,
      Optional<List<ConfigOperation>> operations,
      FollowerTracker.Report followers) {
    this.snapshot = snapshot;
    this.history = history;
    this.policy = policy;
    this.node = node;
    this.observed = observed;
    this.followers = followers;
    this.previous = history.forNode(node.id()).change();
    this.now = snapshot.now();
    this.processStartedAt = node.platform().toOptional().map(PlatformStatus::since);
    Change pending = history.pendingChange(node).orElseThrow();
    this.effect = findEffect(pending, operations);
    if (pending.isUpdate() && effect == Effect.FULL && previous instanceof NodeChange.Applying) {
      // The update has just become visible, so earlier check results may predate it.
      pending = pending.withSince(now);
    }
    this.change = pending.withShutdown(findShutdown(node, observed, previous));
    this.repair = new RepairRules(history, node.id(), change, now, policy.timeouts());
  }

  /**
   * Judges a node, which need not have a pending change.
   *
   * @param operations the dynamic updates that the node still needs; empty if unknown
   */
  public static Verdict verify(
      ClusterSnapshot snapshot,
      RollHistory history,
      RollPolicy policy,
      NodeStatus node,
      NodeState observed,
      Optional<List<ConfigOperation>> operations,
      FollowerTracker.Report followers) {
    if (history.forNode(node.id()).change().pending().isEmpty()) {
      return new Verdict(Optional.empty(), observed, Optional.empty());
    }
    RollHistory current = RepairRules.retryIfCorrected(history, node);
    return new ChangeVerifier(snapshot, current, policy, node, observed, operations, followers)
        .verify();
  }

  private Verdict verify() {
    Findings findings = checkNode();
    NodeState state = stateAfterChecks(findings);
    Progress progress = trackProgress(findings, state);
    Optional<Failure> failure = findFailure(findings, progress);

    Optional<String> failedCheck = Optional.empty();
    if (findings.result() instanceof CheckResult.Failing(String cause)) {
      failedCheck = Optional.of(cause);
      if (failure.isPresent() && !(state instanceof NodeState.NotRunning)) {
        state = new NodeState.Faulty(cause); // The check has failed for the whole check timeout.
      }
    }

    NodeEvent event = chooseEvent(findings, state, progress, failure);
    if (previous instanceof NodeChange.Failed failed
        && !isFailureOutdated(failed.failure(), event, state, failure)) {
      // The node stays failed. Still record how its old process ended, because the platform may
      // report only now that the process was killed.
      Change failedChange = failed.change().withShutdown(change.shutdown());
      event = new NodeEvent.CheckFailed(failedChange, failed.failure());
    }
    return new Verdict(Optional.of(event), state, failedCheck);
  }

  /**
   * Returns how much of a change has reached the node.
   *
   * @param missingUpdates the dynamic updates that the node still needs; empty if unknown
   */
  private Effect findEffect(Change pending, Optional<List<ConfigOperation>> missingUpdates) {
    if (pending.restart().isPresent()) {
      Restart restart = pending.restart().get();
      Optional<PlatformStatus> platform = node.platform().toOptional();
      boolean runsNewProcess = platform.isPresent() && restart.hasReplacedProcess(platform.get());
      return runsNewProcess ? Effect.FULL : Effect.UNSEEN;
    }
    if (missingUpdates.isEmpty()) {
      // The configuration cannot be read now, so go by what earlier observations have shown.
      return previous instanceof NodeChange.Applying ? Effect.UNSEEN : Effect.FULL;
    }
    return missingUpdates.get().isEmpty() ? Effect.FULL : Effect.PARTIAL;
  }

  /**
   * Returns whether a new fact lets a failed node be judged again without a retry. Requiring a new
   * fact keeps an unattended roller from trying the same thing again and again.
   *
   * @param event what this observation would lead to if the node had not failed earlier
   * @param current the failure that this observation shows, if any
   */
  private boolean isFailureOutdated(
      Failure earlier, NodeEvent event, NodeState state, Optional<Failure> current) {
    boolean newProcessServes = isServing() && !isCurrentProcess(earlier.process());
    if (newProcessServes) {
      return true;
    }
    boolean failsInSameWay = current.isPresent() && current.get().type() == earlier.type();
    boolean progressResumed = earlier.isOvercomeAt(state.milestone());
    boolean repairDue = event instanceof NodeEvent.RepairDue;
    return switch (earlier.type()) {
      case STORAGE_LOST -> false;
      case CHECK_MISSING, NOT_A_VOTER -> !failsInSameWay;
      case DEFECT, UNCONFIRMED -> progressResumed || repairDue;
    };
  }

  /** Decides whether the node has passed, has failed, is due for a repair, or needs more time. */
  private NodeEvent chooseEvent(
      Findings findings, NodeState state, Progress progress, Optional<Failure> failure) {
    if (!previous.steps().isEmpty()) {
      return eventWhileStepsRemain(progress, failure);
    }
    if (isServing() && effect == Effect.FULL && findings.result().allowsNextCheck()) {
      var accepted = new NodeChange.Accepted(findings.unverified(), findings.toleratedFailures());
      return new NodeEvent.Passed(change, accepted);
    }
    if (isStorageLoss(failure)) {
      return new NodeEvent.CheckFailed(change, failure.orElseThrow());
    }
    if (restartHasHadNoEffect()) {
      return eventForRestartWithoutEffect(progress);
    }
    if (effect == Effect.PARTIAL) {
      return eventForIncompleteUpdate(progress, failure);
    }
    if (failure.isPresent()) {
      if (repair.isDueAfter(failure.get())) {
        return new NodeEvent.RepairDue(change, progress);
      }
      return new NodeEvent.CheckFailed(change, unconfirmedIfQuorumWasDown(failure.get()));
    }
    if (repair.isDueWithoutVerdict(state, progress, !cannotObserveProgress(findings))) {
      return new NodeEvent.RepairDue(change, progress);
    }
    if (findings.hasReached(Check.READY_TIME)) {
      return keepWaiting(progress); // The node is healthy and only being watched, so no timeout.
    }
    if (progress.stalledFor(now).compareTo(policy.timeouts().restartProgressTimeout()) >= 0) {
      Failure timeout = timeoutFailure(findings, state, progress);
      return new NodeEvent.CheckFailed(change, unconfirmedIfQuorumWasDown(timeout));
    }
    return keepWaiting(progress);
  }

  /** Keeps the node in its state, because it gets no verdict until its commands and hooks end. */
  private NodeEvent eventWhileStepsRemain(Progress progress, Optional<Failure> failure) {
    // Record a loss of storage now, because the evidence disappears as the replicas catch up.
    Change updated = isStorageLoss(failure) ? change.withFailure(failure.orElseThrow()) : change;
    if (previous instanceof NodeChange.AwaitingRepair) {
      return new NodeEvent.RepairDue(updated, progress);
    }
    return new NodeEvent.Unfinished(updated, progress, /* inEffect= */ false);
  }

  /** Returns whether a node that the roll has restarted is still exactly as it was before. */
  private boolean restartHasHadNoEffect() {
    if (change.isUpdate() || effect != Effect.UNSEEN) {
      return false;
    }
    if (observed instanceof NodeState.NotRunning) {
      // If the operator has since corrected the desired state, do not wait for the earlier restart
      // to take effect. The node is restarted with the correction at once.
      boolean downSinceBeforeRestart = history.forNode(node.id()).isReplacing(processStartedAt);
      return downSinceBeforeRestart && !change.isSuperseded();
    }
    return observed instanceof NodeState.Ready; // The old process still serves.
  }

  private NodeEvent eventForRestartWithoutEffect(Progress progress) {
    Instant lastStepAt = Collections.max(List.of(previous.steps().since(), change.startedAt()));
    if (hasElapsed(lastStepAt, policy.timeouts().actionStartTimeout())) {
      return new NodeEvent.NeverBegan(change, progress);
    }
    return keepWaiting(progress);
  }

  /**
   * Judges a node that lacks some of its desired dynamic configs. Unless the node fails here, the
   * planner sends another update.
   */
  private NodeEvent eventForIncompleteUpdate(Progress progress, Optional<Failure> failure) {
    boolean nextUpdateMayRepair =
        change.allowsRepair() && !policy.skippedNodes().contains(node.id());
    if (nextUpdateMayRepair) {
      return keepWaiting(progress);
    }
    if (failure.isPresent()) {
      return new NodeEvent.CheckFailed(change, failure.get());
    }
    if (change.hasFailure(Failure.Type.DEFECT)) {
      return new NodeEvent.CheckFailed(change, change.failure().orElseThrow());
    }
    return keepWaiting(progress);
  }

  private NodeEvent keepWaiting(Progress progress) {
    return new NodeEvent.Unfinished(change, progress, /* inEffect= */ effect == Effect.FULL);
  }

  private boolean cannotObserveProgress(Findings findings) {
    // Without the end offsets, a replica that catches up slowly looks like one that is stuck.
    boolean lagUnknown = findings.check() == Check.ISR && node.checks().lag().isEmpty();
    return lagUnknown || findings.result() instanceof CheckResult.Unconfirmed;
  }

  /** Describes a node that has made no progress for {@code restartProgressTimeout}. */
  private Failure timeoutFailure(Findings findings, NodeState state, Progress progress) {
    String action = change.isUpdate() ? "update" : "restart";
    String stalledFor = PlannerMessageFormat.duration(progress.stalledFor(now));
    String cause =
        "did not become ready after its %s (no progress for %s); it is %s"
            .formatted(action, stalledFor, state.message());
    boolean mayBeHealthy =
        cannotObserveProgress(findings)
            || state instanceof NodeState.Unknown
            || state instanceof NodeState.Recovering;
    if (mayBeHealthy) {
      // Record the furthest milestone, not the current one. Otherwise the next successful
      // observation would look like progress, and would clear the failure.
      return newFailure(
          Failure.Type.UNCONFIRMED, findings, cause, Optional.of(progress.furthest()));
    }
    Progress.Milestone stalledAt = isServing() ? state.milestone() : progress.furthest();
    if (findings.result() instanceof CheckResult.Inconclusive(_, _, List<Integer> suspectIds)) {
      if (!suspectIds.isEmpty()) {
        cause += "; the cause may be this node or " + PlannerMessageFormat.nodes(suspectIds);
      }
      return newFailure(Failure.Type.UNCONFIRMED, findings, cause, Optional.of(stalledAt));
    }
    // If the node was waiting for others until a moment ago, its current state is too new to have
    // caused the timeout.
    Optional<Instant> inconclusiveAt = progress.inconclusiveAt();
    if (inconclusiveAt.isPresent()
        && !hasElapsed(inconclusiveAt.get(), policy.timeouts().checkTimeout())) {
      return newFailure(
          Failure.Type.UNCONFIRMED, findings, cause, Optional.of(progress.furthest()));
    }
    if (findings.check() == Check.ISR) {
      cause += "; check that it can reach the leaders of those partitions and log in to them";
    }
    return newFailure(Failure.Type.DEFECT, findings, cause, Optional.of(stalledAt));
  }

  /** No node can register or catch up with the quorum while other voters keep the quorum down. */
  private Failure unconfirmedIfQuorumWasDown(Failure failure) {
    boolean needsQuorum = failure.check() == Check.REGISTRATION || failure.check() == Check.QUORUM;
    boolean quorumWasDown = history.health().recent().wasQuorumDownAfter(change.startedAt());
    if (failure.type() != Failure.Type.DEFECT || !needsQuorum || !quorumWasDown) {
      return failure;
    }
    String cause = failure.cause() + "; the cause may be that the metadata quorum was down";
    return new Failure(
        Failure.Type.UNCONFIRMED, failure.check(), cause, failure.process(), failure.stalledAt());
  }

  /** Runs the checks that are possible in the node's current state. */
  private Findings checkNode() {
    Optional<String> crashLoop = findCrashLoop();
    if (crashLoop.isPresent()) {
      return new Findings(Check.REGISTRATION, CheckResult.defect(crashLoop.get()));
    }
    if (!changedProcessServes()) {
      Optional<String> startupFailure = findStartupFailure();
      if (startupFailure.isPresent()) {
        return new Findings(Check.REGISTRATION, new CheckResult.Failing(startupFailure.get()));
      }
      return new Findings(Check.REGISTRATION, new CheckResult.Pending("not serving", 0));
    }
    if (effect == Effect.FULL) {
      return runChecks(EnumSet.allOf(Check.class));
    }
    // The change is a config update that is not known to be complete.
    Findings findings = runChecks(CLIENT_CHECKS);
    if (effect == Effect.UNSEEN && findings.result().allowsNextCheck()) {
      var unconfirmed = new CheckResult.Unconfirmed("its configuration cannot be read");
      return new Findings(findings.check(), unconfirmed);
    }
    return findings;
  }

  /** Runs the checks in order, up to the first that does not pass. */
  private Findings runChecks(Set<Check> checks) {
    // Report a loss of storage ahead of any other failure. Another failure could lead to a rollback
    // or a repair, whose restart would hide the loss.
    CheckResult storage = StorageCheck.check(node, change, processStartedAt.orElseThrow(), policy);
    boolean storageLost =
        storage instanceof CheckResult.Failed(var type, _) && type == Failure.Type.STORAGE_LOST;
    if (storageLost && effect == Effect.FULL) {
      return new Findings(Check.STORAGE, storage);
    }

    var clients = new ClientChecks(node, change, policy);
    var replication = new ReplicationChecks(snapshot, history, policy, node, change, followers);
    SortedMap<Check, VerificationGap> unverified = new TreeMap<>();
    SortedMap<Check, String> toleratedFailures = new TreeMap<>();
    for (Check check : checks) {
      if (change.waived().contains(check)) {
        unverified.put(check, VerificationGap.warning("it was waived"));
        continue;
      }
      CheckResult result = runCheck(check, clients, replication, storage);
      boolean noResultYet =
          result instanceof CheckResult.Pending || result instanceof CheckResult.Inconclusive;
      if (noResultYet && effect != Effect.FULL) {
        // The node does not show all of its dynamic config updates yet, so it may need another
        // update or a restart. The roll takes neither step while it waits for a check of this node,
        // such as the wait for minReadyTime. So skip the checks that have no result yet.
        continue;
      }
      if (!result.allowsNextCheck()) {
        return new Findings(check, result);
      }
      if (result instanceof CheckResult.NotVerifiable(VerificationGap gap)) {
        unverified.put(check, gap);
      } else if (result instanceof CheckResult.ToleratedFailure(String cause)) {
        toleratedFailures.put(check, cause);
      }
    }
    Check last = Collections.max(checks);
    return new Findings(
        last,
        CheckResult.passed(),
        Collections.unmodifiableSortedMap(unverified),
        Collections.unmodifiableSortedMap(toleratedFailures));
  }

  private CheckResult runCheck(
      Check check, ClientChecks clients, ReplicationChecks replication, CheckResult storage) {
    return switch (check) {
      case REGISTRATION -> checkPreconditions(clients);
      case VERSION -> checkVersion();
      case LISTENERS -> clients.listeners();
      case SECURITY -> clients.security();
      case STORAGE -> storage;
      case QUORUM -> replication.quorum();
      case ISR -> replication.isr();
      case OFFLINE_PARTITIONS -> replication.offlinePartitions();
      case LEADERSHIP -> replication.leadership();
      case FOLLOWERS -> replication.followers();
      case REPLICATION -> replication.replication();
      case COORDINATORS -> CoordinatorCheck.check(node);
      case CANARY -> checkCanary(clients);
      case HOOK -> clients.hook();
      case READY_TIME -> checkReadyTime(clients, replication);
      case SHUTDOWN -> checkShutdown();
      case IMPACT -> checkImpact();
      case SOAK -> checkSoak();
    };
  }

  /** Returns the node's state, which for a serving node says which check it is at. */
  private NodeState stateAfterChecks(Findings findings) {
    if (!changedProcessServes()) {
      return observed;
    }
    Check check = findings.check();
    return switch (findings.result()) {
      case CheckResult.Pending(String condition, long remaining) ->
          new NodeState.CatchingUp(check, condition, remaining);
      case CheckResult.Inconclusive(String condition, long remaining, _) ->
          new NodeState.CatchingUp(check, condition, remaining);
      case CheckResult.Unconfirmed(String condition) ->
          new NodeState.CatchingUp(check, condition, 0);
      case CheckResult.Failing(String cause) -> new NodeState.CatchingUp(check, cause, 0);
      case CheckResult.Failed failed -> new NodeState.Faulty(failed.asClause());
      case CheckResult.Passed _, CheckResult.NotVerifiable _, CheckResult.ToleratedFailure _ ->
          effect == Effect.FULL ? new NodeState.Ready() : observed;
    };
  }

  /**
   * Checks what all other checks rely on: this run has the options of the run that changed the
   * node, such as {@code --canary}, and the node still runs the process that was being watched.
   */
  private CheckResult checkPreconditions(ClientChecks clients) {
    SortedMap<Check, String> missingOptions = clients.findMissingOptions();
    if (!missingOptions.isEmpty()) {
      String option = missingOptions.firstEntry().getValue();
      String cause = "cannot be verified without " + option + ", which an earlier run used";
      return new CheckResult.Failed(Failure.Type.CHECK_MISSING, cause);
    }
    if (watch().isPresent() && !isCurrentProcess(watch().get().process())) {
      return CheckResult.defect("it restarted while it was being verified");
    }
    return CheckResult.passed();
  }

  private CheckResult checkVersion() {
    // Neither a config update nor a rollback is meant to install the expected version.
    if (change.isUpdate() || history.direction().rollsBack(node.id())) {
      return CheckResult.passed();
    }
    Optional<String> wrongVersion = findWrongVersion(node, policy);
    return wrongVersion.isPresent() ? CheckResult.defect(wrongVersion.get()) : CheckResult.passed();
  }

  /** Returns how the node's Kafka version differs from the expected one, if it does. */
  public static Optional<String> findWrongVersion(NodeStatus node, RollPolicy policy) {
    Optional<String> expected = policy.expectedVersion();
    Optional<String> actual = node.server().version();
    if (expected.isEmpty() || expected.equals(actual)) {
      return Optional.empty();
    }
    if (actual.isPresent()) {
      return Optional.of("it runs Kafka " + actual.get() + " instead of " + expected.get());
    }
    String hint =
        node.isBroker() ? "" : " without a connection to the controllers (--bootstrap-controller)";
    return Optional.of("its version cannot be read" + hint);
  }

  /** Checks the canary, whose errors point at this node only while the other brokers are calm. */
  private CheckResult checkCanary(ClientChecks clients) {
    if (othersMayCauseCanaryErrors(clients)) {
      List<Integer> otherIds = disturbedOtherBrokers();
      String condition =
          "the canary client has errors, which a recent pause, restart or lag of %s may have caused"
              .formatted(PlannerMessageFormat.nodes(otherIds));
      return new CheckResult.Inconclusive(condition, 0, otherIds);
    }
    return clients.canary(canaryStart());
  }

  private boolean othersMayCauseCanaryErrors(ClientChecks clients) {
    return clients.canary(canaryStart()).isFailure() && !disturbedOtherBrokers().isEmpty();
  }

  /**
   * Looks back for the check timeout, because clients take a while to recover. Trouble from before
   * the change explains nothing, because the canary worked in spite of it.
   */
  private List<Integer> disturbedOtherBrokers() {
    RecentTrouble recent = history.health().recent();
    List<Integer> disturbedIds = new ArrayList<>();
    for (int id : recent.brokersDisturbedAfter(now.minus(policy.timeouts().checkTimeout()))) {
      if (id != node.id() && recent.hasDisturbanceBegunAfter(id, change.since())) {
        disturbedIds.add(id);
      }
    }
    return disturbedIds;
  }

  /** Checks that the node has been healthy for long enough to show a fault. */
  private CheckResult checkReadyTime(ClientChecks clients, ReplicationChecks replication) {
    long secondsLeft = secondsUntil(healthySince().plus(policy.timeouts().minReadyTime()));
    if (secondsLeft > 0) {
      return countdown("healthy, and watched for another ", secondsLeft);
    }
    // A leader that gets no writes is watched for longer, because followers that cannot fetch stay
    // in its ISR for a while (Replica.resetReplicaState). Writes often arrive within minReadyTime,
    // so report this wait only afterward.
    Optional<Duration> lagTime =
        node.checks().listeners().toOptional().flatMap(ListenerReport::replicaLagTime);
    long idleSecondsLeft =
        secondsUntil(healthySince().plus(policy.timeouts().idleReadyTime(lagTime)));
    if (idleSecondsLeft > 0 && replication.isIdleLeader()) {
      return countdown(
          "healthy, but no write has shown yet that its followers can fetch (--canary would); it passes after a write or another ",
          idleSecondsLeft);
    }
    if (!change.waived().contains(Check.CANARY) && !clients.hasCanarySample(canaryStart())) {
      return new CheckResult.Pending(
          "healthy, and watched until the canary's error rate is known", 0);
    }
    return CheckResult.passed();
  }

  private long secondsUntil(Instant end) {
    return Math.ceilDiv(Duration.between(now, end).toMillis(), 1_000);
  }

  private static CheckResult countdown(String prefix, long secondsLeft) {
    String timeLeft = PlannerMessageFormat.duration(Duration.ofSeconds(secondsLeft));
    return new CheckResult.Pending(prefix + timeLeft, secondsLeft);
  }

  /**
   * Reports how the old process ended. An uncontrolled shutdown does not fail the new process.
   * {@link HealthTracker} records it as an incident, which halts the roll once the node has
   * recovered.
   */
  private CheckResult checkShutdown() {
    if (!change.stoppedServingProcess()) {
      return CheckResult.passed();
    }
    if (change.shutdown().isEmpty()) {
      return new CheckResult.NotVerifiable(
          "neither Kafka nor the platform showed how the old process ended");
    }
    ShutdownReport report = change.shutdown().get();
    if (report.outcome() == ShutdownReport.Outcome.CONTROLLED) {
      return CheckResult.passed();
    }
    if (report.outcome() == ShutdownReport.Outcome.HANDED_OVER) {
      return new CheckResult.NotVerifiable(
          report.evidence()
              + ", but its exit status is unknown, so it may have been killed while it flushed its logs");
    }
    return new CheckResult.ToleratedFailure(report.evidence());
  }

  /** Returns how the process that a restart stopped has ended, by all the evidence so far. */
  static Optional<ShutdownReport> findShutdown(
      NodeStatus node, NodeState state, NodeChange previous) {
    Change change = previous.pending().orElseThrow();
    if (!change.stoppedServingProcess()) {
      return Optional.empty();
    }
    Optional<ShutdownReport> report =
        ShutdownReport.combine(change.shutdown(), node.checks().shutdown());
    // Kafka recovers log segments only after an unclean shutdown (LogLoader.recoverLog). Conclude
    // that the roll's stop was unclean, unless a newer process has since failed or exited, which
    // could also be the cause.
    boolean recoversSegments =
        state instanceof NodeState.Recovering(RecoveryEvidence.Metrics metrics, _)
            && metrics.remainingSegments() > 0;
    boolean newProcessMayBeCause =
        change.failure().isPresent() || (report.isPresent() && hasNewProcessExited(node, previous));
    if (recoversSegments && !newProcessMayBeCause) {
      var uncontrolled = ShutdownReport.uncontrolled("it had to recover its logs");
      return ShutdownReport.combine(report, Optional.of(uncontrolled));
    }
    return report;
  }

  /** Returns whether more than one process has been seen since the roll started the node. */
  private static boolean hasNewProcessExited(NodeStatus node, NodeChange previous) {
    Optional<Progress.Starts> starts = previous.progress().starts();
    Optional<PlatformStatus> platform = node.platform().toOptional();
    if (starts.isEmpty() || platform.isEmpty()) {
      return false;
    }
    return starts.get().after(platform.get().since()).restarts() > 0;
  }

  /** Keeps the node from passing until the incidents during its restart have been waived. */
  private CheckResult checkImpact() {
    for (Incident incident : history.blockingIncidents()) {
      if (incident.nodeIds().contains(node.id())) {
        return new CheckResult.Pending("healthy, but its restart did harm", 0);
      }
    }
    return CheckResult.passed();
  }

  /** Watches the first node that gets the change for the soak time, to catch a late fault. */
  private CheckResult checkSoak() {
    Duration soak = policy.verify().soak();
    if (!soak.isPositive() || !change.nodeServedBefore() || peerHasPassedSameChange()) {
      return CheckResult.passed();
    }
    Instant soakingSince = watch().flatMap(Progress.Watch::soakingSince).orElse(now);
    long secondsLeft = secondsUntil(soakingSince.plus(soak));
    return secondsLeft > 0 ? countdown("soaking for another ", secondsLeft) : CheckResult.passed();
  }

  /** A peer must have the same roles, because a change can suit controllers and break brokers. */
  private boolean peerHasPassedSameChange() {
    for (NodeStatus other : snapshot.nodes().values()) {
      boolean isPeer = other.id() != node.id() && other.roles().equals(node.roles());
      if (isPeer && hasPassedSameChange(other)) {
        return true;
      }
    }
    return false;
  }

  /** The peer must still be up to date. Otherwise, what it passed was an earlier change. */
  private boolean hasPassedSameChange(NodeStatus peer) {
    ConfigDiff diff = peer.configDiff().toOptional().orElse(ConfigDiff.NONE);
    if (change.isUpdate()) {
      return history.hasProvenUpdate(peer.id()) && diff.operations().isEmpty();
    }
    boolean runsOldRevision =
        peer.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
            && !platform.runningRevision().equals(platform.desiredRevision());
    return history.hasProvenRestart(peer.id()) && diff.restartKeys().isEmpty() && !runsOldRevision;
  }

  /**
   * Finds a node that keeps exiting while its service manager keeps starting it. The node must have
   * exited since the previous poll, so earlier crashes never count against a process that stays up.
   */
  private Optional<String> findCrashLoop() {
    if (isServing() || !wasStartedByCommand() || previous.progress().starts().isEmpty()) {
      return Optional.empty();
    }
    if (!(node.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _))) {
      return Optional.empty();
    }
    int earlierRestarts = previous.progress().starts().get().restarts();
    Progress.Starts starts = trackStarts().orElseThrow();
    boolean exitedAgain =
        platform.processState() == ProcessState.CANNOT_START || starts.restarts() > earlierRestarts;
    boolean hadTimeToSettle = hasElapsed(starts.firstSeenAt(), policy.timeouts().checkTimeout());
    if (earlierRestarts > 0 && exitedAgain && hadTimeToSettle) {
      String restarts = PlannerMessageFormat.count(earlierRestarts, "restart");
      return Optional.of(
          "it is in a crash loop, and has exited again after at least %s: %s"
              .formatted(restarts, platform.describeReason()));
    }
    return Optional.empty();
  }

  /**
   * Returns whether an operator's command has started the node. Only then does an exit count as a
   * failure. A pod gets more time, because it may only be waiting for a volume or for DNS.
   */
  private boolean wasStartedByCommand() {
    return previous.steps().isEmpty() && change.hasStartCommand();
  }

  /** Returns evidence that a node that does not serve is broken, rather than still starting. */
  private Optional<String> findStartupFailure() {
    if (!(node.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _))) {
      return Optional.empty();
    }
    if (platform.processState() == ProcessState.CANNOT_START && wasStartedByCommand()) {
      return Optional.of("it has exited: " + platform.describeReason());
    }
    // Kafka unfences a broker only after log recovery (BrokerServer.startup), so an unfenced broker
    // should respond.
    boolean running = isChangedProcess() && platform.processState() == ProcessState.RUNNING;
    boolean startupComplete = node.isUnfenced() && !(observed instanceof NodeState.Recovering);
    if (running && startupComplete && !node.responds()) {
      String cause = "it is unfenced, but does not serve Sluice on its advertised address";
      if (node.responsive() instanceof Missing<Boolean>(String reason)) {
        cause += " (" + reason + ")";
      }
      return Optional.of(cause);
    }
    return Optional.empty();
  }

  /** Returns the node's milestones and timers after this observation. */
  private Progress trackProgress(Findings findings, NodeState state) {
    Progress earlier = previous.progress();
    // Time in which the node was healthy does not count toward restartProgressTimeout. If it did,
    // one failed observation at the end of a long minReadyTime would time the node out at once.
    boolean wasHealthy = watch().flatMap(Progress.Watch::healthySince).isPresent();
    if (wasHealthy && !findings.hasReached(Check.READY_TIME)) {
      earlier = earlier.afterHealthyPeriod(healthySince(), now);
    }
    if (findings.result() instanceof CheckResult.Inconclusive) {
      earlier = earlier.afterInconclusiveCheck(now);
    }
    // Ignore the old process. If its milestones counted, the new process would seem to make no
    // progress until it had overtaken them.
    Progress.Milestone milestone =
        effect == Effect.FULL ? state.milestone() : Progress.Milestone.NONE;
    Progress advanced = earlier.after(milestone, awaitedReplicas(findings), now);
    return advanced.with(trackFailingSince(findings, state), trackWatch(findings), trackStarts());
  }

  /** Returns since when a check has been failing without interruption, if a check is failing. */
  private Optional<Instant> trackFailingSince(Findings findings, NodeState state) {
    Optional<Instant> earlier = previous.progress().failingSince();
    if (findings.result() instanceof CheckResult.Failing) {
      return Optional.of(earlier.orElse(now));
    }
    if (state instanceof NodeState.Unknown) {
      return earlier; // A failed observation says nothing about whether the check still fails.
    }
    return Optional.empty();
  }

  /** Counts the processes seen since the roll started the node, to detect a crash loop. */
  private Optional<Progress.Starts> trackStarts() {
    Optional<Progress.Starts> earlier = previous.progress().starts();
    boolean runsNewProcess =
        !change.isUpdate() && effect == Effect.FULL && previous.steps().isEmpty();
    if (!runsNewProcess) {
      return earlier;
    }
    if (earlier.isEmpty()) {
      return Optional.of(new Progress.Starts(now, processStartedAt.orElseThrow(), 0));
    }
    return Optional.of(earlier.get().after(processStartedAt.orElseThrow()));
  }

  /** Updates the timers that run from the moment when the node first serves with the change. */
  private Optional<Progress.Watch> trackWatch(Findings findings) {
    Instant watchedProcess;
    if (watch().isPresent()) {
      watchedProcess = watch().get().process();
    } else if (effect == Effect.FULL && isServing()) {
      watchedProcess = processStartedAt.orElseThrow();
    } else {
      return Optional.empty();
    }
    // If the node stops passing a check, its minReadyTime starts over. The soak time, for which the
    // first changed node is watched, keeps running.
    Optional<Instant> healthySince = Optional.empty();
    if (findings.hasReached(Check.READY_TIME)) {
      healthySince = Optional.of(healthySince());
    }
    Optional<Instant> soakingSince = watch().flatMap(Progress.Watch::soakingSince);
    if (soakingSince.isEmpty() && findings.hasReached(Check.SOAK)) {
      soakingSince = Optional.of(now);
    }
    // The error rate counts from the first round trip that the node served with the change.
    // It starts over after errors that something other than the node may have caused.
    Map<String, CanaryStatus.Counts> canaryStart = canaryStart();
    if (!findings.hasReached(Check.CANARY)
        || othersMayCauseCanaryErrors(new ClientChecks(node, change, policy))) {
      canaryStart = Map.of();
    } else if (canaryStart.isEmpty() && findings.hasPassed(Check.CANARY)) {
      canaryStart = node.checks().canaryCounts();
    }
    return Optional.of(new Progress.Watch(watchedProcess, healthySince, soakingSince, canaryStart));
  }

  /**
   * Returns a failure if a check has failed for good, or has kept failing for the check timeout.
   */
  private Optional<Failure> findFailure(Findings findings, Progress progress) {
    CheckResult result = findings.result();
    if (result instanceof CheckResult.Failing(String cause)
        && hasHadTimeToSettle(findings.check(), progress)) {
      result = CheckResult.defect(cause);
    }
    if (result instanceof CheckResult.Failed failed) {
      return Optional.of(
          newFailure(failed.type(), findings, failed.afterNodeName(), Optional.empty()));
    }
    return Optional.empty();
  }

  /**
   * Returns whether a check has failed for long enough to fail the node. A retry normally waits for
   * the check timeout again. It does not if the operator has corrected the node's configuration and
   * the same process has failed this check before, because only a restart loads the correction.
   */
  private boolean hasHadTimeToSettle(Check check, Progress progress) {
    if (repair.runsSupersededChange() && change.hasFailure(Failure.Type.DEFECT)) {
      Failure earlier = change.failure().orElseThrow();
      if (isCurrentProcess(earlier.process()) && earlier.check() == check) {
        return true;
      }
    }
    return hasElapsed(progress.failingSince().orElseThrow(), policy.timeouts().checkTimeout());
  }

  /** Creates a failure that names the check and the process that failed. */
  private Failure newFailure(
      Failure.Type type, Findings findings, String cause, Optional<Progress.Milestone> stalledAt) {
    Check check = findings.check();
    if (type == Failure.Type.CHECK_MISSING) {
      // Name the check whose option is missing, so that a waiver applies to that check.
      check = new ClientChecks(node, change, policy).findMissingOptions().firstKey();
    }
    Instant failedProcess = processStartedAt.orElse(PlatformStatus.UNKNOWN_SINCE);
    if (findCrashLoop().isPresent()) {
      // In a crash loop, record the process that exited instead of the current process. The failure
      // is then cleared if the current process becomes ready.
      failedProcess = previous.progress().starts().orElseThrow().latestProcess();
    }
    return new Failure(type, check, cause, failedProcess, stalledAt);
  }

  private Optional<Progress.Watch> watch() {
    return previous.progress().watch();
  }

  private Instant healthySince() {
    return watch().flatMap(Progress.Watch::healthySince).orElse(now);
  }

  /** Returns each canary's counts from when the changed node first served it, by canary name. */
  private Map<String, CanaryStatus.Counts> canaryStart() {
    return watch().map(Progress.Watch::canaryStart).orElse(Map.of());
  }

  private boolean isServing() {
    return observed.isServing() && !node.isFenced();
  }

  /** Returns whether the node runs the process to verify. After a restart, that is the new one. */
  private boolean isChangedProcess() {
    return change.isUpdate() || effect == Effect.FULL;
  }

  private boolean changedProcessServes() {
    return isChangedProcess() && isServing();
  }

  private boolean isCurrentProcess(Instant startedAt) {
    return processStartedAt.isPresent() && processStartedAt.get().equals(startedAt);
  }

  private static boolean isStorageLoss(Optional<Failure> failure) {
    return failure.isPresent() && failure.get().type() == Failure.Type.STORAGE_LOST;
  }

  /** Returns the lag of the replicas that must rejoin the ISR before the node can pass. */
  private Collection<ReplicaLag> awaitedReplicas(Findings findings) {
    return switch (findings.check()) {
      case ISR -> node.checks().lag().stream().toList();
      case FOLLOWERS -> node.checks().followerLag().values();
      default -> List.of();
    };
  }

  private boolean hasElapsed(Instant since, Duration duration) {
    return Duration.between(since, now).compareTo(duration) >= 0;
  }
}
