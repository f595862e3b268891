package dev.sluice.simulation.roll;

import dev.sluice.planner.NodeHistory;
import dev.sluice.planner.Planner;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.config.ConfigChange;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.PartitionCursor;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.planner.snapshot.RecoveryStatus;
import dev.sluice.planner.snapshot.Visibility;
import java.time.Duration;
import java.util.List;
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
final class Mutants {

  /**
   * A faulty planner.
   *
   * @param caughtBy the invariants of which at least one must detect it
   */
  record Mutant(String name, Set<Invariant> caughtBy, Supplier<PlannerUnderTest> planning) {
    @Override
    public String toString() {
      return name;
    }
  }

  private Mutants() {}

  static List<Mutant> all() {
    return List.of(
        new Mutant(
            "forgets the minimum",
            Set.of(Invariant.PARTITIONS_KEEP_THEIR_MINIMUM),
            () -> seeing(view -> view.withPartitions(partitions(view, 0, false)))),
        new Mutant(
            "counts a replica outside the in-sync set as in",
            Set.of(Invariant.PARTITIONS_KEEP_THEIR_MINIMUM),
            () -> seeing(view -> view.withPartitions(partitions(view, -1, true)))),
        new Mutant(
            "ignores hidden topics",
            Set.of(Invariant.PARTITIONS_KEEP_THEIR_MINIMUM),
            () -> seeing(Mutants::withCompleteVisibility)),
        new Mutant(
            "forgets eligible leaders",
            Set.of(Invariant.ELIGIBLE_LEADERS_STAY),
            () -> seeing(view -> view.withPartitions(partitions(view, -2, false)))),
        new Mutant(
            "forgets the quorum",
            Set.of(Invariant.THE_QUORUM_KEEPS_ITS_MAJORITY),
            () -> seeing(Mutants::allCaughtUp)),
        new Mutant(
            "restarts who recovers",
            Set.of(Invariant.RECOVERIES_ARE_LEFT_IN_PEACE),
            () -> seeing(Mutants::nobodyRecovers)),
        new Mutant(
            "acts on the unknown",
            Set.of(Invariant.THE_UNKNOWN_IS_LEFT_ALONE, Invariant.RECOVERIES_ARE_LEFT_IN_PEACE),
            () -> seeing(Mutants::silenceIsDenial)),
        new Mutant(
            "acts on a stale view",
            Set.of(
                Invariant.PARTITIONS_KEEP_THEIR_MINIMUM,
                Invariant.THE_QUORUM_KEEPS_ITS_MAJORITY,
                Invariant.EVERY_REASON_IS_TRUE),
            Stale::new),
        new Mutant(
            "loops", Set.of(Invariant.NO_LOOPS), () -> remembering(Mutants::withoutWhatWasCured)),
        new Mutant(
            "goes on after a server did not come back",
            Set.of(Invariant.THE_FIRST_THAT_STAYS_AWAY_IS_THE_LAST),
            () -> remembering(Mutants::withoutWhoIsAway)),
        new Mutant(
            "does not wait for a controller",
            Set.of(Invariant.ONE_CONTROLLER_AT_A_TIME),
            () -> remembering(Mutants::withoutWhoIsAway)),
        new Mutant(
            "restarts for nothing",
            Set.of(Invariant.EVERY_REASON_IS_TRUE),
            () -> seeing(Mutants::otherRevisionDesired)),
        new Mutant(
            "deletes drift",
            Set.of(Invariant.OPERATOR_CONFIGS_ARE_PRESERVED),
            () -> comparing(Mutants::deleteDrift)),
        new Mutant(
            "ignores the node selection",
            Set.of(Invariant.PARTIAL_ROLL_KEEPS_CLUSTER_CONFIGS),
            () ->
                (view, memory, policy) -> Planner.next(view, memory, policy.withFrozen(Set.of()))),
        new Mutant(
            "sets one node's value for the cluster",
            Set.of(Invariant.EACH_NODE_GETS_ITS_OWN_VALUE),
            () -> comparing(Mutants::setClusterWide)),
        new Mutant(
            "restarts without checking for destructive changes",
            Set.of(Invariant.DESTRUCTIVE_CHANGES_ARE_APPROVED),
            () -> comparing(diff -> ConfigDiff.of(List.of(), diff.readOnly()))),
        new Mutant(
            "omits changes from the plan",
            Set.of(Invariant.PLAN_SHOWS_EVERY_CONFIG_CHANGE),
            () -> comparing(diff -> ConfigDiff.of(diff.operations(), diff.readOnly()))),
        new Mutant(
            "does not count reconfigurations",
            Set.of(Invariant.RETRIES_ARE_LIMITED),
            () -> remembering(Mutants::withoutReconfigurations)),
        new Mutant(
            "never does anything",
            Set.of(Invariant.EVERYTHING_SETTLES),
            () -> (view, _, _) -> new RollDecision.Done(view.now(), List.of(), List.of())));
  }

