package dev.sluice.planner.verify;

import dev.sluice.planner.change.Baseline;
import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.Progress;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.journal.NodeMaintenance;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.observe.CanaryStatus;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.NodeChecks;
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
 * Takes the transition of {@link NodeChange} that one observation of one node allows. Instances are
 * not reused.
 *
 * <p>A node is accepted only if every {@link Check} passes or is listed as not verifiable. It fails
 * only on a result that describes its current process, or after a time without any progress.
 */
public final class ChangeVerifier {

  /** How long a node that halted an earlier run may make no progress before it is repaired. */
  private static final Duration REPAIR_DELAY = Duration.ofSeconds(30);

  /** The checks that a part of an incomplete update can already have broken. */
  private static final Set<Check> CLIENT_CHECKS =
      EnumSet.of(Check.LISTENERS, Check.CANARY, Check.HOOK);

  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final NodeStatus node;
  private final NodeChange before;
  private final Instant now;
  private final Optional<Instant> process;
  private final SortedMap<Check, String> unverified = new TreeMap<>();

  private NodeState state;
  private Check check = Check.REGISTRATION;
  private CheckResult result = new CheckResult.Pending("not serving", 0);
  private Optional<Instant> healthySince = Optional.empty();
  private Optional<Instant> soakingSince;
  private Map<String, CanaryStatus.Counts> canaryStart;

  /**
   * The node after the observation.
   *
   * @param state the observed state, or the check that keeps a serving node from being ready
   * @param failedCheck why a check fails now
   */
  public record Verdict(NodeChange change, NodeState state, Optional<String> failedCheck) {}

  public ChangeVerifier(
      ClusterSnapshot snapshot,
      RollHistory history,
      RollPolicy policy,
      NodeStatus node,
      NodeState observed) {
    this.snapshot = snapshot;
    this.history = history;
    this.policy = policy;
    this.node = node;
    this.before = history.forNode(node.id()).change();
    this.now = snapshot.now();
    this.process = node.platform().toOptional().map(PlatformStatus::since);
    this.state = observed;
    this.soakingSince = before.progress().watch().flatMap(Progress.Watch::soakingSince);
    this.canaryStart = before.progress().watch().map(Progress.Watch::canaryStart).orElse(Map.of());
  }

  /**
   * Returns the next state.
   *
   * @param operations the dynamic updates that the node still needs; empty if unknown
   */
  public Verdict next(Optional<List<ConfigOperation>> operations) {
    NodeChange next =
        switch (before) {
          case NodeChange.Untouched _, NodeChange.Accepted _ -> before;
          // While the steps are unfinished, they decide whether the node must stop again.
          case NodeChange.Suspended(Change change) ->
              isReplaced(change) && step().isEmpty() ? advance(change, operations) : before;
          case NodeChange.Failed(Change change, _) when !awaitsRollback() -> {
            NodeChange _ = advance(change, operations);
            yield before;
          }
          default -> advance(before.pending().orElseThrow(), operations);
        };
    return new Verdict(
        next,
        state,
        result instanceof CheckResult.Failing(String cause)
            ? Optional.of(cause)
            : Optional.empty());
  }

  private NodeChange advance(Change journaled, Optional<List<ConfigOperation>> operations) {
    Change change = journaled.withShutdown(findShutdown(node.checks(), state, journaled));
    boolean incomplete = change.isUpdate() && !operations.orElse(List.of()).isEmpty();
    boolean wasApplying = before instanceof NodeChange.Applying;
    boolean inEffect =
        change.isUpdate()
            ? !incomplete && (operations.isPresent() || !wasApplying)
            : isReplaced(change);
    if (change.isUpdate() && inEffect && wasApplying) {
      change = change.withSince(now); // No earlier result is known to follow the update.
    }
    boolean serving = state.isServing() && !node.isFenced();
    boolean hasNotBegun = !change.isUpdate() && !inEffect && hasNotBegun();
    if (serving && inEffect) {
      runChecks(change, EnumSet.allOf(Check.class));
    } else if (serving && change.isUpdate()) {
      runChecks(change, CLIENT_CHECKS);
      if (!incomplete && result.allowsNextCheck()) {
        show(new CheckResult.Unconfirmed("its configuration cannot be read"));
      }
    } else {
      findExit(change).ifPresent(cause -> result = new CheckResult.Failing(cause));
    }
    Progress progress = track(inEffect, serving);
    Optional<Failure> failure = findFailure(progress);
    if (awaitsRollback()) {
      return new NodeChange.AwaitingRepair(change, progress);
    }
    NodeChange waiting =
        inEffect
            ? new NodeChange.Verifying(change, progress)
            : new NodeChange.Applying(change, progress);
    if (serving && inEffect && result.allowsNextCheck()) {
      state = new NodeState.Ready();
      return new NodeChange.Accepted(Collections.unmodifiableSortedMap(unverified));
    }
    if (failure.isPresent() && failure.get().type() == Failure.Type.STORAGE_LOST) {
      return new NodeChange.Failed(change, failure.get());
    }
    if (step().filter(NodeMaintenance::expectsDowntime).isPresent()) {
      return waiting;
    }
    if (hasNotBegun) {
      Restart restart = change.restart().orElseThrow();
      if (!hasElapsed(
          step().map(NodeMaintenance::since).orElse(restart.startedAt()),
          policy.timeouts().actionStartTimeout())) {
        return waiting;
      }
      // Forgetting a repair that never began would let the broken node pass for a healthy one.
      return restart.isRepair()
          ? new NodeChange.AwaitingRepair(change, progress)
          : new NodeChange.Untouched();
    }
    if (incomplete) {
      // It is retried. After a halt, that may also correct a bad update.
      boolean skipped = policy.skippedNodes().contains(node.id());
      if (change.reported().isPresent() && !skipped) {
        return waiting;
      }
      Optional<Failure> cause =
          failure.isPresent()
              ? failure
              : change.reported().filter(reported -> reported.type() == Failure.Type.DEFECT);
      return cause.isPresent() ? new NodeChange.Failed(change, cause.get()) : waiting;
    }
    return judge(change, progress, failure).orElse(waiting);
  }

