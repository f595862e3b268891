// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.host;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.change.RestartReason.HostRestart;
import dev.sluice.roller.planner.journal.HostMaintenance;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.safety.QuorumSafety;
import dev.sluice.roller.planner.safety.SafetyChecks;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Extends batches and the safety rules from nodes to the groups of {@link HostGroups}.
 *
 * <p>A healthy node restarts only with its whole group. A stopped or broken node restarts even if
 * the cluster needs the rest of its group, because two such nodes on different hosts could
 * otherwise block each other. Its hook or reboot then follows in a later batch.
 */
public final class HostChecks {
  private final HostGroups groups;
  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollPolicy policy;
  private final SortedMap<Integer, NodeAssessment> nodes;
  private final QuorumSafety quorum;
  private final SafetyChecks safety;
  private final Map<RollStage, Set<Integer>> candidateIds = new EnumMap<>(RollStage.class);

  /**
   * Creates the checks for one snapshot.
   *
   * @param candidates returns the nodes that are due in a stage
   */
  public HostChecks(
      HostGroups groups,
      SortedMap<Integer, NodeAssessment> nodes,
      QuorumSafety quorum,
      SafetyChecks safety,
      Function<RollStage, List<NodeAssessment>> candidates) {
    this.groups = groups;
    this.snapshot = groups.snapshot();
    this.history = groups.history();
    this.policy = groups.policy();
    this.nodes = nodes;
    this.quorum = quorum;
    this.safety = safety;
    for (RollStage stage : RollStage.values()) {
      candidateIds.put(stage, new HashSet<>(NodeAssessment.ids(candidates.apply(stage))));
    }
  }

  /** Returns whether the stop of a node can take down more than that node. */
  public boolean appliesToRoll() {
    return history.steps().stream().anyMatch(MaintenanceStep::affectsHost)
        || nodes.keySet().stream().anyMatch(groups::stopsOtherNode);
  }

  /**
   * Returns whether the node is due in the stage, as opposed to only joining another node there.
   */
  public boolean isCandidate(RollStage stage, int nodeId) {
    return candidateIds.getOrDefault(stage, Set.of()).contains(nodeId);
  }

  /** Returns the restart of its group that a candidate of a stage calls for, if any. */
  private Optional<HostRestart> hostRestart(RollStage stage, NodeAssessment node) {
    if (stage == RollStage.RECONFIGURE || !isCandidate(stage, node.nodeId())) {
      return Optional.empty();
    }
    return stage.stopsHealthyNodes()
        ? node.requiredAction().hostRestart()
        : hostRestartOfUnhealthy(node);
  }

  private Optional<HostRestart> hostRestartOfUnhealthy(NodeAssessment node) {
    int id = node.nodeId();
    List<Integer> group = groups.groupOf(id);
    boolean needsHook = history.restartSteps().needsHook(node);
    // After a failed hook the host may be half patched, so Kafka must not start without the hook.
    boolean hookMustRun =
        needsHook
            && (group.size() == 1 || history.forNode(id).host() == HostMaintenance.HOOK_FAILED);
    // The hook may be what deploys a correction, and a rollback has changed the files of all nodes.
    boolean isRolledBack = group.size() > 1 && group.stream().allMatch(history::awaitsRollback);
    boolean prefersGroup = (needsHook && node.needsRepair()) || isRolledBack;

    if (hookMustRun || groups.stopsOtherNode(id) || (prefersGroup && canStopNow(group))) {
      List<MaintenanceStep> steps = needsHook ? List.of(MaintenanceStep.WHILE_STOPPED) : List.of();
      return Optional.of(groups.restartOf(id, steps));
    }
    return Optional.empty();
  }

  private boolean canStopNow(List<Integer> group) {
    List<NodeAssessment> members = group.stream().map(this::node).toList();
    return members.stream().allMatch(NodeAssessment::selected)
        && snapshot.obstacles().lockFailure().isEmpty()
        && checkAllHostsKnown().isEmpty()
        && policy.withoutExempt(safety.checkStop(List.of(members))).isEmpty();
  }

