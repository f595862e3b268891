// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.classify.ClusterAssessment;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.safety.QuorumSafety;
import dev.sluice.roller.planner.safety.SafetyChecks;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Hosts;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Extends the safety rules from nodes to their hosts.
 *
 * <p>A reboot stops every node on a host, so those nodes form one batch. A whileStopped hook stops
 * only its own node, but may do anything to the host, so the cluster must be able to spare the
 * other nodes too. If the cluster could never spare them, the roll refuses to reboot the host, and
 * checks only a hook's own node.
 *
 * <p>A stopped or broken node is restarted even if the cluster needs the other nodes on its host.
 * Otherwise, two such nodes on different hosts could block each other. The reboot, or a hook that
 * could not run, follows in a later batch.
 */
public final class HostChecks {
  private final ClusterSnapshot snapshot;
  private final SortedMap<Integer, NodeAssessment> nodes;
  private final RollHistory history;
  private final RollPolicy policy;
  private final Hosts hosts;
  private final QuorumSafety quorum;
  private final SafetyChecks safety;
  private final StageAssigner stages;

  /** Keeps the results of {@link #canEverSpare}, which scans the partitions, by a host's nodes. */
  private final Map<List<Integer>, Boolean> sparable = new HashMap<>();

  HostChecks(
      ClusterAssessment cluster, QuorumSafety quorum, SafetyChecks safety, StageAssigner stages) {
    this.snapshot = cluster.snapshot();
    this.nodes = cluster.nodesById();
    this.history = cluster.history();
    this.policy = cluster.policy();
    this.hosts = cluster.hosts();
    this.quorum = quorum;
    this.safety = safety;
    this.stages = stages;
  }

  /** Returns whether the roll has a step that can take down more than its own node. */
  boolean appliesToRoll() {
    return history.steps().stream().anyMatch(MaintenanceStep::affectsHost);
  }

  /**
   * Leaves out all but the first node of each host that is to reboot, so that a limit counts hosts.
   */
  List<NodeAssessment> onePerReboot(RollStage stage, List<NodeAssessment> candidates) {
    return firstOfEachHost(candidates, node -> reboots(stage, node));
  }

  /**
   * Like {@link #onePerReboot}, and also keeps one node's hook from running under another's
   * restart.
   */
  List<NodeAssessment> onePerAffectedHost(RollStage stage, List<NodeAssessment> candidates) {
    return firstOfEachHost(candidates, node -> affectsHost(stage, node));
  }

  private List<NodeAssessment> firstOfEachHost(
      List<NodeAssessment> candidates, Predicate<NodeAssessment> takesHostDown) {
    Set<List<Integer>> seenHosts = new HashSet<>();
    List<NodeAssessment> kept = new ArrayList<>();
    for (NodeAssessment node : candidates) {
      if (!takesHostDown.test(node) || seenHosts.add(hosts.nodesOnHostOf(node.nodeId()))) {
        kept.add(node);
      }
    }
    return kept;
  }

  /** Adds to a batch the other nodes of each host that it reboots. */
  List<NodeAssessment> withRebootedNodes(RollStage stage, List<NodeAssessment> batch) {
    return withHostsOf(batch, node -> reboots(stage, node));
  }

  /**
   * Applies {@link SafetyChecks#checkStop} to every node that a batch could take down.
   *
   * @param rules the checks for the cluster as it is, or as a plan expects it to become
   */
  List<BlockedNode> checkStop(
      SafetyChecks rules, RollStage stage, List<List<NodeAssessment>> batches) {
    // Candidates on the same host affect the same nodes, and a broker may be in only one batch.
    Map<List<Integer>, List<NodeAssessment>> affected = new LinkedHashMap<>();
    for (List<NodeAssessment> batch : batches) {
      List<NodeAssessment> all = withHostsOf(batch, node -> affectsHost(stage, node));
      affected.putIfAbsent(NodeAssessment.ids(all), all);
    }
    return rules.checkStop(List.copyOf(affected.values()));
  }

