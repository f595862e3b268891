package dev.sluice.simulation.roll;

import dev.sluice.planner.Planner;
import dev.sluice.planner.config.ConfigChange;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.history.NodeHistory;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.LogRecoveryStatus;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.PartitionCursor;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PartitionVisibility;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.simulation.Mutant;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Deliberately faulty planners. Most simulate a missing rule by altering the input of the real
 * planner.
 */
final class PlannerMutants {

  private PlannerMutants() {}

  static List<Mutant<Supplier<PlannerUnderTest>>> all() {
    return List.of(
        new Mutant<>(
            "ignores min ISR",
            Set.of(RollInvariant.MIN_ISR_IS_PRESERVED),
            () ->
                mutateSnapshot(
                    snapshot -> snapshot.withPartitions(mutatePartitions(snapshot, 0, false)))),
        new Mutant<>(
            "counts out-of-sync replicas as in sync",
            Set.of(RollInvariant.MIN_ISR_IS_PRESERVED),
            () ->
                mutateSnapshot(
                    snapshot -> snapshot.withPartitions(mutatePartitions(snapshot, -1, true)))),
        new Mutant<>(
            "ignores hidden topics",
            Set.of(RollInvariant.MIN_ISR_IS_PRESERVED),
            () -> mutateSnapshot(PlannerMutants::withCompleteVisibility)),
        new Mutant<>(
            "ignores eligible leader replicas",
            Set.of(RollInvariant.ELIGIBLE_LEADERS_ARE_PRESERVED),
            () ->
                mutateSnapshot(
                    snapshot -> snapshot.withPartitions(mutatePartitions(snapshot, -2, false)))),
        new Mutant<>(
            "ignores forbidOutages",
            Set.of(RollInvariant.FORBIDDEN_OUTAGES_ARE_AVOIDED),
            () ->
                (snapshot, history, policy) ->
                    Planner.decide(snapshot, history, withOutagesAllowed(policy))),
        new Mutant<>(
            "ignores unmanaged nodes",
            Set.of(RollInvariant.UNMANAGED_NODES_ARE_REPORTED),
            () -> mutateSnapshot(snapshot -> snapshot.withUnmanagedNodes(Map.of()))),
        new Mutant<>(
            "ignores permanent errors",
            Set.of(RollInvariant.PERMANENT_ERRORS_END_WAITING),
            () -> mutateSnapshot(PlannerMutants::withoutPermanentErrors)),
        new Mutant<>(
            "ignores the quorum",
            Set.of(RollInvariant.QUORUM_MAJORITY_IS_PRESERVED),
            () -> mutateSnapshot(PlannerMutants::withAllVotersCaughtUp)),
        new Mutant<>(
            "restarts a node in log recovery",
            Set.of(RollInvariant.NO_RESTART_DURING_RECOVERY),
            () -> mutateSnapshot(PlannerMutants::withoutRecovery)),
        new Mutant<>(
            "restarts a node in an unknown state",
            Set.of(
                RollInvariant.NO_RESTART_IN_UNKNOWN_STATE,
                RollInvariant.NO_RESTART_DURING_RECOVERY),
            () -> mutateSnapshot(PlannerMutants::withUnknownAsNotRecovering)),
        new Mutant<>(
            "acts on a stale view",
            Set.of(
                RollInvariant.MIN_ISR_IS_PRESERVED,
                RollInvariant.QUORUM_MAJORITY_IS_PRESERVED,
                RollInvariant.RESTART_REASONS_ARE_VALID),
            StaleSnapshotPlanner::new),
        new Mutant<>(
            "loops",
            Set.of(RollInvariant.NO_RESTART_LOOPS),
            () -> mutateHistory(PlannerMutants::withoutPastRestarts)),
        new Mutant<>(
            "continues before a restarted node is ready",
            Set.of(RollInvariant.ONE_BATCH_AT_A_TIME),
            () -> mutateHistory(PlannerMutants::withoutPendingRestart)),
        new Mutant<>(
            "does not wait for a controller",
            Set.of(RollInvariant.ONE_CONTROLLER_AT_A_TIME),
            () -> mutateHistory(PlannerMutants::withoutPendingRestart)),
        new Mutant<>(
            "restarts without a reason",
            Set.of(RollInvariant.RESTART_REASONS_ARE_VALID),
            () -> mutateSnapshot(PlannerMutants::withWrongDesiredRevision)),
        new Mutant<>(
            "deletes drift",
            Set.of(RollInvariant.OPERATOR_CONFIGS_ARE_PRESERVED),
            () -> mutateConfigDiff(PlannerMutants::deleteDrift)),
        new Mutant<>(
            "ignores the node selection",
            Set.of(RollInvariant.PARTIAL_ROLL_KEEPS_CLUSTER_CONFIGS),
            () ->
                (snapshot, history, policy) ->
                    Planner.decide(snapshot, history, policy.withSkippedNodes(Set.of()))),
        new Mutant<>(
            "sets one node's value for the cluster",
            Set.of(RollInvariant.EACH_NODE_GETS_ITS_OWN_VALUE),
            () -> mutateConfigDiff(PlannerMutants::setClusterWide)),
        new Mutant<>(
            "restarts without checking for destructive changes",
            Set.of(RollInvariant.DESTRUCTIVE_CHANGES_ARE_APPROVED),
            () -> mutateConfigDiff(diff -> ConfigDiff.of(List.of(), diff.restartKeys()))),
        new Mutant<>(
            "omits changes from the plan",
            Set.of(RollInvariant.PLAN_SHOWS_EVERY_CONFIG_CHANGE),
            () -> mutateConfigDiff(diff -> ConfigDiff.of(diff.operations(), diff.restartKeys()))),
        new Mutant<>(
            "does not count reconfigurations",
            Set.of(RollInvariant.RETRIES_ARE_LIMITED),
            () -> mutateHistory(PlannerMutants::withoutReconfigurations)),
        new Mutant<>(
            "never does anything",
            Set.of(RollInvariant.ROLL_CONVERGES),
            () -> (snapshot, _, _) -> new RollDecision.Done(snapshot.now(), List.of(), List.of())));
  }

