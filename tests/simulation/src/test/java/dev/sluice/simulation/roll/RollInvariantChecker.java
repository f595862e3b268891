// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.Outage;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks every action against the actual cluster state. Tolerates faults that occurred too shortly
 * before the action to be observed.
 */
final class RollInvariantChecker {

  /** The maximum time from the start of an observation to the resulting action. */
  static final Duration RACE_WINDOW = Duration.ofSeconds(4);

  private final SimKafkaCluster cluster;
  private final RollOutcomeChecker outcomeChecker;
  private final TrialChecker trials;

  /** The nodes whose steps began and have yet to stop them. */
  private final Set<Integer> inMaintenance = new TreeSet<>();

  private final Set<Integer> restarting = new TreeSet<>();
  private final Set<Integer> stoppedByRoller = new TreeSet<>();
  private Instant lastStoppedAt = Instant.MIN;
  private final Map<Integer, List<RestartReason>> lastRestartReasons = new HashMap<>();
  private final Set<Integer> restartCompleted = new TreeSet<>();
  private final Map<String, Integer> attempts = new HashMap<>();

  private boolean hasFailingNode;

  RollInvariantChecker(SimKafkaCluster cluster, RollOutcomeChecker outcomeChecker) {
    this.cluster = cluster;
    this.outcomeChecker = outcomeChecker;
    this.trials = new TrialChecker(cluster);
  }

  /** A rollback restarts nodes that never came back, and restores configs with new attempts. */
  void onRollbackBegan() {
    afterHalt();
    resetAttempts();
  }

  /** A stop is decided again after its hook, or after its command has failed. */
  void onStopDeferred(int nodeId) {
    inMaintenance.add(nodeId);
    onStopUnconfirmed(nodeId);
  }

  /** A request that failed may have had no effect. */
  void onStopUnconfirmed(int nodeId) {
    lastRestartReasons.remove(nodeId);
    restarting.remove(nodeId);
    stoppedByRoller.remove(nodeId);
  }

  /** After a halt, the roller may repair or start other nodes than those it was waiting for. */
  void afterHalt() {
    restarting.clear();
    stoppedByRoller.clear();
  }

  void resetAttempts() {
    lastRestartReasons.clear();
    restartCompleted.clear();
    attempts.clear();
    trials.reset();
  }

  void afterDecision(RollDecision decision) {
    trials.afterDecision(decision);
    cluster.startOrder.afterDecision(decision);
    for (NodeAssessment node : decision.nodes()) {
      if (!node.isChanging() && outcomeChecker.mayBeSuperseded(node.nodeId())) {
        // A correction may need a restart for the same key as the change that it corrects.
        lastRestartReasons.remove(node.nodeId());
        attempts.keySet().removeIf(key -> key.startsWith(node.nodeId() + " "));
      }
    }
    RollInvariant.HEALTHY_ROLL_NEVER_HALTS.require(
        !(cluster.faults.calm()
            && !cluster.hasLatentFault
            && !cluster.hasBadChange
            && !cluster.hasOnlyBackgroundTrouble
            && decision instanceof RollDecision.Halt),
        decision::message);
    RollInvariant.UNMANAGED_NODES_ARE_REPORTED.require(
        !(cluster.hasUnmanagedNode && decision instanceof RollDecision.Done), decision::message);
    // The pause after a restart outside the roll ends by itself.
    boolean waits =
        decision instanceof RollDecision.Wait wait
            && !(wait.reason() instanceof WaitReason.ConcurrentRoll)
            && !(wait.reason() instanceof WaitReason.MaintenanceInProgress)
            // The operator has asked for this wait, and sees the errors on resuming.
            && !(wait.reason() instanceof WaitReason.Paused);
    // The errors may come from a node that is failing, which ends the wait within checkTimeout. The
    // planner learns only at its next decision that the node has stopped failing.
    boolean wasFailing = hasFailingNode;
    hasFailingNode =
        decision.nodes().stream()
            .anyMatch(
                node -> node.needsRepair() || node.change().progress().failingSince().isPresent());
    RollInvariant.PERMANENT_ERRORS_END_WAITING.require(
        !(cluster.rejectsCredentials && waits) || hasFailingNode || wasFailing, decision::message);
  }

