// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartRequest;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartTrigger;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.ReplicationStatus;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.runtime.model.Observation;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;

/**
 * Simulates three combined nodes that take time to restart. Each observation advances the clock.
 */
public final class FakeRollCluster implements ClusterStateSource, RollActionExecutor {

  private static final Duration OBSERVATION_TIME = Duration.ofSeconds(5);
  private static final Duration RESTART_TIME = Duration.ofSeconds(12);
  private static final int NODE_COUNT = 3;

  final List<String> actions = new ArrayList<>();
  final SortedMap<Integer, Instant> startTimes = new TreeMap<>();
  public final RollRequest request;
  public StartupConfig startupConfig = StartupConfig.UNCHANGED;
  Instant now = Instant.parse("2026-01-01T00:00:00Z");
  Optional<Integer> failingNode = Optional.empty();

  /** How far the nodes' clocks are behind the roller's. */
  Duration clockLag = Duration.ZERO;

  boolean reportsHostTime;

  /** If present, restarts have no effect and fail for this reason. */
  Optional<String> restartFailure = Optional.empty();

  /** Whether a restart removes the node's authorizer. */
  boolean losesAuthorizer;

  List<String> missingAcls = List.of();
  Runnable beforeExecute = () -> {};
  Runnable afterObserve = () -> {};
  int ignoredElections;
  StepExecutor stepExecutor = new ImmediateStepExecutor(this::restart);

  /** Adds a partition on node 2 alone, which stays offline after a restart until an election. */
  boolean hasUnreplicatedPartition;

  private boolean unreplicatedOffline;
  private int partitionLeader = 1;

  public FakeRollCluster() {
    for (int id = 1; id <= NODE_COUNT; id++) {
      startTimes.put(id, now.minus(Duration.ofHours(1)));
    }
    request = new RollRequest(now, Optional.of("a test"), java.util.Set.of());
  }

  @Override
  public Observation observe(RollHistory history, RollPolicy policy) {
    now = now.plus(OBSERVATION_TIME);
    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    startTimes.keySet().forEach(id -> nodes.put(id, nodeStatus(id)));
    Observation observation =
        new Observation(
            new ClusterSnapshot(
                now,
                nodes,
                Observed.known(quorum(), now),
                Observed.known(partitions(), now),
                Observed.known(Reassignments.of(Map.of()), now),
                Obstacles.NONE),
            List.of());
    afterObserve.run();
    return observation;
  }

  private Instant startTime(int id) {
    return startTimes.getOrDefault(id, Instant.EPOCH);
  }

  private boolean isUp(int id) {
    return now.isAfter(startTime(id).plus(RESTART_TIME)) && !failingNode.equals(Optional.of(id));
  }

  private NodeStatus nodeStatus(int id) {
    boolean up = isUp(id);
    var status =
        new NodeStatus(
            id,
            EnumSet.allOf(NodeRole.class),
            Observed.known(
                new PlatformStatus(
                    ProcessState.RUNNING,
                    startTime(id).minus(clockLag),
                    up,
                    "",
                    "",
                    "",
                    List.of(
                        new RestartRequest(RestartTrigger.ROLL, "a test", request.requestedAt())),
                    Optional.empty(),
                    reportsHostTime ? startTime(id) : startTime(id).minus(clockLag),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty()),
                now),
            Observed.known(LogRecoveryStatus.NOT_RECOVERING, now),
            Observed.known(up, now),
            Observed.known(!up, now),
            Observed.known(ConfigDiff.NONE, now),
            new ServerInfo(Optional.empty(), Observed.known(List.of(), now)),
            startupConfig);
    return status.withChecks(checks(id));
  }

  private NodeChecks checks(int id) {
    if (!losesAuthorizer) {
      return NodeChecks.NONE;
    }
    String authorizer = actions.contains("restart " + id) ? "" : "StandardAuthorizer";
    var security = Map.of("authorizer.class.name", authorizer);
    var listeners =
        new ListenerReport(
            List.of(), Optional.empty(), Optional.empty(), security, List.of(), Optional.empty());
    return new NodeChecks(
        Observed.known(listeners, now),
        List.of(),
        Optional.empty(),
        NodeChecks.NONE.storage(),
        Optional.empty(),
        Optional.empty(),
        Map.of(),
        Observed.known(true, now));
  }

  private QuorumStatus quorum() {
    return new QuorumStatus(
        OptionalInt.of(1),
        startTimes.keySet().stream()
            .map(
                id ->
                    new Replica(
                        id, QuorumStatus.NO_DIRECTORY_ID, isUp(id) ? now.toEpochMilli() : 0))
            .toList(),
        List.of(),
        Duration.ofSeconds(2));
  }

  private PartitionTable partitions() {
    int[] isr = startTimes.keySet().stream().filter(this::isUp).mapToInt(id -> id).toArray();
    var table =
        PartitionTable.builder()
            .topic("t", 2)
            .partition(0, partitionLeader, new int[] {1, 2, 3}, isr, new int[0])
            .replication(partitionLeader, new ReplicationStatus(true, Set.of()));
    if (hasUnreplicatedPartition) {
      int[] replicas = {2};
      table
          .topic("unreplicated", 1)
          .partition(0, unreplicatedOffline ? -1 : 2, replicas, replicas, new int[0]);
    }
    return table.build();
  }

  @Override
  public StepExecutor stepExecutor() {
    return stepExecutor;
  }

  private StepResult restart(int id) {
    beforeExecute.run();
    if (restartFailure.isPresent()) {
      return new StepResult.Failed(restartFailure.get());
    }
    actions.add("restart " + id);
    startTimes.put(id, now);
    unreplicatedOffline |= id == 2;
    partitionLeader = partitionLeader == id ? id % NODE_COUNT + 1 : partitionLeader;
    return new StepResult.Succeeded();
  }

  @Override
  public UpdateResult update(int nodeId, List<ConfigOperation> operations) {
    throw new AssertionError("No node has a dynamic config to update");
  }

  @Override
  public void electPreferredLeaders(Elections elections) {
    List<TopicPartition> partitions = new ArrayList<>(elections.offline());
    elections.byBroker().values().forEach(partitions::addAll);
    partitions.forEach(partition -> actions.add("elect " + partition));
    if (partitions.contains(new TopicPartition("unreplicated", 0))) {
      unreplicatedOffline = !isUp(2);
    }
    if (partitions.contains(new TopicPartition("t", 0)) && ignoredElections-- <= 0) {
      partitionLeader = 1;
    }
  }

  @Override
  public List<String> logTail(int nodeId) {
    return List.of("log tail of node " + nodeId);
  }

  @Override
  public List<String> pollMissingAcls() {
    return missingAcls;
  }
}