  /** Keeps one candidate for each group that restarts as a whole, so that a limit counts hosts. */
  public List<NodeAssessment> onePerHost(RollStage stage, List<NodeAssessment> candidates) {
    Map<Integer, Integer> leaderIds = new HashMap<>();
    for (NodeAssessment node : candidates) {
      hostRestart(stage, node)
          .ifPresent(
              host -> host.nodeIds().forEach(id -> leaderIds.putIfAbsent(id, node.nodeId())));
    }
    return candidates.stream()
        .filter(node -> leaderIds.getOrDefault(node.nodeId(), node.nodeId()) == node.nodeId())
        .toList();
  }

  /** Returns a batch with the other nodes that must restart with its nodes, in the order of IDs. */
  public List<NodeAssessment> withHosts(RollStage stage, List<NodeAssessment> batch) {
    SortedSet<Integer> nodeIds = new TreeSet<>(NodeAssessment.ids(batch));
    for (NodeAssessment node : batch) {
      hostRestart(stage, node).ifPresent(host -> nodeIds.addAll(host.nodeIds()));
    }
    return nodeIds.stream().map(this::node).toList();
  }

  /** Returns the restart of each node in a batch from {@link #withHosts}, by node ID. */
  public SortedMap<Integer, RequiredAction> restarts(RollStage stage, List<NodeAssessment> batch) {
    Map<Integer, HostRestart> hostRestarts = new HashMap<>();
    for (NodeAssessment node : batch) {
      Optional<HostRestart> host = hostRestart(stage, node);
      for (int id : host.map(HostRestart::nodeIds).orElse(List.of())) {
        hostRestarts.merge(id, host.orElseThrow(), (first, next) -> next.hasHook() ? next : first);
      }
    }

    SortedMap<Integer, RequiredAction> restarts = new TreeMap<>();
    for (NodeAssessment node : batch) {
      HostRestart host = hostRestarts.get(node.nodeId());
      restarts.put(
          node.nodeId(),
          host == null ? restartAlone(node) : node.requiredAction().withHostRestart(host));
    }
    return restarts;
  }

  private static RequiredAction restartAlone(NodeAssessment node) {
    List<RestartReason> reasons = new ArrayList<>(node.requiredAction().reasons());
    reasons.removeIf(HostRestart.class::isInstance);
    if (reasons.isEmpty()) {
      reasons.add(new RestartReason.NotServing(node.state().message()));
    }
    return new RequiredAction.Restart(reasons);
  }

  /** Returns one batch for each candidate that restarts alone, and one for each group. */
  public List<List<NodeAssessment>> smallestBatches(
      RollStage stage, List<NodeAssessment> candidates) {
    return onePerHost(stage, candidates).stream()
        .map(node -> withHosts(stage, List.of(node)))
        .toList();
  }

  /**
   * Blocks each candidate whose group cannot stop as a whole, unless it is blocked already.
   *
   * @param violations all other rules that the candidates and the nodes on their hosts violate
   */
  public List<BlockedNode> blockWholeHosts(
      RollStage stage, List<NodeAssessment> candidates, List<BlockedNode> violations) {
    Set<Integer> blockedIds = new HashSet<>();
    policy.withoutExempt(violations).forEach(violation -> blockedIds.add(violation.nodeId()));

    List<BlockedNode> blocked = new ArrayList<>();
    for (NodeAssessment node : candidates) {
      Optional<HostRestart> host = hostRestart(stage, node);
      if (stage != RollStage.RECONFIGURE && !blockedIds.contains(node.nodeId())) {
        host.flatMap(restart -> checkHost(stage, node, restart, blockedIds))
            .or(() -> checkDependentsKnown(node))
            .ifPresent(reason -> blocked.add(new BlockedNode(node.nodeId(), reason)));
      }
    }
    return blocked;
  }

