// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import static dev.sluice.simulation.roll.RollInvariant.RESTARTED_NODES_ARE_VERIFIED;
import static dev.sluice.simulation.roll.RollInvariantChecker.RACE_WINDOW;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.health.ReadinessCheck;
import dev.sluice.roller.planner.journal.RollDirection;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.simulation.roll.SimNode.Defect;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Checks the roller's claims that a node or a roll is done against the actual cluster state.
 *
 * <p>A polling roller cannot know what happens between its observations, so the cluster is examined
 * at the moments at which the roller reads Kafka. Of an observation, the checks use only its time
 * and which of its requests failed, never its contents. The remaining limits are:
 *
 * <ul>
 *   <li>"Before" is the last moment ahead of the first action at which the partitions were
 *       readable. If there was none, only the partitions that were really unavailable at the first
 *       action are excused.
 *   <li>An outage counts if it began after the first action, and between two observations of one
 *       run. One that a run finds when it starts counts only if it lasts to the end. A lost quorum
 *       counts if the run had seen its leader together with the partitions.
 *   <li>A problem counts only if the roll has caused it; see {@link SimProducers}.
 *   <li>If the roller crashes between journaling a restart and executing it, and something else
 *       restarts the node just then, that passes for the roll's restart.
 *   <li>An unreachable leader must be noticed only if it has a partition that nothing else
 *       disturbs.
 * </ul>
 */
final class RollOutcomeChecker {

  /** The most time from one observation to the next. */
  private static final Duration LONGEST_POLL = Duration.ofSeconds(11);

  /** The rules whose exemption lets a roll finish without a node. */
  private static final Set<SafetyRule> STATE_RULES =
      Set.of(SafetyRule.UNKNOWN, SafetyRule.STARTING, SafetyRule.RECOVERING);

  /** A journaled restart whose result the roller has not accepted yet. */
  private static final class Restart {
    final Instant decidedAt;
    final boolean wasServing;
    final boolean repair;

    /** The replicated partitions that prefer the node and were fully in sync. */
    final List<SimPartition> preferred;

    boolean forThisRequest = true;

    /** The restart that announced the outages, which differs if the node is verified again. */
    Restart announcer = this;

    boolean halted;
    boolean reported;

    /** Its stop command did not succeed, so the node counts as healthy until the steps go on. */
    boolean suspended;

    Restart(Instant decidedAt, boolean wasServing, boolean repair, List<SimPartition> preferred) {
      this.decidedAt = decidedAt;
      this.wasServing = wasServing;
      this.repair = repair;
      this.preferred = preferred;
    }
  }

  /** What the roller could see, and must report instead of continuing. */
  private record Harm(Optional<String> outage, Optional<String> uncontrolledShutdown) {
    static final Harm NONE = new Harm(Optional.empty(), Optional.empty());
  }

  private final SimKafkaCluster cluster;
  private final Map<Integer, Restart> unverified = new TreeMap<>();
  private final Set<Integer> restartedForRequest = new TreeSet<>();
  private final Set<Integer> unverifiedUpdates = new TreeSet<>();
  private final Set<Integer> haltedUpdates = new TreeSet<>();
  private final Map<Integer, Integer> desiredStateAtAction = new HashMap<>();
  private final Set<Integer> corrected = new TreeSet<>();
  private final Map<Integer, Restart> lastPassed = new HashMap<>();
  private int desiredStateAtDecision;
  private boolean firstBrokerPassed;
  private boolean restartsRequested;
  private boolean acted;
  private boolean rollingBack;
  private boolean sawLeader;
  private SimHealth before = SimHealth.UNKNOWN;
  private Optional<SimHealth> previous = Optional.empty();
  private Harm harm = Harm.NONE;
  private Harm journaledHarm = Harm.NONE;
  private int servingAtDecision;
  private Instant runStartedAt = Instant.MIN;

  /** The bit mask of the nodes that this roll has restarted. */
  private int restartedNodes;

  private int nodesWithReportedLoss;

  RollOutcomeChecker(SimKafkaCluster cluster) {
    this.cluster = cluster;
  }