  private static PlannerUnderTest mutateConfigDiff(UnaryOperator<ConfigDiff> mutation) {
    return mutateSnapshot(
        snapshot ->
            mapNodes(
                snapshot,
                node ->
                    new NodeStatus(
                        node.id(),
                        node.roles(),
                        node.platform(),
                        node.recovery(),
                        node.responsive(),
                        node.fenced(),
                        node.configDiff().map(mutation))));
  }

  private static ConfigDiff deleteDrift(ConfigDiff diff) {
    return ConfigDiff.of(
        diff.changes().stream()
            .filter(change -> change.action() == ConfigChange.Action.DRIFT)
            .<ConfigOperation>map(
                change -> new ConfigOperation.Delete(change.key(), ConfigUpdateMode.CLUSTER_WIDE))
            .toList(),
        List.of());
  }

  private static ConfigDiff setClusterWide(ConfigDiff diff) {
    return ConfigDiff.of(
        diff.operations().stream()
            .map(
                operation ->
                    operation instanceof ConfigOperation.Set set
                        ? new ConfigOperation.Set(
                            set.key(), ConfigUpdateMode.CLUSTER_WIDE, set.value(), false)
                        : operation)
            .toList(),
        List.of());
  }

  private static NodeHistory withoutReconfigurations(NodeHistory nodeHistory) {
    return new NodeHistory(
        nodeHistory.pendingRestart(),
        nodeHistory.restarts(),
        nodeHistory.lastRestartReasons(),
        0,
        nodeHistory.reconfiguredAt(),
        nodeHistory.progress(),
        nodeHistory.healthySince(),
        nodeHistory.completedRestarts(),
        nodeHistory.totalRestartTime());
  }

  private static PlannerUnderTest mutateSnapshot(UnaryOperator<ClusterSnapshot> mutation) {
    return (snapshot, history, policy) -> Planner.decide(mutation.apply(snapshot), history, policy);
  }

  private static PlannerUnderTest mutateHistory(UnaryOperator<NodeHistory> mutation) {
    return (snapshot, history, policy) -> {
      SortedMap<Integer, NodeHistory> nodes = new TreeMap<>();
      history.nodes().forEach((id, nodeHistory) -> nodes.put(id, mutation.apply(nodeHistory)));
      return Planner.decide(
          snapshot, new RollHistory(nodes, history.lastActionAt(), history.blockedSince()), policy);
    };
  }

