package dev.sluice.simulation.roll;

import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RestartReason;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.simulation.roll.SimNode.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
  private final Set<Integer> restarting = new TreeSet<>();
  private final Set<Integer> stoppedByRoller = new TreeSet<>();
  private Instant lastStoppedAt = Instant.MIN;
  private final Map<Integer, List<RestartReason>> lastRestartReasons = new HashMap<>();
  private final Set<Integer> restartCompleted = new TreeSet<>();
  private final Map<String, Integer> attempts = new HashMap<>();

  RollInvariantChecker(SimKafkaCluster cluster) {
    this.cluster = cluster;
  }

  /** Discards the state of the previous roll when the operator starts a new one. */
  void reset() {
    restarting.clear();
    stoppedByRoller.clear();
    lastRestartReasons.clear();
    restartCompleted.clear();
    attempts.clear();
  }

  void afterDecision(RollDecision decision) {
    RollInvariant.UNMANAGED_NODES_ARE_REPORTED.require(
        !(cluster.hasUnmanagedNode && decision instanceof RollDecision.Done), decision::message);
    RollInvariant.PERMANENT_ERRORS_END_WAITING.require(
        !(cluster.rejectsCredentials && decision instanceof RollDecision.Wait), decision::message);
  }

  void beforeAction(RollDecision.Execute action, boolean forbidOutages) {
    List<SimNode> stopped = new ArrayList<>();
    for (Map.Entry<Integer, RequiredAction> target : action.targets().entrySet()) {
      SimNode node = cluster.nodes.get(target.getKey());
      if (target.getValue() instanceof RequiredAction.Restart(List<RestartReason> reasons)) {
        checkRestart(node, reasons);
        if (node.state != State.DOWN && isBeforeRaceWindow(node.stateChangedAt)) {
          stopped.add(node); // A more recent state change could not have been observed.
        }
        if (node.isServing()) {
          stoppedByRoller.add(node.id);
          lastStoppedAt = cluster.time.now();
        }
        lastRestartReasons.put(node.id, reasons);
        restartCompleted.remove(node.id);
      } else {
        countAttempt(node, "reconfiguration", cluster.faults.policy().maxReconfigurations());
      }
    }
    checkNoOtherRestartPending(action);
    checkQuorum(stopped);
    if (forbidOutages && action.exempted().isEmpty()) {
      checkNoOutage(stopped);
    }
    checkPartitions(stopped, !action.exempted().isEmpty());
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
      countAttempt(node, reason.kind(), cluster.faults.policy().maxRestarts());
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

  private void countAttempt(SimNode node, String kind, int limit) {
    int count = attempts.merge(node.id + " " + kind, 1, Integer::sum);
    RollInvariant.RETRIES_ARE_LIMITED.require(
        count <= limit, () -> "attempt " + count + " of " + kind + " on " + node);
  }

  private boolean isValid(RestartReason reason, SimNode node) {
    return switch (reason) {
      case RestartReason.RevisionChanged(String running, _) ->
          (running.equals(node.runningRevision) && !running.equals(cluster.desiredRevision))
              || !isBeforeRaceWindow(node.processStartedAt)
              || !isBeforeRaceWindow(cluster.desiredSince);
      case RestartReason.NotServing _ ->
          node.state != State.UP || !isBeforeRaceWindow(node.stateChangedAt);
      case RestartReason.ReconfigurationFailed _ ->
          node.pendingConfigUpdate || cluster.configs.isPresent();
      case RestartReason.StaticConfigChanged _ -> cluster.configs.isPresent();
      case RestartReason.Requested _ -> false; // The simulation makes no restart requests.
    };
  }

  private void checkNoOtherRestartPending(RollDecision.Execute action) {
    Set<Integer> others = new TreeSet<>(restarting);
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

  private void checkPartitions(List<SimNode> stopped, boolean exempted) {
    int batchMask =
        stopped.stream().filter(node -> node.broker).mapToInt(node -> 1 << node.id).sum();
    int servingMask = cluster.servingMask();
    for (SimPartition partition : cluster.partitions) {
      if (!partition.hasSpareReplica() || changedRecently(partition)) {
        continue;
      }
      int stoppedIsrMembers = Integer.bitCount(partition.isr & servingMask & batchMask);
      int liveIsrSize = partition.liveIsrSize(servingMask);
      int requiredIsrSize =
          partition.minIsr + partition.effectiveMargin(cluster.faults.policy().minIsrMargin());
      RollInvariant.MIN_ISR_IS_PRESERVED.require(
          stoppedIsrMembers == 0 || liveIsrSize - stoppedIsrMembers >= requiredIsrSize,
          () -> "restarting %s takes %s below min ISR".formatted(stopped, partition));
      RollInvariant.ELIGIBLE_LEADERS_ARE_PRESERVED.require(
          exempted || (partition.elr & batchMask) == 0 || liveIsrSize >= partition.minIsr,
          () ->
              "restarting %s stops an eligible leader replica of %s".formatted(stopped, partition));
    }
  }

  private void checkNoOutage(List<SimNode> stopped) {
    int stoppedMask = stopped.stream().mapToInt(node -> 1 << node.id).sum() & cluster.servingMask();
    for (SimPartition partition : cluster.partitions) {
      RollInvariant.FORBIDDEN_OUTAGES_ARE_AVOIDED.require(
          partition.hasSpareReplica()
              || changedRecently(partition)
              || (partition.isr & stoppedMask) == 0,
          () -> "restarting %s causes an outage of %s".formatted(stopped, partition));
    }
  }

  private boolean changedRecently(SimPartition partition) {
    if (!isBeforeRaceWindow(partition.changedAt)) {
      return true;
    }
    return cluster.nodes.stream()
        .anyMatch(node -> partition.hasReplica(node.id) && !isBeforeRaceWindow(node.lastFaultAt));
  }

  /** Checks that no partition is below min ISR solely because of the roller's restarts. */
  private void checkMinIsrDuringRestart() {
    int stoppedMask = stoppedByRoller.stream().mapToInt(id -> 1 << id).sum();
    if (stoppedMask == 0) {
      return;
    }
    int servingMask = cluster.servingMask();
    for (SimPartition partition : cluster.partitions) {
      int missing = partition.replicas & ~(partition.isr & servingMask);
      boolean causedByRoller = missing != 0 && (missing & ~stoppedMask) == 0;
      RollInvariant.MIN_ISR_IS_PRESERVED.require(
          !partition.hasSpareReplica()
              || !causedByRoller
              || partition.liveIsrSize(servingMask) >= partition.minIsr
              || partition.changedAt.isAfter(lastStoppedAt.minus(RACE_WINDOW))
              || changedRecently(partition),
          () -> "the roll took " + partition + " below min ISR");
    }
  }

  private boolean isBeforeRaceWindow(Instant time) {
    return time.plus(RACE_WINDOW).isBefore(cluster.time.now());
  }
}
