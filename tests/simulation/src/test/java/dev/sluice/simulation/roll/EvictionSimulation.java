// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import static java.util.Objects.requireNonNull;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.pod.EvictionApprovals;
import dev.sluice.roller.planner.pod.EvictionApprovals.Approval;
import dev.sluice.roller.planner.pod.EvictionApprovals.Approver;
import dev.sluice.roller.planner.pod.EvictionPlanner;
import dev.sluice.roller.planner.pod.EvictionPlanner.PodState;
import dev.sluice.roller.planner.pod.PodReplacementRules;
import dev.sluice.roller.planner.pod.PodRollJournal;
import dev.sluice.roller.planner.pod.RevisionHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.planner.snapshot.PodStatus.Phase;
import dev.sluice.simulation.InvariantViolation;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.SimKubernetes.Pod;
import dev.sluice.simulation.roll.SimKubernetes.Worker;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Simulates concurrent node drains, two webhook replicas and a roll, which share the eviction
 * approvals. Each process can stall or crash between any two steps, and the API server can delay or
 * refuse an approved eviction.
 *
 * <p>Every termination must be safe for the actual state of the cluster, unless a worker has died
 * since it was decided. When nothing moves any more, the operator does only what a message names.
 */
final class EvictionSimulation implements Simulation {

  /** A deliberate mistake, which the invariants must detect. */
  enum Mutation {
    NONE,
    WEBHOOK_IGNORES_APPROVALS,
    WEBHOOK_WRITES_UNCONDITIONALLY,
    APPROVALS_EXPIRE_IMMEDIATELY,
    ROLL_DOES_NOT_RECORD_RESTARTS,
    ROLL_IGNORES_EVICTIONS,
    ROLL_IGNORES_RELEASED_EVICTIONS,
    WEBHOOK_TAKES_SERVING_FOR_PROOF,
    WEBHOOK_FORGETS_ROLL,
    WEBHOOK_IGNORES_BUDGETS,
    WEBHOOK_IGNORES_ORDER,
    ROLL_IGNORES_CORDONS,
    ROLL_IGNORES_CLAIMS
  }

  private static final Duration FAULT_PHASE_DURATION = Duration.ofMinutes(10);
  private static final Duration CONVERGENCE_TIMEOUT = Duration.ofHours(8);

  /** Longer than any stall of a process, any start and any maintenance. */
  private static final Duration PATIENCE = Duration.ofMinutes(15);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

  /** The API server's request timeout. */
  private static final int MAX_EVICTION_DELAY_MS = 60_000;

  private final Trace trace = new Trace();
  private final VirtualTime time = new VirtualTime();
  private final Mutation mutation;
  private final SeededRandom random;
  private final SimKafkaCluster cluster;
  private final RollPolicy policy;
  private final List<Replica> replicas = List.of(new Replica(), new Replica());
  private final SimKubernetes kubernetes;
  private final Roller roller;
  private final boolean addsClaim;

  /** The latest denial of each eviction that a drain still wants, by the pod's UID. */
  private final Map<String, String> denials = new TreeMap<>();

  /** The revisions that the checker has seen a pod pass with. */
  private final Set<String> passedRevisions = new HashSet<>();

  /** The nodes whose pods the roll has terminated, and which the checker has not seen pass. */
  private final Set<Integer> unverifiedIds = new TreeSet<>();

  private final Set<Integer> badRevisionIds = new TreeSet<>();
  private RevisionHistory revisions = RevisionHistory.NONE;
  private Instant operatorActedAt = Instant.MIN;
  private EvictionApprovals stored = EvictionApprovals.NONE;
  private int storedVersion;
  private int tokenCount;
  private int activeDrains;
  private boolean faultsEnabled = true;