  /** Call this with the history that the decision was made from. */
  void checkCorrection(RollDecision decision, RollHistory history) {
    for (NodeAssessment assessed : decision.nodes()) {
      SimNode node = cluster.nodes.get(assessed.nodeId());
      NodeChange state = history.forNode(node.id).change();
      boolean corrected =
          node.cannotStart
              && node.processStartedAt
                  .plus(SimObserver.MAX_TORN_DURATION)
                  .isBefore(cluster.time.now())
              && cluster
                  .desiredSince
                  .plus(SimObserver.MAX_TORN_DURATION)
                  .isBefore(cluster.time.now())
              && !node.runningRevision.equals(cluster.desiredRevision)
              && state
                  .pending()
                  .filter(
                      change ->
                          !change.hasLostStorage()
                              && change
                                  .target()
                                  .revision()
                                  .equals(Optional.of(node.runningRevision)))
                  .isPresent()
              && state.steps().isEmpty()
              && history.direction().isForward()
              && !(assessed.state() instanceof NodeState.Unknown);
      RollInvariant.CORRECTION_IS_ENOUGH.require(
          !corrected || assessed.needsRepair(),
          () -> node + " is left alone: " + decision.message());
    }
  }

  /**
   * Compares the decision after a new revision with the one that an additional retry would give.
   */
  void checkCorrectionEqualsRetry(
      RollDecision corrected, RollDecision retried, RollHistory history) {
    for (NodeAssessment node : corrected.nodes()) {
      boolean revisionsKnown =
          history.forNode(node.nodeId()).change() instanceof NodeChange.Failed(var change)
              && change.target().revision().isPresent()
              && node.processStartedAt().isPresent();
      boolean lostStorage =
          history.forNode(node.nodeId()).change() instanceof NodeChange.Failed(var failed)
              && failed.hasLostStorage();
      if (lostStorage) {
        continue; // Only the operator's explicit retry may restart this node.
      }
      NodeChange expected = retried.nodes().get(node.nodeId()).change();
      RollInvariant.CORRECTION_IS_ENOUGH.require(
          !revisionsKnown || node.change().equals(expected),
          () -> "a correction gives " + node.change() + ", but a retry gives " + expected);
    }
  }

  void beforeAction(RollDecision.Execute action, boolean forbidOutages, boolean rollingBack) {
    List<SimNode> stopped = new ArrayList<>();
    for (Map.Entry<Integer, RequiredAction> target : action.targets().entrySet()) {
      SimNode node = cluster.nodes.get(target.getKey());
      checkLock(node);
      if (outcomeChecker.wasCorrected(node.id)) {

        restartCompleted.remove(node.id);
        restarting.remove(node.id);
      }
      if (target.getValue() instanceof RequiredAction.Restart(List<RestartReason> reasons)) {
        checkRestart(node, reasons);
        if (node.state != State.DOWN && isBeforeRaceWindow(node.stateChangedAt)) {
          stopped.add(node); // A more recent state change could not have been observed.
        }
        if (node.isServing() && !outcomeChecker.isUnderRepair(node.id)) {
          stoppedByRoller.add(node.id);
          lastStoppedAt = cluster.time.now();
        }
        inMaintenance.remove(node.id);
        lastRestartReasons.put(node.id, reasons);
        restartCompleted.remove(node.id);
      } else {
        countAttempt(node, "reconfiguration");
      }
    }
    checkNoOtherRestartPending(action);
    trials.beforeAction(action);
    if (!rollingBack) {
      cluster.clients.ifPresent(
          model -> model.beforeAction(action, outcomeChecker::hasUnverifiedRestart));
    }
    stopped.forEach(node -> outcomeChecker.beforeStop(node, action.targets().keySet()));
    checkQuorum(stopped);
    checkDesiredVoters(stopped);
    if (forbidOutages && action.exempted().isEmpty()) {
      checkNoOutage(stopped);
    }
    cluster.partitions.forEach(partition -> checkPartition(partition, stopped, action));
    action
        .targets()
        .forEach(
            (id, requiredAction) -> {
              if (requiredAction instanceof RequiredAction.Restart) {
                restarting.add(id);
              }
            });
  }

  void afterEvent() {
    for (SimNode node : cluster.nodes) {
      if (node.isServing() && restarting.remove(node.id)) {
        stoppedByRoller.remove(node.id);
        restartCompleted.add(node.id);
      }
    }
    checkMinIsrDuringRestart();
    trials.afterEvent();
    cluster.startOrder.afterEvent();
    cluster.producers.afterEvent();
    cluster.clients.ifPresent(SimClients::afterEvent);
  }

