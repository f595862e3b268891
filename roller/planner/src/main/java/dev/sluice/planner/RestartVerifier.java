package dev.sluice.planner;

import dev.sluice.planner.history.ClusterHealth;
import dev.sluice.planner.history.NodeHistory;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.NodeState.CatchingUp;
import dev.sluice.planner.model.NodeState.CatchingUp.Phase;
import dev.sluice.planner.model.PartitionSet;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.PartitionCursor;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a restarted node, which responds and is unfenced, has done its whole job.
 *
 * <p>Rejoining the ISR proves only that the node can fetch from others. It must also lead, because
 * only then do the other brokers have to reach it. Its listeners are checked before it is asked to
 * lead, so that clients are not sent to a node that they cannot use.
 */
final class RestartVerifier {
  private final ClusterSnapshot snapshot;
  private final ClusterHealth tolerated;
  private final RollHistory history;
  private final RollPolicy policy;
  private final Set<Integer> activeIds;
  private final ClientVerifier clients;

  /**
   * Creates a verifier.
   *
   * @param activeIds the nodes that respond and are unfenced
   */
  RestartVerifier(
      ClusterSnapshot snapshot, RollHistory history, RollPolicy policy, Set<Integer> activeIds) {
    this.snapshot = snapshot;
    this.tolerated = history.health().tolerated();
    this.history = history;
    this.policy = policy;
    this.activeIds = activeIds;
    this.clients = new ClientVerifier(snapshot, history, policy);
  }

  /** Returns the node's defect, the first condition that it does not meet yet, or ready. */
  NodeState verify(NodeStatus node, PlatformStatus process) {
    Optional<NodeState> problem =
        checkVersion(node, policy)
            .filter(_ -> !history.maintenance().rollbackCauses().containsKey(node.id()))
            .or(() -> clients.checkListeners(node))
            .or(() -> checkLogDirs(node))
            .or(() -> checkQuorum(node));
    if (problem.isPresent()) {
      return problem.get();
    }
    if (!node.isBroker()) {
      return awaitReadyTime(node, policy.timeouts().minReadyTime());
    }
    return snapshot.partitions() instanceof Known<PartitionTable>(PartitionTable table, _)
            && !HealthTracker.mayHidePartitions(table, node.id(), policy)
        ? verifyPartitions(node, process, table)
        : new CatchingUp(Phase.PARTITIONS_UNKNOWN, 0);
  }

  static Optional<NodeState> checkVersion(NodeStatus node, RollPolicy policy) {
    Optional<String> actual = node.server().version();
    return policy
        .expectedVersion()
        .filter(expected -> !actual.equals(Optional.of(expected)))
        .map(
            expected ->
                new NodeState.Faulty(
                    actual
                        .map(version -> "it runs Kafka " + version + " instead of " + expected)
                        .orElse(
                            "its version cannot be read"
                                + (node.isBroker() ? "" : " without --bootstrap-controller"))));
  }

  private Optional<NodeState> checkLogDirs(NodeStatus node) {
    if (!node.isBroker() || policy.isExempt(node.id(), SafetyRule.LOG_DIRECTORY)) {
      return Optional.empty();
    }
    if (!(node.server().offlineLogDirs() instanceof Known<List<String>>(List<String> dirs, _))) {
      return Optional.of(new CatchingUp(Phase.LOG_DIRECTORIES_UNKNOWN, 0));
    }
    return dirs.stream()
        .findAny()
        .map(
            _ ->
                new NodeState.Faulty(
                    "its log directory " + String.join(", ", dirs) + " is offline"));
  }

  /** A controller that was down need not restore a lost quorum alone. */
  private Optional<NodeState> checkQuorum(NodeStatus node) {
    if (!node.isController()) {
      return Optional.empty();
    }
    boolean caughtUp =
        snapshot
            .quorum()
            .toOptional()
            .filter(quorum -> quorum.leader().isPresent())
            .map(quorum -> quorum.isCaughtUp(node.id()))
            .orElseGet(() -> !restartOf(node).wasActive());
    return caughtUp ? Optional.empty() : Optional.of(new CatchingUp(Phase.QUORUM, 0));
  }