  EvictionSimulation(long seed, Mutation mutation) {
    this.mutation = mutation;
    this.random = new SeededRandom(seed);
    this.cluster = new SimKafkaCluster(FaultSelection.random(random, false), random, time, trace);
    this.policy = cluster.faults.policy();
    this.kubernetes = new SimKubernetes(cluster);
    this.roller = new Roller();
    this.addsClaim = seed % 5 == 3;
  }

  @Override
  public Trace trace() {
    return trace;
  }

  @Override
  public void run() {
    if (random.oneIn(3)) {
      cluster.crash(random.oneOf(cluster.nodes), false);
    }
    runFor(SimKafkaCluster.SESSION_TIMEOUT.plusSeconds(1));
    replicas.forEach(Replica::poll);
    int windowMs = random.oneOf(List.of(1_000, 60_000, 400_000));
    if (!random.oneIn(3)) {
      kubernetes.badRevision = random.oneIn(3) ? "r1" : "";
      kubernetes.revisionWithClaim = addsClaim ? "r1" : "";
      time.schedule(random.durationMs(0, windowMs), () -> deploy("r1"));
    }
    if (random.oneIn(4)) {
      Worker doomed = random.oneOf(kubernetes.workers);
      time.schedule(random.durationMs(0, windowMs), () -> kubernetes.kill(doomed));
    }
    if (random.oneIn(5)) {
      kubernetes.frozenPod = Optional.of(random.oneOf(kubernetes.pods));
    }
    scheduleDrains(windowMs);
    runFor(FAULT_PHASE_DURATION);
    faultsEnabled = false;
    operatorActedAt = time.now();
    Instant deadline = time.now().plus(CONVERGENCE_TIMEOUT);
    while (activeDrains > 0 || !stored.evictions().isEmpty() || roller.running || !isUpToDate()) {
      require("DRAINS_AND_ROLL_FINISH", time.now().isBefore(deadline), this::describeWaits);
      runFor(Duration.ofSeconds(20));
      Instant lastEvent = Collections.max(List.of(operatorActedAt, kubernetes.lastPodChangeAt));
      if (time.now().isAfter(lastEvent.plus(PATIENCE))) {
        followRemedies();
      }
    }
  }

  private void deploy(String revision) {
    trace.append(time.now() + " deploying " + revision);
    cluster.setDesiredRevision(revision);
    if (!roller.running) {
      roller.running = true;
      time.schedule(random.durationMs(0, 60_000), roller::observe);
    }
  }

  /** Like some cloud upgrades, one run in four cordons every worker before the first drain. */
  private void scheduleDrains(int windowMs) {
    boolean cordonsAll = random.oneIn(4);
    for (Worker worker : kubernetes.workers) {
      worker.cordoned = cordonsAll;
      if (cordonsAll || random.oneIn(2)) {
        activeDrains++;
        time.schedule(random.durationMs(0, windowMs), () -> drain(worker));
      }
    }
  }

  /** Checks that whoever still waits names a way out, and takes one of those ways. */
  private void followRemedies() {
    operatorActedAt = time.now();
    trace.append(time.now() + " the operator reads " + describeWaits());
    Map<String, Runnable> remedies = new TreeMap<>();
    for (Worker worker : kubernetes.workers) {
      remedies.put("uncordon " + worker.name, () -> worker.cordoned = false);
      remedies.put("revive " + worker.name, () -> kubernetes.revive(worker));
    }
    remedies.put("the frozen budget", () -> kubernetes.frozenPod = Optional.empty());
    remedies.put("halted", () -> deploy("r0"));
    // A pod that went away just as the claim was added can leave no lower pod safe to stop.
    if (kubernetes.pods.stream()
        .anyMatch(
            pod ->
                pod.phase == Phase.MISSING && !kubernetes.findLowerWithoutClaim(pod).isEmpty())) {
      remedies.put("lacks a claim", () -> deploy("r0"));
    }
    List<String> messages = new ArrayList<>(denials.values());
    if (roller.running) {
      messages.add(roller.status);
    }
    // One drain may wait for the roll, and the roll for another drain, so one message is enough.
    // But a drain and a roll that wait for each other must both name the uncordon.
    List<String> named =
        remedies.keySet().stream()
            .filter(remedy -> messages.stream().anyMatch(message -> message.contains(remedy)))
            .toList();
    if (messages.isEmpty()) {
      kubernetes.workers.forEach(kubernetes::revive); // Only the node states show an idle failure.
      return;
    }
    require("A_WAIT_NAMES_A_WAY_OUT", !named.isEmpty(), this::describeWaits);
    boolean onlyCordons = kubernetes.frozenPod.isEmpty() && !roller.status.startsWith("halted");
    require(
        "A_WAIT_NAMES_A_WAY_OUT",
        !onlyCordons
            || messages.stream().allMatch(message -> named.stream().anyMatch(message::contains)),
        this::describeWaits);
    requireNonNull(remedies.get(random.oneOf(named))).run();
  }

