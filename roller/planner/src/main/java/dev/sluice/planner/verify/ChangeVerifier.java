package dev.sluice.planner.verify;

import dev.sluice.planner.change.Baseline;
import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.NodeEvent;
import dev.sluice.planner.change.Progress;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.RecoveryEvidence;
import dev.sluice.planner.observe.CanaryStatus;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.Observed.Missing;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.ProcessState;
import dev.sluice.planner.observe.ReplicaLag;
import dev.sluice.planner.observe.ShutdownReport;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Judges one observation of a node that has yet to pass a change.
 *
 * <p>A node passes only if every {@link Check} passes or is listed as not verifiable. It fails only
 * on a result that describes its current process, or after a time without any progress.
 */
public final class ChangeVerifier {

  /** How long a node that may be repaired can make no progress before it is. */
  public static final Duration REPAIR_DELAY = Duration.ofSeconds(30);

  /** The checks that a part of an incomplete update can already have broken. */
  private static final Set<Check> CLIENT_CHECKS =
      EnumSet.of(Check.LISTENERS, Check.SECURITY, Check.CANARY, Check.HOOK);

  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final NodeStatus node;
  private final NodeState observed;
  private final NodeChange before;
  private final Instant now;
  private final Optional<Instant> process;
  private final Effect effect;
  private final Change change;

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
   * @param unverified why each earlier check could not be made, if it could not
   */
  private record Findings(Check check, CheckResult result, SortedMap<Check, String> unverified) {

    Findings(Check check, CheckResult result) {
      this(check, result, new TreeMap<>());
    }

    boolean hasReached(Check other) {
      return check.compareTo(other) >= 0;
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
      Optional<List<ConfigOperation>> operations) {
    this.snapshot = snapshot;
    this.history = history;
    this.policy = policy;
    this.node = node;
    this.observed = observed;
    this.before = history.forNode(node.id()).change();
    this.now = snapshot.now();
    this.process = node.platform().toOptional().map(PlatformStatus::since);
    Change journaled = history.pendingChange(node).orElseThrow();
    this.effect = findEffect(journaled, operations);
    // No earlier result is known to follow an update that has just taken effect.
    boolean justUpdated =
        journaled.isUpdate() && effect == Effect.FULL && before instanceof NodeChange.Applying;
    this.change =
        (justUpdated ? journaled.withSince(now) : journaled)
            .withShutdown(findShutdown(node, observed, before));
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
      Optional<List<ConfigOperation>> operations) {
    return history.forNode(node.id()).change().pending().isEmpty()
        ? new Verdict(Optional.empty(), observed, Optional.empty())
        : new ChangeVerifier(snapshot, history, policy, node, observed, operations).verify();
  }

  private Effect findEffect(Change journaled, Optional<List<ConfigOperation>> operations) {
    if (!journaled.isUpdate()) {
      boolean replaced =
          node.platform()
              .toOptional()
              .filter(journaled.restart().orElseThrow()::hasReplacedProcess)
              .isPresent();
      return replaced ? Effect.FULL : Effect.UNSEEN;
    }
    if (operations.isEmpty()) {
      return before instanceof NodeChange.Applying ? Effect.UNSEEN : Effect.FULL;
    }
    return operations.get().isEmpty() ? Effect.FULL : Effect.PARTIAL;
  }

  private Verdict verify() {
    Findings findings = check();
    NodeState state = describe(findings);
    Progress progress = track(findings, state);
    Optional<Failure> failure = findFailure(findings, progress);
    Optional<String> failedCheck =
        findings.result() instanceof CheckResult.Failing(String cause)
            ? Optional.of(cause)
            : Optional.empty();
    if (failure.isPresent()
        && failedCheck.isPresent()
        && !(state instanceof NodeState.NotRunning)) {
      state = new NodeState.Faulty(failedCheck.get());
    }
    NodeEvent event = judge(findings, state, progress, failure);
    if (before instanceof NodeChange.Failed failed
        && !endsFailure(failed.failure(), event, state, failure)) {
      // The failure stands, but late evidence of a kill must still reach the journal.
      event =
          new NodeEvent.CheckFailed(
              failed.change().withShutdown(change.shutdown()), failed.failure());
    }
    return new Verdict(Optional.of(event), state, failedCheck);
  }

