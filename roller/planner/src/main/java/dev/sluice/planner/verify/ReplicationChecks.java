package dev.sluice.planner.verify;

import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.Failure;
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
  private final ClusterHealth healthBeforeRoll;
  private final NodeStatus node;
  private final Change change;
  private final PartitionTable table;

  /**
   * For each follower, the number of this node's partitions on which it should be in sync but lags.
   */
  private final Map<Integer, Integer> outOfSyncByFollower = new HashMap<>();

  /** The number of partitions that prefer this node as their leader, but have another leader. */
  private int awaitingLeadership;

  /** The number of partitions that this node leads with at least one follower in the ISR. */
  private int ledWithFollowers;

  /**
   * The number of partitions that this node leads and whose healthy followers have left the ISR.
   */
  private int ledInIsolation;

  ReplicationChecks(
      ClusterSnapshot snapshot,
      RollHistory history,
      RollPolicy policy,
      NodeStatus node,
      Change change) {
    this.snapshot = snapshot;
    this.history = history;
    this.policy = policy;
    this.healthBeforeRoll = history.health().tolerated();
    this.node = node;
    this.change = change;
    this.table =
        node.isBroker()
            ? snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY)
            : PartitionTable.EMPTY;
    table.forEach(this::countPartition);
  }

  /** Adds one partition to the counts, so that a single scan serves all checks. */
  private void countPartition(PartitionCursor partition) {
    if (partition.awaitsPreferredLeader(node.id())) {
      awaitingLeadership++;
    }
    if (!partition.isLedBy(node.id())) {
      return;
    }
    if (partition.isrSize() > 1) {
      ledWithFollowers++;
    }
    if (partition.hasIsolatedLeader(id -> id == node.id() || hasBeenAbleToFollow(id))) {
      ledInIsolation++;
    }
    for (int i = 0; i < partition.replicaCount(); i++) {
      int followerId = partition.replica(i);
      if (partition.isInSync(i) || !isAbleToFollow(followerId)) {
        continue;
      }
      boolean laggedBeforeRoll = healthBeforeRoll.outOfSync(followerId).contains(partition);
      if (!laggedBeforeRoll) {
        outOfSyncByFollower.merge(followerId, 1, Integer::sum);
      }
    }
  }

  /** Checks that a controller has caught up with the quorum, and still votes if it did before. */
  CheckResult quorum() {
    boolean wasVoter = change.baseline().voter();
    if (!node.isController() && !wasVoter) {
      return CheckResult.passed();
    }
    var notCaughtUp = new CheckResult.Pending("not yet caught up with the metadata quorum", 0);
    if (!(snapshot.quorum() instanceof Known<QuorumStatus>(QuorumStatus quorum, _))
        || quorum.leader().isEmpty()) {
      if (change.isUpdate() || change.stoppedServingProcess()) {
        return notCaughtUp;
      }
      // This controller was down, and the quorum may need the roll to start other controllers too.
      return new CheckResult.NotVerifiable("the quorum has no known leader");
    }
    Optional<QuorumStatus.Replica> voter = quorum.voter(node.id());
    boolean lostVote = wasVoter && voter.isEmpty();
    if (quorum.isCaughtUp(node.id()) && !lostVote) {
      return CheckResult.passed();
    }
    if (quorum.hasCaughtUpObserver(node.id())) {
      return notAVoter(voter);
    }
    return notCaughtUp;
  }

  /**
   * Fails a controller that has become an observer, and names the commands that make it a voter.
   *
   * @param oldVoter the voter that the quorum still lists with the node's old directory ID
   *     (KIP-853)
   */
  private CheckResult notAVoter(Optional<QuorumStatus.Replica> oldVoter) {
    String tool = "kafka-metadata-quorum.sh --bootstrap-server HOST:PORT";
    String cause =
        "no longer votes in the metadata quorum, but only observes it. To make it a voter, ";
    if (oldVoter.isPresent()) {
      cause +=
          "run '%s remove-controller --controller-id %d --controller-directory-id %s', and then "
              .formatted(tool, node.id(), oldVoter.get().directoryName());
    }
    cause +=
        "run '%s --command-config server.properties add-controller' with its properties file"
            .formatted(tool);
    return new CheckResult.Failed(Failure.Type.NOT_A_VOTER, cause);
  }

  /**
   * Checks that the node is back in every ISR that it was in before the roll. Fails at once if the
   * node leads partitions and its followers have dropped out, because writes are then at risk.
   */
  CheckResult isr(Instant processStartedAt) {
    boolean partitionsUnknown =
        snapshot.partitions() instanceof Missing<?>
            || HealthTracker.mayHidePartitions(table, node.id(), policy);
    if (node.isBroker() && partitionsUnknown) {
      return new CheckResult.Unconfirmed("ISR membership unknown");
    }
    boolean followersDroppedOut = ledInIsolation > 0 && laggingFollowerReplicas() > 0;
    if (followersDroppedOut && !replacedUnhealthyProcess(processStartedAt)) {
      return CheckResult.defect(
          "its followers dropped out of the ISR of %s that it leads; check that they can reach its inter-broker listener"
              .formatted(partitions(ledInIsolation)));
    }
    int outOfSync = healthBeforeRoll.newlyOutOfSync(table, node.id());
    if (outOfSync > 0) {
      String condition = "not yet in the ISR of " + partitions(outOfSync) + describeLag();
      return new CheckResult.Pending(condition, outOfSync);
    }
    boolean comparedOnlyCounts = !healthBeforeRoll.outOfSync(node.id()).isComplete();
    if (comparedOnlyCounts && table.outOfSyncCount(node.id()) > 0) {
      return new CheckResult.NotVerifiable(
          "it lagged on too many partitions before the roll to compare them by name");
    }
    return CheckResult.passed();
  }

  /** Checks that the node's partitions have a leader, unless they had none before the roll. */
  CheckResult offlinePartitions() {
    PartitionSet offline = PartitionSet.of(table, this::isOfflineBecauseOfThisNode);
    int count = offline.minus(healthBeforeRoll.offline()).count();
    return pendingUnlessZero(count, "no leader for " + partitions(count));
  }

  private boolean isOfflineBecauseOfThisNode(PartitionCursor partition) {
    if (!partition.isOffline() || !partition.hasReplica(id -> id == node.id())) {
      return false;
    }
    // If another replica is unavailable, the partition may be waiting for that replica's log.
    return partition.allReplicasMatch(id -> id == node.id() || servesAllItsLogs(id));
  }

  /** Checks that the node leads the partitions that have it as their preferred leader. */
  CheckResult leadership() {
    // A config update takes no leadership away from the broker. Wait for an election only if the
    // canary's partition has another leader, because the canary would then not test this broker.
    if (change.isUpdate() && !anotherBrokerServesCanary()) {
      return CheckResult.passed();
    }
    if (awaitingLeadership > 0 && policy.isExempt(node.id(), SafetyRule.LEADERSHIP)) {
      return new CheckResult.NotVerifiable("it is exempt");
    }
    String condition = "not yet the leader of " + partitions(awaitingLeadership);
    return pendingUnlessZero(awaitingLeadership, condition);
  }

  private boolean anotherBrokerServesCanary() {
    for (CanaryStatus canary : node.checks().canaries()) {
      if (canary.route() == CanaryStatus.Route.OTHER_BROKER && canary.error().isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /** Checks that the followers of the partitions that the node leads are in sync. */
  CheckResult followers() {
    int lagging = laggingFollowerReplicas();
    String replicas = PlannerMessageFormat.count(lagging, "follower replica");
    return pendingUnlessZero(lagging, replicas + " of its partitions out of sync" + describeLag());
  }

  /** Checks that no high watermark is stuck, which shows a fault long before the ISR shrinks. */
  CheckResult replication() {
    if (table.replication(node.id()) == ReplicationStatus.STALLED) {
      return new CheckResult.Pending("its followers do not fetch new records", 0);
    }
    return CheckResult.passed();
  }

  /**
   * Returns whether the node leads partitions without writes, and nothing else shows that followers
   * can reach it. Followers that cannot fetch stay in the ISR of such partitions for a while.
   */
  boolean isIdleLeader() {
    if (change.isUpdate()) {
      return false; // An update closes none of the followers' connections.
    }
    boolean idle = table.replication(node.id()) == ReplicationStatus.IDLE;
    return idle && ledWithFollowers > 0 && !reachedUnchangedInterBrokerListener();
  }

  /** Returns whether the roller has connected to the node in the same way as a follower would. */
  private boolean reachedUnchangedInterBrokerListener() {
    Optional<String> endpoint =
        node.checks().listeners().toOptional().flatMap(ListenerReport::replicationEndpoint);
    return endpoint.isPresent() && endpoint.equals(change.baseline().replicationEndpoint());
  }

  private static CheckResult pendingUnlessZero(int remaining, String condition) {
    return remaining > 0 ? new CheckResult.Pending(condition, remaining) : CheckResult.passed();
  }

  private static String partitions(int count) {
    return PlannerMessageFormat.count(count, "partition");
  }

  /** Returns a suffix such as ", 340 records behind, about 2m left", if the lag is known. */
  private String describeLag() {
    if (node.checks().lag().isEmpty()) {
      return "";
    }
    ReplicaLag lag = node.checks().lag().get();
    String behind = ", " + PlannerMessageFormat.count(lag.records(), "record") + " behind";
    if (lag.timeLeft().isEmpty()) {
      return behind + ", time left unknown";
    }
    return behind + ", about " + PlannerMessageFormat.duration(lag.timeLeft().get()) + " left";
  }

  /** Counts the follower replicas of this node's partitions that left the ISR during the roll. */
  private int laggingFollowerReplicas() {
    int total = 0;
    for (var follower : outOfSyncByFollower.entrySet()) {
      int behindThisNode = follower.getValue();
      // behindThisNode can include lag from before the roll, if there were too many lagging
      // partitions to record by name. So count at most the number by which the follower's lagging
      // partitions have grown.
      int newlyBehindAnyNode =
          Math.max(0, healthBeforeRoll.newlyOutOfSync(table, follower.getKey()));
      total += Math.min(behindThisNode, newlyBehindAnyNode);
    }
    return total;
  }

  private boolean servesAllItsLogs(int nodeId) {
    NodeStatus other = snapshot.nodes().get(nodeId);
    return other != null
        && other.servesRequests()
        && other.server().knownOfflineLogDirs().isEmpty();
  }

  /**
   * Returns whether the node's process took over from a process that was broken or down. The
   * followers may have dropped out before this process started, so they get time to catch up.
   */
  private boolean replacedUnhealthyProcess(Instant processStartedAt) {
    if (change.failure().isPresent()) {
      Instant failedProcess = change.failure().get().process();
      return !failedProcess.equals(processStartedAt);
    }
    return change.restart().isPresent() && !change.restart().get().replacesHealthyProcess();
  }

  /** Returns whether a follower is able to follow, and has not restarted since the change began. */
  private boolean hasBeenAbleToFollow(int nodeId) {
    return isAbleToFollow(nodeId) && !snapshot.node(nodeId).processChangedAfter(change.startedAt());
  }

  /**
   * Returns whether a follower's lag can be blamed on its leader. It cannot if the follower is
   * down, is being restarted or is part of a reassignment.
   */
  private boolean isAbleToFollow(int nodeId) {
    NodeStatus follower = snapshot.nodes().get(nodeId);
    return follower != null
        && follower.servesRequests()
        && !history.forNode(nodeId).hasPendingRestart()
        && !HealthTracker.isReassigning(snapshot, nodeId);
  }
}
