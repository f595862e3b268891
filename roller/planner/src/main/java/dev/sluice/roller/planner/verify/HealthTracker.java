// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.journal.ClusterHealth;
import dev.sluice.roller.planner.journal.HealthHistory;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RecentTrouble;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Hosts;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PartitionVisibility;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.ShutdownReport;
import dev.sluice.roller.planner.verify.RollInvolvement.Part;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Watches the health of the whole cluster during a roll.
 *
 * <p>An <em>incident</em> is harm that has appeared since the previous observation and that the
 * roll did not announce, such as an offline partition. It halts the roll even if it is over by
 * then.
 *
 * <p>Both incidents and regressions count only if {@link RollInvolvement} finds that the roll has a
 * part in them. Any other trouble is reported once, and is treated like trouble from before the
 * roll.
 *
 * <p>A <em>regression</em> is a way in which the cluster is less healthy than its baseline from
 * before the first action. The roll does not finish while there is a regression.
 */
public final class HealthTracker {
  private final ClusterSnapshot snapshot;
  private final List<NodeAssessment> nodes;
  private final RollHistory history;
  private final RollPolicy policy;
  private final Optional<PartitionTable> partitions;
  private final Reassignments reassignments;
  private final FollowerTracker followers;
  private final RollInvolvement involvement;

  public HealthTracker(
      ClusterSnapshot snapshot,
      List<NodeAssessment> nodes,
      RollHistory history,
      RollPolicy policy,
      FollowerTracker followers,
      Hosts hosts) {
    this.snapshot = snapshot;
    this.nodes = nodes;
    this.history = history;
    this.policy = policy;
    this.partitions = snapshot.partitions().toOptional();
    this.reassignments = snapshot.knownReassignments();
    this.followers = followers;
    this.involvement = new RollInvolvement(snapshot, history, followers, hosts);
  }

  /** Returns the health history that includes the snapshot. */
  public HealthHistory track() {
    HealthHistory before = history.health();
    RecentTrouble recent = trackTrouble(before.recent());
    List<Incident> incidents = withNew(before.incidents(), findIncidents(recent));
    if (partitions.isEmpty()) {
      return new HealthHistory(before.baseline(), before.latest(), incidents, recent);
    }
    ClusterHealth baseline = updatedBaseline(partitions.get());
    ClusterHealth latest = healthWithLastKnownQuorum(partitions.get());
    return new HealthHistory(Optional.of(baseline), Optional.of(latest), incidents, recent);
  }

  private RecentTrouble trackTrouble(RecentTrouble before) {
    var disturbances =
        DisturbanceDetector.trackDisturbances(snapshot, history, activeIds(), involvement);
    Optional<Instant> quorumDownAt = before.quorumDownAt();
    if (DisturbanceDetector.isQuorumDownWithoutRoll(snapshot, history)) {
      quorumDownAt = Optional.of(snapshot.now());
    }
    List<Incident> unrelated =
        withNew(before.unrelated(), findUnrelatedTrouble()).stream()
            .limit(RecentTrouble.MAX_UNRELATED)
            .toList();
    return new RecentTrouble(followers.trackStalls(), disturbances, quorumDownAt, unrelated);
  }

  private static List<Incident> withNew(List<Incident> known, List<Incident> found) {
    List<Incident> incidents = new ArrayList<>(known);
    for (Incident incident : found) {
      if (incidents.stream().noneMatch(earlier -> isSameIncident(earlier, incident))) {
        incidents.add(incident);
      }
    }
    return incidents;
  }

  private static boolean isSameIncident(Incident first, Incident second) {
    return first.type() == second.type() && first.nodeIds().equals(second.nodeIds());
  }

  /**
   * Returns the current health, with the last known voters if the quorum cannot be described. A
   * quorum stops answering before it reports that it has no leader, and {@link #hasLostQuorum} must
   * then still know that the quorum worked before.
   */
  private ClusterHealth healthWithLastKnownQuorum(PartitionTable table) {
    ClusterHealth current = currentHealth(table);
    if (snapshot.quorum() instanceof Known<QuorumStatus>) {
      return current;
    }
    Optional<ClusterHealth> previous = history.health().latest();
    if (previous.isPresent()) {
      return current.withQuorum(previous.get().voters(), previous.get().laggingVoters());
    }
    // The quorum has never been described, so no node is known to be caught up.
    return current.withQuorum(Set.of(), snapshot.nodes().keySet());
  }