  private static PlannerUnderTest comparing(UnaryOperator<ConfigDiff> mutation) {
    return seeing(
        view ->
            withServers(
                view,
                node ->
                    new NodeStatus(
                        node.id(),
                        node.roles(),
                        node.platform(),
                        node.recovery(),
                        node.answering(),
                        node.fenced(),
                        node.configuration().map(mutation))));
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

  private static NodeHistory withoutReconfigurations(NodeHistory known) {
    return new NodeHistory(
        known.outstanding(),
        known.restarts(),
        known.cured(),
        0,
        known.reconfiguredAt(),
        known.progress(),
        known.settledSince(),
        known.returns(),
        known.returning());
  }

  private static PlannerUnderTest seeing(UnaryOperator<ClusterSnapshot> otherwise) {
    return (view, memory, policy) -> Planner.next(otherwise.apply(view), memory, policy);
  }

  private static PlannerUnderTest remembering(UnaryOperator<NodeHistory> otherwise) {
    return (view, memory, policy) -> {
      SortedMap<Integer, NodeHistory> servers = new TreeMap<>();
      memory.servers().forEach((id, known) -> servers.put(id, otherwise.apply(known)));
      return Planner.next(
          view, new RollHistory(servers, memory.lastActed(), memory.blockedSince()), policy);
    };
  }

  /** Reuses a snapshot for up to a minute as if it were current. */
  private static final class Stale implements PlannerUnderTest {
    private Optional<ClusterSnapshot> kept = Optional.empty();

    @Override
    public RollDecision next(ClusterSnapshot view, RollHistory memory, RollPolicy policy) {
      ClusterSnapshot seen =
          kept.filter(old -> old.now().plus(Duration.ofMinutes(1)).isAfter(view.now()))
              .orElse(view);
      kept = Optional.of(seen);
      return Planner.next(restamped(seen, view), memory, policy);
    }

    private static ClusterSnapshot restamped(ClusterSnapshot seen, ClusterSnapshot now) {
      SortedMap<Integer, NodeStatus> servers = new TreeMap<>();
      seen.servers()
          .forEach(
              (id, server) ->
                  servers.put(
                      id,
                      new NodeStatus(
                          id,
                          server.roles(),
                          at(server.platform(), now),
                          at(server.recovery(), now),
                          at(server.answering(), now),
                          at(server.fenced(), now),
                          at(server.configuration(), now))));
      return new ClusterSnapshot(
          now.now(),
          servers,
          at(seen.quorum(), now),
          at(seen.partitions(), now),
          at(seen.reassignments(), now),
          seen.anotherRoll());
    }

    private static <T> Observed<T> at(Observed<T> fact, ClusterSnapshot now) {
      return fact instanceof Known<T>(T value, _) ? Observed.known(value, now.now()) : fact;
    }
  }

  private static ClusterSnapshot withCompleteVisibility(ClusterSnapshot view) {
    return view.withPartitions(
        view.partitions()
            .map(read -> copy(read, -1, false).visibility(Visibility.COMPLETE).build()));
  }

  private static Observed<PartitionTable> partitions(
      ClusterSnapshot view, int minimum, boolean allInSync) {
    return view.partitions().map(read -> copy(read, minimum, allInSync).build());
  }

  private static PartitionTable.Builder copy(PartitionTable read, int minimum, boolean allInSync) {
    PartitionTable.Builder other = PartitionTable.builder().visibility(read.visibility());
    read.forEach(
        partition ->
            other
                .topic(partition.topic(), minimum < 0 ? partition.minimum() : minimum)
                .partition(
                    partition.number(),
                    ids(partition.replicas()),
                    ids(allInSync ? partition.replicas() : partition.inSync()),
                    minimum == -2 ? new int[0] : eligible(partition)));
    return other;
  }

  private static int[] eligible(PartitionCursor partition) {
    int[] found = new int[partition.size()];
    int count = 0;
    for (int i = 0; i < partition.size(); i++) {
      if (partition.eligible(i)) {
        found[count++] = partition.replica(i);
      }
    }
    return java.util.Arrays.copyOf(found, count);
  }

  private static int[] ids(List<Integer> list) {
    return list.stream().mapToInt(Integer::intValue).toArray();
  }

  private static ClusterSnapshot allCaughtUp(ClusterSnapshot view) {
    return view.withQuorum(
        view.quorum()
            .map(
                seen ->
                    new QuorumStatus(
                        seen.leader(),
                        seen.voters().stream()
                            .map(voter -> new Replica(voter.id(), voter.directory(), 1))
                            .toList(),
                        seen.observers(),
                        seen.fetchTimeout())));
  }

  private static ClusterSnapshot nobodyRecovers(ClusterSnapshot view) {
    return withServers(
        view,
        server ->
            with(
                server,
                server.platform(),
                server.recovery().map(_ -> RecoveryStatus.NOT_RECOVERING)));
  }

  private static ClusterSnapshot silenceIsDenial(ClusterSnapshot view) {
    return withServers(
        view,
        server ->
            with(
                server,
                server.platform(),
                server.recovery() instanceof Known
                    ? server.recovery()
                    : Observed.known(RecoveryStatus.NOT_RECOVERING, view.now())));
  }

  private static ClusterSnapshot otherRevisionDesired(ClusterSnapshot view) {
    return withServers(
        view,
        server ->
            with(
                server,
                server
                    .platform()
                    .map(
                        seen ->
                            new PlatformStatus(
                                seen.phase(),
                                seen.since(),
                                seen.ready(),
                                seen.why(),
                                seen.revisionRunning(),
                                "another",
                                seen.asked())),
                server.recovery()));
  }

  private static ClusterSnapshot withServers(
      ClusterSnapshot view, UnaryOperator<NodeStatus> otherwise) {
    SortedMap<Integer, NodeStatus> servers = new TreeMap<>();
    view.servers().forEach((id, server) -> servers.put(id, otherwise.apply(server)));
    return new ClusterSnapshot(
        view.now(),
        servers,
        view.quorum(),
        view.partitions(),
        view.reassignments(),
        view.anotherRoll());
  }

  private static NodeStatus with(
      NodeStatus server, Observed<PlatformStatus> platform, Observed<RecoveryStatus> recovery) {
    return new NodeStatus(
        server.id(),
        server.roles(),
        platform,
        recovery,
        server.answering(),
        server.fenced(),
        server.configuration());
  }

  private static NodeHistory withoutWhatWasCured(NodeHistory known) {
    return new NodeHistory(
        known.outstanding(),
        new TreeMap<>(),
        List.of(),
        known.reconfigurations(),
        known.reconfiguredAt(),
        known.progress(),
        known.settledSince(),
        known.returns(),
        known.returning());
  }

  private static NodeHistory withoutWhoIsAway(NodeHistory known) {
    return new NodeHistory(
        Optional.empty(),
        known.restarts(),
        known.cured(),
        known.reconfigurations(),
        known.reconfiguredAt(),
        known.progress(),
        known.settledSince(),
        known.returns(),
        known.returning());
  }
}