  private String describeWaits() {
    return "roll: %s; drains: %s; %s"
        .formatted(roller.running ? roller.status : "none", denials, stored);
  }

  private static void require(String invariant, boolean holds, Supplier<String> details) {
    if (!holds) {
      throw new InvariantViolation(invariant, details.get());
    }
  }

  private boolean isUpToDate() {
    return kubernetes.pods.stream()
        .allMatch(pod -> pod.node.isServing() && pod.revision.equals(cluster.desiredRevision));
  }

  private void runFor(Duration duration) {
    time.runUntil(time.now().plus(duration));
  }

  private Map<String, PodState> listPods() {
    var pods = new HashMap<String, PodState>();
    for (Pod pod : kubernetes.pods) {
      if (pod.phase != Phase.MISSING) {
        pods.put(
            pod.uid(), pod.phase == Phase.TERMINATING ? PodState.TERMINATING : PodState.ACTIVE);
      }
    }
    return pods;
  }

  /** Replaces the statuses of {@link SimObserver}, which knows no pods. */
  private static ClusterSnapshot withPods(
      ClusterSnapshot snapshot, Map<Integer, PlatformStatus> pods) {
    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    snapshot
        .nodes()
        .forEach(
            (id, node) ->
                nodes.put(
                    id,
                    new NodeStatus(
                        id,
                        node.roles(),
                        node.platform().map(_ -> requireNonNull(pods.get(id))),
                        node.recovery(),
                        node.responsive(),
                        node.fenced(),
                        node.configDiff(),
                        node.server(),
                        node.startupConfig(),
                        node.checks(),
                        node.host())));
    return new ClusterSnapshot(
        snapshot.now(),
        nodes,
        snapshot.quorum(),
        snapshot.partitions(),
        snapshot.reassignments(),
        snapshot.obstacles());
  }

  /** Returns the pods without the fact that the mutation ignores, if it is one of the given. */
  private Map<Integer, PlatformStatus> readPods(Mutation... applicable) {
    Map<Integer, PlatformStatus> statuses = kubernetes.statuses();
    if (List.of(applicable).contains(mutation)) {
      boolean order = mutation != Mutation.WEBHOOK_IGNORES_ORDER;
      statuses.replaceAll(
          (_, status) -> {
            PodStatus pod = status.pod().orElseThrow();
            boolean hidesCordon =
                mutation == Mutation.ROLL_IGNORES_CORDONS && pod.phase() == Phase.SCHEDULED;
            return status.withPod(
                new PodStatus(
                    pod.name(),
                    pod.createdAt(),
                    pod.phase(),
                    pod.unreadyNode(),
                    pod.noAvailableNode().filter(_ -> !hidesCordon),
                    order ? pod.predecessorIds() : List.of(),
                    pod.unreadyPredecessor().filter(_ -> order),
                    pod.claimOrder().filter(_ -> mutation != Mutation.ROLL_IGNORES_CLAIMS),
                    pod.budgetRefusal().filter(_ -> mutation != Mutation.WEBHOOK_IGNORES_BUDGETS),
                    pod.blindSpot(),
                    pod.latestWarning()));
          });
    }
    return statuses;
  }