  /**
   * Blocks each candidate whose host cannot stop as a whole, unless it is blocked already.
   *
   * @param violations all other rules that the candidates and the nodes on their hosts violate
   */
  List<BlockedNode> blockWholeHosts(
      RollStage stage, List<NodeAssessment> candidates, List<BlockedNode> violations) {
    Set<Integer> blockedIds = new HashSet<>();
    policy.withoutExempt(violations).forEach(violation -> blockedIds.add(violation.nodeId()));
    List<BlockedNode> blocked = new ArrayList<>();
    for (NodeAssessment node : candidates) {
      if (affectsHost(stage, node) && !blockedIds.contains(node.nodeId())) {
        Optional<BlockReason> reason =
            checkHost(stage, node, blockedIds).or(this::checkAllHostsKnown);
        reason.ifPresent(found -> blocked.add(new BlockedNode(node.nodeId(), found)));
      }
    }
    return blocked;
  }

  private Optional<BlockReason> checkHost(
      RollStage stage, NodeAssessment node, Set<Integer> blockedIds) {
    List<Integer> candidateIds = NodeAssessment.ids(stages.candidatesFor(stage));
    for (int id : hosts.nodesOnHostOf(node.nodeId())) {
      // A reboot stops and starts each node, which must therefore be due for that now.
      boolean cannotJoinReboot = reboots(stage, node) && !candidateIds.contains(id);
      if (blockedIds.contains(id) || cannotJoinReboot) {
        return Optional.of(new BlockReason.SharedHost(id));
      }
      if (reboots(stage, node) && snapshot.node(id).bootId().isEmpty()) {
        return Optional.of(new BlockReason.HostUnknown(id));
      }
    }
    if (reboots(stage, node)) {
      return findErasableStorage(hosts.nodesOnHostOf(node.nodeId()))
          .map(BlockReason.ForbiddenByPlatform::new);
    }
    return Optional.empty();
  }

  private Optional<String> findErasableStorage(List<Integer> nodeIds) {
    for (int id : nodeIds) {
      List<String> dirs = node(id).checks().temporaryDirs();
      if (!dirs.isEmpty() && !policy.verify().ephemeralStorage()) {
        return Optional.of(
            "the directory %s of node %d is under /tmp or on a tmpfs, where a reboot can erase it. Move it or, if the node is meant to come back empty, pass --ephemeral-storage."
                .formatted(dirs.getFirst(), id));
      }
    }
    return Optional.empty();
  }