  private NodeState verifyPartitions(
      NodeStatus node, PlatformStatus process, PartitionTable table) {
    int id = node.id();
    Leadership leadership = new Leadership(id);
    table.forEach(leadership::add);
    int laggingFollowers = leadership.laggingFollowers(table);
    if (leadership.isolated > 0 && laggingFollowers > 0 && !inheritsIsolation(node, process)) {
      return new NodeState.Faulty(
          "its followers dropped out of the ISR of %s that it leads; check that they can reach its inter-broker listener"
              .formatted(PlannerMessageFormat.count(leadership.isolated, "partition")));
    }
    int outOfSync = table.outOfSyncCount(id) - tolerated.outOfSyncCount(id);
    if (outOfSync > 0) {
      return new CatchingUp(Phase.ISR, outOfSync);
    }
    PartitionSet offline =
        PartitionSet.of(
                table,
                partition ->
                    partition.isOffline()
                        && partition.hasReplica(replica -> replica == id)
                        && !partition.hasReplica(
                            replica -> replica != id && mayWithholdLog(replica)))
            .minus(tolerated.offline());
    if (!offline.isEmpty()) {
      return new CatchingUp(Phase.OFFLINE_PARTITIONS, offline.count());
    }
    if (leadership.awaited > 0 && !policy.isExempt(id, SafetyRule.LEADERSHIP)) {
      return new CatchingUp(Phase.LEADERSHIP, leadership.awaited);
    }
    if (laggingFollowers > 0) {
      return new CatchingUp(Phase.FOLLOWERS, laggingFollowers);
    }
    return switch (table.replication(id)) {
      case STALLED -> new CatchingUp(Phase.REPLICATION, 0);
      case IDLE ->
          awaitReadyTime(
              node,
              leadership.replicated > 0
                  ? policy.timeouts().idleReadyTime()
                  : policy.timeouts().minReadyTime());
      case ADVANCING -> awaitReadyTime(node, policy.timeouts().minReadyTime());
    };
  }

  /** An offline partition is not the restarted node's fault if its last leader may be this one. */
  private boolean mayWithholdLog(int nodeId) {
    return !activeIds.contains(nodeId)
        || !snapshot.node(nodeId).server().knownOfflineLogDirs().isEmpty();
  }

  /** The process that replaces an isolated leader starts without followers, which need time. */
  private boolean inheritsIsolation(NodeStatus node, PlatformStatus process) {
    NodeHistory.Restart restart = restartOf(node);
    return history
        .forNode(node.id())
        .failedProcess()
        .map(failed -> !failed.equals(process.since()))
        .orElse(restart.isRepair() || !restart.wasActive());
  }

  private NodeState awaitReadyTime(NodeStatus node, Duration readyTime) {
    Instant since = history.forNode(node.id()).healthySince().orElse(snapshot.now());
    return clients
        .checkClients(node)
        .orElseGet(
            () ->
                snapshot.now().isBefore(since.plus(readyTime))
                    ? CatchingUp.healthySince(since)
                    : clients.soak(node));
  }

  private NodeHistory.Restart restartOf(NodeStatus node) {
    return history.forNode(node.id()).pendingRestart().orElseThrow();
  }

  /** Counts the partitions that one broker leads or should lead. */
  private final class Leadership {
    private final int leaderId;
    private final Map<Integer, Integer> outOfSyncByFollower = new HashMap<>();
    private int awaited;
    private int replicated;
    private int isolated;

    Leadership(int leaderId) {
      this.leaderId = leaderId;
    }

    void add(PartitionCursor partition) {
      awaited += partition.awaitsPreferredLeader(leaderId) ? 1 : 0;
      if (!partition.isLedBy(leaderId)) {
        return;
      }
      replicated += partition.isrSize() > 1 ? 1 : 0;
      isolated += partition.hasIsolatedLeader(id -> id == leaderId || wasFollowing(id)) ? 1 : 0;
      for (int i = 0; i < partition.replicaCount(); i++) {
        if (!partition.isInSync(i) && shouldFollow(partition.replica(i))) {
          outOfSyncByFollower.merge(partition.replica(i), 1, Integer::sum);
        }
      }
    }

    /** A follower's tolerated lag on other partitions must not excuse its lag on these. */
    int laggingFollowers(PartitionTable table) {
      return outOfSyncByFollower.entrySet().stream()
          .mapToInt(
              entry ->
                  Math.clamp(
                      table.outOfSyncCount(entry.getKey())
                          - tolerated.outOfSyncCount(entry.getKey()),
                      0,
                      entry.getValue()))
          .sum();
    }

    /** A follower that has itself restarted in the meantime proves nothing against the leader. */
    private boolean wasFollowing(int nodeId) {
      Instant restartedAt = restartOf(snapshot.node(leaderId)).startedAt();
      return shouldFollow(nodeId)
          && !(snapshot.node(nodeId).platform() instanceof Known<PlatformStatus>(var process, _)
              && process.localSince().isAfter(restartedAt));
    }

    /** A follower that is restarting or receiving new replicas lags for reasons of its own. */
    private boolean shouldFollow(int nodeId) {
      NodeStatus follower = snapshot.nodes().get(nodeId);
      return follower != null
          && follower.servesRequests()
          && history.forNode(nodeId).pendingRestart().isEmpty()
          && !HealthTracker.isReassigning(snapshot, nodeId);
    }
  }
}