  private Optional<BlockReason> checkHost(
      RollStage stage, NodeAssessment node, HostRestart host, Set<Integer> blockedIds) {
    for (int id : host.nodeIds()) {
      // An unhealthy node has a stage of its own, in which it restarts before its host does.
      boolean canJoin = stage.stopsHealthyNodes() ? isCandidate(stage, id) : node(id).selected();
      if (blockedIds.contains(id) || !canJoin) {
        return Optional.of(new BlockReason.SharedHost(id));
      }
      if (host.reboots() && snapshot.node(id).bootId().isEmpty()) {
        return Optional.of(new BlockReason.HostUnknown(id));
      }
    }
    Optional<String> erasable = findErasableStorage(host);
    if (erasable.isPresent()) {
      return erasable.map(BlockReason.ForbiddenByPlatform::new);
    }
    // An unhealthy node that has a host to itself does not wait until all other hosts can be read.
    boolean repairsOwnHost =
        !stage.stopsHealthyNodes() && host.nodeIds().equals(List.of(node.nodeId()));
    return repairsOwnHost ? Optional.empty() : checkAllHostsKnown();
  }

  private Optional<String> findErasableStorage(HostRestart host) {
    if (!host.reboots() || policy.verify().ephemeralStorage()) {
      return Optional.empty();
    }
    for (int id : host.nodeIds()) {
      List<String> dirs = node(id).checks().temporaryDirs();
      if (!dirs.isEmpty()) {
        return Optional.of(
            "the directory %s of node %d is under /tmp or on a tmpfs, where a reboot can erase it. Move it or, if the node is meant to come back empty, pass --ephemeral-storage."
                .formatted(dirs.getFirst(), id));
      }
    }
    return Optional.empty();
  }

  /**
   * Blocks a node whose stop would take down a service that Sluice does not recognize, while the
   * host of a responding Kafka node is unknown. That service could be that Kafka node.
   */
  private Optional<BlockReason> checkDependentsKnown(NodeAssessment node) {
    if (groups.findOtherDependents(node.nodeId()).isEmpty()) {
      return Optional.empty();
    }
    for (int id : nodes.keySet()) {
      if (snapshot.node(id).responds()
          && groups.hosts().mayBeOnAnyHost(id)
          && !policy.isExempt(id, SafetyRule.UNKNOWN)) {
        return Optional.of(new BlockReason.HostUnknown(id));
      }
    }
    return Optional.empty();
  }

  /** Finds a node that could be on any host without the roll knowing. */
  private Optional<BlockReason> checkAllHostsKnown() {
    if (groups.hosts().isSingleMachine() && !history.rebootsHosts()) {
      return Optional.empty();
    }
    SortedSet<Integer> unknownIds = new TreeSet<>();
    for (NodeAssessment node : nodes.values()) {
      // An operator skips a node whose host is gone, and may have no access to other nodes' hosts.
      // So a broker that the roll leaves alone holds up only a reboot, and only while it answers.
      int id = node.nodeId();
      boolean matters = node.selected() || (history.rebootsHosts() && snapshot.node(id).responds());
      if (matters && groups.hosts().mayBeOnAnyHost(id)) {
        unknownIds.add(id);
      }
    }
    // A voter matters whether or not the roll has selected it, or can even observe it.
    if (snapshot.quorum() instanceof Observed.Known<QuorumStatus>(QuorumStatus status, _)) {
      for (QuorumStatus.Replica voter : status.voters()) {
        int id = voter.id();
        if (status.isCaughtUp(id) && groups.hosts().mayBeOnAnyHost(id)) {
          unknownIds.add(id);
        }
      }
    }
    unknownIds.removeIf(id -> policy.isExempt(id, SafetyRule.UNKNOWN));
    return unknownIds.stream().findFirst().map(BlockReason.HostUnknown::new);
  }