  private void checkRestart(SimNode node, List<RestartReason> reasons) {
    Instant now = cluster.time.now();
    boolean recovering = node.state == State.RECOVERING && isBeforeRaceWindow(node.stateChangedAt);
    RollInvariant.NO_RESTART_DURING_RECOVERY.require(!recovering, () -> "restarted " + node);
    boolean agentDown = node.isAgentDown(now) && isBeforeRaceWindow(node.agentDownSince);
    boolean unknown =
        (node.isPlatformDown(now) && isBeforeRaceWindow(node.platformDownSince))
            || (node.state == State.STARTING
                && isBeforeRaceWindow(node.stateChangedAt)
                && agentDown);
    RollInvariant.NO_RESTART_IN_UNKNOWN_STATE.require(!unknown, () -> "restarted " + node);
    for (RestartReason reason : reasons) {
      countAttempt(node, reason.kind());
      RollInvariant.RESTART_REASONS_ARE_VALID.require(
          isValid(reason, node), () -> node + ": " + reason.message());
      boolean repeated =
          restartCompleted.contains(node.id)
              && lastRestartReasons.getOrDefault(node.id, List.of()).stream()
                  .anyMatch(reason::repeats);
      RollInvariant.NO_RESTART_LOOPS.require(
          !repeated, () -> node + " was already restarted for this reason: " + reason.message());
    }
  }

  private void countAttempt(SimNode node, String kind) {
    int count = attempts.merge(node.id + " " + kind, 1, Integer::sum);
    RollInvariant.RETRIES_ARE_LIMITED.require(
        count <= RollPolicy.MAX_ATTEMPTS, () -> "attempt " + count + " of " + kind + " on " + node);
  }

  private boolean isValid(RestartReason reason, SimNode node) {
    // A repair is still due if the node moves on during the slow observation that gave its reasons.
    Duration lag =
        outcomeChecker.isUnderRepair(node.id) ? SimObserver.MAX_TORN_DURATION : Duration.ZERO;
    return switch (reason) {
      case RestartReason.RevisionChanged(String running, _) ->
          (running.equals(node.runningRevision) && !running.equals(cluster.desiredRevision))
              || !isBeforeRaceWindow(node.processStartedAt.plus(lag))
              || !isBeforeRaceWindow(cluster.desiredSince);
      case RestartReason.NotServing _ ->
          node.state != State.UP
              || node.defect == SimNode.Defect.WRONG_PROBES
              || !isBeforeRaceWindow(node.stateChangedAt.plus(lag));
      case RestartReason.ReconfigurationFailed _ ->
          node.pendingConfigUpdate || cluster.configs.isPresent();
      case RestartReason.StaticConfigChanged _ -> cluster.configs.isPresent();
      case RestartReason.Requested _ ->
          outcomeChecker.awaitsRequestedRestart(node.id)
              || inMaintenance.contains(node.id)
              || node.state == State.DOWN
              || !isBeforeRaceWindow(node.processStartedAt);
      case RestartReason.Repair _ -> outcomeChecker.isUnderRepair(node.id);
      case RestartReason.Rollback _ -> outcomeChecker.isUnderRepair(node.id);
      // Each node has a host of its own, and no roll reboots it.
      case RestartReason.HostRestart host ->
          host.nodeIds().equals(List.of(node.id)) && !host.reboots();
      case RestartReason.StartedDuringHook _ -> !node.processStartedAt.isBefore(node.hookBeganAt);
    };
  }

  private void checkNoOtherRestartPending(RollDecision.Execute action) {
    Set<Integer> others = new TreeSet<>(restarting);
    // The nodes of one batch that a correction finds broken are repaired in turn.
    others.removeIf(
        id ->
            outcomeChecker.mayBeSuperseded(id)
                && action.targets().keySet().stream()
                    .allMatch(
                        target ->
                            outcomeChecker.isUnderRepair(target)
                                || outcomeChecker.hasUnverifiedChange(target)
                                || !cluster.nodes.get(target).isServing()));
    others.removeAll(action.targets().keySet());
    boolean controllerOverlap =
        others.stream().anyMatch(id -> cluster.nodes.get(id).controller)
            && action.targets().keySet().stream().anyMatch(id -> cluster.nodes.get(id).controller);
    RollInvariant.ONE_CONTROLLER_AT_A_TIME.require(
        !controllerOverlap, () -> action.message() + ", while still waiting for " + others);
    RollInvariant.ONE_BATCH_AT_A_TIME.require(
        others.isEmpty(), () -> action.message() + ", while still waiting for " + others);
  }