  /** Reuses a snapshot for up to a minute as if it were current. */
  private static final class StaleSnapshotPlanner implements PlannerUnderTest {
    private Optional<ClusterSnapshot> cached = Optional.empty();

    @Override
    public RollDecision decide(ClusterSnapshot snapshot, RollHistory history, RollPolicy policy) {
      ClusterSnapshot stale =
          cached
              .filter(old -> old.now().plus(Duration.ofMinutes(1)).isAfter(snapshot.now()))
              .orElse(snapshot);
      cached = Optional.of(stale);
      return Planner.decide(refreshTimestamps(stale, snapshot), history, policy);
    }

    private static ClusterSnapshot refreshTimestamps(
        ClusterSnapshot stale, ClusterSnapshot current) {
      SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
      stale
          .nodes()
          .forEach(
              (id, node) ->
                  nodes.put(
                      id,
                      new NodeStatus(
                          id,
                          node.roles(),
                          refreshTimestamp(node.platform(), current),
                          refreshTimestamp(node.recovery(), current),
                          refreshTimestamp(node.responsive(), current),
                          refreshTimestamp(node.fenced(), current),
                          refreshTimestamp(node.configDiff(), current))));
      return new ClusterSnapshot(
          current.now(),
          nodes,
          refreshTimestamp(stale.quorum(), current),
          refreshTimestamp(stale.partitions(), current),
          refreshTimestamp(stale.reassignments(), current),
          stale.concurrentRoll(),
          current.missingAcls(),
          current.permanentErrors(),
          current.estimatedChanges(),
          current.unmanagedNodes());
    }

    private static <T> Observed<T> refreshTimestamp(Observed<T> observed, ClusterSnapshot current) {
      return observed instanceof Known<T>(T value, _)
          ? Observed.known(value, current.now())
          : observed;
    }
  }

  private static ClusterSnapshot withCompleteVisibility(ClusterSnapshot snapshot) {
    return snapshot.withPartitions(
        snapshot
            .partitions()
            .map(table -> copy(table, -1, false).visibility(PartitionVisibility.COMPLETE).build()));
  }

  private static Observed<PartitionTable> mutatePartitions(
      ClusterSnapshot snapshot, int minIsr, boolean allInSync) {
    return snapshot.partitions().map(table -> copy(table, minIsr, allInSync).build());
  }

  private static PartitionTable.Builder copy(PartitionTable table, int minIsr, boolean allInSync) {
    PartitionTable.Builder builder = PartitionTable.builder().visibility(table.visibility());
    table.forEach(
        partition ->
            builder
                .topic(partition.topic(), minIsr < 0 ? partition.minIsr() : minIsr)
                .partition(
                    partition.partition(),
                    toArray(partition.replicas()),
                    toArray(allInSync ? partition.replicas() : partition.isr()),
                    minIsr == -2 ? new int[0] : eligibleLeaders(partition)));
    return builder;
  }

  private static int[] eligibleLeaders(PartitionCursor partition) {
    int[] nodeIds = new int[partition.replicaCount()];
    int count = 0;
    for (int i = 0; i < partition.replicaCount(); i++) {
      if (partition.isEligibleLeader(i)) {
        nodeIds[count++] = partition.replica(i);
      }
    }
    return java.util.Arrays.copyOf(nodeIds, count);
  }

  private static int[] toArray(List<Integer> list) {
    return list.stream().mapToInt(Integer::intValue).toArray();
  }

  private static ClusterSnapshot withAllVotersCaughtUp(ClusterSnapshot snapshot) {
    return withQuorum(
        snapshot,
        snapshot
            .quorum()
            .map(
                status ->
                    new QuorumStatus(
                        status.leader(),
                        status.voters().stream()
                            .map(voter -> new Replica(voter.id(), voter.directoryId(), 1))
                            .toList(),
                        status.observers(),
                        status.fetchTimeout())));
  }

