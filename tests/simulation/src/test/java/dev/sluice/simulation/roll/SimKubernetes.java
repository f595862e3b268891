// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.planner.snapshot.PodStatus.Phase;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.roll.SimNode.Defect;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Simulates the workers, the StatefulSet controller, the scheduler and the disruption budgets under
 * a {@link SimKafkaCluster}. The nodes of each combination of roles form one StatefulSet.
 */
final class SimKubernetes {
  /** How long a dead worker still counts as ready. */
  private static final Duration NODE_GRACE_PERIOD = Duration.ofSeconds(40);

  static final class Worker {
    final String name;
    boolean cordoned;
    Instant diedAt = Instant.MAX;
    Instant revivedAt = Instant.EPOCH;

    Worker(String name) {
      this.name = name;
    }

    boolean isDead() {
      return !diedAt.equals(Instant.MAX);
    }
  }

  static final class Pod {
    final SimNode node;
    final boolean tied;
    Worker worker;
    Phase phase = Phase.SCHEDULED;
    String revision = "r0";
    Instant createdAt = Instant.EPOCH;
    int generation;

    /** What the kubelet of a dead worker reported last. */
    Optional<PlatformStatus> lastReport = Optional.empty();

    /** Whether the node served when the roll chose it, which is when the roll takes a baseline. */
    boolean hasBaseline;

    Pod(SimNode node, Worker worker, boolean tied) {
      this.node = node;
      this.worker = worker;
      this.tied = tied;
    }

    String name() {
      return "kafka-" + node.id;
    }

    String uid() {
      return node.id + "-" + generation;
    }
  }

  final List<Worker> workers = new ArrayList<>();
  final List<Pod> pods = new ArrayList<>();

  /** Only a comparison with a baseline shows the defect of this revision, as for a listener. */
  String badRevision = "";

  /** The pod that a budget of its own keeps from being evicted. */
  Optional<Pod> frozenPod = Optional.empty();

  /** The revision whose StatefulSets have one more volume claim than those of "r0". */
  String revisionWithClaim = "";

  Instant lastPodChangeAt;
  Instant lastDeathAt = Instant.MIN;

  private final SimKafkaCluster cluster;
  private final boolean orderedBrokers;
  private final boolean allowsOneUnreadyPod;

  SimKubernetes(SimKafkaCluster cluster) {
    this.cluster = cluster;
    this.lastPodChangeAt = cluster.time.now();
    SeededRandom random = cluster.random;
    this.orderedBrokers = random.oneIn(3);
    this.allowsOneUnreadyPod = random.oneIn(4);
    for (int i = random.between(2, cluster.nodes.size() + 1); i > 0; i--) {
      workers.add(new Worker("worker-" + i + "x"));
    }
    int tiedPercent = random.oneOf(List.of(0, 50, 100));
    for (SimNode node : cluster.nodes) {
      node.stuckRevision = true; // The pod decides the revision.
      pods.add(
          new Pod(
              node, workers.get(node.id % workers.size()), random.between(1, 100) <= tiedPercent));
    }
    reconcile();
  }

  private void reconcile() {
    for (Pod pod : pods) {
      if (pod.phase == Phase.TERMINATING && pod.node.state == State.DOWN && !pod.worker.isDead()) {
        remove(pod);
      }
      if (pod.phase == Phase.MISSING
          && findUnreadyPredecessor(pod).isEmpty()
          && findLowerWithoutClaim(pod).isEmpty()) {
        pod.revision = cluster.desiredRevision;
        pod.createdAt = cluster.time.now();
        move(pod, Phase.UNSCHEDULED);
      }
      if (pod.phase == Phase.UNSCHEDULED && findAvailableWorker(pod).isPresent()) {
        pod.worker = findAvailableWorker(pod).orElseThrow();
        move(pod, Phase.SCHEDULED);
      }
      boolean awaitsStart =
          pod.phase == Phase.SCHEDULED && pod.node.state == State.DOWN && pod.node.stoppedByCommand;
      if (awaitsStart && !pod.worker.isDead()) {
        pod.node.runningRevision = pod.revision;
        pod.node.defectAtNextStart =
            pod.revision.equals(badRevision) && pod.hasBaseline ? Defect.OLD_VERSION : Defect.NONE;
        cluster.start(pod.node);
      }
    }
    cluster.time.schedule(cluster.random.durationMs(500, 2_000), this::reconcile);
  }

  private void remove(Pod pod) {
    pod.generation++;
    pod.lastReport = Optional.empty();
    move(pod, Phase.MISSING);
  }

  private void move(Pod pod, Phase phase) {
    cluster.trace.append(
        cluster.time.now() + " " + pod.name() + " at " + pod.revision + " is " + phase);
    pod.phase = phase;
    lastPodChangeAt = cluster.time.now();
  }

  void delete(Pod pod) {
    if (pod.phase == Phase.UNSCHEDULED) {
      remove(pod);
      return;
    }
    move(pod, Phase.TERMINATING);
    pod.node.stoppedByCommand = true;
    if (pod.node.state != State.DOWN) {
      cluster.restart(pod.node);
    }
  }

  void kill(Worker worker) {
    cluster.trace.append(cluster.time.now() + " " + worker.name + " dies");
    List<Pod> victims = podsOn(worker);
    victims.forEach(pod -> pod.lastReport = Optional.of(statusOf(pod)));
    worker.diedAt = cluster.time.now();
    lastDeathAt = cluster.time.now();
    for (Pod pod : victims) {
      pod.node.stoppedByCommand = true;
      if (pod.node.state != State.DOWN) {
        cluster.crash(pod.node, false);
      }
    }
  }