  /** Decides on a node that has not passed. Returns empty if it may go on trying. */
  private Optional<NodeChange> judge(Change change, Progress progress, Optional<Failure> failure) {
    // A restart would load the update that a rollback has not undone on this node.
    boolean repairable =
        change.reported().isPresent()
            && !(change.isUpdate() && history.maintenance().isRollingBack());
    if (failure.isPresent()) {
      return Optional.of(
          repairable && failure.get().type() == Failure.Type.DEFECT
              ? new NodeChange.AwaitingRepair(change, progress)
              : new NodeChange.Failed(change, failure.get()));
    }
    if (healthySince.isPresent()) {
      return Optional.empty();
    }
    // Without the end offsets, a replica that catches up slowly looks like one that is stuck.
    boolean unobserved =
        result instanceof CheckResult.Unconfirmed
            || (isCatchingUp() && node.checks().lag().isEmpty());
    boolean unconfirmed =
        unobserved || state instanceof NodeState.Unknown || state instanceof NodeState.Recovering;
    boolean down = state instanceof NodeState.NotRunning || state instanceof NodeState.NotReady;
    if (repairable && !unobserved && (down || hasElapsed(progress.progressAt(), REPAIR_DELAY))) {
      return Optional.of(new NodeChange.AwaitingRepair(change, progress));
    }
    if (!hasElapsed(progress.progressAt(), policy.timeouts().restartProgressTimeout())) {
      return Optional.empty();
    }
    String cause =
        "did not become ready after its %s (no progress for %s); it is %s"
            .formatted(
                change.isUpdate() ? "update" : "restart",
                PlannerMessageFormat.duration(Duration.between(progress.progressAt(), now)),
                state.message());
    return Optional.of(
        new NodeChange.Failed(
            change, failure(unconfirmed ? Failure.Type.UNCONFIRMED : Failure.Type.DEFECT, cause)));
  }

  /** Runs the checks in order, up to the first that does not pass. */
  private void runChecks(Change change, Set<Check> checks) {
    var clients = new ClientChecks(node, change, policy);
    var replication = new ReplicationChecks(snapshot, history, policy, node, change);
    CheckResult storage = StorageCheck.check(node, change, process.orElseThrow(), policy);
    boolean complete = checks.contains(Check.STORAGE);
    // A loss goes first, so that no other failure leads to a rollback or a repair.
    if (complete
        && storage instanceof CheckResult.Failed(var type, _)
        && type == Failure.Type.STORAGE_LOST) {
      check = Check.STORAGE;
      show(storage);
      return;
    }
    for (Check next : checks) {
      check = next;
      result =
          switch (next) {
            case REGISTRATION -> sameProcessAndChecks(clients);
            case VERSION -> version(change);
            case LISTENERS -> clients.listeners();
            case STORAGE -> storage;
            case QUORUM -> replication.quorum();
            case ISR -> replication.isr(process.orElseThrow());
            case OFFLINE_PARTITIONS -> replication.offlinePartitions();
            case LEADERSHIP -> replication.leadership();
            case FOLLOWERS -> replication.followers();
            case REPLICATION -> replication.replication();
            case COORDINATORS -> clients.coordinators();
            case CANARY -> canary(clients);
            case HOOK -> clients.hook();
            case READY_TIME -> readyTime(replication.isIdleLeader(), clients);
            case SHUTDOWN -> shutdown(change);
            case IMPACT -> impact();
            case SOAK -> soak(change);
          };
      if (result instanceof CheckResult.NotVerifiable(String reason)) {
        unverified.put(next, reason);
      } else if (!complete && result instanceof CheckResult.Pending) {
        result = CheckResult.passed(); // The node must stay ready for a retry or a restart.
      } else if (!result.allowsNextCheck()) {
        show(result);
        return;
      }
    }
  }

