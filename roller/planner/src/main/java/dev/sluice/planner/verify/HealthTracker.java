package dev.sluice.planner.verify;

import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.journal.ClusterHealth;
import dev.sluice.planner.journal.HealthHistory;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.Incident;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.PartitionSet;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.SafetyRule;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.Observed.Missing;
import dev.sluice.planner.observe.PartitionCursor;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.PartitionVisibility;
import dev.sluice.planner.observe.QuorumStatus;
import dev.sluice.planner.observe.Reassignments;
import dev.sluice.planner.observe.ShutdownReport;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Compares the health of the cluster with the previous observation and with the start of the roll.
 */
public final class HealthTracker {
  private final ClusterSnapshot snapshot;
  private final List<NodeAssessment> nodes;
  private final RollHistory history;
  private final RollPolicy policy;
  private final Optional<PartitionTable> partitions;

  public HealthTracker(
      ClusterSnapshot snapshot,
      List<NodeAssessment> nodes,
      RollHistory history,
      RollPolicy policy) {
    this.snapshot = snapshot;
    this.nodes = nodes;
    this.history = history;
    this.policy = policy;
    this.partitions = snapshot.partitions().toOptional();
  }

  /** Returns the health history that includes the snapshot. */
  public HealthHistory track() {
    HealthHistory before = history.health();
    List<Incident> incidents = new ArrayList<>(before.incidents());
    for (Incident incident : findIncidents()) {
      if (incidents.stream()
          .noneMatch(
              earlier ->
                  earlier.type() == incident.type()
                      && earlier.nodeIds().equals(incident.nodeIds()))) {
        incidents.add(incident);
      }
    }
    return new HealthHistory(
        partitions.map(this::baseline).or(before::baseline),
        partitions.map(this::latest).or(before::latest),
        incidents);
  }

  /** Keeps the last known state of a quorum that cannot be described, which precedes every loss. */
  private ClusterHealth latest(PartitionTable table) {
    ClusterHealth now = health(table, _ -> true, Map.of());
    if (snapshot.quorum() instanceof Known<QuorumStatus>) {
      return now;
    }
    Optional<ClusterHealth> earlier = history.health().latest();
    return new ClusterHealth(
        now.activeNodes(),
        earlier.map(ClusterHealth::voters).orElse(Set.of()),
        earlier.map(ClusterHealth::laggingVoters).orElseGet(() -> snapshot.nodes().keySet()),
        now.outOfSync(),
        now.offline(),
        now.underMinIsr());
  }

  private ClusterHealth baseline(PartitionTable table) {
    Optional<ClusterHealth> fixed =
        history.lastActionAt().isPresent() ? history.health().baseline() : Optional.empty();
    if (fixed.isEmpty()) {
      Predicate<PartitionCursor> included = partition -> !dependsOnUnverifiedNode(partition);
      return health(table, included, ClusterHealth.findOutOfSync(table, activeIds(), included));
    }
    return table.visibility().equals(PartitionVisibility.COMPLETE)
        ? fixed.get().withCaughtUp(table)
        : fixed.get();
  }

  /**
   * What an unverified node has broken, or has yet to restore, is not part of the health to return
   * to. A node that was down cannot restore a partition while another of its replicas is down.
   */
  private boolean dependsOnUnverifiedNode(PartitionCursor partition) {
    IntPredicate unverified = id -> history.forNode(id).pendingRestart().isPresent();
    IntPredicate up = id -> snapshot.nodes().containsKey(id) && snapshot.node(id).servesRequests();
    return partition.hasReplica(
            id ->
                history
                    .forNode(id)
                    .pendingRestart()
                    .filter(Restart::interruptedService)
                    .isPresent())
        || (partition.hasReplica(unverified) && !partition.hasReplica(unverified.or(up).negate()));
  }

  private ClusterHealth health(
      PartitionTable table,
      Predicate<PartitionCursor> included,
      Map<Integer, PartitionSet> outOfSync) {
    Set<Integer> voters = new HashSet<>();
    Set<Integer> laggingVoters = new HashSet<>();
    if (snapshot.quorum() instanceof Known<QuorumStatus>(QuorumStatus quorum, _)) {
      quorum.voters().forEach(voter -> voters.add(voter.id()));
      voters.stream().filter(id -> !quorum.isCaughtUp(id)).forEach(laggingVoters::add);
    }
    return new ClusterHealth(
        activeIds(),
        voters,
        laggingVoters,
        outOfSync,
        PartitionSet.of(table, partition -> partition.isOffline() && included.test(partition)),
        PartitionSet.of(table, partition -> partition.isUnderMinIsr() && included.test(partition)));
  }