  /**
   * Returns the health that the roll must restore. Until the first action, it is the current
   * health. From then on, what has recovered must stay healthy, and only trouble in which the roll
   * has no part is added.
   */
  private ClusterHealth updatedBaseline(PartitionTable table) {
    if (!hasActed()) {
      return firstBaseline(table);
    }
    ClusterHealth before = history.health().tolerated();
    PartitionSet offline = newUnrelatedOutages(table, PartitionCursor::isOffline, before.offline());
    PartitionSet underMinIsr =
        newUnrelatedOutages(table, PartitionCursor::isUnderMinIsr, before.underMinIsr());
    // If ACLs or a lagging broker hide a partition from the table, it looks as if it had recovered.
    if (table.visibility().equals(PartitionVisibility.COMPLETE)) {
      before = before.withoutRecovered(table, reassignments);
    }
    return before.with(nodesThatShouldServe(before), offline, underMinIsr);
  }

  private ClusterHealth firstBaseline(PartitionTable table) {
    // An earlier roll may have left a leader unverified. That leader must not pass just because its
    // followers are down when this roll begins, so expect those followers to serve.
    Set<Integer> expectedIds = new HashSet<>(activeIds());
    table.forEach(
        partition -> {
          if (partition.isrSize() <= 1 && partition.hasReplica(this::restartInterruptedService)) {
            expectedIds.addAll(involvement.missingReplicas(partition));
          }
        });
    Predicate<PartitionCursor> tolerated = partition -> !mayBeHarmedByPendingRestart(partition);
    var outOfSync = ClusterHealth.findOutOfSync(table, reassignments, expectedIds, tolerated);
    return health(table, tolerated, outOfSync)
        .with(expectedIds, PartitionSet.EMPTY, PartitionSet.EMPTY);
  }

  private boolean hasActed() {
    return history.lastActionAt().isPresent() && history.health().baseline().isPresent();
  }

  /**
   * Returns the nodes that the roll expects to serve. If a node is down and the roll has no part in
   * that, the roll stops expecting the node, but not while a changed node is being verified. A
   * changed leader could otherwise pass its checks just because its followers have gone down.
   */
  private Set<Integer> nodesThatShouldServe(ClusterHealth before) {
    boolean verifying =
        history.nodes().values().stream().anyMatch(node -> node.change().pending().isPresent());
    Set<Integer> nodeIds = new HashSet<>(activeIds());
    for (int nodeId : before.activeNodes()) {
      if (verifying || involvement.involves(nodeId)) {
        nodeIds.add(nodeId);
      }
    }
    return nodeIds;
  }

  /**
   * Returns the partitions that have a problem in which the roll has no part, except known ones.
   */
  private PartitionSet newUnrelatedOutages(
      PartitionTable table, Predicate<PartitionCursor> hasProblem, PartitionSet known) {
    if (!known.isComplete()) {
      // The baseline has too many such partitions to store their names, so it cannot tell new ones
      // from those that it has counted already.
      return PartitionSet.EMPTY;
    }
    return PartitionSet.of(table, isNewUnrelatedOutage(hasProblem, known));
  }

  private Predicate<PartitionCursor> isNewUnrelatedOutage(
      Predicate<PartitionCursor> hasProblem, PartitionSet known) {
    return partition ->
        hasProblem.test(partition)
            && !known.contains(partition)
            && involvement.inOutageOf(partition) == Part.NO;
  }

