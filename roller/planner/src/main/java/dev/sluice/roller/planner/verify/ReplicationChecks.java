// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.journal.ClusterHealth;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.ReplicaLag;
import dev.sluice.roller.planner.snapshot.ReplicationStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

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
  private final FollowerTracker.Report followers;

  /** The brokers that lead the partitions which this node follows. */
  private final Set<Integer> leaderIds = new TreeSet<>();

  /** The leaders behind which this node lags on at least one partition. */
  private final Set<Integer> leadersAhead = new TreeSet<>();

  /** Whether another follower is in sync on a partition on which this node lags. */
  private boolean othersKeepUp;

  /** The number of partitions whose ISR this node has joined without having caught up. */
  private int catchingUp;

  private final Set<Integer> catchingUpLeaderIds = new TreeSet<>();

  /** The number of partitions that prefer this node as their leader, but have another leader. */
  private int awaitingLeadership;

  /** The number of partitions that this node leads with at least one follower in the ISR. */
  private int ledWithFollowers;

  /** The number of replicated partitions that this node leads without a follower in the ISR. */
  private int ledAlone;

  ReplicationChecks(
      ClusterSnapshot snapshot,
      RollHistory history,
      RollPolicy policy,
      NodeStatus node,
      Change change,
      FollowerTracker.Report followers) {
    this.followers = followers;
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
    if (partition.isOffline() || !partition.hasReplica(id -> id == node.id())) {
      return;
    }
    if (partition.isLedBy(node.id())) {
      if (partition.isrSize() > 1) {
        ledWithFollowers++;
      } else if (partition.replicaCount() > 1) {
        ledAlone++;
      }
      return;
    }
    if (partition.awaitsPreferredLeader(node.id())) {
      awaitingLeadership++;
    }
    if (snapshot.knownReassignments().isAdding(partition, node.id())) {
      return;
    }
    int leaderId = partition.replica(partition.leaderPosition());
    leaderIds.add(leaderId);
    if (partition.lags(node.id())) {
      leadersAhead.add(leaderId);
      othersKeepUp |= partition.isrSize() > 1;
    } else if (table.isCatchingUp(partition, node.id())) {
      catchingUpLeaderIds.add(leaderId);
      catchingUp++;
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
   * Checks that the node is back in every ISR that it was in before the roll. Fails if the node has
   * cut off its followers, even before it has caught up, because writes are then at risk.
   */
  CheckResult isr() {
    boolean partitionsUnknown =
        snapshot.partitions() instanceof Missing<?>
            || HealthTracker.mayHidePartitions(table, node.id(), policy);
    if (node.isBroker() && partitionsUnknown) {
      return new CheckResult.Unconfirmed("ISR membership unknown");
    }
    if (followers.cutOff()) {
      return CheckResult.defect(
          "its followers dropped out of the ISR of %s that it leads, and none has fetched from it for %s; check that they can reach its inter-broker listener"
              .formatted(
                  partitions(ledAlone),
                  PlannerMessageFormat.duration(policy.timeouts().checkTimeout())));
    }

    int outOfSync =
        healthBeforeRoll.newlyOutOfSync(table, snapshot.knownReassignments(), node.id());
    if (outOfSync > 0) {
      String condition =
          "not yet in the ISR of " + partitions(outOfSync) + describeLag(node.checks().lag());
      if (lagPointsAtThisNode()) {
        return new CheckResult.Pending(condition, outOfSync);
      }
      return new CheckResult.Inconclusive(condition, outOfSync, List.copyOf(leadersAhead));
    }
    if (catchingUp > 0) {
      // If the node led now, the current leaders would truncate the records that the node lacks.
      String condition =
          "in the ISR, but still copying "
              + partitions(catchingUp)
              + describeLag(node.checks().lag());
      return new CheckResult.Inconclusive(condition, catchingUp, List.copyOf(catchingUpLeaderIds));
    }
    boolean comparedOnlyCounts = !healthBeforeRoll.outOfSync(node.id()).isComplete();
    if (comparedOnlyCounts && table.outOfSyncCount(node.id()) > 0) {
      return new CheckResult.NotVerifiable(
          "it lagged on too many partitions before the roll to compare them by name");
    }
    return CheckResult.passed();
  }

  /**
   * Returns whether the node's lag is its own fault. A node that cannot fetch lags behind every one
   * of its leaders. If it has only one leader, another follower must be in sync with that leader,
   * because a leader that cannot be reached holds back every follower.
   */
  private boolean lagPointsAtThisNode() {
    boolean leaderMayBeBroken =
        leadersAhead.stream().anyMatch(id -> history.forNode(id).change().pending().isPresent());
    boolean behindEveryLeader = leadersAhead.equals(leaderIds);
    return behindEveryLeader && !leaderMayBeBroken && (leadersAhead.size() > 1 || othersKeepUp);
  }

  /** Checks that the node's partitions have a leader, unless they had none before the roll. */
  CheckResult offlinePartitions() {
    PartitionSet offline = PartitionSet.of(table, this::isOfflineBecauseOfThisNode);
    int count = offline.minus(healthBeforeRoll.offline()).count();
    if (count > 0) {
      return new CheckResult.Pending("no leader for " + partitions(count), count);
    }
    return CheckResult.passed();
  }

  private boolean isOfflineBecauseOfThisNode(PartitionCursor partition) {
    if (!partition.isOffline() || !partition.hasReplica(id -> id == node.id())) {
      return false;
    }
    // If another replica is unavailable, the partition may be waiting for that replica's log.
    return partition.allReplicasMatch(id -> id == node.id() || snapshot.servesAllItsLogs(id));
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
    if (awaitingLeadership == 0) {
      return CheckResult.passed();
    }
    // The node is in sync, so only the controller can be holding up the election
    // (PartitionChangeBuilder.isValidNewLeader).
    String condition = "not yet the leader of " + partitions(awaitingLeadership);
    return new CheckResult.Inconclusive(condition, awaitingLeadership, List.of());
  }

  private boolean anotherBrokerServesCanary() {
    for (CanaryStatus canary : node.checks().canaries()) {
      if (canary.route() == CanaryStatus.Route.OTHER_BROKER && canary.error().isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Checks that followers can fetch from the node. It does not wait for a follower that has trouble
   * of its own, or that is catching up, as long as some follower is in sync.
   */
  CheckResult followers() {
    if (!followers.silentIds().isEmpty()) {
      String condition =
          "waiting for its out-of-sync followers on %s to fetch from it"
              .formatted(PlannerMessageFormat.nodes(followers.silentIds()));
      return new CheckResult.Inconclusive(
          condition, followers.laggingReplicas(), followers.silentIds());
    }
    // Without any follower in sync, nothing shows that the node replicates. A node that was down
    // is the exception, because its followers may be down too, and waiting for the roll to start
    // them.
    List<Integer> laggingIds = followers.laggingIds();
    if (ledWithFollowers > 0 || laggingIds.isEmpty() || !change.nodeServedBefore()) {
      return CheckResult.passed();
    }
    Optional<ReplicaLag> smallestLag =
        node.checks().followerLag().values().stream()
            .min(Comparator.comparingLong(ReplicaLag::records));
    String condition =
        "waiting for a follower on "
            + PlannerMessageFormat.nodes(laggingIds)
            + " to rejoin the ISR"
            + describeLag(smallestLag);
    return new CheckResult.Inconclusive(condition, followers.laggingReplicas(), laggingIds);
  }

  /** Checks that no high watermark is stuck, which shows a fault long before the ISR shrinks. */
  CheckResult replication() {
    if (table.replication(node.id()) == ReplicationStatus.STALLED) {
      // One slow follower in the ISR is enough to hold back a high watermark. So is an ISR below
      // min ISR (Partition.maybeIncrementLeaderHW).
      return new CheckResult.Inconclusive(
          "a follower does not fetch its new records", 0, inSyncFollowerIds());
    }
    return CheckResult.passed();
  }

  private List<Integer> inSyncFollowerIds() {
    Set<Integer> ids = new TreeSet<>();
    table.forEach(
        partition -> {
          if (partition.isLedBy(node.id())) {
            ids.addAll(partition.isr());
          }
        });
    ids.remove(node.id());
    return List.copyOf(ids);
  }

  /**
   * Returns whether the node leads partitions without writes, and nothing else shows that followers
   * can reach it. Followers that cannot fetch stay in the ISR of such partitions for a while: a new
   * leader drops them after {@code replica.lag.time.max.ms} (Replica.resetReplicaState).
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

  private static String partitions(int count) {
    return PlannerMessageFormat.count(count, "partition");
  }

  /** Returns a suffix such as ", 340 records behind, about 2m left", if the lag is known. */
  private static String describeLag(Optional<ReplicaLag> lag) {
    if (lag.isEmpty()) {
      return "";
    }
    String records = PlannerMessageFormat.count(lag.get().records(), "record");
    return ", %s behind, %s".formatted(records, PlannerMessageFormat.timeLeft(lag.get()));
  }
}