  void onRequest(boolean requestsRestarts) {
    restartsRequested = requestsRestarts;
    restartedForRequest.clear();
    firstBrokerPassed = false;
    unverified.values().forEach(restart -> restart.forThisRequest = false);
    // A new roll repairs a node that the earlier one left stopped.
    unverified.forEach(
        (id, restart) -> restart.halted |= cluster.nodes.get(id).state == State.DOWN);
    acted = false;
    rollingBack = false;
    restartedNodes = 0;
    // What an earlier roll has accepted is part of the cluster that the new roll finds.
    for (SimNode node : cluster.nodes) {
      if (!unverified.containsKey(node.id)) {
        node.startedByRoll = false;
        cluster.partitions.forEach(partition -> partition.stoppedByRoll &= ~node.bit());
      }
    }
  }

  void onRunStarted() {
    runStartedAt = cluster.time.now();
    before = acted ? before : SimHealth.UNKNOWN;
    sawLeader = false;
    previous = Optional.empty();
    harm = journaledHarm;
  }

  /** Returns whether the request still asks for a restart of the node. */
  boolean awaitsRequestedRestart(int nodeId) {
    return restartsRequested && !restartedForRequest.contains(nodeId);
  }

  /** Returns whether the node's latest restart follows one that was unverified at a halt. */
  boolean isUnderRepair(int nodeId) {
    Restart restart = unverified.get(nodeId);
    return restart != null && restart.repair;
  }

  void afterObservation(SimObserver.Observation observation, RollPolicy policy) {
    cluster.producers.afterEvent();
    if (harm.uncontrolledShutdown().isEmpty()) {
      harm = new Harm(harm.outage(), findUncontrolledShutdown(observation));
    }
    if (acted && previous.isPresent() && harm.outage().isEmpty()) {
      harm = new Harm(findOutage(observation, previous.get(), policy), harm.uncontrolledShutdown());
    }
    if (observation.readsPartitions()) {
      sawLeader = observation.readsQuorum() ? cluster.leader >= 0 : sawLeader;
      previous = Optional.of(SimHealth.of(cluster));
      before = acted ? before : previous.get();
    }
  }

  /** Call this at the moment of the observation on which the decision is based. */
  void afterDecision(RollDecision decision, RollPolicy policy) {
    servingAtDecision = 0;
    desiredStateAtDecision =
        cluster.desiredStateChanges
            - (cluster.desiredSince.plus(SimObserver.MAX_TORN_DURATION).isAfter(cluster.time.now())
                ? 1
                : 0);
    cluster.nodes.forEach(node -> servingAtDecision |= node.isServing() ? node.bit() : 0);
    decision.nodes().forEach(node -> afterAssessment(node, policy));
    if (decision instanceof RollDecision.Halt halt
        && halt.reason().condition() instanceof HaltReason.RestartFailed failed
        && failed.type() == Failure.Type.STORAGE_LOST) {
      nodesWithReportedLoss |= 1 << failed.nodeId();
    }
    boolean changesHealthyNode =
        decision instanceof RollDecision.Execute batch
            && batch.targets().keySet().stream()
                .map(batch.nodes()::get)
                .anyMatch(node -> node.isActive() && node.change().pending().isEmpty());
    if (!rollingBack && (decision instanceof RollDecision.Done || changesHealthyNode)) {
      RollInvariant.UNCONTROLLED_SHUTDOWN_HALTS.require(
          harm.uncontrolledShutdown().isEmpty(), harm.uncontrolledShutdown()::orElseThrow);
    }
  }

  void afterAssessment(NodeAssessment node, RollPolicy policy) {
    Restart restart = unverified.get(node.nodeId());
    if (node.hasPassed() && restart != null) {
      checkVerified(cluster.nodes.get(node.nodeId()), restart, policy);
    }
  }

  /** The restart that follows is a repair, and the harm so far is reported after it. */
  void onRollbackBegan(int nodeId) {
    rollingBack = true;
    unverified.computeIfAbsent(nodeId, _ -> new Restart(Instant.MIN, false, true, List.of()))
            .halted =
        true;
  }