  /**
   * Returns whether a failed node is judged anew although nobody has asked for a retry. That takes
   * a new fact, so that an unattended roller does not try the same thing again and again.
   */
  private boolean endsFailure(
      Failure earlier, NodeEvent event, NodeState state, Optional<Failure> current) {
    if (isServing() && !isSameProcess(earlier)) {
      return true;
    }
    return switch (earlier.type()) {
      case STORAGE_LOST -> false;
      case CHECK_MISSING, NOT_A_VOTER ->
          current.filter(failure -> failure.type() == earlier.type()).isEmpty();
      case DEFECT, UNCONFIRMED ->
          earlier.isOvercomeAt(state.milestone())
              || (change.isSuperseded()
                  && (event instanceof NodeEvent.RepairDue
                      || (isServing() && earlier.type() == Failure.Type.DEFECT)));
    };
  }

  private boolean isSameProcess(Failure earlier) {
    return process.equals(Optional.of(earlier.process()));
  }

  private NodeEvent judge(
      Findings findings, NodeState state, Progress progress, Optional<Failure> failure) {
    Optional<Failure> loss = failure.filter(found -> found.type() == Failure.Type.STORAGE_LOST);
    if (!before.steps().isEmpty()) {
      // The steps finish first. A loss is noted now, because its evidence goes as the node catches
      // up.
      Change noted = loss.map(change::withFailure).orElse(change);
      return before instanceof NodeChange.AwaitingRepair
          ? new NodeEvent.RepairDue(noted, progress)
          : new NodeEvent.Unfinished(noted, progress, false);
    }
    if (isServing() && effect == Effect.FULL && findings.result().allowsNextCheck()) {
      return new NodeEvent.Passed(change, new NodeChange.Accepted(findings.unverified()));
    }
    if (loss.isPresent()) {
      return new NodeEvent.CheckFailed(change, loss.get());
    }
    var unfinished = new NodeEvent.Unfinished(change, progress, effect == Effect.FULL);
    if (!change.isUpdate() && effect == Effect.UNSEEN && hasNotBegun()) {
      Instant lastStepAt = Collections.max(List.of(before.steps().since(), change.startedAt()));
      return hasElapsed(lastStepAt, policy.timeouts().actionStartTimeout())
          ? new NodeEvent.NeverBegan(change, progress)
          : unfinished;
    }
    if (effect == Effect.PARTIAL) {
      // The update is sent again. That may also correct a bad update.
      boolean retried = change.allowsRepair() && !policy.skippedNodes().contains(node.id());
      Optional<Failure> cause =
          failure.or(
              () -> change.failure().filter(earlier -> earlier.type() == Failure.Type.DEFECT));
      return cause.isPresent() && !retried
          ? new NodeEvent.CheckFailed(change, cause.get())
          : unfinished;
    }
    if (failure.isPresent()) {
      return mayRepair() && failure.get().type() == Failure.Type.DEFECT
          ? new NodeEvent.RepairDue(change, progress)
          : new NodeEvent.CheckFailed(change, failure.get());
    }
    return findings.hasReached(Check.READY_TIME)
        ? unfinished
        : judgeWait(findings, state, progress).orElse(unfinished);
  }