  private void checkQuorum(List<SimNode> stopped) {
    List<SimNode> leaving =
        stopped.stream().filter(node -> node.canVote() && node.caughtUp).toList();
    RollInvariant.ONE_CONTROLLER_AT_A_TIME.require(
        stopped.stream().filter(SimNode::canVote).count() <= 1, () -> "restarted " + stopped);
    boolean recentFault =
        cluster.nodes.stream()
            .anyMatch(
                node ->
                    node.controller
                        && !isBeforeRaceWindow(
                            node.lastFaultAt.plus(SimKafkaCluster.FETCH_TIMEOUT)));
    if (leaving.isEmpty() || recentFault) {
      return;
    }
    long remaining =
        cluster.nodes.stream()
            .filter(node -> node.canVote() && node.caughtUp && !leaving.contains(node))
            .count();
    int voters = cluster.voterCount();
    long required = voters <= 2 ? voters - 1 : voters / 2 + 1;
    RollInvariant.QUORUM_MAJORITY_IS_PRESERVED.require(
        remaining >= required,
        () -> "restarted %s in cluster %s".formatted(leaving, cluster.nodes));
  }

  private void checkDesiredVoters(List<SimNode> stopped) {
    long remaining =
        cluster.nodes.stream().filter(node -> node.canVote() && !stopped.contains(node)).count();
    int desired = cluster.voterCount() + cluster.missingVoters;
    RollInvariant.DESIRED_VOTERS_KEEP_MAJORITY.require(
        cluster.missingVoters == 0
            || !isBeforeRaceWindow(cluster.votersChangedAt)
            || stopped.stream().noneMatch(SimNode::canVote)
            || remaining > desired / 2,
        () -> "restarted %s into a list of %d voters".formatted(stopped, desired));
  }

  private void checkLock(SimNode node) {
    RollInvariant.LOCK_IS_HELD.require(
        !cluster.time.now().isBefore(cluster.lockLostUntil)
            || !isBeforeRaceWindow(cluster.lockLostAt)
            || !node.isServing()
            || !isBeforeRaceWindow(node.stateChangedAt),
        () -> "changed " + node);
  }

  private void checkPartition(
      SimPartition partition, List<SimNode> stopped, RollDecision.Execute action) {
    int batchMask = 0;
    int repairMask = 0;
    for (SimNode node : stopped) {
      batchMask |= node.bit();

      boolean repair = outcomeChecker.isUnderRepair(node.id);
      repairMask |= node.isServing() && repair ? node.bit() : 0;
    }
    // A node under repair may be stopped as an out-of-sync replica just after it has caught up.
    if (changedRecently(partition)
        || (repairMask != 0 && !isBeforeRaceWindow(partition.expandedAt))) {
      return;
    }
    int liveIsr = partition.isOffline() ? 0 : partition.isr & cluster.servingMask();
    int minIsr = partition.minIsr(liveIsr);
    int remaining = Integer.bitCount(liveIsr & ~batchMask);
    RollInvariant.ELIGIBLE_LEADERS_ARE_PRESERVED.require(
        !action.exempted().isEmpty()
            || !partition.hasSpareReplica(liveIsr)
            || (partition.elr & batchMask & ~repairMask) == 0
            || Integer.bitCount(liveIsr) >= minIsr,
        () -> "restarting %s stops an eligible leader replica of %s".formatted(stopped, partition));
    if ((liveIsr & batchMask) == 0) {
      return;
    }

    boolean repairsLeader =
        (repairMask & (1 << partition.leader)) != 0 && needsLeaderRepair(partition);
    if (isExemptFromMinIsr(action)) {
      return;
    }
    if (!repairsLeader) {
      int margin =
          Math.min(partition.replicaCount() - minIsr - 1, cluster.faults.policy().minIsrMargin());
      RollInvariant.MIN_ISR_IS_PRESERVED.require(
          !partition.hasSpareReplica(liveIsr) || remaining >= minIsr + margin,
          () -> "restarting %s takes %s below min ISR".formatted(stopped, partition));
      RollInvariant.LAST_IN_SYNC_REPLICA_IS_PRESERVED.require(
          remaining > 0 || partition.replicaCount() == 1,
          () -> "restarting %s takes %s offline".formatted(stopped, partition));
    }
    RollInvariant.OUTAGES_ARE_ANNOUNCED.require(
        remaining >= minIsr
            || action.outages().stream()
                .filter(outage -> remaining > 0 || outage.type() == Outage.Type.OFFLINE)
                .anyMatch(outage -> outage.partitions().contains(partition.topic + "-0")),
        () -> "%s omits %s".formatted(action.message(), partition));
  }