  /** Call this with the history that still has the failures. */
  void onWaivers(RollHistory history, Set<String> ids) {
    history
        .nodes()
        .forEach(
            (nodeId, node) -> {
              List<Failure.Waiver> waivers =
                  node.change()
                      .pending()
                      .flatMap(Change::failure)
                      .map(Failure::waivers)
                      .orElse(List.of());
              if (waivers.stream()
                  .anyMatch(
                      waiver -> waiver.check() == Check.STORAGE && ids.contains(waiver.id()))) {
                cluster.partitions.forEach(
                    partition -> partition.unreportedLosses &= ~(1 << nodeId));
                cluster.nodes.get(nodeId).storageLostAt = Instant.MIN;
              }
            });
    if (history.health().incidents().stream().map(Incident::id).anyMatch(ids::contains)) {
      journaledHarm = Harm.NONE;
      unverified.values().forEach(restart -> restart.reported = true);
    }
  }

  void afterObservationJournaled(List<NodeAssessment> nodes) {
    journaledHarm = harm;
    for (NodeAssessment node : nodes) {
      if (node.change().pending().filter(change -> !change.isUpdate()).isPresent()) {
        // A node whose afterReady hook did not succeed is verified again.
        unverified.computeIfAbsent(
            node.nodeId(),
            _ -> {
              var again = new Restart(Instant.MIN, false, false, List.of());
              again.forThisRequest = false;
              again.announcer = lastPassed.getOrDefault(node.nodeId(), again).announcer;
              return again;
            });
      }
      if (unverified.containsKey(node.nodeId())) {
        unverified.get(node.nodeId()).suspended = node.change() instanceof NodeChange.Preparing;
      }
      if (node.change() instanceof NodeChange.Untouched) {
        // Only a restart that never began may be forgotten.
        Instant stoppedAt = cluster.nodes.get(node.nodeId()).stoppedAt;
        unverified.computeIfPresent(
            node.nodeId(), (_, restart) -> stoppedAt.isAfter(restart.decidedAt) ? restart : null);
        if (stoppedAt.equals(Instant.MIN)) {
          restartedNodes &= ~(1 << node.nodeId());
        }
      } else if (node.hasPassed()) {
        unverifiedUpdates.remove(node.nodeId());
        haltedUpdates.remove(node.nodeId());
        Restart restart = unverified.remove(node.nodeId());
        if (restart != null) {
          lastPassed.put(node.nodeId(), restart);
        }
        firstBrokerPassed |=
            restart != null && restart.forThisRequest && restart.wasServing && !node.isController();
        if (restart != null
            && restart.forThisRequest
            && cluster.nodes.get(node.nodeId()).processStartedAt.isAfter(restart.decidedAt)) {
          restartedForRequest.add(node.nodeId());
        }
      }
    }
  }

  void afterJournaled(RollDecision decision, RollPolicy policy) {
    afterObservationJournaled(decision.nodes());
    switch (decision) {
      case RollDecision.Execute batch -> onBatch(batch);
      case RollDecision.Halt halt -> {
        unverified.values().forEach(restart -> restart.reported = true);
        if (halt.reason().condition() instanceof HaltReason.RestartFailed failed
            && failed.type() != Failure.Type.UNCONFIRMED) {
          // The failure explains the outage, and keeps the change from spreading.
          journaledHarm = new Harm(Optional.empty(), journaledHarm.uncontrolledShutdown());
        }
      }
      case RollDecision.Done done -> {
        checkSuccess(policy);
        checkEveryNodeServes(done, policy);
      }
      case RollDecision.Wait _ -> {}
    }
  }

  void onRetry() {
    firstBrokerPassed = false;
    unverified.values().forEach(restart -> restart.halted = true);
    haltedUpdates.addAll(unverifiedUpdates);
  }

  /** The message of a completed rollback reports the harm that led to it. */
  void onRolledBack() {
    journaledHarm = Harm.NONE;
  }

  /** Returns whether the desired state has changed since the node's unverified change began. */
  boolean mayBeSuperseded(int nodeId) {
    return hasUnverifiedChange(nodeId)
        && desiredStateAtAction.getOrDefault(nodeId, -1) != cluster.desiredStateChanges;
  }