  /** Decides on a node that is not healthy yet. Returns empty if it may go on trying. */
  private Optional<NodeEvent> judgeWait(Findings findings, NodeState state, Progress progress) {
    // Without the end offsets, a replica that catches up slowly looks like one that is stuck.
    boolean unobserved =
        findings.result() instanceof CheckResult.Unconfirmed
            || (isCatchingUp(findings) && node.checks().lag().isEmpty());
    boolean down = state instanceof NodeState.NotRunning || state instanceof NodeState.NotReady;
    // Once the operator has corrected the change, a node that is still stuck at the check that it
    // failed gets no second timeout.
    boolean stillFails =
        change.isSuperseded()
            && isServing()
            && change
                .failure()
                .filter(
                    earlier ->
                        earlier.type() == Failure.Type.DEFECT
                            && isSameProcess(earlier)
                            && earlier.check() == findings.check()
                            && !earlier.isOvercomeAt(state.milestone()))
                .isPresent();
    // A failed observation does not make a repair due, and does not cancel one that is due.
    if (mayRepair()
        && (!unobserved || before instanceof NodeChange.AwaitingRepair)
        && (down || stillFails || hasElapsed(progress.progressAt(), REPAIR_DELAY))) {
      return Optional.of(new NodeEvent.RepairDue(change, progress));
    }
    if (!hasElapsed(progress.progressAt(), policy.timeouts().restartProgressTimeout())) {
      return Optional.empty();
    }
    boolean unconfirmed =
        unobserved || state instanceof NodeState.Unknown || state instanceof NodeState.Recovering;
    String cause =
        "did not become ready after its %s (no progress for %s); it is %s"
            .formatted(
                change.isUpdate() ? "update" : "restart",
                PlannerMessageFormat.duration(Duration.between(progress.progressAt(), now)),
                state.message());
    if (!unconfirmed && isCatchingUp(findings)) {
      cause += "; check that it can reach the leaders of those partitions, which may be at fault";
    }
    Failure.Type type = unconfirmed ? Failure.Type.UNCONFIRMED : Failure.Type.DEFECT;
    // A failed observation is no setback, so the next good one must not count as progress.
    Progress.Milestone stalledAt =
        isServing() && !unconfirmed ? state.milestone() : progress.furthest();
    return Optional.of(
        new NodeEvent.CheckFailed(change, failure(type, findings, cause, Optional.of(stalledAt))));
  }

  /** A restart would load an update that a rollback has not undone on this node. */
  private boolean mayRepair() {
    return change.allowsRepair() && (!change.isUpdate() || history.direction().isForward());
  }

  private Findings check() {
    Optional<String> crashLoop = findCrashLoop();
    if (crashLoop.isPresent()) {
      return new Findings(Check.REGISTRATION, CheckResult.defect(crashLoop.get()));
    }
    if (!isServing() || (effect != Effect.FULL && !change.isUpdate())) {
      return new Findings(
          Check.REGISTRATION,
          findExit()
              .<CheckResult>map(CheckResult.Failing::new)
              .orElse(new CheckResult.Pending("not serving", 0)));
    }
    if (effect == Effect.FULL) {
      return runChecks(EnumSet.allOf(Check.class));
    }
    Findings findings = runChecks(CLIENT_CHECKS);
    return effect == Effect.UNSEEN && findings.result().allowsNextCheck()
        ? new Findings(
            findings.check(), new CheckResult.Unconfirmed("its configuration cannot be read"))
        : findings;
  }

