// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.journal.ClusterHealth;
import dev.sluice.roller.planner.model.FollowerStatus;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollTimeouts;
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
import dev.sluice.roller.planner.snapshot.ReplicationThrottle;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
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

  private final ChangedNode changed;
  private final ClusterSnapshot snapshot;
  private final NodeStatus node;

  private final PartitionTable table;
  private final FollowerStatus followers;

  /** The brokers that lead the partitions on which this node has not caught up. */
  private final Set<Integer> leadersAhead = new TreeSet<>();

  /** The same, without the partitions on which this node lagged before the roll. */
  private final Set<Integer> awaitedLeaderIds = new TreeSet<>();

  /** The number of partitions whose ISR this node has joined without having caught up. */
  private int catchingUp;

  /** The number of partitions that prefer this node as their leader, but have another leader. */
  private int awaitingLeadership;

  /** The number of this node's partitions that have a leader, but are below min ISR. */
  private int rejectingWrites;

  private boolean leadsInSyncFollower;

  ReplicationChecks(ChangedNode changed) {
    this.changed = changed;
    this.snapshot = changed.snapshot();
    this.node = changed.status();

    this.table = changed.partitions();
    this.followers = changed.followers().statusOf(node);
    table.forEach(this::countPartition);
  }

  /** Adds one partition to the counts, so that a single scan serves all checks. */
  private void countPartition(PartitionCursor partition) {
    if (partition.isOffline() || !partition.hasReplica(id -> id == node.id())) {
      return;
    }
    leadsInSyncFollower |= partition.isLedBy(node.id()) && partition.isrSize() > 1;
    if (partition.rejectsWrites()) {
      rejectingWrites++;
    }
    if (partition.awaitsPreferredLeader(node.id())) {
      awaitingLeadership++;
    }
    if (partition.isLedBy(node.id())
        || snapshot.knownReassignments().isAdding(partition, node.id())) {
      return;
    }
    if (partition.lags(node.id())) {
      leadersAhead.add(partition.leaderId());
      if (!changed.history().health().tolerated().outOfSync(node.id()).contains(partition)) {
        awaitedLeaderIds.add(partition.leaderId());
      }
    } else if (table.isCatchingUp(partition, node.id())) {
      leadersAhead.add(partition.leaderId());
      awaitedLeaderIds.add(partition.leaderId());
      catchingUp++;
    }
  }

  /** Checks that a controller has caught up with the quorum, and still votes if it did before. */
  CheckResult quorum() {
    boolean wasVoter = changed.change().baseline().voter();
    if (!node.isController() && !wasVoter) {
      return CheckResult.passed();
    }
    var notCaughtUp = new CheckResult.Pending("not yet caught up with the metadata quorum", 0);
    if (!(snapshot.quorum() instanceof Known<QuorumStatus>(QuorumStatus quorum, _))
        || quorum.leader().isEmpty()) {
      if (changed.change().isUpdate() || changed.change().stoppedServingProcess()) {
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
            || changed.policy().mayHidePartitions(table, node.id());
    if (node.isBroker() && partitionsUnknown) {
      return new CheckResult.Unconfirmed("ISR membership unknown");
    }
    if (followers.cutOff()) {
      return CheckResult.defect(
          followers.describeCutOff(changed.policy().timeouts().checkTimeout()));
    }
    ClusterHealth healthBeforeRoll = changed.history().health().tolerated();
    PartitionSet outOfSync =
        healthBeforeRoll.newlyOutOfSync(table, snapshot.knownReassignments(), node.id());
    if (!outOfSync.isEmpty()) {
      String condition =
          "not yet in the ISR of "
              + partitions(outOfSync.count())
              + describeLag(node.checks().lag())
              + describeThrottle(awaitedLeaderIds, Set.of(node.id()));
      if (rejectingWrites > 0) {
        condition += "; acks=all writes fail on " + partitions(rejectingWrites);
      }
      String hint =
          "check that it can reach the leaders of %s on %s, and log in to them"
              .formatted(outOfSync.describe(), PlannerMessageFormat.nodes(leadersAhead));
      if (!snapshot.hasActiveController()) {
        hint = "Sluice sees no leader of the metadata quorum, without which no ISR can change";
      }
      return compareWithControls(
          new CheckResult.Pending(condition, outOfSync.count(), Optional.of(hint)));
    }
    if (catchingUp > 0) {
      // If the node led now, the current leaders would truncate the records that the node lacks.
      String condition =
          "in the ISR, but still copying "
              + partitions(catchingUp)
              + describeLag(node.checks().lag());
      return compareWithControls(
          CheckResult.Pending.onOtherNodes(condition, catchingUp, leadersAhead));
    }
    boolean comparedOnlyCounts = !healthBeforeRoll.outOfSync(node.id()).isComplete();
    if (comparedOnlyCounts && table.outOfSyncCount(node.id()) > 0) {
      return new CheckResult.NotVerifiable(
          "it lagged on too many partitions before the roll to compare them by name");
    }
    return CheckResult.passed();
  }

  /**
   * Avoids blaming the node for its lag if brokers outside its batch cannot follow the same leaders
   * either.
   */
  private CheckResult compareWithControls(CheckResult.Pending lagging) {
    // No follower has been seen to fetch at its first measurement, so name no suspect that early.
    // The repair delay is never longer than the timeout after which the node would be blamed.
    RollTimeouts timeouts = changed.policy().timeouts();
    Duration stalledFor = changed.previous().progress().stalledFor(snapshot.now());
    if (stalledFor.compareTo(timeouts.repairDelay()) < 0) {
      return lagging;
    }
    Instant cutoff = snapshot.now().minus(timeouts.checkTimeout());
    Optional<String> sharedCause = changed.controls().compareReplication(awaitedLeaderIds, cutoff);
    if (sharedCause.isEmpty()) {
      return lagging;
    }
    return new CheckResult.SharedFailure(
        sharedCause.get(), lagging.condition(), lagging.remaining());
  }

  /** Checks that the node's partitions have a leader, unless they had none before the roll. */
  CheckResult offlinePartitions() {
    PartitionSet before = changed.history().health().tolerated().offline();
    int count = before.findNew(table, PartitionCursor::isOffline, this::dependsOnThisNode).count();
    if (count > 0) {
      return new CheckResult.Pending("no leader for " + partitions(count), count);
    }
    return CheckResult.passed();
  }

  /** If another replica is unavailable, an offline partition may be waiting for that one's log. */
  private boolean dependsOnThisNode(PartitionCursor partition) {
    return partition.hasReplica(id -> id == node.id())
        && partition.allReplicasMatch(id -> id == node.id() || snapshot.servesAllItsLogs(id));
  }

  /** Checks that the node leads the partitions that have it as their preferred leader. */
  CheckResult leadership() {
    // A config update takes no leadership away from the broker. Wait for an election only if the
    // canary's partition has another leader, because the canary would then not test this broker.
    if (changed.change().isUpdate() && !anotherBrokerServesCanary()) {
      return CheckResult.passed();
    }
    if (awaitingLeadership > 0 && changed.policy().isExempt(node.id(), SafetyRule.LEADERSHIP)) {
      return new CheckResult.NotVerifiable("it is exempt");
    }
    if (awaitingLeadership == 0) {
      return CheckResult.passed();
    }
    String condition = "not yet the leader of " + partitions(awaitingLeadership);
    return new CheckResult.Pending(condition, awaitingLeadership);
  }

  private boolean anotherBrokerServesCanary() {
    for (CanaryStatus canary : node.checks().canaries()) {
      if (canary.route() == CanaryStatus.Route.OTHER_BROKER && canary.error().isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /** Checks that the node has kept its followers; see {@link FollowerTracker}. */
  CheckResult followers() {

    Set<Integer> ids = new TreeSet<>(followers.awaitedIds());
    // Wait for a follower that is down only if no other follower has replicated a write from this
    // leader. If the leader was down too, its followers may be waiting for the roll to start them.
    boolean replicates = leadsInSyncFollower && table.replication(node.id()).advanced();
    if (!replicates && changed.change().nodeServedBefore()) {
      ids.addAll(followers.lostIds());
    }
    if (ids.isEmpty()) {
      return CheckResult.passed();
    }
    Optional<ReplicaLag> smallestLag =
        node.checks().followerLag().values().stream()
            .min(Comparator.comparingLong(ReplicaLag::records));
    String condition =
        "waiting%s for its followers on %s to rejoin the ISR of %s%s%s"
            .formatted(
                rejectingWrites > 0 ? ", while acks=all writes fail," : "",
                PlannerMessageFormat.nodes(ids),
                followers.partitions().describe(),
                describeLag(smallestLag),
                describeThrottle(Set.of(node.id()), ids));
    return CheckResult.Pending.onOtherNodes(condition, followers.partitions().count(), ids);
  }

  /** Checks that the high watermarks keep up, which shows a fault long before the ISR shrinks. */
  CheckResult highWatermarks() {
    Set<String> heldBack = table.replication(node.id()).heldBack();
    if (heldBack.isEmpty()) {
      return CheckResult.passed();
    }
    Set<Integer> followerIds = new TreeSet<>();
    table.forEach(
        partition -> {
          if (partition.isLedBy(node.id()) && heldBack.contains(partition.name())) {
            followerIds.addAll(partition.isr());
          }
        });
    followerIds.remove(node.id());
    String condition =
        "waiting, while acks=all writes are slow or time out, for its followers on %s to keep up with %s"
            .formatted(
                PlannerMessageFormat.nodes(followerIds),
                new PartitionSet(heldBack, heldBack.size()).describe());
    return CheckResult.Pending.onOtherNodes(condition, 0, followerIds);
  }

  /**
   * Returns whether the node leads partitions without writes, and nothing else shows that followers
   * can reach it. Followers that cannot fetch stay in the ISR of such partitions for a while: a new
   * leader drops them after {@code replica.lag.time.max.ms} (Replica.resetReplicaState).
   */
  boolean isIdleLeader() {
    if (changed.change().isUpdate()) {
      return false; // An update closes none of the followers' connections.
    }
    boolean idle = !table.replication(node.id()).advanced();
    return idle && leadsInSyncFollower && !reachedUnchangedInterBrokerListener();
  }

  /** Returns whether the roller has connected to the node in the same way as a follower would. */
  private boolean reachedUnchangedInterBrokerListener() {
    Optional<String> endpoint =
        node.checks().listeners().toOptional().flatMap(ListenerReport::replicationEndpoint);
    return endpoint.isPresent()
        && endpoint.equals(changed.change().baseline().replicationEndpoint());
  }

  /**
   * Names the brokers whose throttle may slow the copying, if any. A leader throttles only replicas
   * that are out of sync (ReplicaManager.shouldLeaderThrottle), so a throttle that a reassignment
   * has left behind can go unnoticed until a restart.
   */
  private String describeThrottle(Set<Integer> leaderIds, Set<Integer> followerIds) {
    Set<Integer> throttledIds = new TreeSet<>();
    for (NodeStatus broker : snapshot.nodes().values()) {
      Set<ReplicationThrottle> throttles = broker.checks().throttles();
      boolean asLeader =
          leaderIds.contains(broker.id()) && throttles.contains(ReplicationThrottle.LEADER);
      boolean asFollower =
          followerIds.contains(broker.id()) && throttles.contains(ReplicationThrottle.FOLLOWER);
      if (asLeader || asFollower) {
        throttledIds.add(broker.id());
      }
    }
    if (throttledIds.isEmpty()) {
      return "";
    }
    return ", with a replication throttle on " + PlannerMessageFormat.nodes(throttledIds);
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