  boolean hasUnverifiedChange(int nodeId) {
    return unverified.containsKey(nodeId) || unverifiedUpdates.contains(nodeId);
  }

  boolean hasUnverifiedRestart(int nodeId) {
    return unverified.containsKey(nodeId)
        && (isUnderRepair(nodeId) || wasCorrected(nodeId) || unverified.get(nodeId).halted);
  }

  /** Returns whether the node's latest action follows a change that was superseded. */
  boolean wasCorrected(int nodeId) {
    return corrected.contains(nodeId);
  }

  /** Checks that a healthy node stops only after all earlier restarts have been accepted. */
  void beforeStop(SimNode node, Set<Integer> batch) {
    RESTARTED_NODES_ARE_VERIFIED.require(
        !node.isServing()
            || isUnderRepair(node.id)
            || unverified.entrySet().stream()
                .allMatch(other -> batch.contains(other.getKey()) || other.getValue().suspended),
        () -> "stopped %s before verifying %s".formatted(node, unverified.keySet()));
  }

  private void onBatch(RollDecision.Execute batch) {
    if (!acted && before.equals(SimHealth.UNKNOWN)) {
      before = SimHealth.of(cluster).unavailablePartitionsOnly();
    }
    acted = true;
    long servingBrokers =
        batch.targets().keySet().stream()
            .map(cluster.nodes::get)
            .filter(node -> !node.controller && (servingAtDecision & node.bit()) != 0)
            .count();
    RollInvariant.FIRST_BROKER_GOES_ALONE.require(
        servingBrokers <= 1 || firstBrokerPassed, batch::message);
    batch
        .targets()
        .forEach(
            (id, action) -> {
              corrected.remove(id);
              if (mayBeSuperseded(id)) {
                corrected.add(id);
              }
              // An update leaves a restart that is still unverified as superseded as it was.
              if (action instanceof RequiredAction.Restart || !unverified.containsKey(id)) {
                desiredStateAtAction.put(id, desiredStateAtDecision);
              }
              if (action instanceof RequiredAction.Reconfigure) {
                unverifiedUpdates.add(id);
                if (corrected.contains(id)) {
                  haltedUpdates.add(id);
                }
                // A rollback gives up a restart that never began, and verifies only its own update.
                unverified.computeIfPresent(
                    id,
                    (_, restart) ->
                        rollingBack
                                && restart.suspended
                                && cluster.nodes.get(id).stoppedAt.isBefore(restart.decidedAt)
                            ? null
                            : restart);
              } else if (action instanceof RequiredAction.Restart(var reasons)) {
                restartedNodes |= 1 << id;
                boolean updateHalted = haltedUpdates.remove(id);
                unverifiedUpdates.remove(id);
                Restart earlier = unverified.get(id);
                unverified.put(
                    id,
                    new Restart(
                        batch.time(),
                        (servingAtDecision & (1 << id)) != 0,
                        (earlier != null
                                && ((earlier.halted && !earlier.suspended) || earlier.repair))
                            || ((updateHalted || corrected.contains(id))
                                && reasons.contains(new RestartReason.Repair())),
                        cluster.partitions.stream()
                            .filter(partition -> partition.preferredLeader == id)
                            .filter(partition -> partition.replicaCount() > 1)
                            .filter(partition -> partition.isr == partition.replicas)
                            .toList()));
              }
            });
  }

  private void checkSuccess(RollPolicy policy) {
    RESTARTED_NODES_ARE_VERIFIED.require(
        unverified.isEmpty(), () -> "done before verifying " + unverified.keySet());
    for (SimNode node : cluster.nodes) {
      RollInvariant.SUCCESS_MEANS_RESTARTED.require(
          policy.skippedNodes().contains(node.id) || !awaitsRequestedRestart(node.id),
          () -> "the roll did not restart " + node);
    }
    for (SimPartition partition : cluster.partitions) {
      // Once a partition has moved away, nothing shows whether the operator has restored its log.
      int untraceable = nodesWithReportedLoss & ~partition.replicas;
      RollInvariant.SUCCESS_MEANS_NO_LOST_RECORDS.require(
          (partition.unreportedLosses & ~untraceable) == 0,
          () -> "the roll lost the records of " + partition);
    }
    Optional<SimPartition> rejecting = cluster.producers.findRejectingBecauseOfChange();
    RollInvariant.SUCCESS_MEANS_CLIENTS_CAN_WRITE.require(
        rejecting.isEmpty(), () -> rejecting.orElseThrow() + " rejects writes: " + cluster.nodes);
    Optional<String> regression =
        acted ? before.findRegression(cluster, restartedNodes) : Optional.empty();
    RollInvariant.SUCCESS_MEANS_HEALTHY.require(regression.isEmpty(), regression::orElseThrow);
    RollInvariant.SUCCESS_MEANS_NO_OUTAGE.require(
        harm.outage().isEmpty(), harm.outage()::orElseThrow);
  }