  /** Runs the checks in order, up to the first that does not pass. */
  private Findings runChecks(Set<Check> checks) {
    var clients = new ClientChecks(node, change, policy);
    var replication = new ReplicationChecks(snapshot, history, policy, node, change);
    CheckResult storage = StorageCheck.check(node, change, process.orElseThrow(), policy);
    // A loss goes first, so that no other failure leads to a rollback or a repair.
    if (effect == Effect.FULL
        && storage instanceof CheckResult.Failed(var type, _)
        && type == Failure.Type.STORAGE_LOST) {
      return new Findings(Check.STORAGE, storage);
    }
    SortedMap<Check, String> unverified = new TreeMap<>();

    for (Check check : checks) {
      if (change.waived().contains(check)) {
        unverified.put(check, "it was waived");
        continue;
      }
      CheckResult result =
          switch (check) {
            case REGISTRATION -> sameProcessAndChecks(clients);
            case VERSION -> version();
            case LISTENERS -> clients.listeners();
            case SECURITY -> clients.security();
            case STORAGE -> storage;
            case QUORUM -> replication.quorum();
            case ISR -> replication.isr(process.orElseThrow());
            case OFFLINE_PARTITIONS -> replication.offlinePartitions();
            case LEADERSHIP -> replication.leadership();
            case FOLLOWERS -> replication.followers();
            case REPLICATION -> replication.replication();
            case COORDINATORS -> clients.coordinators();
            case CANARY -> clients.canary(canaryStart());
            case HOOK -> clients.hook();
            case READY_TIME -> readyTime(replication.isIdleLeader(), clients);
            case SHUTDOWN -> shutdown();
            case IMPACT -> impact();
            case SOAK -> soak();
          };
      // During an incomplete update, the node must stay ready for a retry or a restart.
      boolean skipped = effect != Effect.FULL && result instanceof CheckResult.Pending;
      if (result instanceof CheckResult.NotVerifiable(String reason)) {
        unverified.put(check, reason);
      } else if (!result.allowsNextCheck() && !skipped) {
        return new Findings(check, result);
      }
    }
    return new Findings(
        Collections.max(checks),
        CheckResult.passed(),
        Collections.unmodifiableSortedMap(unverified));
  }

  /** Returns the node's state, which for a serving node says which check it is at. */
  private NodeState describe(Findings findings) {
    if (!isServing() || (effect != Effect.FULL && !change.isUpdate())) {
      return observed;
    }
    Check check = findings.check();
    return switch (findings.result()) {
      case CheckResult.Pending(String condition, long remaining) ->
          new NodeState.CatchingUp(check, condition, remaining);
      case CheckResult.Unconfirmed(String condition) ->
          new NodeState.CatchingUp(check, condition, 0);
      case CheckResult.Failing(String cause) -> new NodeState.CatchingUp(check, cause, 0);
      case CheckResult.Failed(var type, String cause) ->
          new NodeState.Faulty(type == Failure.Type.DEFECT ? cause : "it " + cause);
      case CheckResult.Passed _, CheckResult.NotVerifiable _ ->
          effect == Effect.FULL ? new NodeState.Ready() : observed;
    };
  }

  private CheckResult sameProcessAndChecks(ClientChecks clients) {
    var missing = clients.findMissing().firstEntry();
    if (missing != null) {
      return new CheckResult.Failed(
          Failure.Type.CHECK_MISSING,
          "has yet to pass a check that its change began with, which needs " + missing.getValue());
    }
    return watch().filter(watch -> !process.equals(Optional.of(watch.process()))).isPresent()
        ? CheckResult.defect("it restarted while it was being verified")
        : CheckResult.passed();
  }

  /** Only the restart that is not a rollback brings the new version. */
  private CheckResult version() {
    return change.isUpdate() || history.direction().rollsBack(node.id())
        ? CheckResult.passed()
        : findWrongVersion(node, policy).map(CheckResult::defect).orElse(CheckResult.passed());
  }

  /** Returns how the node's Kafka version differs from the expected one, if it does. */
  public static Optional<String> findWrongVersion(NodeStatus node, RollPolicy policy) {
    Optional<String> actual = node.server().version();
    if (policy.expectedVersion().isEmpty() || policy.expectedVersion().equals(actual)) {
      return Optional.empty();
    }
    return Optional.of(
        actual.isPresent()
            ? "it runs Kafka " + actual.get() + " instead of " + policy.expectedVersion().get()
            : "its version cannot be read"
                + (node.isBroker() ? "" : " without --bootstrap-controller"));
  }