  private Approval newApproval(Pod pod, String podUid, Approver approver) {
    return new Approval(pod.node.id, pod.name(), podUid, approver, "t" + tokenCount++);
  }

  private void store(EvictionApprovals approvals) {
    stored = approvals;
    storedVersion++;
  }

  /** Runs the next step of a process, usually soon, but sometimes after a long stall. */
  private void afterDelay(int maxStallMs, Runnable step) {
    time.schedule(random.durationMs(1, faultsEnabled && random.oneIn(8) ? maxStallMs : 300), step);
  }

  /**
   * The wait for the roll's verdict closes most races between a roll and a drain too. The mutations
   * of the roll's approvals run without it, or it would take thousands of seeds to detect them.
   */
  private boolean testsRollsApprovalsAlone() {
    return mutation == Mutation.ROLL_DOES_NOT_RECORD_RESTARTS
        || mutation == Mutation.ROLL_IGNORES_EVICTIONS
        || mutation == Mutation.ROLL_IGNORES_RELEASED_EVICTIONS;
  }

  private boolean crashes() {
    return faultsEnabled && random.oneIn(15);
  }

  /** Cordons the worker, evicts its pods, and uncordons it after some maintenance. */
  private void drain(Worker worker) {
    worker.cordoned = true;
    Map<Pod, String> uids = new LinkedHashMap<>();
    kubernetes.podsOn(worker).forEach(pod -> uids.put(pod, pod.uid()));
    evictUntilGone(worker, uids);
  }

  /** Requests evictions until the pods are gone, as {@code kubectl drain} does. */
  private void evictUntilGone(Worker worker, Map<Pod, String> uids) {
    boolean anyLeft = false;
    for (var entry : uids.entrySet()) {
      Pod pod = entry.getKey();
      anyLeft |= pod.uid().equals(entry.getValue());
      if (pod.uid().equals(entry.getValue()) && pod.phase != Phase.TERMINATING) {
        random.oneOf(replicas).review(pod, entry.getValue());
      } else {
        denials.remove(entry.getValue());
      }
    }
    if (anyLeft) {
      time.schedule(
          RETRY_INTERVAL.plus(random.durationMs(0, 12_000)), () -> evictUntilGone(worker, uids));
    } else {
      time.schedule(
          random.durationMs(1_000, 700_000),
          () -> {
            worker.cordoned = false;
            operatorActedAt = time.now();
            activeDrains--;
          });
    }
  }

  /**
   * Terminates the pod after a delay, unless a disruption budget refuses or the request is lost.
   *
   * @param observedAt when the observation began that the termination was decided on
   */
  private void terminate(Pod pod, String podUid, Approver approver, Instant observedAt) {
    if (faultsEnabled && random.oneIn(6)) {
      return;
    }
    afterDelay(
        MAX_EVICTION_DELAY_MS,
        () -> {
          boolean exists = pod.uid().equals(podUid) && pod.phase != Phase.MISSING;
          if (!exists
              || pod.phase == Phase.TERMINATING
              || kubernetes.findBudgetRefusal(pod).isPresent()) {
            return;
          }
          trace.append(time.now() + " " + approver + " terminated " + pod.node);
          if (observedAt.isAfter(kubernetes.lastDeathAt.plus(Duration.ofMinutes(1)))) {
            checkTermination(pod.node);
          }
          // An eviction that was decided before the change cannot be called back.
          if (observedAt.isAfter(cluster.desiredSince)) {
            checkRevision(pod, approver);
          }
          pod.hasBaseline &= roller.history.forNode(pod.node.id).hasPendingRestart();
          if (approver == Approver.ROLL) {
            unverifiedIds.add(pod.node.id);
          }
          kubernetes.delete(pod);
        });
  }

