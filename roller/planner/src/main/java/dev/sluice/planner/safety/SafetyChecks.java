package dev.sluice.planner.safety;

import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.BlockedNode;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.Outage;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PartitionVisibility;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.Reassignments;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Combines the platform, quorum and partition checks that can block a restart. */
public final class SafetyChecks {

  private final ClusterSnapshot snapshot;
  private final QuorumSafety quorum;
  private final RollPolicy policy;
  private final Optional<PartitionSafety> partitions;

  public SafetyChecks(
      ClusterSnapshot snapshot,
      Map<Integer, NodeAssessment> nodes,
      QuorumSafety quorum,
      RollPolicy policy,
      Set<Integer> assumedInSync) {
    this.snapshot = snapshot;
    this.quorum = quorum;
    this.policy = policy;
    this.partitions =
        snapshot.partitions() instanceof Known<PartitionTable>(PartitionTable table, _)
            ? Optional.of(new PartitionSafety(table, nodes, policy.minIsrMargin(), assumedInSync))
            : Optional.empty();
  }

  public Optional<PartitionSafety> partitions() {
    return partitions;
  }

  /**
   * Returns the reasons that block each candidate's individual restart. An empty list means that it
   * is safe.
   */
  public SortedMap<Integer, List<BlockReason>> blockReasons(List<NodeAssessment> candidates) {
    List<Integer> brokers = runningBrokers(candidates);
    SortedMap<Integer, List<BlockReason>> partitionReasons =
        brokers.isEmpty()
            ? new TreeMap<>()
            : partitions
                .map(partitionSafety -> partitionSafety.blockReasons(brokers))
                .orElseGet(TreeMap::new);
    SortedMap<Integer, List<BlockReason>> blockReasons = new TreeMap<>();
    for (NodeAssessment node : candidates) {
      List<BlockReason> reasons = new ArrayList<>();
      checkPlatform(node).ifPresent(reasons::add);
      checkConfigKnown(node).ifPresent(reasons::add);
      reasons.addAll(checkAvailability(node, Set.of(node.nodeId()), partitionReasons));
      blockReasons.put(node.nodeId(), reasons);
    }
    return blockReasons;
  }

  /** Returns the quorum and partition rules that stopping all the nodes at once would violate. */
  public List<BlockedNode> blockedTogether(List<NodeAssessment> batch) {
    Set<Integer> ids = batch.stream().map(NodeAssessment::nodeId).collect(Collectors.toSet());
    SortedMap<Integer, List<BlockReason>> partitionReasons =
        partitions
            .map(safety -> safety.blockReasonsTogether(runningBrokers(batch)))
            .orElseGet(TreeMap::new);
    List<BlockedNode> blocked = new ArrayList<>();
    for (NodeAssessment node : batch) {
      checkAvailability(node, ids, partitionReasons)
          .forEach(reason -> blocked.add(new BlockedNode(node.nodeId(), reason)));
    }
    return blocked;
  }

  /** Returns the outages that stopping all the nodes at once causes. */
  public List<Outage> outages(List<NodeAssessment> batch) {
    List<Outage> outages = new ArrayList<>();
    if (batch.stream().filter(SafetyChecks::mayBeRunning).anyMatch(quorum::losesQuorumOnRestart)) {
      outages.add(new Outage(Outage.Type.QUORUM, List.of(), 0));
    }
    partitions.ifPresent(safety -> outages.addAll(safety.outages(runningBrokers(batch))));
    return outages;
  }

  /** Returns the outages of stopping the node if the policy forbids them. */
  public List<BlockReason> checkOutages(NodeAssessment node) {
    return policy.forbidOutages()
        ? outages(List.of(node)).stream()
            .<BlockReason>map(BlockReason.OutageForbidden::new)
            .toList()
        : List.of();
  }

  private List<BlockReason> checkAvailability(
      NodeAssessment node, Set<Integer> batch, Map<Integer, List<BlockReason>> partitionReasons) {
    List<BlockReason> reasons = new ArrayList<>();
    if (mayBeRunning(node)) {
      quorum.checkRestart(node, batch).ifPresent(reasons::add);
      if (node.isBroker()) {
        checkReassignments(node).ifPresent(reasons::add);
        checkPartitionsKnown(node.nodeId()).ifPresent(reasons::add);
        reasons.addAll(partitionReasons.getOrDefault(node.nodeId(), List.of()));
      }
      reasons.addAll(checkOutages(node));
    }
    return reasons;
  }

  private static List<Integer> runningBrokers(List<NodeAssessment> nodes) {
    return nodes.stream()
        .filter(SafetyChecks::mayBeRunning)
        .filter(NodeAssessment::isBroker)
        .map(NodeAssessment::nodeId)
        .toList();
  }

  /** Starting a stopped node cannot reduce availability. */
  private static boolean mayBeRunning(NodeAssessment node) {
    return !(node.state() instanceof NodeState.NotRunning);
  }

  private Optional<BlockReason> checkPlatform(NodeAssessment node) {
    NodeStatus status = snapshot.nodes().get(node.nodeId());
    return status != null
            && status.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
        ? platform.forbiddenReason().map(BlockReason.ForbiddenByPlatform::new)
        : Optional.empty();
  }

  /** A restart loads the properties file, which may contain a destructive change. */
  private Optional<BlockReason> checkConfigKnown(NodeAssessment node) {
    NodeStatus status = snapshot.nodes().get(node.nodeId());
    return node.isReady()
            && status != null
            && status.configDiff() instanceof Missing<?>(String reason)
        ? Optional.of(new BlockReason.ConfigUnknown(node.nodeId(), reason))
        : Optional.empty();
  }

  private Optional<BlockReason> checkReassignments(NodeAssessment node) {
    return switch (snapshot.reassignments()) {
      case Missing<Reassignments>(String reason) ->
          Optional.of(
              new BlockReason.ReassignmentInProgress("cannot list reassignments: " + reason));
      case Known<Reassignments>(Reassignments reassignments, _) ->
          Optional.ofNullable(reassignments.byNode().get(node.nodeId()))
              .map(BlockReason.ReassignmentInProgress::new);
    };
  }

  private Optional<BlockReason> checkPartitionsKnown(int brokerId) {
    return switch (snapshot.partitions()) {
      case Missing<PartitionTable>(String reason) ->
          Optional.of(new BlockReason.PartitionsUnknown(reason));
      case Known<PartitionTable>(PartitionTable table, _) ->
          checkVisibility(table.visibility(), brokerId);
    };
  }

  private static Optional<BlockReason> checkVisibility(
      PartitionVisibility visibility, int brokerId) {
    String reason =
        visibility.missingAcls().isEmpty()
            ? visibility.unverifiedBrokers().get(brokerId)
            : "missing ACLs: " + String.join("; ", visibility.missingAcls());
    return Optional.ofNullable(reason).map(BlockReason.IncompleteVisibility::new);
  }
}
