// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.health;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.journal.ClusterHealth;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Hosts;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.ShutdownReport;
import dev.sluice.roller.planner.verify.ClientChecks;
import dev.sluice.roller.planner.verify.Controls;
import dev.sluice.roller.planner.verify.ShutdownCheck;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Finds the harm that has appeared since the previous observation, and that the roll did not
 * announce. It is an <em>incident</em> if the roll has a part in it, and then halts the roll even
 * if it is over by then. Any other trouble is only reported.
 */
record IncidentDetector(
    ClusterSnapshot snapshot,
    List<NodeAssessment> nodes,
    RollHistory history,
    RollPolicy policy,
    Hosts hosts,
    RollInvolvement involvement) {

  List<Incident> findIncidents() {
    List<Incident> incidents = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      if (history.forNode(node.nodeId()).hasPendingRestart()) {
        findUncleanShutdown(node).ifPresent(incidents::add);
      }
      if (node.followers().cutOff() && node.hasPassed()) {
        String problem = node.followers().describeCutOff(policy.timeouts().checkTimeout());
        String message = "node %d passed its checks, but %s".formatted(node.nodeId(), problem);
        incidents.add(incident(Incident.Type.LEADER_CUT_OFF, List.of(node.nodeId()), message));
      }
    }

    // The remaining incidents are differences from the previous observation. They need such an
    // observation, and cannot be the roll's fault before its first action.
    if (history.lastActionAt().isEmpty() || history.health().latest().isEmpty()) {
      return incidents;
    }
    nodes.forEach(node -> findStoppedNeighbor(node).ifPresent(incidents::add));
    if (!isOutageAnnounced() && !unrelatedTroubleDisturbsClients()) {
      nodes.forEach(node -> findCanaryErrors(node).ifPresent(incidents::add));
    }
    if (hasLostQuorum() && involvement.inQuorumLoss()) {
      incidents.add(outage(Incident.Type.QUORUM_LOST, "the metadata quorum had no leader"));
    }
    findPartitionOutage(Incident.Type.OFFLINE, PartitionCursor::isOffline)
        .or(() -> findPartitionOutage(Incident.Type.UNDER_MIN_ISR, PartitionCursor::isUnderMinIsr))
        .ifPresent(incidents::add);
    return incidents;
  }

  /**
   * Finds the partitions that have newly got the problem, if the roll has a part in it and did not
   * announce it. Compares partition names instead of counts, so that unrelated outages cannot hide
   * an outage that the roll has caused.
   */
  private Optional<Incident> findPartitionOutage(
      Incident.Type type, Predicate<PartitionCursor> hasProblem) {
    Predicate<PartitionCursor> unannounced =
        hasProblem
            .and(involvement::inOutageOf)
            .and(partition -> !partition.hasReplica(id -> restartExplainsOutage(id, partition)));
    if (PartitionSet.of(snapshot.knownPartitions(), unannounced).isEmpty()) {
      return Optional.empty();
    }
    Set<String> earlier = history.health().recent().partitions().names(hasProblem);
    PartitionSet affected =
        PartitionSet.of(
            snapshot.knownPartitions(),
            unannounced.and(partition -> !earlier.contains(partition.name())));
    if (affected.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(outage(type, describeOutage(type, affected)));
  }

  /** Describes the trouble in which the roll has no part, and that is not in the baseline yet. */
  List<Incident> findUnrelatedTrouble() {
    List<Incident> trouble = new ArrayList<>();
    if (!history.hasActed()) {
      return trouble;
    }
    ClusterHealth before = history.health().tolerated();
    String at = " at " + PlannerMessageFormat.time(snapshot.now());
    for (int nodeId : before.activeNodes()) {
      if (!involvement.involves(nodeId) && isKnownNotToServe(nodeId)) {
        String message =
            "node " + nodeId + ", which this roll has not changed, stopped serving" + at;
        trouble.add(incident(Incident.Type.NODE_DOWN, List.of(nodeId), message));
      }
    }
    if (history.health().latest().isPresent() && hasLostQuorum() && !involvement.inQuorumLoss()) {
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
    PartitionSet affected = involvement.findUnrelated(hasProblem, known);
    if (affected.isEmpty()) {
      return Optional.empty();
    }
    Set<Integer> missingIds = new TreeSet<>();
    PartitionTable table = snapshot.knownPartitions();
    table.forEach(
        partition -> {
          if (affected.contains(partition)) {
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
    String time = PlannerMessageFormat.time(snapshot.now());
    String message = "%s at %s, because %s".formatted(describeOutage(type, affected), time, cause);
    return Optional.of(incident(type, List.copyOf(missingIds), message));
  }

  private static String describeOutage(Incident.Type type, PartitionSet affected) {
    boolean offline = type == Incident.Type.OFFLINE;
    return affected.describe() + (offline ? " went offline" : " dropped below min.insync.replicas");
  }

  /** Returns whether nodes have just disturbed clients, and the roll is involved with none. */
  private boolean unrelatedTroubleDisturbsClients() {
    Instant from = snapshot.now().minus(policy.timeouts().checkTimeout());
    Set<Integer> disturbedIds = history.health().recent().nodesDisturbedAfter(from);
    return !disturbedIds.isEmpty() && disturbedIds.stream().noneMatch(involvement::involves);
  }

  /**
   * Finds a canary that worked on the node's partition, and has since failed for longer than one
   * stalled follower can explain. Such a follower holds up writes until Kafka drops it from the
   * ISR.
   */
  private Optional<Incident> findCanaryErrors(NodeAssessment node) {
    // The errors of a node that is failing or being rolled back are part of that node's failure.
    if (node.failedCheck().isPresent() || history.direction().rollsBack(node.nodeId())) {
      return Optional.empty();
    }
    Duration timeout = policy.timeouts().isrShrinkTime(node.checks().replicaLagTime());

    for (CanaryStatus canary : node.checks().canaries()) {
      boolean workedEarlier = canary.counts().clean() > 0;
      if (workedEarlier && canary.hasFailedFor(timeout, snapshot.now()) && !hasLostLogin(canary)) {
        String failure = ClientChecks.describeFailure(canary, node.nodeId(), snapshot);
        String message =
            failure + " (for " + PlannerMessageFormat.duration(timeout) + describeWhen() + ")";
        return Optional.of(incident(Incident.Type.CANARY_ERRORS, restartingIds(), message));
      }
    }
    return Optional.empty();
  }

  /**
   * A login that several brokers reject says nothing about the applications. Any broker's rejection
   * counts, because a large cluster has its logins tried at only a few brokers.
   */
  private boolean hasLostLogin(CanaryStatus canary) {
    return snapshot.nodes().values().stream()
        .anyMatch(
            node ->
                new Controls(node, snapshot, history)
                    .compareCanaryLogin(canary.name())
                    .isPresent());
  }

  /**
   * Finds a node that has ended while another node on its host was being restarted. A broker takes
   * a while to act on a signal, so this looks beyond the end of the stop command.
   */
  private Optional<Incident> findStoppedNeighbor(NodeAssessment node) {
    NodeHistory own = history.forNode(node.nodeId());
    Optional<Restart> restart = own.pendingRestart();
    // A retry clears the attempts. The operator has then seen a halt, and a neighbor may be down
    // for any reason.
    boolean wasRetried = own.attempts().restarts().isEmpty();
    if (restart.isEmpty()
        || !restart.get().replacesHealthyProcess()
        || wasRetried
        || own.progress().hasReached(Check.READY_TIME)
        || node.pod().isPresent()
        || hosts.isSingleMachine()) {
      return Optional.empty();
    }
    Instant startedAt = restart.get().startedAt();
    for (int otherId : hosts.nodesOnHostOf(node.nodeId())) {
      NodeHistory other = history.forNode(otherId);
      boolean isInBatch =
          other.change().unaccepted().isPresent()
              || other
                  .lastRestart()
                  .filter(last -> !last.startedAt().isBefore(startedAt))
                  .isPresent();
      boolean servedBefore = history.health().tolerated().activeNodes().contains(otherId);
      boolean hasEnded =
          isKnownNotToServe(otherId) || snapshot.node(otherId).processChangedAfter(startedAt);
      if (!isInBatch && servedBefore && hasEnded) {
        String message =
            "node %1$d stopped serving during the restart of node %2$d on its host, so the stop command of node %2$d may stop other nodes too; check that command (with systemd, the unit's ExecStop=), and start node %1$d if it is down"
                .formatted(otherId, node.nodeId());
        return Optional.of(
            new Incident(
                Incident.Type.NEIGHBOR_STOPPED, List.of(node.nodeId()), message, startedAt));
      }
    }
    return Optional.empty();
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
        ShutdownCheck.findShutdown(snapshot.node(nodeId), node.state(), previous);
    if (report.isEmpty() || !report.get().isUncontrolled()) {
      return Optional.empty();
    }
    String message =
        "node %d was not shut down in a controlled way: %s; a controlled shutdown needs controlled.shutdown.enable=true, SIGTERM, and time to exit"
            .formatted(nodeId, report.get().evidence());
    // The time of the restart gives each kill its own ID.
    Instant time = previous.pending().orElseThrow().startedAt();
    return Optional.of(
        new Incident(Incident.Type.UNCLEAN_SHUTDOWN, List.of(nodeId), message, time));
  }

  /** Returns whether the quorum has unexpectedly lost its leader since the previous observation. */
  private boolean hasLostQuorum() {
    if (!(snapshot.quorum() instanceof Known<QuorumStatus>(QuorumStatus quorum, _))
        || quorum.leader().isPresent()) {
      return false;
    }
    if (quorum.voters().size() <= 2) {
      return false; // Such a quorum is lost whenever a voter restarts, which the roll announces.
    }
    for (int nodeId : history.nodes().keySet()) {
      if (history.forNode(nodeId).hasPendingRestart()
          && policy.isExempt(nodeId, SafetyRule.QUORUM)) {
        return false; // The operator has accepted the risk.
      }
    }
    // Without a leader, every voter counts as lagging.
    List<Integer> voterIds = quorum.voters().stream().map(QuorumStatus.Replica::id).toList();
    boolean wasAlreadyLost =
        history.health().latest().orElseThrow().laggingVoters().containsAll(voterIds);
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

  /** Returns whether the roll has warned that a restart in progress causes an outage. */
  private boolean isOutageAnnounced() {
    return history.nodes().values().stream()
        .flatMap(node -> node.pendingRestart().stream())
        .anyMatch(Restart::causesOutage);
  }

  private Incident outage(Incident.Type type, String problem) {
    return incident(type, restartingIds(), problem + describeWhen() + describeMissingNodes());
  }

  private String describeWhen() {
    String time = " at " + PlannerMessageFormat.time(snapshot.now());
    List<String> ids = restartingIds().stream().map(String::valueOf).toList();
    return ids.isEmpty() ? time : time + " during the restart of node " + String.join(", ", ids);
  }

  private Incident incident(Incident.Type type, List<Integer> nodeIds, String message) {
    return new Incident(type, nodeIds, message, snapshot.now());
  }

  private List<Integer> restartingIds() {
    return NodeAssessment.ids(nodes).stream()
        .filter(id -> history.forNode(id).hasPendingRestart())
        .toList();
  }

  /**
   * Returns a suffix that names the nodes that may have caused an outage, because they are often
   * back by the time the roll halts. It includes nodes that are only out of sync, because a broker
   * that is shutting down leaves the ISR while it still responds
   * (ReplicationControlManager.handleBrokerInControlledShutdown).
   */
  private String describeMissingNodes() {

    List<Integer> notServing = new ArrayList<>();
    List<Integer> outOfSync = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      if (!node.seemsActive()) {
        notServing.add(node.nodeId());
      } else if (node.outOfSyncCount() > 0) {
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
}