  private void checkRevision(Pod pod, Approver approver) {
    String desired = cluster.desiredRevision;
    if (desired.equals(pod.revision) || desired.equals("r0")) {
      return;
    }
    String promise = "UNPROVED_REVISION_REACHES_ONLY_FIRST_BATCH";
    if (approver == Approver.WEBHOOK && pod.node.isServing()) {
      require(
          promise,
          passedRevisions.contains(SimKubernetes.revisionName(pod, desired)),
          () -> "evicted " + pod.node);
    }
    // A pod that did not serve when the roll chose it is no trial, even if it serves by now.
    boolean served = pod.node.isServing() && (approver == Approver.WEBHOOK || pod.hasBaseline);
    if (desired.equals(kubernetes.badRevision) && (served || pod.phase == Phase.UNSCHEDULED)) {
      badRevisionIds.add(pod.node.id);
      require(
          promise, badRevisionIds.size() == 1, () -> "the bad revision reached " + badRevisionIds);
    }
  }

  /** Checks a decision against the state that it was made on. */
  private void checkComesBack(Pod pod, Approver approver) {
    boolean inOrder = kubernetes.findUnreadyPredecessor(pod).isEmpty();
    boolean schedulable = kubernetes.canBeScheduled(pod);
    boolean acceptable =
        approver == Approver.ROLL ? inOrder && schedulable : inOrder || !schedulable;
    acceptable &= kubernetes.findLowerWithoutClaim(pod).isEmpty();
    require(
        "SERVING_POD_COMES_BACK",
        acceptable || !pod.node.isServing(),
        () -> approver + " chose " + pod.node);
  }

  private void checkTermination(SimNode node) {
    int servingMask = cluster.servingMask();
    for (SimPartition partition : cluster.partitions) {
      int liveIsr = partition.isr & servingMask;
      if ((liveIsr & node.bit()) == 0) {
        continue;
      }
      RollInvariant.MIN_ISR_IS_PRESERVED.require(
          !partition.hasSpareReplica(liveIsr)
              || Integer.bitCount(liveIsr) > partition.minIsr(liveIsr),
          () -> "terminating %s takes %s below min ISR".formatted(node, partition));
      RollInvariant.LAST_IN_SYNC_REPLICA_IS_PRESERVED.require(
          liveIsr != node.bit() || partition.replicaCount() == 1,
          () -> "terminating %s takes %s offline".formatted(node, partition));
    }
    long caughtUp =
        cluster.nodes.stream().filter(voter -> voter.canVote() && voter.caughtUp).count();
    int voters = cluster.voterCount();
    RollInvariant.QUORUM_MAJORITY_IS_PRESERVED.require(
        !(node.canVote() && node.caughtUp)
            || caughtUp - 1 >= (voters <= 2 ? voters - 1 : voters / 2 + 1),
        () -> "terminated %s in cluster %s".formatted(node, cluster.nodes));
  }

  /** Decides which approvals to store, given those that are still pending. */
  @FunctionalInterface
  private interface Review {
    void accept(
        int version, EvictionApprovals pending, ClusterSnapshot snapshot, Instant observedAt);
  }

  /** One replica of the webhook. */
  private final class Replica {
    private final Map<String, Instant> firstSeen = new HashMap<>();

    void poll() {
      if (!stored.evictions().isEmpty()) {
        observe(
            (version, pending, _, _) -> {
              if (version == storedVersion && !pending.equals(stored)) {
                store(pending);
              }
            });
      }
      time.schedule(random.durationMs(3_000, 15_000), this::poll);
    }

