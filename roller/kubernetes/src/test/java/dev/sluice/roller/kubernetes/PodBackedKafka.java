// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.ReplicationStatus;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.runtime.ClusterStateSource;
import dev.sluice.roller.runtime.Elections;
import dev.sluice.roller.runtime.RollActionExecutor;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.Platform;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Simulates brokers that share one partition and are healthy exactly when their pods are ready.
 *
 * <p>The clock runs fast while a pod cannot start, so that tests need not wait for policy timeouts.
 */
final class PodBackedKafka implements ClusterStateSource, RollActionExecutor {

  private static final int CONTROLLER_ID = 100;
  private static final Duration CLOCK_STEP = Duration.ofMinutes(1);

  private final Platform platform;
  private final List<RollNode> nodes;
  private final SortedMap<Integer, PlatformStatus> statuses = new TreeMap<>();
  private Duration clockOffset = Duration.ZERO;

  PodBackedKafka(Platform platform, List<RollNode> nodes) {
    this.platform = platform;
    this.nodes = List.copyOf(nodes);
  }

  /** Returns the last observed statuses, by node ID. */
  SortedMap<Integer, PlatformStatus> statuses() {
    return statuses;
  }

  @Override
  public Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException {
    try {
      for (RollNode node : nodes) {
        statuses.put(node.id(), platform.status(node));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (statuses.values().stream()
        .anyMatch(status -> status.processState() == ProcessState.CANNOT_START)) {
      clockOffset = clockOffset.plus(CLOCK_STEP);
    }
    Instant now = Instant.now().plus(clockOffset);
    SortedMap<Integer, NodeStatus> nodeStatuses = new TreeMap<>();
    statuses.forEach((id, status) -> nodeStatuses.put(id, nodeStatus(id, status, now)));
    return new Observation(
        new ClusterSnapshot(
            now,
            nodeStatuses,
            Observed.known(quorum(now), now),
            Observed.known(partitions(), now),
            Observed.known(Reassignments.of(Map.of()), now),
            Obstacles.NONE),
        List.of());
  }

  private static NodeStatus nodeStatus(int id, PlatformStatus status, Instant now) {
    return new NodeStatus(
        id,
        Set.of(NodeRole.BROKER),
        Observed.known(status, now),
        Observed.known(LogRecoveryStatus.NOT_RECOVERING, now),
        Observed.known(status.ready(), now),
        Observed.known(!status.ready(), now),
        Observed.known(ConfigDiff.NONE, now),
        new ServerInfo(Optional.empty(), Observed.known(List.of(), now)),
        StartupConfig.UNCHANGED);
  }

  private static QuorumStatus quorum(Instant now) {
    return new QuorumStatus(
        OptionalInt.of(CONTROLLER_ID),
        List.of(new Replica(CONTROLLER_ID, QuorumStatus.NO_DIRECTORY_ID, now.toEpochMilli())),
        List.of(),
        Duration.ofSeconds(2));
  }

  private PartitionTable partitions() {
    int[] replicas = statuses.keySet().stream().mapToInt(id -> id).toArray();
    int[] isr =
        statuses.entrySet().stream()
            .filter(entry -> entry.getValue().ready())
            .mapToInt(Map.Entry::getKey)
            .toArray();
    var builder = PartitionTable.builder();
    // Without writes, a roll would watch each leader for 50 seconds.
    statuses.keySet().forEach(id -> builder.replication(id, new ReplicationStatus(true, Set.of())));
    return builder
        .topic("t", replicas.length - 1)
        .partition(0, isr.length == 0 ? -1 : isr[0], replicas, isr, new int[0])
        .build();
  }

  @Override
  public StepExecutor stepExecutor() {
    return platform.stepExecutor(nodes);
  }

  @Override
  public UpdateResult update(int nodeId, List<ConfigOperation> operations) {
    throw new AssertionError("No node has a dynamic config to update");
  }

  @Override
  public void electPreferredLeaders(Elections elections) {}

  @Override
  public List<String> logTail(int nodeId) {
    return nodes.stream()
        .filter(node -> node.id() == nodeId)
        .findFirst()
        .map(node -> platform.logTail(node, 10))
        .orElse(List.of());
  }
}