  /** Makes the node's state say which check it is at. */
  private void show(CheckResult unmet) {
    result = unmet;
    state =
        switch (unmet) {
          case CheckResult.Pending(String condition, long remaining) ->
              new NodeState.CatchingUp(check, condition, remaining);
          case CheckResult.Unconfirmed(String condition) ->
              new NodeState.CatchingUp(check, condition, 0);
          case CheckResult.Failing(String cause) -> new NodeState.CatchingUp(check, cause, 0);
          case CheckResult.Failed(var type, String cause) ->
              new NodeState.Faulty(type == Failure.Type.DEFECT ? cause : "it " + cause);
          case CheckResult.Passed _, CheckResult.NotVerifiable _ -> state;
        };
  }

  private CheckResult sameProcessAndChecks(ClientChecks clients) {
    for (var missing : clients.findMissing().entrySet()) {
      if (!policy.verify().waived().contains(missing.getKey())) {
        return new CheckResult.Failed(
            Failure.Type.CHECK_MISSING,
            "has yet to pass a check of an earlier run. Run again with %s, or accept the node without that check with --waive %s"
                .formatted(missing.getValue(), missing.getKey().label()));
      }
      unverified.put(missing.getKey(), "it was waived");
    }
    return before
            .progress()
            .watch()
            .filter(watch -> !process.equals(Optional.of(watch.process())))
            .isPresent()
        ? CheckResult.defect("it restarted while it was being verified")
        : CheckResult.passed();
  }

  /** Only the restart that is not a rollback brings the new version. */
  private CheckResult version(Change change) {
    return change.isUpdate() || history.maintenance().rollbackCauses().containsKey(node.id())
        ? CheckResult.passed()
        : findWrongVersion(node, policy).map(CheckResult::defect).orElse(CheckResult.passed());
  }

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

  /** The error rate counts from the first round trip that the node served with the change. */
  private CheckResult canary(ClientChecks clients) {
    CheckResult canary = clients.canary(canaryStart);
    if (canaryStart.isEmpty() && canary.allowsNextCheck()) {
      canaryStart = Baseline.of(node.checks()).canaries();
    }
    return canary;
  }