  private CheckResult readyTime(boolean idleLeader, ClientChecks clients) {
    CheckResult waited =
        waitUntil(
            healthySince().plus(policy.timeouts().minReadyTime()),
            "healthy, and watched for another ");
    // Writes often arrive within minReadyTime, so the longer wait is announced only after it.
    if (idleLeader && waited.allowsNextCheck()) {
      waited =
          waitUntil(
              healthySince().plus(policy.timeouts().idleReadyTime()),
              "healthy, but no write has shown yet that its followers can fetch (--canary would); it passes after a write or another ");
    }
    return waited.allowsNextCheck()
            && !change.waived().contains(Check.CANARY)
            && !clients.hasCanarySample(canaryStart())
        ? new CheckResult.Pending("healthy, and watched until the canary's error rate is known", 0)
        : waited;
  }

  private CheckResult waitUntil(Instant end, String prefix) {
    long secondsLeft = Math.ceilDiv(Duration.between(now, end).toMillis(), 1_000);
    return secondsLeft <= 0
        ? CheckResult.passed()
        : new CheckResult.Pending(
            prefix + PlannerMessageFormat.duration(Duration.ofSeconds(secondsLeft)), secondsLeft);
  }

  /** An uncontrolled shutdown is an incident, so that the node recovers before the roll halts. */
  private CheckResult shutdown() {
    if (!change.restart().map(Restart::wasActive).orElse(false)) {
      return CheckResult.passed();
    }
    if (change.shutdown().isEmpty()) {
      return new CheckResult.NotVerifiable(
          "neither Kafka nor the platform showed how the old process ended");
    }
    ShutdownReport report = change.shutdown().get();
    return switch (report.outcome()) {
      case CONTROLLED -> CheckResult.passed();
      case HANDED_OVER ->
          new CheckResult.NotVerifiable(
              report.evidence()
                  + ", but its exit status is unknown, so it may have been killed while it flushed its logs");
      case UNCONTROLLED ->
          new CheckResult.NotVerifiable(
              "it FAILED, which a waiver or an exemption accepts: " + report.evidence());
    };
  }

  /** Returns how the process that a restart stopped has ended, by all the evidence so far. */
  static Optional<ShutdownReport> findShutdown(
      NodeStatus node, NodeState state, NodeChange before) {
    Change change = before.pending().orElseThrow();
    if (!change.restart().map(Restart::wasActive).orElse(false)) {
      return Optional.empty();
    }
    Optional<ShutdownReport> report =
        ShutdownReport.combine(change.shutdown(), node.checks().shutdown());
    boolean recoversSegments =
        state instanceof NodeState.Recovering(RecoveryEvidence.Metrics metrics, _)
            && metrics.remainingSegments() > 0;
    // A new process that has failed leaves logs to recover too.
    boolean explained =
        change.failure().isPresent() || (report.isPresent() && hasNewProcessExited(node, before));
    if (!recoversSegments || explained) {
      return report;
    }
    return ShutdownReport.combine(
        report, Optional.of(ShutdownReport.uncontrolled("it had to recover its logs")));
  }

  private static boolean hasNewProcessExited(NodeStatus node, NodeChange before) {
    Optional<Progress.Starts> starts = before.progress().starts();
    return starts.isPresent()
        && node.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
        && starts.get().after(platform.since()).restarts() > 0;
  }

  private CheckResult impact() {
    return history.blockingIncidents().stream()
            .anyMatch(incident -> incident.nodeIds().contains(node.id()))
        ? new CheckResult.Pending("healthy, but its restart did harm", 0)
        : CheckResult.passed();
  }

  private CheckResult soak() {
    if (!policy.verify().soak().isPositive()
        || !change.restart().map(Restart::interruptedService).orElse(true)
        || hasProvenPeer()) {
      return CheckResult.passed();
    }
    Instant since = watch().flatMap(Progress.Watch::soakingSince).orElse(now);
    return waitUntil(since.plus(policy.verify().soak()), "soaking for another ");
  }