  /** Describes the trouble in which the roll has no part, and that is not in the baseline yet. */
  private List<Incident> findUnrelatedTrouble() {
    List<Incident> trouble = new ArrayList<>();
    if (!hasActed()) {
      return trouble;
    }
    ClusterHealth before = history.health().tolerated();
    String at = " at " + PlannerMessageFormat.time(snapshot.now());
    for (NodeAssessment node : nodes) {
      int nodeId = node.nodeId();
      boolean wasServing = before.activeNodes().contains(nodeId);
      if (wasServing && !involvement.involves(nodeId) && isKnownNotToServe(nodeId)) {
        String message =
            "node " + nodeId + ", which this roll has not changed, stopped serving" + at;
        trouble.add(incident(Incident.Type.NODE_DOWN, List.of(nodeId), message));
      }
    }
    Optional<ClusterHealth> previous = history.health().latest();
    if (previous.isPresent() && hasLostQuorum(previous.get()) && !hasPartInQuorumLoss()) {
      String message = "the metadata quorum had no leader" + at + describeMissingNodes();
      trouble.add(incident(Incident.Type.QUORUM_LOST, List.of(), message));
    }
    findUnrelatedOutage(Incident.Type.OFFLINE, PartitionCursor::isOffline, before.offline())
        .ifPresent(trouble::add);
    Predicate<PartitionCursor> onlyUnderMinIsr =
        partition -> partition.isUnderMinIsr() && !partition.isOffline();
    findUnrelatedOutage(Incident.Type.UNDER_MIN_ISR, onlyUnderMinIsr, before.underMinIsr())
        .ifPresent(trouble::add);
    return trouble;
  }

  /** One unanswered probe is not enough, so that a healthy roll prints no warning. */
  private boolean isKnownNotToServe(int nodeId) {
    NodeStatus node = snapshot.node(nodeId);
    boolean stopped =
        node.platform() instanceof Known<PlatformStatus>(var process, _) && !process.isRunning();
    return stopped || node.isFenced();
  }

  private Optional<Incident> findUnrelatedOutage(
      Incident.Type type, Predicate<PartitionCursor> hasProblem, PartitionSet known) {
    PartitionTable table = partitions.orElse(PartitionTable.EMPTY);
    PartitionSet affected = newUnrelatedOutages(table, hasProblem, known);
    if (affected.isEmpty()) {
      return Optional.empty();
    }
    Set<Integer> missingIds = new TreeSet<>();
    Predicate<PartitionCursor> isAffected = isNewUnrelatedOutage(hasProblem, known);
    table.forEach(
        partition -> {
          if (isAffected.test(partition)) {
            missingIds.addAll(involvement.missingReplicas(partition));
          }
        });
    String cause =
        "a reassignment has added a replica that is still catching up, and the partition had too few replicas before";
    if (!missingIds.isEmpty()) {
      cause =
          "replicas are missing on %s, which this roll has not changed"
              .formatted(PlannerMessageFormat.nodes(missingIds));
    }
    String message =
        "%s at %s, because %s"
            .formatted(
                describeOutage(type, affected), PlannerMessageFormat.time(snapshot.now()), cause);
    return Optional.of(incident(type, List.copyOf(missingIds), message));
  }

  private static String describeOutage(Incident.Type type, PartitionSet affected) {
    boolean offline = type == Incident.Type.OFFLINE;
    return affected.describe() + (offline ? " went offline" : " dropped below min.insync.replicas");
  }

  /**
   * Returns whether a problem of the partition may be due to a restart that has not been verified,
   * such as one left by an earlier roll. The baseline must not accept such a problem as normal.
   */
  private boolean mayBeHarmedByPendingRestart(PartitionCursor partition) {
    if (partition.hasReplica(this::restartInterruptedService)) {
      return true;
    }
    // The restarted node was already down, so the roll did not cause the problem. Expect the
    // partition to recover only if all its other replicas are serving or being restarted too.
    return partition.hasReplica(this::hasPendingRestart)
        && partition.allReplicasMatch(id -> hasPendingRestart(id) || snapshot.servesRequests(id));
  }

  private boolean restartInterruptedService(int nodeId) {
    Optional<Restart> restart = history.forNode(nodeId).pendingRestart();
    return restart.isPresent() && restart.get().interruptedService();
  }

  private boolean hasPendingRestart(int nodeId) {
    return history.forNode(nodeId).hasPendingRestart();
  }

  /**
   * Returns the cluster's health without the list of out-of-sync replicas, which is needed only for
   * the health before the roll.
   */
  private ClusterHealth currentHealth(PartitionTable table) {
    return health(table, _ -> true, Map.of());
  }

