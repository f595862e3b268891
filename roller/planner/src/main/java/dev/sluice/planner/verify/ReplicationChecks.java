package dev.sluice.planner.verify;

import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.journal.ClusterHealth;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.PartitionSet;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.observe.CanaryStatus;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.ListenerReport;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.Observed.Missing;
import dev.sluice.planner.observe.PartitionCursor;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.QuorumStatus;
import dev.sluice.planner.observe.ReplicaLag;
import dev.sluice.planner.observe.ReplicationStatus;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Checks that a changed node, which responds and is unfenced, replicates as before.
 *
 * <p>Rejoining the ISR proves only that the node can fetch from others. It must also lead, because
 * only then do the other brokers have to reach it.
 */
final class ReplicationChecks {

  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final ClusterHealth tolerated;
  private final NodeStatus node;
  private final Change change;
  private final PartitionTable table;
  private final Map<Integer, Integer> outOfSyncByFollower = new HashMap<>();
  private int awaited;
  private int replicated;
  private int isolated;

  ReplicationChecks(
      ClusterSnapshot snapshot,
      RollHistory history,
      RollPolicy policy,
      NodeStatus node,
      Change change) {
    this.snapshot = snapshot;
    this.history = history;
    this.policy = policy;
    this.tolerated = history.health().tolerated();
    this.node = node;
    this.change = change;
    this.table =
        node.isBroker()
            ? snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY)
            : PartitionTable.EMPTY;
    table.forEach(this::count);
  }

  private void count(PartitionCursor partition) {
    awaited += partition.awaitsPreferredLeader(node.id()) ? 1 : 0;
    if (!partition.isLedBy(node.id())) {
      return;
    }
    replicated += partition.isrSize() > 1 ? 1 : 0;
    isolated += partition.hasIsolatedLeader(id -> id == node.id() || wasFollowing(id)) ? 1 : 0;
    for (int i = 0; i < partition.replicaCount(); i++) {
      if (!partition.isInSync(i)
          && shouldFollow(partition.replica(i))
          && !tolerated.outOfSync(partition.replica(i)).contains(partition)) {
        outOfSyncByFollower.merge(partition.replica(i), 1, Integer::sum);
      }
    }
  }

  /** A controller that was down need not restore a lost quorum alone. */
  CheckResult quorum() {
    boolean wasVoter = change.baseline().voter();
    if (!node.isController() && !wasVoter) {
      return CheckResult.passed();
    }
    String condition = "not yet caught up with the metadata quorum";
    if (snapshot.quorum() instanceof Known<QuorumStatus>(QuorumStatus quorum, _)
        && quorum.leader().isPresent()) {
      Optional<QuorumStatus.Replica> voter = quorum.voter(node.id());
      if (quorum.isCaughtUp(node.id()) && (voter.isPresent() || !wasVoter)) {
        return CheckResult.passed();
      }
      return quorum.hasCaughtUpObserver(node.id())
          ? notAVoter(voter)
          : new CheckResult.Pending(condition, 0);
    }
    return change.restart().map(Restart::wasActive).orElse(true)
        ? new CheckResult.Pending(condition, 0)
        : new CheckResult.NotVerifiable("the quorum has no known leader");
  }

  /** Names the commands of KIP-853 that replace the directory that the quorum knows the node by. */
  private CheckResult notAVoter(Optional<QuorumStatus.Replica> oldVoter) {
    String tool = "kafka-metadata-quorum.sh --bootstrap-server HOST:PORT";
    String remove =
        oldVoter
            .map(
                voter ->
                    "run '%s remove-controller --controller-id %d --controller-directory-id %s', and then "
                        .formatted(tool, node.id(), voter.directoryName()))
            .orElse("");
    return new CheckResult.Failed(
        Failure.Type.NOT_A_VOTER,
        "no longer votes in the metadata quorum, but only observes it. To make it a voter, %srun '%s --command-config server.properties add-controller' with its properties file"
            .formatted(remove, tool));
  }

  CheckResult isr(Instant process) {
    if (node.isBroker()
        && (snapshot.partitions() instanceof Missing<?>
            || HealthTracker.mayHidePartitions(table, node.id(), policy))) {
      return new CheckResult.Unconfirmed("ISR membership unknown");
    }
    if (isolated > 0 && laggingFollowers() > 0 && !inheritsIsolation(process)) {
      return CheckResult.defect(
          "its followers dropped out of the ISR of %s that it leads; check that they can reach its inter-broker listener"
              .formatted(partitions(isolated)));
    }
    int outOfSync = newlyOutOfSync(node.id());
    if (outOfSync <= 0
        && table.outOfSyncCount(node.id()) > 0
        && !tolerated.outOfSync(node.id()).isComplete()) {
      return new CheckResult.NotVerifiable(
          "it lagged on too many partitions before the roll to compare them by name");
    }
    return pendingUnlessZero(
        outOfSync, "not yet in the ISR of " + partitions(outOfSync) + describeLag());
  }

  CheckResult offlinePartitions() {
    int offline =
        PartitionSet.of(
                table,
                partition ->
                    partition.isOffline()
                        && partition.hasReplica(id -> id == node.id())
                        && !partition.hasReplica(id -> id != node.id() && mayWithholdLog(id)))
            .minus(tolerated.offline())
            .count();
    return pendingUnlessZero(offline, "no leader for " + partitions(offline));
  }

  /**
   * An update moves no leadership, so it needs an election only to let the canary reach the node.
   */
  CheckResult leadership() {
    if (change.isUpdate()
        && node.checks().canaries().stream()
            .allMatch(
                canary ->
                    canary.route() != CanaryStatus.Route.OTHER_BROKER
                        || canary.error().isPresent())) {
      return CheckResult.passed();
    }
    return awaited > 0 && policy.isExempt(node.id(), SafetyRule.LEADERSHIP)
        ? new CheckResult.NotVerifiable("it is exempt")
        : pendingUnlessZero(awaited, "not yet the leader of " + partitions(awaited));
  }

  CheckResult followers() {
    int lagging = laggingFollowers();
    return pendingUnlessZero(
        lagging,
        PlannerMessageFormat.count(lagging, "follower replica")
            + " of its partitions out of sync"
            + describeLag());
  }

  CheckResult replication() {
    return table.replication(node.id()) == ReplicationStatus.STALLED
        ? new CheckResult.Pending("its followers do not fetch new records", 0)
        : CheckResult.passed();
  }

  /**
   * Returns whether only time can show that followers reach the node. They stay in the ISR of an
   * idle partition for a while even if they cannot fetch. An update closes none of their
   * connections.
   */
  boolean isIdleLeader() {
    Optional<String> endpoint =
        node.checks().listeners().toOptional().flatMap(ListenerReport::replicationEndpoint);
    return !change.isUpdate()
        && replicated > 0
        && table.replication(node.id()) == ReplicationStatus.IDLE
        && !(endpoint.isPresent() && endpoint.equals(change.baseline().replicationEndpoint()));
  }

  private static CheckResult pendingUnlessZero(int remaining, String condition) {
    return remaining > 0 ? new CheckResult.Pending(condition, remaining) : CheckResult.passed();
  }

  private static String partitions(int count) {
    return PlannerMessageFormat.count(count, "partition");
  }

  private String describeLag() {
    if (!(node.checks().lag().orElse(null) instanceof ReplicaLag(long records, _, var timeLeft))) {
      return "";
    }
    return ", %s behind, %s"
        .formatted(
            PlannerMessageFormat.count(records, "record"),
            timeLeft
                .map(time -> "about " + PlannerMessageFormat.duration(time) + " left")
                .orElse("time left unknown"));
  }

  private int newlyOutOfSync(int nodeId) {
    return tolerated.newlyOutOfSync(table, nodeId);
  }

  /** A follower's tolerated lag on other partitions must not excuse its lag on these. */
  private int laggingFollowers() {
    return outOfSyncByFollower.entrySet().stream()
        .mapToInt(entry -> Math.clamp(newlyOutOfSync(entry.getKey()), 0, entry.getValue()))
        .sum();
  }

  /** An offline partition is not the changed node's fault if its last leader may be this one. */
  private boolean mayWithholdLog(int nodeId) {
    NodeStatus other = snapshot.nodes().get(nodeId);
    return other == null
        || !other.servesRequests()
        || !other.server().knownOfflineLogDirs().isEmpty();
  }

  /** The process that replaces an isolated leader starts without followers, which need time. */
  private boolean inheritsIsolation(Instant process) {
    return change
        .failure()
        .map(failure -> !failure.process().equals(process))
        .orElse(change.restart().filter(restart -> !restart.replacesHealthyProcess()).isPresent());
  }

  /** A follower that has itself restarted in the meantime proves nothing against the leader. */
  private boolean wasFollowing(int nodeId) {

    return shouldFollow(nodeId)
        && !(snapshot.node(nodeId).platform() instanceof Known<PlatformStatus>(var process, _)
            && process.localSince().isAfter(change.startedAt()));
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