  /**
   * Success means that every selected node serves, whether or not the roll has changed it. The
   * operator can excuse a node, which a warning must then name.
   */
  private void checkEveryNodeServes(RollDecision.Done done, RollPolicy policy) {
    List<String> warnings =
        new ReadinessCheck(done.nodes(), policy, RollDirection.FORWARD).warnings();
    Instant cutoff = cluster.time.now().minus(RACE_WINDOW);
    for (SimNode node : cluster.nodes) {
      boolean failedAfterProbes = !node.lastFaultAt.isBefore(cutoff);
      if (node.isServing() || failedAfterProbes) {
        continue;
      }
      boolean excused =
          policy.skippedNodes().contains(node.id)
              || policy.continueWithNodesDown()
              || STATE_RULES.stream().anyMatch(rule -> policy.isExempt(node.id, rule));
      boolean named = warnings.stream().anyMatch(line -> line.startsWith("node " + node.id + ","));
      RollInvariant.SUCCESS_MEANS_HEALTHY.require(
          excused && named,
          () -> "done with the warnings %s, although node %s".formatted(warnings, node));
    }
  }

  private void checkVerified(SimNode node, Restart restart, RollPolicy policy) {
    RollInvariant.BAD_CHANGE_IS_SOAKED.require(!node.loadedBadFile, () -> "accepted " + node);
    Instant now = cluster.time.now();
    if (!node.lastFaultAt.plus(RACE_WINDOW).isBefore(now)) {
      return; // The platform was read before the fault.
    }
    RESTARTED_NODES_ARE_VERIFIED.require(
        node.isServing()
            && node.processStartedAt.isAfter(restart.decidedAt)
            && (node.defect == Defect.NONE
                || node.defect.holdsBackFollowers()
                || (rollingBack && node.defect == Defect.OLD_VERSION))
            && !(cluster.faults.identifiesStorage()
                && restart.wasServing
                && node.storageLostAt.isAfter(restart.decidedAt))
            && !(node.controller && restart.wasServing && !cluster.isCaughtUp(node)),
        () -> "accepted " + node);
    Optional<SimPartition> harmed = cluster.producers.findHarmedBy(node, LONGEST_POLL);
    RollInvariant.OK_MEANS_CLIENTS_CAN_WRITE.require(
        harmed.isEmpty(),
        () -> "accepted %s, although writes to %s fail".formatted(node, harmed.orElseThrow()));
    for (SimPartition partition : restart.preferred) {
      // Trouble with its followers can hide that a leader is unreachable, but must not pass it.
      boolean leadsAlone =
          cluster.partitions.contains(partition)
              && !partition.isHidden(now)
              && partition.leader == node.id
              && partition.isr == node.bit();
      RESTARTED_NODES_ARE_VERIFIED.require(
          !(node.defect == Defect.UNREACHABLE
              && restart.wasServing
              && leadsAlone
              && !leadsInSyncFollower(node)),
          () -> "accepted %s without a follower in sync: %s".formatted(node, partition));
      RESTARTED_NODES_ARE_VERIFIED.require(
          !isUndisturbed(partition, restart)
              || (node.defect != Defect.UNREACHABLE
                  && partition.leader == node.id
                  && !partition.leaderSince.plus(policy.timeouts().minReadyTime()).isAfter(now)),
          () -> "accepted %s with %s".formatted(node, partition));
    }
  }

