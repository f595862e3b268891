// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.EvictionPlanner;
import dev.sluice.roller.planner.EvictionPlanner.PodState;
import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.EvictionApprovals;
import dev.sluice.roller.planner.journal.EvictionApprovals.Approval;
import dev.sluice.roller.planner.journal.EvictionApprovals.Approver;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.simulation.InvariantViolation;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.Simulation;
import dev.sluice.simulation.Trace;
import dev.sluice.simulation.VirtualTime;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Simulates concurrent node drains, two webhook replicas and a roll, which share the eviction
 * approvals. Each process can stall or crash between any two steps, and the API server can delay or
 * refuse an approved eviction.
 *
 * <p>Nodes fail only before the first drain, so every termination must be safe for the actual state
 * of the cluster, with no allowance for races.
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
    ROLL_IGNORES_RELEASED_EVICTIONS
  }

  private static final Duration FAULT_PHASE_DURATION = Duration.ofMinutes(10);
  private static final Duration CONVERGENCE_TIMEOUT = Duration.ofHours(2);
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
  private final int[] podGenerations;
  private final Set<Integer> terminatingIds = new TreeSet<>();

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
    this.podGenerations = new int[cluster.nodes.size()];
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
    if (!random.oneIn(3)) {
      cluster.setDesiredRevision("r1");
      time.schedule(random.durationMs(0, 60_000), new Roller()::observe);
    }
    int windowMs = random.oneOf(List.of(1_000, 60_000, 400_000));
    for (int i = random.between(2, 6); i > 0; i--) {
      SimNode node = random.oneOf(cluster.nodes);
      activeDrains++;
      time.schedule(random.durationMs(0, windowMs), () -> drain(node, podUid(node)));
    }
    runFor(FAULT_PHASE_DURATION);

    faultsEnabled = false;
    Instant deadline = time.now().plus(CONVERGENCE_TIMEOUT);
    while (activeDrains > 0 || !stored.evictions().isEmpty() || !isUpToDate()) {
      if (time.now().isAfter(deadline)) {
        throw new InvariantViolation("DRAINS_AND_ROLL_FINISH", stored + " " + cluster.nodes);
      }
      runFor(Duration.ofSeconds(20));
    }
  }

  private boolean isUpToDate() {
    return cluster.nodes.stream()
        .allMatch(node -> node.isServing() && node.runningRevision.equals(cluster.desiredRevision));
  }

  private void runFor(Duration duration) {
    Instant end = time.now().plus(duration);
    while (time.runNext(end)) {
      for (int id : List.copyOf(terminatingIds)) {
        if (cluster.nodes.get(id).state != State.STOPPING) {
          terminatingIds.remove(id);
          podGenerations[id]++;
        }
      }
    }
    time.runUntil(end);
  }

  private String podUid(SimNode node) {
    return node.id + "-" + podGenerations[node.id];
  }

  private Map<String, PodState> listPods() {
    var pods = new HashMap<String, PodState>();
    for (SimNode node : cluster.nodes) {
      pods.put(
          podUid(node), terminatingIds.contains(node.id) ? PodState.TERMINATING : PodState.ACTIVE);
    }
    return pods;
  }

  private Approval newApproval(SimNode node, String podUid, Approver approver) {
    return new Approval(node.id, "kafka-" + node.id, podUid, approver, "t" + tokenCount++);
  }

  private void store(EvictionApprovals approvals) {
    stored = approvals;
    storedVersion++;
  }

  /** Runs the next step of a process, usually soon, but sometimes after a long stall. */
  private void afterDelay(int maxStallMs, Runnable step) {
    time.schedule(random.durationMs(1, faultsEnabled && random.oneIn(8) ? maxStallMs : 300), step);
  }

  private boolean crashes() {
    return faultsEnabled && random.oneIn(15);
  }

  /** Requests an eviction until the pod is gone, as {@code kubectl drain} does. */
  private void drain(SimNode node, String podUid) {
    if (!podUid(node).equals(podUid)) {
      activeDrains--;
      return;
    }
    random.oneOf(replicas).review(node, podUid);
    time.schedule(RETRY_INTERVAL.plus(random.durationMs(0, 12_000)), () -> drain(node, podUid));
  }

  /** Terminates the pod after a delay, unless a disruption budget refuses or the caller crashes. */
  private void terminate(SimNode node, String podUid, Approver approver) {
    if (faultsEnabled && random.oneIn(6)) {
      return;
    }
    afterDelay(
        MAX_EVICTION_DELAY_MS,
        () -> {
          if (podUid(node).equals(podUid) && terminatingIds.add(node.id)) {
            trace.append(time.now() + " " + approver + " terminated " + node);
            checkTermination(node);
            cluster.restart(node);
          }
        });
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
    void accept(int version, EvictionApprovals pending, ClusterSnapshot snapshot);
  }

  /** One replica of the webhook. */
  private final class Replica {
    private final Map<String, Instant> firstSeen = new HashMap<>();

    void poll() {
      if (!stored.evictions().isEmpty()) {
        observe(
            (version, pending, _) -> {
              if (version == storedVersion && !pending.equals(stored)) {
                store(pending);
              }
            });
      }
      time.schedule(random.durationMs(3_000, 15_000), this::poll);
    }

    void review(SimNode node, String podUid) {
      observe(
          (version, pending, snapshot) -> {
            var counted =
                mutation == Mutation.WEBHOOK_IGNORES_APPROVALS ? EvictionApprovals.NONE : pending;
            if (!podUid(node).equals(podUid)
                || EvictionPlanner.findReasonToDeny(node.id, counted, snapshot, policy)
                    .isPresent()) {
              return;
            }
            afterDelay(
                120_000,
                () -> {
                  if (version == storedVersion
                      || mutation == Mutation.WEBHOOK_WRITES_UNCONDITIONALLY) {
                    store(pending.with(newApproval(node, podUid, Approver.WEBHOOK)));
                    terminate(node, podUid, Approver.WEBHOOK);
                  }
                });
          });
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
                  afterDelay(
                      40_000,
                      () -> {
                        if (crashes()) {
                          firstSeen.clear();
                          return;
                        }
                        var snapshot = observation.complete();
                        review.accept(
                            version,
                            EvictionPlanner.release(
                                approvals, pods, expiredTokens, snapshot, policy),
                            snapshot);
                      });
                });
          });
    }
  }

  /** The roll loop, reduced to the steps that interleave with evictions. */
  private final class Roller {
    private final SimObserver observer = new SimObserver(cluster, List.of());
    private RollHistory history = RollHistory.EMPTY;

    void observe() {
      var approvals = stored;
      var snapshot = observer.start(history, policy).complete();
      history = Planner.track(snapshot, history, policy);
      var decision = Planner.decide(snapshot, history, policy);
      SimRoller.electPreferredLeaders(cluster, decision);
      if (decision instanceof RollDecision.Execute batch) {
        boolean waits =
            batch.targets().keySet().stream()
                .anyMatch(id -> isBlocked(id, approvals, approvals.lastEvictionToken()));
        if (!waits) {
          history = history.after(batch);
          var podUids = new HashMap<Integer, String>();
          cluster.nodes.forEach(node -> podUids.put(node.id, podUid(node)));
          afterDelay(100_000, () -> execute(batch, podUids, approvals.lastEvictionToken()));
          return;
        }
      } else {
        history = history.after(decision);
        if (decision instanceof RollDecision.Halt) {
          trace.append(time.now() + " " + decision.message());
          history = history.afterWaivers(history.waivable().keySet()).afterRetry();
        }
      }
      time.schedule(random.durationMs(1_500, 9_000), this::observe);
    }

    private boolean isBlocked(int nodeId, EvictionApprovals approvals, String observedToken) {
      String token =
          mutation == Mutation.ROLL_IGNORES_RELEASED_EVICTIONS
              ? approvals.lastEvictionToken()
              : observedToken;
      return mutation != Mutation.ROLL_IGNORES_EVICTIONS
          && cluster.nodes.get(nodeId).state != State.DOWN
          && approvals.findReasonToDelayRestart(nodeId, token).isPresent();
    }

    private void execute(
        RollDecision.Execute batch, Map<Integer, String> podUids, String observedToken) {
      for (int id : batch.targets().keySet()) {
        SimNode node = cluster.nodes.get(id);
        if (podUid(node).equals(podUids.get(id))
            && !isBlocked(id, stored, observedToken)
            && !crashes()) {
          if (mutation != Mutation.ROLL_DOES_NOT_RECORD_RESTARTS) {
            store(stored.with(newApproval(node, podUid(node), Approver.ROLL)));
          }
          terminate(node, podUid(node), Approver.ROLL);
        }
      }
      // The roll waits for the API server's response.
      time.schedule(Duration.ofMillis(MAX_EVICTION_DELAY_MS + 1), this::observe);
    }
  }
}