  /** Finds a node that could be on any host without the roll knowing. */
  private Optional<BlockReason> checkAllHostsKnown() {
    for (NodeAssessment node : nodes.values()) {
      int id = node.nodeId();
      // An operator skips a node whose host is gone, and may have no access to other nodes' hosts.
      // So a node that the roll leaves alone holds up only a reboot, and only while it answers.
      boolean matters = node.selected() || (history.rebootsHosts() && snapshot.node(id).responds());
      if (matters && hosts.mayBeOnAnyHost(id) && !policy.isExempt(id, SafetyRule.UNKNOWN)) {
        return Optional.of(new BlockReason.HostUnknown(id));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the rules that keep the whileStopped hook of a stopped node from running now. The check
   * before its batch is not enough, because a failed hook may run again hours later.
   */
  public List<BlockedNode> checkHook(NodeAssessment node) {
    if (!hookAffectsHost(node)) {
      return List.of();
    }
    List<NodeAssessment> withHook = new ArrayList<>();
    for (NodeAssessment other : nodes.values()) {
      NodeChange change = other.change();
      if (change.expectsDowntime() && change.owedSteps().contains(MaintenanceStep.WHILE_STOPPED)) {
        withHook.add(other);
      }
    }
    List<NodeAssessment> atRisk = nodesOnHostOf(node);
    atRisk.removeIf(other -> other.change().expectsDowntime());
    return checkDuringBatch(node, withHostsOf(withHook, this::hookAffectsHost), atRisk);
  }

  /**
   * Returns the rules that keep a controller from stopping, now that the brokers on its host are
   * down.
   */
  public List<BlockedNode> checkDelayedStop(NodeAssessment controller) {
    return checkDuringBatch(controller, nodesOnHostOf(controller), List.of(controller));
  }

  /**
   * Repeats the checks of a batch that has begun.
   *
   * @param stopping all nodes that are down or may go down
   * @param atRisk the nodes whose violations count
   */
  private List<BlockedNode> checkDuringBatch(
      NodeAssessment node, List<NodeAssessment> stopping, List<NodeAssessment> atRisk) {
    // With one or two controllers, the batch itself can take the quorum down, as the roll has
    // warned.
    // Kafka then answers no request, so the checks would fail until the batch has ended.
    long controllerCount = nodes.values().stream().filter(NodeAssessment::isController).count();
    boolean announced =
        history.forNode(node.nodeId()).pendingRestart().orElseThrow().causesOutage();
    if (announced && controllerCount <= 2 && quorum.leader().isEmpty()) {
      return List.of();
    }
    List<Integer> atRiskIds = NodeAssessment.ids(atRisk);
    List<BlockedNode> blocked =
        new ArrayList<>(policy.withoutExempt(safety.checkStop(List.of(stopping))));
    blocked.removeIf(violation -> !atRiskIds.contains(violation.nodeId()));
    Optional<String> lockFailure = snapshot.obstacles().lockFailure();
    for (NodeAssessment other : atRisk) {
      if (lockFailure.isPresent() && !other.isConfirmedDown()) {
        blocked.add(
            new BlockedNode(other.nodeId(), new BlockReason.LockNotHeld(lockFailure.get())));
      }
    }
    return blocked;
  }

  /**
   * Returns the nodes that stopped or restarted during or after another node's hook on their host.
   */
  List<NodeAssessment> findNodesTakenDownByHooks() {
    if (!history.steps().contains(MaintenanceStep.WHILE_STOPPED)) {
      return List.of();
    }
    List<NodeAssessment> takenDown = new ArrayList<>();
    for (NodeAssessment node : nodes.values()) {
      Optional<Restart> restart = history.forNode(node.nodeId()).lastPassedRestart(node);
      boolean ranHook =
          restart.isPresent() && restart.get().steps().contains(MaintenanceStep.WHILE_STOPPED);
      if (!ranHook || !hookAffectsHost(node)) {
        continue;
      }
      for (NodeAssessment other : nodesOnHostOf(node)) {
        if (other.nodeId() != node.nodeId() && wentDownAfter(other, restart.get().startedAt())) {
          takenDown.add(other);
        }
      }
    }
    return takenDown;
  }

  /**
   * Returns whether the node is down or has a new process, unless the roll has verified it since.
   */
  private boolean wentDownAfter(NodeAssessment node, Instant time) {
    Optional<Restart> ownRestart = history.forNode(node.nodeId()).lastPassedRestart(node);
    if (ownRestart.isPresent() && ownRestart.get().startedAt().isAfter(time)) {
      return false;
    }
    return !node.state().isServing() || snapshot.node(node.nodeId()).processChangedAfter(time);
  }

  /** Says for each host that is due for a reboot why waiting could never allow that reboot. */
  List<String> findImpossibleReboots() {
    Set<RestartReason.Reboot> reboots = new LinkedHashSet<>();
    stages.nodesToStop().forEach(node -> node.requiredAction().reboot().ifPresent(reboots::add));
    List<String> problems = new ArrayList<>();
    for (RestartReason.Reboot reboot : reboots) {
      findPermanentObstacle(reboot.nodeIds())
          .ifPresent(
              obstacle -> problems.add("Cannot reboot " + reboot.host() + ", because " + obstacle));
    }
    return problems;
  }

  private Optional<String> findPermanentObstacle(List<Integer> nodeIds) {
    List<Integer> skippedIds = nodeIds.stream().filter(id -> !node(id).selected()).toList();
    if (!skippedIds.isEmpty()) {
      return Optional.of(
          "the roll excludes %s on that host. Include or skip all of %s."
              .formatted(
                  PlannerMessageFormat.nodes(skippedIds), PlannerMessageFormat.nodes(nodeIds)));
    }
    List<Integer> voterIds = quorum.findVotersNeverSpared(nodeIds);
    if (!areExempt(voterIds, SafetyRule.QUORUM)) {
      return Optional.of(
          "the quorum would have no majority without %1$s. Move a voter to another host or, to accept the outage, exempt %1$s from the rule 'quorum' in policy.exemptions."
              .formatted(PlannerMessageFormat.nodes(voterIds)));
    }
    List<Integer> brokerIds = brokersAmong(nodeIds);
    PartitionSet partitions = findPartitionsNeverSparing(brokerIds);
    if (!partitions.isEmpty() && !areExempt(brokerIds, SafetyRule.MIN_ISR)) {
      return Optional.of(
          "%1$s would have too few in-sync replicas without %2$s. Spread the replicas over more hosts or, to accept the outage, exempt %2$s from the rule 'min-isr' in policy.exemptions."
              .formatted(partitions.describe(), PlannerMessageFormat.nodes(brokerIds)));
    }
    return findErasableStorage(nodeIds);
  }

  /** Describes each host on which a whileStopped hook could take down nodes that nothing checks. */
  List<String> warnings() {
    if (history.rebootsHosts() || !history.steps().contains(MaintenanceStep.WHILE_STOPPED)) {
      return List.of();
    }
    Set<String> warnings = new LinkedHashSet<>();
    for (NodeAssessment node : stages.nodesToStop()) {
      List<Integer> nodeIds = hosts.nodesOnHostOf(node.nodeId());
      if (nodeIds.size() > 1 && !canEverSpare(nodeIds)) {
        warnings.add(
            "stopping all nodes on %s together would always break min ISR or the quorum, so Sluice checks only that each node can stop alone. The whileStopped hook must not reboot that host or stop its other nodes."
                .formatted(hosts.describeHostOf(node.nodeId())));
      }
    }
    return List.copyOf(warnings);
  }

  private boolean affectsHost(RollStage stage, NodeAssessment node) {
    return reboots(stage, node) || (stage.stopsHealthyNodes() && hookAffectsHost(node));
  }

  private static boolean reboots(RollStage stage, NodeAssessment node) {
    return stage.stopsHealthyNodes() && node.requiredAction().reboot().isPresent();
  }

  /**
   * Returns whether the node has a whileStopped hook of its own, for which its whole host is
   * checked.
   */
  private boolean hookAffectsHost(NodeAssessment node) {
    boolean hasHook =
        history.steps().contains(MaintenanceStep.WHILE_STOPPED) && !history.rebootsHosts();
    return hasHook && canEverSpare(hosts.nodesOnHostOf(node.nodeId()));
  }

  private boolean canEverSpare(List<Integer> nodeIds) {
    if (hosts.isSingleMachine() || !quorum.findVotersNeverSpared(nodeIds).isEmpty()) {
      return false;
    }
    return sparable.computeIfAbsent(
        nodeIds, _ -> findPartitionsNeverSparing(brokersAmong(nodeIds)).isEmpty());
  }

  private PartitionSet findPartitionsNeverSparing(List<Integer> brokerIds) {
    if (safety.partitions().isEmpty()) {
      return PartitionSet
          .EMPTY; // The safety rules block the brokers until the partitions are known.
    }
    return safety.partitions().get().findPartitionsNeverSparing(brokerIds);
  }

  /**
   * Returns the batch, with all nodes on the host of each node that matches, in the order of IDs.
   */
  private List<NodeAssessment> withHostsOf(
      List<NodeAssessment> batch, Predicate<NodeAssessment> takesHostDown) {
    SortedSet<Integer> nodeIds = new TreeSet<>(NodeAssessment.ids(batch));
    for (NodeAssessment node : batch) {
      if (takesHostDown.test(node)) {
        nodeIds.addAll(hosts.nodesOnHostOf(node.nodeId()));
      }
    }
    return nodeIds.stream().map(this::node).toList();
  }

  private List<NodeAssessment> nodesOnHostOf(NodeAssessment node) {
    return new ArrayList<>(withHostsOf(List.of(node), _ -> true));
  }

  private List<Integer> brokersAmong(List<Integer> nodeIds) {
    return nodeIds.stream().filter(id -> node(id).isBroker()).toList();
  }

  private boolean areExempt(List<Integer> nodeIds, SafetyRule rule) {
    return nodeIds.stream().allMatch(id -> policy.isExempt(id, rule));
  }

  private NodeAssessment node(int nodeId) {
    return Objects.requireNonNull(nodes.get(nodeId));
  }
}