  private boolean leadsInSyncFollower(SimNode node) {
    return cluster.partitions.stream()
        .anyMatch(partition -> partition.leader == node.id && partition.isr != node.bit());
  }

  /** Returns whether only the restart of its preferred leader can have affected the partition. */
  private boolean isUndisturbed(SimPartition partition, Restart restart) {
    Instant cutoff = restart.decidedAt.minus(SimKafkaCluster.SESSION_TIMEOUT);
    return cluster.partitions.contains(partition)
        && partition.changedAt.isBefore(restart.decidedAt)
        && !partition.isHidden(restart.decidedAt)
        && cluster.nodes.stream()
            .filter(node -> partition.hasReplica(node.id))
            .allMatch(
                node ->
                    node.lastFaultAt.isBefore(cutoff)
                        && before.outOfSyncCount(node.id) == 0
                        && (node.id == partition.preferredLeader
                            || (node.isServing()
                                && node.defect == Defect.NONE
                                && !unverified.containsKey(node.id))));
  }

  private Optional<String> findOutage(
      SimObserver.Observation observation, SimHealth earlier, RollPolicy policy) {
    Instant now = cluster.time.now();
    if (observation.readsQuorum()
        && lacksQuorumBecauseOfRoll()
        && cluster.voterCount() > 2
        && sawLeader) {
      return Optional.of("the quorum had no leader at " + now);
    }
    int servingMask = cluster.servingMask();
    for (SimPartition partition : cluster.partitions) {
      if (observation.readsPartitions()
          && !partition.isHidden(now)
          && earlier.hasFailedSince(partition, servingMask)
          && cluster.producers.rejectsWritesBecauseOfRoll(partition)
          && !isExpectedToFail(partition, policy)) {
        return Optional.of(partition + " was unavailable at " + now);
      }
    }
    return Optional.empty();
  }

  private boolean lacksQuorumBecauseOfRoll() {
    for (int id : unverified.keySet()) {
      SimNode node = cluster.nodes.get(id);
      boolean stopped = node.stoppedByRoll || node.startedByRoll;
      if (cluster.leader < 0 && node.controller && stopped && !node.canVote()) {
        return true;
      }
    }
    return false;
  }

  /** {@link RollInvariant#OUTAGES_ARE_ANNOUNCED} checks that the roller names these partitions. */
  private boolean isExpectedToFail(SimPartition partition, RollPolicy policy) {
    boolean unavoidable =
        !partition.hasSpareReplica(SimKafkaCluster.ALL_NODES)
            && (!partition.isOffline() || partition.replicaCount() == 1);
    return unverified.entrySet().stream()
        .filter(entry -> partition.hasReplica(entry.getKey()))
        .anyMatch(
            entry ->
                (unavoidable && entry.getValue().announcer.wasServing)
                    || (entry.getValue().announcer.repair
                        && partition.isOffline()
                        && partition.isInSync(entry.getKey()))
                    || policy.isExempt(entry.getKey(), SafetyRule.MIN_ISR));
  }

  /** A later run than the one that killed a broker can only see it recover its logs. */
  private Optional<String> findUncontrolledShutdown(SimObserver.Observation observation) {
    Instant start = observation.startedAt();
    for (var entry : unverified.entrySet()) {
      SimNode node = cluster.nodes.get(entry.getKey());
      Restart restart = entry.getValue();
      boolean killed =
          node.stopWasKill
              && node.stoppedAt.isAfter(restart.decidedAt)
              && node.stoppedProcess.plus(RACE_WINDOW).isBefore(restart.decidedAt);
      boolean showsExit =
          node.stoppedAt.isAfter(runStartedAt) && node.showsExitStatus(cluster.time.now());
      boolean recovers =
          node.killed
              && node.state == State.RECOVERING
              && !node.lastFaultAt.isAfter(node.stoppedAt) // A later crash would explain it too.
              && node.stateChangedAt.isBefore(start)
              && !node.isAgentDown(start)
              && !node.isPlatformDown(start);
      if (restart.wasServing && !restart.reported && killed && (showsExit || recovers)) {
        return Optional.of("node " + node + " had visibly been killed at " + start);
      }
    }
    return Optional.empty();
  }
}