  /**
   * A change that suits a controller says nothing about a broker, and a peer that is outdated again
   * has tried an earlier change.
   */
  private boolean hasProvenPeer() {
    for (NodeStatus peer : snapshot.nodes().values()) {
      ConfigDiff diff = peer.configDiff().toOptional().orElse(ConfigDiff.NONE);
      boolean proven =
          change.isUpdate()
              ? history.hasProvenUpdate(peer.id()) && diff.operations().isEmpty()
              : history.hasProvenRestart(peer.id())
                  && diff.restartKeys().isEmpty()
                  && peer.platform().toOptional().stream()
                      .allMatch(
                          status -> status.runningRevision().equals(status.desiredRevision()));
      if (proven && peer.id() != node.id() && peer.roles().equals(node.roles())) {
        return true;
      }
    }
    return false;
  }

  /**
   * Finds a node that keeps exiting while its service manager keeps starting it. The node must have
   * exited since the previous poll, so earlier crashes never count against a process that stays up.
   */
  private Optional<String> findCrashLoop() {
    Optional<Progress.Starts> earlier = before.progress().starts();
    if (isServing()
        || earlier.isEmpty()
        || !wasStartedByCommand()
        || !(node.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _))) {
      return Optional.empty();
    }
    Progress.Starts starts = trackStarts().orElseThrow();
    boolean exitedBefore = earlier.get().restarts() > 0;
    boolean exitedAgain =
        platform.processState() == ProcessState.CANNOT_START
            || starts.restarts() > earlier.get().restarts();
    if (!exitedBefore
        || !exitedAgain
        || !hasElapsed(starts.firstSeenAt(), policy.timeouts().checkTimeout())) {
      return Optional.empty();
    }
    return Optional.of(
        "it is in a crash loop, and has exited again after at least %s: %s"
            .formatted(
                PlannerMessageFormat.count(earlier.get().restarts(), "restart"),
                platform.describeReason()));
  }

  /** A pod that cannot start gets more time, because it may only be waiting for a volume or DNS. */
  private boolean wasStartedByCommand() {
    return before.steps().isEmpty()
        && change.steps().stream().anyMatch(MaintenanceStep::isStartCommand);
  }