    void review(Pod pod, String podUid) {
      observe(
          (version, pending, snapshot, observedAt) -> {
            if (!pod.uid().equals(podUid)) {
              return;
            }
            var counted =
                mutation == Mutation.WEBHOOK_IGNORES_APPROVALS ? EvictionApprovals.NONE : pending;
            Optional<String> denial =
                EvictionPlanner.findReasonToDeny(
                    pod.node.id, counted, snapshot, readRules(), policy);
            if (denial.isPresent()) {
              if (pod.phase != Phase.TERMINATING) {
                denials.put(podUid, denial.get());
              }
              return;
            }
            denials.remove(podUid);
            checkComesBack(pod, Approver.WEBHOOK);
            // The roll may be trying a change that has no revision, such as an edited file.
            boolean servedThroughout =
                pod.node.isServing()
                    && pod.node.stateChangedAt.isBefore(observedAt.minusSeconds(30));
            require(
                "DRAIN_WAITS_FOR_VERDICT",
                testsRollsApprovalsAlone()
                    || !servedThroughout
                    || unverifiedIds.isEmpty()
                    || unverifiedIds.contains(pod.node.id),
                () -> "evicted " + pod.node + " before " + unverifiedIds + " had passed");
            afterDelay(
                120_000,
                () -> {
                  if (version == storedVersion
                      || mutation == Mutation.WEBHOOK_WRITES_UNCONDITIONALLY) {
                    store(pending.with(newApproval(pod, podUid, Approver.WEBHOOK)));
                    terminate(pod, podUid, Approver.WEBHOOK, observedAt);
                  }
                });
          });
    }

    private PodReplacementRules readRules() {
      var pods = readPods(Mutation.WEBHOOK_IGNORES_BUDGETS, Mutation.WEBHOOK_IGNORES_ORDER);
      if (mutation == Mutation.WEBHOOK_TAKES_SERVING_FOR_PROOF) {
        return new PodReplacementRules(pods, new PodRollJournal.Absent());
      }
      Optional<String> standstill =
          roller.status.startsWith("halted")
              ? Optional.of("the roll has halted")
              : Optional.empty();
      var request = new RollRequest(Instant.EPOCH, Optional.empty(), Set.of());
      RollHistory history =
          mutation == Mutation.WEBHOOK_FORGETS_ROLL || testsRollsApprovalsAlone()
              ? RollHistory.EMPTY
              : roller.history;
      var roll = new UnfinishedRoll(request, history, time.now(), Optional.empty());
      return new PodReplacementRules(
          pods, new PodRollJournal.Read(revisions, Optional.of(roll), standstill));
    }

    /** Reads the approvals, the pods, the probes and Kafka, with a delay before each. */
    private void observe(Review review) {
      var approvals = stored;
      int version = storedVersion;
      var timeout =
          mutation == Mutation.APPROVALS_EXPIRE_IMMEDIATELY
              ? Duration.ZERO
              : EvictionPlanner.APPROVAL_TIMEOUT;
      var expiredTokens = new HashSet<String>();
      for (Approval approval : approvals.approvals()) {
        Instant seen = firstSeen.computeIfAbsent(approval.token(), _ -> time.now());
        if (!time.now().isBefore(seen.plus(timeout))) {
          expiredTokens.add(approval.token());
        }
      }
      afterDelay(
          20_000,
          () -> {
            var pods = listPods();
            afterDelay(
                20_000,
                () -> {
                  var observation =
                      new SimObserver(cluster, List.of()).start(RollHistory.EMPTY, policy);
                  var statuses = kubernetes.statuses();
                  afterDelay(
                      40_000,
                      () -> {
                        if (crashes()) {
                          firstSeen.clear();
                          return;
                        }
                        var snapshot = withPods(observation.complete(), statuses);
                        review.accept(
                            version,
                            EvictionPlanner.release(
                                approvals, pods, expiredTokens, snapshot, policy),
                            snapshot,
                            observation.startedAt());
                      });
                });
          });
    }
  }

  /** The roll loop, reduced to the steps that interleave with evictions. */
  private final class Roller {
    private final SimObserver observer = new SimObserver(cluster, List.of());
    private RollHistory history = RollHistory.EMPTY;
    private String status = "";
    private boolean running;