  /** Returns the health of the nodes, the quorum and the included partitions. */
  private ClusterHealth health(
      PartitionTable table,
      Predicate<PartitionCursor> included,
      Map<Integer, PartitionSet> outOfSync) {
    Set<Integer> voters = new HashSet<>();
    Set<Integer> laggingVoters = new HashSet<>();
    if (snapshot.quorum() instanceof Known<QuorumStatus>(QuorumStatus quorum, _)) {
      for (QuorumStatus.Replica voter : quorum.voters()) {
        voters.add(voter.id());
        if (!quorum.isCaughtUp(voter.id())) {
          laggingVoters.add(voter.id());
        }
      }
    }
    PartitionSet offline =
        PartitionSet.of(table, partition -> partition.isOffline() && included.test(partition));
    PartitionSet underMinIsr =
        PartitionSet.of(table, partition -> partition.isUnderMinIsr() && included.test(partition));
    return new ClusterHealth(activeIds(), voters, laggingVoters, outOfSync, offline, underMinIsr);
  }

  private Set<Integer> activeIds() {
    return nodes.stream()
        .filter(this::isActive)
        .map(NodeAssessment::nodeId)
        .collect(Collectors.toSet());
  }

  /** Returns whether the node serves. If its platform cannot be read, Kafka's answers decide. */
  private boolean isActive(NodeAssessment node) {
    if (node.state() instanceof NodeState.Unknown) {
      return snapshot.servesRequests(node.nodeId());
    }
    return node.isActive();
  }