  private static ClusterSnapshot withoutRecovery(ClusterSnapshot snapshot) {
    return mapNodes(
        snapshot,
        node ->
            withObservations(
                node, node.platform(), node.recovery().map(_ -> LogRecoveryStatus.NOT_RECOVERING)));
  }

  private static ClusterSnapshot withUnknownAsNotRecovering(ClusterSnapshot snapshot) {
    return mapNodes(
        snapshot,
        node ->
            withObservations(
                node,
                node.platform(),
                node.recovery() instanceof Known
                    ? node.recovery()
                    : Observed.known(LogRecoveryStatus.NOT_RECOVERING, snapshot.now())));
  }

  private static ClusterSnapshot withWrongDesiredRevision(ClusterSnapshot snapshot) {
    return mapNodes(
        snapshot,
        node ->
            withObservations(
                node,
                node.platform()
                    .map(
                        status ->
                            new PlatformStatus(
                                status.processState(),
                                status.since(),
                                status.ready(),
                                status.reason(),
                                status.runningRevision(),
                                "another",
                                status.restartRequests())),
                node.recovery()));
  }

  private static ClusterSnapshot mapNodes(
      ClusterSnapshot snapshot, UnaryOperator<NodeStatus> mutation) {
    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    snapshot.nodes().forEach((id, node) -> nodes.put(id, mutation.apply(node)));
    return new ClusterSnapshot(
        snapshot.now(),
        nodes,
        snapshot.quorum(),
        snapshot.partitions(),
        snapshot.reassignments(),
        snapshot.concurrentRoll(),
        snapshot.missingAcls(),
        snapshot.permanentErrors(),
        snapshot.estimatedChanges(),
        snapshot.unmanagedNodes());
  }

  private static NodeStatus withObservations(
      NodeStatus node, Observed<PlatformStatus> platform, Observed<LogRecoveryStatus> recovery) {
    return new NodeStatus(
        node.id(),
        node.roles(),
        platform,
        recovery,
        node.responsive(),
        node.fenced(),
        node.configDiff());
  }

  private static NodeHistory withoutPastRestarts(NodeHistory nodeHistory) {
    return new NodeHistory(
        nodeHistory.pendingRestart(),
        new TreeMap<>(),
        List.of(),
        nodeHistory.reconfigurations(),
        nodeHistory.reconfiguredAt(),
        nodeHistory.progress(),
        nodeHistory.healthySince(),
        nodeHistory.completedRestarts(),
        nodeHistory.totalRestartTime());
  }

  private static NodeHistory withoutPendingRestart(NodeHistory nodeHistory) {
    return new NodeHistory(
        Optional.empty(),
        nodeHistory.restarts(),
        nodeHistory.lastRestartReasons(),
        nodeHistory.reconfigurations(),
        nodeHistory.reconfiguredAt(),
        nodeHistory.progress(),
        nodeHistory.healthySince(),
        nodeHistory.completedRestarts(),
        nodeHistory.totalRestartTime());
  }

  private static ClusterSnapshot withQuorum(
      ClusterSnapshot snapshot, Observed<QuorumStatus> quorum) {
    return new ClusterSnapshot(
        snapshot.now(),
        snapshot.nodes(),
        quorum,
        snapshot.partitions(),
        snapshot.reassignments(),
        snapshot.concurrentRoll(),
        snapshot.missingAcls(),
        snapshot.permanentErrors(),
        snapshot.estimatedChanges(),
        snapshot.unmanagedNodes());
  }

  private static RollPolicy withOutagesAllowed(RollPolicy policy) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.maxRestarts(),
        policy.maxReconfigurations(),
        policy.continueWithNodesDown(),
        false,
        policy.skippedNodes(),
        policy.exemptions(),
        policy.maintenanceWindows(),
        policy.estimates(),
        policy.configApprovals());
  }

  private static ClusterSnapshot withoutPermanentErrors(ClusterSnapshot snapshot) {
    return new ClusterSnapshot(
        snapshot.now(),
        snapshot.nodes(),
        snapshot.quorum(),
        snapshot.partitions(),
        snapshot.reassignments(),
        snapshot.concurrentRoll(),
        snapshot.missingAcls(),
        List.of(),
        snapshot.estimatedChanges(),
        snapshot.unmanagedNodes());
  }
}