  /**
   * Returns the rules that keep a controller from stopping, now that the brokers of its group are
   * down.
   */
  List<BlockedNode> checkDelayedStop(NodeAssessment controller, HostRestart host) {
    // With one or two controllers, the batch itself can take the quorum down, as the roll has
    // warned. Kafka then answers no request, so the checks would fail until the batch has ended.
    int id = controller.nodeId();
    long controllerCount = nodes.values().stream().filter(NodeAssessment::isController).count();
    boolean announced = history.forNode(id).pendingRestart().orElseThrow().causesOutage();
    if (announced && controllerCount <= 2 && quorum.leader().isEmpty()) {
      return List.of();
    }

    List<NodeAssessment> stopping =
        nodes.values().stream().filter(node -> host.nodeIds().contains(node.nodeId())).toList();
    List<BlockedNode> blocked =
        new ArrayList<>(policy.withoutExempt(safety.checkStop(List.of(stopping))));
    blocked.removeIf(violation -> violation.nodeId() != id);
    Optional<String> lockFailure = snapshot.obstacles().lockFailure();
    if (lockFailure.isPresent() && !controller.isConfirmedDown()) {
      blocked.add(new BlockedNode(id, new BlockReason.LockNotHeld(lockFailure.get())));
    }
    return blocked;
  }

  /** Says for each of the nodes' groups that waiting could never allow to stop, why not. */
  public List<String> findImpossibleHosts(List<NodeAssessment> nodesToStop) {
    Set<HostRestart> due = new LinkedHashSet<>();
    nodesToStop.forEach(node -> node.requiredAction().hostRestart().ifPresent(due::add));

    List<String> problems = new ArrayList<>();
    for (HostRestart host : due) {
      findPermanentObstacle(host)
          .ifPresent(
              obstacle -> problems.add("Cannot " + describe(host) + ", because " + obstacle));
    }
    return problems;
  }

  private static String describe(HostRestart host) {
    if (host.reboots()) {
      return "reboot " + host.host();
    }
    String cause =
        host.hasHook() ? "the whileStopped hook" : "a dependency between their systemd units";
    return "stop the nodes of %s together, as %s requires".formatted(host.host(), cause);
  }

  private Optional<String> findPermanentObstacle(HostRestart host) {
    List<Integer> nodeIds = host.nodeIds();
    List<Integer> skippedIds = nodeIds.stream().filter(id -> !node(id).selected()).toList();
    if (!skippedIds.isEmpty()) {
      return Optional.of(
          "the roll excludes %s on that host. Include or skip all of %s."
              .formatted(
                  PlannerMessageFormat.nodes(skippedIds), PlannerMessageFormat.nodes(nodeIds)));
    }

    List<Integer> voterIds = groups.findVotersNeverSpared(nodeIds);
    if (!areExempt(voterIds, SafetyRule.QUORUM)) {
      return Optional.of(
          "the quorum would have no majority without %1$s. Move a voter to another host or, to accept the outage, exempt %1$s from the rule 'quorum' in policy.exemptions."
              .formatted(PlannerMessageFormat.nodes(voterIds)));
    }

    List<Integer> brokerIds = groups.brokersAmong(nodeIds);
    PartitionSet partitions = groups.findPartitionsNeverSparing(nodeIds);
    if (!partitions.isEmpty() && !areExempt(brokerIds, SafetyRule.MIN_ISR)) {
      return Optional.of(
          "%1$s would have too few in-sync replicas without %2$s. Spread the replicas over more hosts or, to accept the outage, exempt %2$s from the rule 'min-isr' in policy.exemptions."
              .formatted(partitions.describe(), PlannerMessageFormat.nodes(brokerIds)));
    }
    return findErasableStorage(host);
  }

  /** Describes what the stop of the nodes could take down, although no safety rule checks it. */
  public List<String> warnings(List<NodeAssessment> nodesToStop) {
    Set<String> warnings = new LinkedHashSet<>();
    for (NodeAssessment node : nodesToStop) {
      int id = node.nodeId();
      if (groups.hasHook() && groups.groupOf(id).size() < groups.hosts().nodesOnHostOf(id).size()) {
        warnings.add(
            "stopping all nodes on %s together would always break min ISR or the quorum, so Sluice checks only that each node can stop alone. The whileStopped hook must not reboot that host or stop its other nodes."
                .formatted(groups.hosts().describeHostOf(id)));
      }
    }
    return List.copyOf(warnings);
  }

  private boolean areExempt(List<Integer> nodeIds, SafetyRule rule) {
    return nodeIds.stream().allMatch(id -> policy.isExempt(id, rule));
  }

  private NodeAssessment node(int nodeId) {
    return Objects.requireNonNull(nodes.get(nodeId));
  }
}