  /** Returns why a node that does not serve will not begin to. */
  private Optional<String> findExit() {
    if (!(node.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _))) {
      return Optional.empty();
    }
    if (platform.processState() == ProcessState.CANNOT_START && wasStartedByCommand()) {
      return Optional.of("it has exited: " + platform.describeReason());
    }
    // Kafka unfences a broker only after log recovery, so this one has nothing left to wait for.
    if ((change.isUpdate() || effect == Effect.FULL)
        && platform.processState() == ProcessState.RUNNING
        && node.isBroker()
        && !node.fenced().toOptional().orElse(true)
        && !node.responds()
        && !(observed instanceof NodeState.Recovering)) {
      return Optional.of(
          "it is unfenced, but does not serve Sluice on its advertised address"
              + (node.responsive() instanceof Missing<Boolean>(String reason)
                  ? " (" + reason + ")"
                  : ""));
    }
    return Optional.empty();
  }

  private Progress track(Findings findings, NodeState state) {
    Progress earlier = before.progress();
    // If the old process counted as progress, the new one could never get further.
    Progress.Milestone milestone =
        effect == Effect.FULL ? state.milestone() : Progress.Milestone.NONE;
    long fetched =
        isCatchingUp(findings)
            ? node.checks().lag().map(ReplicaLag::fetched).orElse(earlier.fetched())
            : earlier.fetched();
    Optional<Instant> failingSince = Optional.empty();
    if (findings.result() instanceof CheckResult.Failing) {
      failingSince = Optional.of(earlier.failingSince().orElse(now));
    } else if (state instanceof NodeState.Unknown) {
      // A failed observation says nothing about whether the check still fails.
      failingSince = earlier.failingSince();
    }
    return earlier
        .after(milestone, fetched, now)
        .with(failingSince, trackWatch(findings), trackStarts());
  }

  private Optional<Progress.Starts> trackStarts() {
    Optional<Progress.Starts> earlier = before.progress().starts();
    boolean runsNewProcess =
        !change.isUpdate() && effect == Effect.FULL && before.steps().isEmpty();
    if (!runsNewProcess) {
      return earlier;
    }
    if (earlier.isEmpty()) {
      return Optional.of(new Progress.Starts(now, process.orElseThrow(), 0));
    }
    return Optional.of(earlier.get().after(process.orElseThrow()));
  }

  private Optional<Progress.Watch> trackWatch(Findings findings) {
    if (watch().isEmpty() && !(effect == Effect.FULL && isServing())) {
      return Optional.empty();
    }
    // The error rate counts from the first round trip that the node served with the change.
    boolean servesCanary = findings.hasReached(Check.HOOK);
    return Optional.of(
        new Progress.Watch(
            watch().map(Progress.Watch::process).or(() -> process).orElseThrow(),
            findings.hasReached(Check.READY_TIME) ? Optional.of(healthySince()) : Optional.empty(),
            watch()
                .flatMap(Progress.Watch::soakingSince)
                .or(() -> findings.hasReached(Check.SOAK) ? Optional.of(now) : Optional.empty()),
            canaryStart().isEmpty() && servesCanary
                ? Baseline.of(node.checks(), false).canaries()
                : canaryStart()));
  }

  private Optional<Failure> findFailure(Findings findings, Progress progress) {
    return switch (findings.result()) {
      case CheckResult.Failing(String cause)
          when hasElapsed(
              progress.failingSince().orElseThrow(), policy.timeouts().checkTimeout()) ->
          Optional.of(
              failure(
                  Failure.Type.DEFECT,
                  findings,
                  "failed verification: " + cause,
                  Optional.empty()));
      case CheckResult.Failed(var type, String cause) ->
          Optional.of(
              failure(
                  type,
                  findings,
                  type == Failure.Type.DEFECT ? "failed verification: " + cause : cause,
                  Optional.empty()));
      default -> Optional.empty();
    };
  }

  private Failure failure(
      Failure.Type type, Findings findings, String cause, Optional<Progress.Milestone> stalledAt) {
    Check check =
        type == Failure.Type.CHECK_MISSING
            ? new ClientChecks(node, change, policy).findMissing().firstKey()
            : findings.check();
    Instant failedProcess = process.orElse(PlatformStatus.UNKNOWN_SINCE);
    if (findCrashLoop().isPresent()) {
      // Blame the process that exited. If its successor becomes ready, the failure is cleared.
      failedProcess = before.progress().starts().orElseThrow().latestProcess();
    }
    return new Failure(type, check, cause, failedProcess, stalledAt);
  }

  private Optional<Progress.Watch> watch() {
    return before.progress().watch();
  }

  private Instant healthySince() {
    return watch().flatMap(Progress.Watch::healthySince).orElse(now);
  }

  private Map<String, CanaryStatus.Counts> canaryStart() {
    return watch().map(Progress.Watch::canaryStart).orElse(Map.of());
  }

  private boolean isServing() {
    return observed.isServing() && !node.isFenced();
  }

  private static boolean isCatchingUp(Findings findings) {
    return findings.check() == Check.ISR || findings.check() == Check.FOLLOWERS;
  }

  private boolean hasNotBegun() {
    return observed instanceof NodeState.NotRunning
        ? history.forNode(node.id()).isReplacing(process) && !change.isSuperseded()
        : observed instanceof NodeState.Ready;
  }

  private boolean hasElapsed(Instant since, Duration duration) {
    return Duration.between(since, now).compareTo(duration) >= 0;
  }
}