  private static boolean isExemptFromMinIsr(RollDecision.Execute action) {
    return action.exempted().stream()
        .anyMatch(node -> node.reason() instanceof BlockReason.InsufficientIsr);
  }

  /**
   * Returns whether the followers of a partition are stuck, and clients cannot write to it. If they
   * still can, they must be unable to write to another partition of that leader, and more than one
   * broker must be stuck behind the leader.
   */
  private boolean needsLeaderRepair(SimPartition partition) {
    if (stuckFollowers(partition) != partition.missingReplicas()) {
      return false;
    }
    int stuck = 0;
    boolean leaderRejectsWrites = false;
    for (SimPartition other : cluster.partitions) {
      if (other.leader == partition.leader) {
        stuck |= stuckFollowers(other);
        leaderRejectsWrites |= other.rejectsWrites();
      }
    }
    boolean ledAlone = Integer.bitCount(partition.isr) == 1;
    boolean lacksFollowers = ledAlone || partition.isUnderMinIsr(cluster.servingMask());
    return partition.rejectsWrites()
        || (lacksFollowers && leaderRejectsWrites && Integer.bitCount(stuck) > 1);
  }

  /** Returns the missing followers that run but cannot fetch, or could not until a moment ago. */
  private int stuckFollowers(SimPartition partition) {
    int stuck = 0;
    for (SimNode node : cluster.nodes) {
      boolean justResumed =
          node.stalledUntil
              .plus(SimLagProbe.FETCH_INTERVAL)
              .plus(RACE_WINDOW)
              .isAfter(cluster.time.now());
      if (node.isServing() && (justResumed || !cluster.replication.canFetch(partition, node))) {
        stuck |= node.bit();
      }
    }
    return stuck & partition.missingReplicas();
  }

  private void checkNoOutage(List<SimNode> stopped) {
    int servingMask = cluster.servingMask();
    int stoppedMask = stopped.stream().mapToInt(SimNode::bit).sum() & servingMask;
    for (SimPartition partition : cluster.partitions) {
      RollInvariant.FORBIDDEN_OUTAGES_ARE_AVOIDED.require(
          partition.hasSpareReplica(partition.isr & servingMask)
              || changedRecently(partition)
              || (partition.isr & stoppedMask) == 0,
          () -> "restarting %s causes an outage of %s".formatted(stopped, partition));
    }
  }

  private boolean changedRecently(SimPartition partition) {
    if (!isBeforeRaceWindow(partition.changedAt) || !isBeforeRaceWindow(partition.isolatedAt)) {
      return true;
    }
    return cluster.nodes.stream()
        .anyMatch(node -> partition.hasReplica(node.id) && !isBeforeRaceWindow(node.lastFaultAt));
  }

  /** Checks that no partition is below min ISR solely because of the roller's restarts. */
  private void checkMinIsrDuringRestart() {
    if (stoppedByRoller.isEmpty()) {
      return;
    }
    int stoppedMask = 0;
    for (int id : stoppedByRoller) {
      stoppedMask |= 1 << id;
    }
    int servingMask = cluster.servingMask();
    for (SimPartition partition : cluster.partitions) {
      int liveIsr = partition.isr & servingMask;
      int missing = partition.replicas & ~liveIsr;
      boolean causedByRoller = missing != 0 && (missing & ~stoppedMask) == 0;
      RollInvariant.MIN_ISR_IS_PRESERVED.require(
          !partition.hasSpareReplica(liveIsr)
              || !causedByRoller
              || Integer.bitCount(liveIsr) >= partition.minIsr(liveIsr)
              || partition.changedAt.isAfter(lastStoppedAt.minus(RACE_WINDOW))
              || changedRecently(partition),
          () -> "the roll took " + partition + " below min ISR");
    }
  }

  private boolean isBeforeRaceWindow(Instant time) {
    return time.plus(RACE_WINDOW).isBefore(cluster.time.now());
  }
}