  private List<Incident> findIncidents(RecentTrouble recent) {
    List<Incident> incidents = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      if (hasPendingRestart(node.nodeId())) {
        findUncleanShutdown(node).ifPresent(incidents::add);
      }
      if (node.cutOff() && node.hasPassed()) {
        String message =
            "node %d passed its checks, but none of its followers has fetched from it for %s; check that they can reach its inter-broker listener"
                .formatted(
                    node.nodeId(), PlannerMessageFormat.duration(policy.timeouts().checkTimeout()));
        incidents.add(incident(Incident.Type.LEADER_CUT_OFF, List.of(node.nodeId()), message));
      }
    }
    // The remaining incidents are differences from the previous observation. They need such an
    // observation, and cannot be the roll's fault before its first action.
    if (history.lastActionAt().isEmpty() || history.health().latest().isEmpty()) {
      return incidents;
    }
    ClusterHealth previous = history.health().latest().get();
    if (!isOutageAnnounced() && !unrelatedTroubleDisturbsClients(recent)) {
      for (NodeAssessment node : nodes) {
        findCanaryErrors(node).ifPresent(incidents::add);
      }
    }
    if (hasLostQuorum(previous) && hasPartInQuorumLoss()) {
      incidents.add(outage(Incident.Type.QUORUM_LOST, "the metadata quorum had no leader"));
    }
    if (partitions.isPresent()) {
      findPartitionOutage(partitions.get(), previous).ifPresent(incidents::add);
    }
    return incidents;
  }

  /** Finds partitions that have newly gone offline, or else below min ISR, without warning. */
  private Optional<Incident> findPartitionOutage(PartitionTable table, ClusterHealth previous) {
    PartitionSet offline = unannounced(table, PartitionCursor::isOffline).minus(previous.offline());
    if (!offline.isEmpty()) {
      return Optional.of(
          outage(Incident.Type.OFFLINE, describeOutage(Incident.Type.OFFLINE, offline)));
    }
    PartitionSet underMinIsr =
        unannounced(table, PartitionCursor::isUnderMinIsr).minus(previous.underMinIsr());
    if (!underMinIsr.isEmpty()) {
      String problem = describeOutage(Incident.Type.UNDER_MIN_ISR, underMinIsr);
      return Optional.of(outage(Incident.Type.UNDER_MIN_ISR, problem));
    }
    return Optional.empty();
  }

  /** Returns the partitions with a problem that the roll has a part in, and has not announced. */
  private PartitionSet unannounced(PartitionTable table, Predicate<PartitionCursor> hasProblem) {
    return PartitionSet.of(
        table,
        partition ->
            hasProblem.test(partition)
                && involvement.inOutageOf(partition) == Part.YES
                && !partition.hasReplica(id -> restartExplainsOutage(id, partition)));
  }

  private boolean hasPartInQuorumLoss() {
    return involvement.inLossOf(snapshot.quorum().toOptional().orElseThrow());
  }

  /** Returns whether brokers have just disturbed clients, and the roll is involved with none. */
  private boolean unrelatedTroubleDisturbsClients(RecentTrouble recent) {
    Instant from = snapshot.now().minus(policy.timeouts().checkTimeout());
    List<Integer> disturbedIds = recent.brokersDisturbedAfter(from);
    return !disturbedIds.isEmpty() && disturbedIds.stream().noneMatch(involvement::involves);
  }

  /** Returns whether the roll has warned that a restart in progress causes an outage. */
  private boolean isOutageAnnounced() {
    for (NodeHistory node : history.nodes().values()) {
      Optional<Restart> restart = node.pendingRestart();
      if (restart.isPresent() && restart.get().causesOutage()) {
        return true;
      }
    }
    return false;
  }

  /** Finds a canary that worked on the node's partition, and has failed for the check timeout. */
  private Optional<Incident> findCanaryErrors(NodeAssessment node) {
    // The errors of a node that is failing or being rolled back are part of that node's failure.
    if (node.failedCheck().isPresent() || history.direction().rollsBack(node.nodeId())) {
      return Optional.empty();
    }
    Duration timeout = policy.timeouts().checkTimeout();
    for (CanaryStatus canary : node.checks().canaries()) {
      boolean workedEarlier = canary.counts().clean() > 0;
      if (workedEarlier && canary.hasFailedFor(timeout, snapshot.now())) {
        String failure = ClientChecks.describeFailure(canary, node.nodeId());
        String message =
            failure + " (for " + PlannerMessageFormat.duration(timeout) + describeWhen() + ")";
        return Optional.of(incident(Incident.Type.CANARY_ERRORS, restartingIds(), message));
      }
    }
    return Optional.empty();
  }

  private Incident outage(Incident.Type type, String problem) {
    return incident(type, restartingIds(), problem + describeWhen() + describeMissingNodes());
  }

  private List<Integer> restartingIds() {
    return NodeAssessment.ids(nodes).stream().filter(this::hasPendingRestart).toList();
  }

  private String describeWhen() {
    String time = " at " + PlannerMessageFormat.time(snapshot.now());
    List<String> ids = restartingIds().stream().map(String::valueOf).toList();
    return ids.isEmpty() ? time : time + " during the restart of node " + String.join(", ", ids);
  }

  /**
   * Returns a suffix that names the nodes that may have caused an outage, because they are often
   * back by the time the roll halts. It includes nodes that are only out of sync, because a broker
   * that is shutting down leaves the ISR while it still responds
   * (ReplicationControlManager.handleBrokerInControlledShutdown).
   */
  private String describeMissingNodes() {
    PartitionTable table = partitions.orElse(PartitionTable.EMPTY);
    List<Integer> notServing = new ArrayList<>();
    List<Integer> outOfSync = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      if (!isActive(node)) {
        notServing.add(node.nodeId());
      } else if (table.outOfSyncCount(node.nodeId()) > 0) {
        outOfSync.add(node.nodeId());
      }
    }
    var text = new StringJoiner("; ", " (", ")").setEmptyValue("");
    if (!notServing.isEmpty()) {
      text.add("not serving: " + PlannerMessageFormat.nodes(notServing));
    }
    if (!outOfSync.isEmpty()) {
      text.add("out of sync: " + PlannerMessageFormat.nodes(outOfSync));
    }
    return text.toString();
  }

  private Incident incident(Incident.Type type, List<Integer> nodeIds, String message) {
    return new Incident(type, nodeIds, message, snapshot.now());
  }

  /** Returns whether the quorum has unexpectedly lost its leader since the previous observation. */
  private boolean hasLostQuorum(ClusterHealth previous) {
    if (!(snapshot.quorum() instanceof Known<QuorumStatus>(QuorumStatus quorum, _))
        || quorum.leader().isPresent()) {
      return false;
    }
    if (quorum.voters().size() <= 2) {
      return false; // Such a quorum is lost whenever a voter restarts, which the roll announces.
    }
    for (int nodeId : history.nodes().keySet()) {
      if (hasPendingRestart(nodeId) && policy.isExempt(nodeId, SafetyRule.QUORUM)) {
        return false; // The operator has accepted the risk.
      }
    }
    // Without a leader, every voter counts as lagging.
    List<Integer> voterIds = quorum.voters().stream().map(QuorumStatus.Replica::id).toList();
    boolean wasAlreadyLost = previous.laggingVoters().containsAll(voterIds);
    return !wasAlreadyLost;
  }

  /** Returns whether the node has a pending restart that was expected to harm the partition. */
  private boolean restartExplainsOutage(int nodeId, PartitionCursor partition) {
    Optional<Restart> restart = history.forNode(nodeId).pendingRestart();
    if (restart.isEmpty()) {
      return false;
    }
    if (policy.isExempt(nodeId, SafetyRule.MIN_ISR)) {
      return true;
    }
    if (restart.get().isRepair() && wasLastInSync(partition, nodeId)) {
      return true;
    }
    // A partition without a spare replica drops below min ISR in any restart. But it should go
    // offline only if it has a single replica.
    boolean shouldBeOnline = partition.isOffline() && partition.replicaCount() > 1;
    return restart.get().wasActive() && partition.isFragile() && !shouldBeOnline;
  }

  /**
   * Returns whether the partition is offline, and the node may have been its last in-sync replica.
   * Kafka keeps that replica in the ISR, or moves it to the eligible leader replicas if those are
   * enabled (PartitionChangeBuilder.maybePopulateTargetElr).
   */
  private static boolean wasLastInSync(PartitionCursor partition, int nodeId) {
    if (!partition.isOffline()) {
      return false;
    }
    if (partition.isrSize() > 0) {
      return partition.isr().equals(List.of(nodeId));
    }
    // A broker stops being eligible when it returns from an unclean shutdown
    // (ReplicationControlManager.handleBrokerShutdown).
    List<Integer> eligibleIds = partition.eligibleLeaders();
    return eligibleIds.isEmpty() || eligibleIds.contains(nodeId);
  }

  /** Returns an incident when the first evidence shows that a restart has killed the node. */
  private Optional<Incident> findUncleanShutdown(NodeAssessment node) {
    int nodeId = node.nodeId();
    NodeChange previous = history.forNode(nodeId).change();
    Optional<ShutdownReport> earlier = previous.pending().orElseThrow().shutdown();
    boolean alreadyReported = earlier.isPresent() && earlier.get().isUncontrolled();
    if (alreadyReported || policy.isExempt(nodeId, SafetyRule.CONTROLLED_SHUTDOWN)) {
      return Optional.empty();
    }
    Optional<ShutdownReport> report =
        ChangeVerifier.findShutdown(snapshot.node(nodeId), node.state(), previous);
    if (report.isEmpty() || !report.get().isUncontrolled()) {
      return Optional.empty();
    }
    String message =
        "node %d was not shut down in a controlled way: %s; a controlled shutdown needs controlled.shutdown.enable=true, SIGTERM, and time to exit"
            .formatted(nodeId, report.get().evidence());
    return Optional.of(incident(Incident.Type.UNCLEAN_SHUTDOWN, List.of(nodeId), message));
  }

  /** Describes how the roll has left the cluster less healthy than before, or may have. */
  public List<String> findRegressions() {
    if (history.lastActionAt().isEmpty()) {
      return List.of();
    }
    if (snapshot.quorum() instanceof Missing<QuorumStatus>(String reason)) {
      return List.of("the metadata quorum cannot be described: " + reason);
    }
    if (snapshot.partitions() instanceof Missing<PartitionTable>(String reason)) {
      return List.of("the partitions cannot be described: " + reason);
    }
    PartitionTable table = partitions.orElseThrow();
    ClusterHealth before = history.health().tolerated();
    ClusterHealth current =
        health(table, partition -> involvement.inOutageOf(partition) != Part.NO, Map.of());
    List<String> problems = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      findNodeRegression(node, table, before).ifPresent(problems::add);
    }
    for (int voterId : current.laggingVoters()) {
      if (!before.laggingVoters().contains(voterId) && involvement.involves(voterId)) {
        problems.add("voter " + voterId + " is not caught up with the metadata quorum");
      }
    }
    PartitionSet newlyOffline = current.offline().minus(before.offline());
    PartitionSet newlyUnderMinIsr = current.underMinIsr().minus(before.underMinIsr());
    problems.addAll(describeUnavailable(newlyOffline, newlyUnderMinIsr));
    if (!unrelatedTroubleDisturbsClients(history.health().recent())) {
      ClientChecks.findCanaryFailure(snapshot).ifPresent(problems::add);
    }
    return problems;
  }

  /** Describes how a node that the roll is involved with is less healthy than before, or may be. */
  public Optional<String> findRegression(NodeAssessment node) {
    if (partitions.isEmpty()) {
      return Optional.of("the partitions of node " + node.nodeId() + " cannot be checked");
    }
    return findNodeRegression(node, partitions.get(), history.health().tolerated());
  }

  /** A node that the roll is involved with must serve and be in sync, if it has ever done so. */
  private Optional<String> findNodeRegression(
      NodeAssessment node, PartitionTable table, ClusterHealth before) {
    int nodeId = node.nodeId();
    if (isActive(node) && mayHidePartitions(table, nodeId, policy)) {
      return Optional.of("the partitions of node " + nodeId + " cannot be checked");
    }
    boolean mustServe =
        before.activeNodes().contains(nodeId) || history.forNode(nodeId).lastRestart().isPresent();
    if (!mustServe || !involvement.involves(nodeId)) {
      return Optional.empty();
    }
    if (!isActive(node)) {
      return Optional.of("node " + nodeId + " is " + node.state().message());
    }
    int outOfSync = before.newlyOutOfSync(table, reassignments, nodeId);
    if (outOfSync > 0) {
      String count = PlannerMessageFormat.count(outOfSync, "partition");
      return Optional.of("node " + nodeId + " has left the ISR of " + count);
    }
    List<Integer> silentIds = followers.report(nodeId).silentIds();
    if (history.forNode(nodeId).isChangedByRoll() && !silentIds.isEmpty()) {
      return Optional.of(
          "node %d has out-of-sync followers that do not fetch from it, on %s"
              .formatted(nodeId, PlannerMessageFormat.nodes(silentIds)));
    }
    return Optional.empty();
  }

  /** Describes the offline log directories and unavailable partitions, whatever their cause. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      for (String dir : node.server().knownOfflineLogDirs()) {
        warnings.add("log directory " + dir + " of node " + node.nodeId() + " is offline");
      }
    }
    if (partitions.isPresent()) {
      PartitionSet offline = PartitionSet.of(partitions.get(), PartitionCursor::isOffline);
      PartitionSet underMinIsr = PartitionSet.of(partitions.get(), PartitionCursor::isUnderMinIsr);
      warnings.addAll(describeUnavailable(offline, underMinIsr));
    }
    return warnings;
  }

  private static List<String> describeUnavailable(PartitionSet offline, PartitionSet underMinIsr) {
    PartitionSet readable = underMinIsr.minus(offline);
    List<String> problems = new ArrayList<>();
    if (!offline.isEmpty()) {
      problems.add("no leader for " + offline.describe());
    }
    if (!readable.isEmpty()) {
      problems.add("fewer in-sync replicas than min.insync.replicas for " + readable.describe());
    }
    return problems;
  }

  /**
   * Returns whether the table may temporarily lack partitions of the node, and the operator has not
   * exempted the node from the visibility rule.
   */
  static boolean mayHidePartitions(PartitionTable table, int nodeId, RollPolicy policy) {
    return table.visibility().unverifiedBrokers().containsKey(nodeId)
        && !policy.isExempt(nodeId, SafetyRule.VISIBILITY);
  }
}