  private CheckResult readyTime(boolean idleLeader, ClientChecks clients) {
    Instant since = before.progress().watch().flatMap(Progress.Watch::healthySince).orElse(now);
    healthySince = Optional.of(since);
    CheckResult waited =
        idleLeader
            ? waitUntil(
                since.plus(policy.timeouts().idleReadyTime()),
                "no writes show that its followers can fetch, so it is watched for another ")
            : waitUntil(
                since.plus(policy.timeouts().minReadyTime()), "healthy, and watched for another ");
    return waited.allowsNextCheck() && !clients.hasCanarySample(canaryStart)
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
  private static CheckResult shutdown(Change change) {
    if (!change.restart().map(Restart::wasActive).orElse(false)) {
      return CheckResult.passed();
    }
    if (change.shutdown().isEmpty()) {
      return new CheckResult.NotVerifiable(
          "neither Kafka nor the platform showed how the old process ended");
    }
    return change.shutdown().get().controlled()
        ? CheckResult.passed()
        : new CheckResult.NotVerifiable(
            "it FAILED, as an earlier halt reported or an exemption allows: "
                + change.shutdown().get().evidence());
  }

  /** Returns how the process that a restart stopped has ended, if this observation shows it. */
  static Optional<ShutdownReport> findShutdown(NodeChecks checks, NodeState state, Change change) {
    if (!change.restart().map(Restart::wasActive).orElse(false) || change.reported().isPresent()) {
      return Optional.empty();
    }
    return checks.shutdown().isEmpty()
            && state instanceof NodeState.Recovering recovering
            && recovering.remainingSegments() > 0
        ? Optional.of(new ShutdownReport(false, "it had to recover its logs"))
        : checks.shutdown();
  }

  /** Harm is what a rollback is for, so it is reported afterward. */
  private CheckResult impact() {
    return !history.maintenance().isRollingBack()
            && history.health().incidents().stream()
                .anyMatch(incident -> incident.nodeIds().contains(node.id()))
        ? new CheckResult.Pending("healthy, but its restart did harm", 0)
        : CheckResult.passed();
  }

  private CheckResult soak(Change change) {
    if (!policy.verify().soak().isPositive()
        || !change.restart().map(Restart::interruptedService).orElse(true)
        || history.maintenance().isRollingBack()
        || hasProvenPeer(change.isUpdate())) {
      return CheckResult.passed();
    }
    soakingSince = Optional.of(soakingSince.orElse(now));
    return waitUntil(soakingSince.get().plus(policy.verify().soak()), "soaking for another ");
  }

  /**
   * A change that suits a controller says nothing about a broker, and a peer that is outdated again
   * has tried an earlier change.
   */
  private boolean hasProvenPeer(boolean update) {
    for (NodeStatus peer : snapshot.nodes().values()) {
      ConfigDiff diff = peer.configDiff().toOptional().orElse(ConfigDiff.NONE);
      boolean proven =
          update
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

  /** Returns why a node that does not serve will not begin to. */
  private Optional<String> findExit(Change change) {
    if (!(node.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _))) {
      return Optional.empty();
    }
    // Kubernetes has no steps, and its crash loops and pending pods can resolve themselves.
    if (platform.processState() == ProcessState.CANNOT_START
        && step().filter(step -> step.step() == MaintenanceStep.AWAIT_READY).isPresent()) {
      return Optional.of("it has exited: " + platform.describeReason());
    }
    // Kafka unfences a broker only after log recovery, so this one has nothing left to wait for.
    if ((change.isUpdate() || isReplaced(change))
        && platform.processState() == ProcessState.RUNNING
        && node.isBroker()
        && !node.fenced().toOptional().orElse(true)
        && !node.responds()
        && !(state instanceof NodeState.Recovering)) {
      return Optional.of(
          "it is unfenced, but does not serve Sluice on its advertised address"
              + (node.responsive() instanceof Missing<Boolean>(String reason)
                  ? " (" + reason + ")"
                  : ""));
    }
    return Optional.empty();
  }

  private Progress track(boolean inEffect, boolean serving) {
    Progress earlier = before.progress();
    // If the old process counted as progress, the new one could never get further.
    Progress.Milestone milestone = inEffect ? state.milestone() : Progress.Milestone.NONE;
    long fetched =
        isCatchingUp()
            ? node.checks().lag().map(ReplicaLag::fetched).orElse(earlier.fetched())
            : earlier.fetched();
    Optional<Instant> failingSince = Optional.empty();
    if (result instanceof CheckResult.Failing) {
      failingSince = Optional.of(earlier.failingSince().orElse(now));
    } else if (state instanceof NodeState.Unknown) {
      // A failed observation says nothing about whether the check still fails.
      failingSince = earlier.failingSince();
    }
    Optional<Instant> watched = earlier.watch().map(Progress.Watch::process);
    if (watched.isEmpty() && inEffect && serving) {
      watched = process;
    }
    return earlier
        .after(milestone, fetched, now)
        .with(
            failingSince,
            watched.map(
                since -> new Progress.Watch(since, healthySince, soakingSince, canaryStart)));
  }

  private Optional<Failure> findFailure(Progress progress) {
    if (result instanceof CheckResult.Failing(String cause)
        && hasElapsed(progress.failingSince().orElseThrow(), policy.timeouts().checkTimeout())) {
      state = state instanceof NodeState.NotRunning ? state : new NodeState.Faulty(cause);
      return Optional.of(failure(Failure.Type.DEFECT, "failed verification: " + cause));
    }
    if (result instanceof CheckResult.Failed(var type, String cause)) {
      return Optional.of(
          failure(type, type == Failure.Type.DEFECT ? "failed verification: " + cause : cause));
    }
    return Optional.empty();
  }

  private Failure failure(Failure.Type type, String cause) {
    return new Failure(type, check, cause, process.orElse(PlatformStatus.UNKNOWN_SINCE));
  }

  private boolean isCatchingUp() {
    return check == Check.ISR || check == Check.FOLLOWERS;
  }

  private boolean hasNotBegun() {
    return state instanceof NodeState.NotRunning
        ? history.forNode(node.id()).isReplacing(process)
        : state instanceof NodeState.Ready;
  }

  private boolean isReplaced(Change change) {
    return node.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
        && change.restart().filter(restart -> restart.hasReplacedProcess(platform)).isPresent();
  }

  private Optional<NodeMaintenance> step() {
    return history.maintenance().forNode(node.id()).filter(step -> !step.isComplete());
  }

  private boolean awaitsRollback() {
    return history.maintenance().awaitsRollback(node.id());
  }

  private boolean hasElapsed(Instant since, Duration duration) {
    return Duration.between(since, now).compareTo(duration) >= 0;
  }
}