    void observe() {
      var approvals = stored;
      var pods = readPods(Mutation.ROLL_IGNORES_CORDONS, Mutation.ROLL_IGNORES_CLAIMS);
      pods.replaceAll(
          (id, pod) ->
              findConflict(id, approvals, approvals.lastEvictionToken())
                  .map(pod::withForbiddenReason)
                  .orElse(pod));
      var snapshot = withPods(observer.start(history, policy).complete(), pods);
      history = Planner.track(snapshot, history, policy);
      var decision = Planner.decide(snapshot, history, policy);
      revisions = revisions.after(decision, history);
      for (NodeAssessment node : decision.nodes()) {
        if (node.hasPassed()) {
          unverifiedIds.remove(node.nodeId());
        }
        if (node.hasPassed() && history.forNode(node.nodeId()).hasPendingRestart()) {
          passedRevisions.add(node.platform().orElseThrow().runningRevision());
        }
      }
      history = history.after(decision);
      if (!decision.message().equals(status) && !(decision instanceof RollDecision.Wait)) {
        trace.append(time.now() + " " + decision.message());
      }
      status = decision.message();
      SimRoller.electPreferredLeaders(cluster, decision);
      switch (decision) {
        case RollDecision.Execute batch -> begin(batch, approvals.lastEvictionToken());
        case RollDecision.Done _ -> {
          running = false;
          history = RollHistory.EMPTY;
        }
        case RollDecision.Halt halt -> {
          onHalt(halt);
          time.schedule(random.durationMs(1_500, 30_000), this::observe);
        }
        case RollDecision.Wait _ -> time.schedule(random.durationMs(1_500, 9_000), this::observe);
      }
    }

    /** A bad revision stays halted until its undo. The operator waves any other halt through. */
    private void onHalt(RollDecision.Halt halt) {
      HaltReason reason = halt.reason().condition();
      boolean isAboutAbsence =
          reason instanceof HaltReason.UpToDateNodeDown
              || reason instanceof HaltReason.NodeDownAfterRestart;
      require("ABSENT_POD_HALTS_NO_ROLL", !isAboutAbsence, halt::message);
      if (!cluster.desiredRevision.equals(kubernetes.badRevision)) {
        history = history.afterWaivers(history.waivable().keySet()).afterRetry();
      }
    }

    private Optional<String> findConflict(
        int nodeId, EvictionApprovals approvals, String observedToken) {
      if (mutation == Mutation.ROLL_IGNORES_EVICTIONS
          || cluster.nodes.get(nodeId).state == State.DOWN) {
        return Optional.empty();
      }
      String token =
          mutation == Mutation.ROLL_IGNORES_RELEASED_EVICTIONS
              ? approvals.lastEvictionToken()
              : observedToken;
      return approvals.findReasonToDelayRestart(nodeId, token);
    }

    private void begin(RollDecision.Execute batch, String observedToken) {
      Map<Pod, String> uids = new LinkedHashMap<>();
      for (int id : batch.targets().keySet()) {
        Pod pod = kubernetes.pods.get(id);
        checkComesBack(pod, Approver.ROLL);
        pod.hasBaseline = pod.node.isServing();
        uids.put(pod, pod.uid());
      }
      afterDelay(100_000, () -> execute(uids, observedToken, batch.time()));
    }

    private void execute(Map<Pod, String> uids, String observedToken, Instant observedAt) {
      uids.forEach(
          (pod, uid) -> {
            if (pod.uid().equals(uid)
                && findConflict(pod.node.id, stored, observedToken).isEmpty()
                && !crashes()) {
              if (mutation != Mutation.ROLL_DOES_NOT_RECORD_RESTARTS) {
                store(stored.with(newApproval(pod, uid, Approver.ROLL)));
              }
              terminate(pod, uid, Approver.ROLL, observedAt);
            }
          });
      // The roll waits for the API server's response.
      time.schedule(Duration.ofMillis(MAX_EVICTION_DELAY_MS + 1), this::observe);
    }
  }
}