  private Set<Integer> activeIds() {
    return nodes.stream()
        .filter(this::isActive)
        .map(NodeAssessment::nodeId)
        .collect(Collectors.toSet());
  }

  /** A node whose platform cannot be read still counts for the health of the cluster. */
  private boolean isActive(NodeAssessment node) {
    return node.state() instanceof NodeState.Unknown
        ? snapshot.node(node.nodeId()).servesRequests()
        : node.isActive();
  }

  private List<Incident> findIncidents() {
    List<Incident> incidents = new ArrayList<>();
    List<Integer> restarting = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      if (history.forNode(node.nodeId()).pendingRestart().isPresent()) {
        restarting.add(node.nodeId());
        findUncleanShutdown(node).ifPresent(incidents::add);
      }
    }
    if (history.lastActionAt().isEmpty() || history.health().latest().isEmpty()) {
      return incidents;
    }
    ClusterHealth latest = history.health().latest().get();
    String when =
        " at "
            + snapshot.now()
            + (restarting.isEmpty()
                ? ""
                : " during the restart of node "
                    + restarting.stream().map(String::valueOf).collect(Collectors.joining(", ")));
    nodes.forEach(node -> findCanaryErrors(node, restarting, when).ifPresent(incidents::add));
    if (hasLostQuorum(latest)) {
      incidents.add(
          incident(
              Incident.Type.QUORUM_LOST,
              restarting,
              "the metadata quorum had no leader" + when + describeMissingNodes()));
    }
    partitions.ifPresent(
        table -> {
          PartitionSet offline =
              PartitionSet.of(table, partition -> partition.isOffline() && !wasAnnounced(partition))
                  .minus(latest.offline());
          PartitionSet underMinIsr =
              PartitionSet.of(
                      table, partition -> partition.isUnderMinIsr() && !wasAnnounced(partition))
                  .minus(latest.underMinIsr());
          if (!offline.isEmpty()) {
            incidents.add(
                incident(
                    Incident.Type.OFFLINE,
                    restarting,
                    offline.describe() + " went offline" + when + describeMissingNodes()));
          } else if (!underMinIsr.isEmpty()) {
            incidents.add(
                incident(
                    Incident.Type.UNDER_MIN_ISR,
                    restarting,
                    underMinIsr.describe()
                        + " dropped below min.insync.replicas"
                        + when
                        + describeMissingNodes()));
          }
        });
    return incidents;
  }

  /**
   * Errors during an announced outage are expected, and those of a failing node are reported as its
   * own.
   */
  private Optional<Incident> findCanaryErrors(
      NodeAssessment node, List<Integer> restarting, String when) {
    if (node.failedCheck().isPresent()
        || history.nodes().values().stream()
            .anyMatch(other -> other.pendingRestart().filter(Restart::causesOutage).isPresent())
        || history.direction().rollsBack(node.nodeId())) {
      return Optional.empty();
    }
    return node.checks().canaries().stream()
        .filter(
            canary ->
                canary.counts().clean() > 0
                    && canary.hasFailedFor(policy.timeouts().checkTimeout(), snapshot.now()))
        .findFirst()
        .map(
            canary ->
                incident(
                    Incident.Type.CANARY_ERRORS,
                    restarting,
                    "%s (for %s%s)"
                        .formatted(
                            ClientChecks.describe(canary, node.nodeId()),
                            PlannerMessageFormat.duration(policy.timeouts().checkTimeout()),
                            when)));
  }

  /**
   * Names the nodes that an outage may be due to, because they are often back when the roll halts.
   * A broker that is shutting down leaves the ISR while it still responds.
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

  /** A quorum of one or two voters is known to be lost during the restart of a voter. */
  private boolean hasLostQuorum(ClusterHealth latest) {
    return snapshot.quorum() instanceof Known<QuorumStatus>(QuorumStatus quorum, _)
        && quorum.leader().isEmpty()
        && quorum.voters().size() > 2
        && quorum.voters().stream().anyMatch(voter -> !latest.laggingVoters().contains(voter.id()))
        && history.nodes().entrySet().stream()
            .noneMatch(
                node ->
                    node.getValue().pendingRestart().isPresent()
                        && policy.isExempt(node.getKey(), SafetyRule.QUORUM));
  }

  /** Returns whether a restart in progress was known to take the partition below min ISR. */
  private boolean wasAnnounced(PartitionCursor partition) {
    // A partition with several replicas was only expected to stay online with fewer of them.
    boolean expected =
        partition.isFragile() && (!partition.isOffline() || partition.replicaCount() == 1);
    return partition.hasReplica(
        id ->
            history
                .forNode(id)
                .pendingRestart()
                .filter(
                    restart ->
                        (expected && restart.wasActive())
                            || (restart.isRepair() && wasLastInSync(partition, id))
                            || policy.isExempt(id, SafetyRule.MIN_ISR))
                .isPresent());
  }

  /** With eligible leader replicas, the ISR of an offline partition is empty. */
  private static boolean wasLastInSync(PartitionCursor partition, int nodeId) {
    return partition.isOffline() && partition.isr().stream().allMatch(id -> id == nodeId);
  }

  /** The change keeps the evidence, so that each shutdown is reported once. */
  private Optional<Incident> findUncleanShutdown(NodeAssessment node) {
    int id = node.nodeId();
    NodeChange before = history.forNode(id).change();
    Optional<ShutdownReport> earlier = before.pending().orElseThrow().shutdown();
    boolean alreadyReported = earlier.isPresent() && earlier.get().isUncontrolled();
    Optional<ShutdownReport> report =
        ChangeVerifier.findShutdown(snapshot.node(id), node.state(), before);
    if (alreadyReported
        || report.isEmpty()
        || !report.get().isUncontrolled()
        || policy.isExempt(id, SafetyRule.CONTROLLED_SHUTDOWN)) {
      return Optional.empty();
    }
    return Optional.of(
        incident(
            Incident.Type.UNCLEAN_SHUTDOWN,
            List.of(id),
            "node %d was not shut down in a controlled way: %s; a controlled shutdown needs controlled.shutdown.enable=true, SIGTERM, and time to exit"
                .formatted(id, report.get().evidence())));
  }

  /** Describes how the cluster is, or may be, less healthy than before the roll. */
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
    ClusterHealth before = history.health().tolerated();
    ClusterHealth now = health(partitions.orElseThrow(), _ -> true, Map.of());
    List<String> problems = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      int id = node.nodeId();
      int outOfSync = isActive(node) ? before.newlyOutOfSync(partitions.orElseThrow(), id) : 0;
      boolean wasActive =
          before.activeNodes().contains(id) || history.forNode(id).lastRestart().isPresent();
      if (wasActive && !isActive(node)) {
        problems.add("node " + id + " is " + node.state().message());
      } else if (isActive(node) && mayHidePartitions(partitions.orElseThrow(), id, policy)) {
        problems.add("the partitions of node " + id + " cannot be checked");
      } else if (wasActive && outOfSync > 0 && !isReassigning(snapshot, id)) {
        problems.add(
            "node "
                + id
                + " has left the ISR of "
                + PlannerMessageFormat.count(outOfSync, "partition"));
      }
    }
    now.laggingVoters().stream()
        .filter(id -> !before.laggingVoters().contains(id))
        .forEach(id -> problems.add("voter " + id + " is not caught up with the metadata quorum"));
    problems.addAll(
        describe(
            now.offline().minus(before.offline()), now.underMinIsr().minus(before.underMinIsr())));
    ClientChecks.findCanaryFailure(snapshot, Duration.ZERO).ifPresent(problems::add);
    return problems;
  }

  /** Describes the offline log directories and unavailable partitions, whatever their cause. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      node.server()
          .knownOfflineLogDirs()
          .forEach(
              dir ->
                  warnings.add(
                      "log directory " + dir + " of node " + node.nodeId() + " is offline"));
    }
    partitions.ifPresent(
        table ->
            warnings.addAll(
                describe(
                    PartitionSet.of(table, PartitionCursor::isOffline),
                    PartitionSet.of(table, PartitionCursor::isUnderMinIsr))));
    return warnings;
  }

  private static List<String> describe(PartitionSet offline, PartitionSet underMinIsr) {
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

  /** Returns whether partitions of the node may be missing for a reason that can pass. */
  static boolean mayHidePartitions(PartitionTable table, int nodeId, RollPolicy policy) {
    return table.visibility().unverifiedBrokers().containsKey(nodeId)
        && !policy.isExempt(nodeId, SafetyRule.VISIBILITY);
  }

  static boolean isReassigning(ClusterSnapshot snapshot, int nodeId) {
    return snapshot.reassignments() instanceof Known<Reassignments>(var reassignments, _)
        && reassignments.byNode().containsKey(nodeId);
  }
}