  void revive(Worker worker) {
    if (worker.isDead()) {
      worker.revivedAt = cluster.time.now();
    }
    worker.diedAt = Instant.MAX;
    podsOn(worker).forEach(pod -> pod.lastReport = Optional.empty());
  }

  List<Pod> podsOn(Worker worker) {
    return pods.stream().filter(pod -> pod.worker == worker && hasWorker(pod)).toList();
  }

  private static boolean hasWorker(Pod pod) {
    return pod.phase == Phase.SCHEDULED || pod.phase == Phase.TERMINATING;
  }

  private boolean isNotReady(Worker worker) {
    return worker.isDead() && cluster.time.now().isAfter(worker.diedAt.plus(NODE_GRACE_PERIOD));
  }

  private Optional<Worker> findAvailableWorker(Pod pod) {
    return (pod.tied ? List.of(pod.worker) : workers)
        .stream().filter(worker -> !worker.cordoned && !isNotReady(worker)).findFirst();
  }

  private boolean isReady(Pod pod) {
    if (pod.phase != Phase.SCHEDULED || isNotReady(pod.worker)) {
      return false;
    }
    return pod.lastReport.map(PlatformStatus::ready).orElse(pod.node.state == State.UP);
  }

  private List<Pod> predecessorsOf(Pod pod) {
    if (!orderedBrokers || pod.node.controller) {
      return List.of();
    }
    return pods.subList(cluster.voterCount(), pod.node.id);
  }

  Optional<Pod> findUnreadyPredecessor(Pod pod) {
    return predecessorsOf(pod).stream().filter(other -> !isReady(other)).findFirst();
  }

  List<Pod> findLowerWithoutClaim(Pod pod) {
    if (!cluster.desiredRevision.equals(revisionWithClaim)) {
      return List.of();
    }
    return pods.subList(0, pod.node.id).stream()
        .filter(lower -> lower.node.roles().equals(pod.node.roles()))
        .filter(lower -> lower.phase != Phase.MISSING && !lower.revision.equals(revisionWithClaim))
        .toList();
  }

  boolean canBeScheduled(Pod pod) {
    return findAvailableWorker(pod).isPresent();
  }

  Optional<String> findBudgetRefusal(Pod pod) {
    if (pod.phase != Phase.SCHEDULED) {
      return Optional.empty();
    }
    if (frozenPod.equals(Optional.of(pod))) {
      return Optional.of("the frozen budget refuses");
    }
    boolean exhausted =
        allowsOneUnreadyPod && isReady(pod) && !pods.stream().allMatch(this::isReady);
    return exhausted ? Optional.of("the shared budget refuses") : Optional.empty();
  }

  static String revisionName(Pod pod, String revision) {
    return pod.node.roles() + revision;
  }

  /** Returns what the roller's Kubernetes platform would report, by node ID. */
  Map<Integer, PlatformStatus> statuses() {
    Map<Integer, PlatformStatus> statuses = new TreeMap<>();
    pods.forEach(pod -> statuses.put(pod.node.id, statusOf(pod)));
    return statuses;
  }

  private PlatformStatus statusOf(Pod pod) {
    boolean running =
        pod.lastReport.map(PlatformStatus::isRunning).orElse(pod.node.state != State.DOWN);
    ProcessState state =
        switch (pod.phase) {
          case MISSING -> ProcessState.ABSENT;
          case UNSCHEDULED -> ProcessState.CANNOT_START;
          case TERMINATING -> ProcessState.PENDING;
          case SCHEDULED -> running ? ProcessState.RUNNING : ProcessState.PENDING;
        };
    Instant since = pod.lastReport.map(PlatformStatus::since).orElse(pod.node.processStartedAt);
    if (state != ProcessState.RUNNING) {
      since =
          Collections.max(List.of(pod.createdAt, pod.worker.revivedAt, pod.node.stateChangedAt));
    }
    boolean exists = pod.phase != Phase.MISSING;
    return new PlatformStatus(
            state,
            since,
            isReady(pod),
            "",
            exists ? revisionName(pod, pod.revision) : "",
            exists ? revisionName(pod, cluster.desiredRevision) : "",
            List.of(),
            findBudgetRefusal(pod))
        .withPod(podStatusOf(pod));
  }

  /** Each text is the remedy alone, which {@link EvictionSimulation}'s operator looks for. */
  private PodStatus podStatusOf(Pod pod) {
    boolean stranded = pod.phase != Phase.MISSING && !canBeScheduled(pod);
    boolean needsDeadWorker = isNotReady(pod.worker) && (hasWorker(pod) || stranded);
    String remedy = (isNotReady(pod.worker) ? "revive " : "uncordon ") + pod.worker.name;
    Optional<String> noAvailableNode = Optional.empty();
    if (stranded) {
      noAvailableNode = Optional.of(remedy);
    } else if (pod.phase == Phase.UNSCHEDULED) {
      noAvailableNode = Optional.of("about to be scheduled");
    }
    List<Integer> lowerIds =
        findLowerWithoutClaim(pod).stream().map(lower -> lower.node.id).toList();
    return new PodStatus(
        pod.name(),
        pod.createdAt,
        pod.phase,
        needsDeadWorker ? Optional.of(remedy) : Optional.empty(),
        noAvailableNode,
        predecessorsOf(pod).stream().map(other -> other.node.id).toList(),
        findUnreadyPredecessor(pod).map(other -> other.name() + " must be ready first"),
        lowerIds.isEmpty()
            ? Optional.empty()
            : Optional.of(new PodStatus.ClaimOrder(lowerIds, "a lower pod lacks a claim")),
        findBudgetRefusal(pod),
        Optional.empty(),
        Optional.empty());
  }
}
