// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.safety;

import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.Outage;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.OtherRoll;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PartitionVisibility;
import dev.sluice.roller.planner.snapshot.Reassignments;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decides whether nodes can stop. Plans, rolls, checks and evictions all use {@link #checkStop}.
 */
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
            ? Optional.of(new PartitionSafety(table, nodes, policy, assumedInSync))
            : Optional.empty();
  }

  public Optional<PartitionSafety> partitions() {
    return partitions;
  }

  /**
   * Returns the rules that stopping all nodes of a batch at once would violate, before exemptions.
   * Judges each batch as if no other were stopped, so that one scan of the partitions serves many
   * candidates.
   */
  public List<BlockedNode> checkStop(List<List<NodeAssessment>> batches) {
    Map<Integer, Integer> batchByBroker = new HashMap<>();
    for (int i = 0; i < batches.size(); i++) {
      for (int id : runningBrokers(batches.get(i))) {
        batchByBroker.put(id, i);
      }
    }
    SortedMap<Integer, List<BlockReason>> partitionReasons =
        partitions.map(safety -> safety.blockReasons(batchByBroker)).orElseGet(TreeMap::new);
    List<BlockedNode> violations = new ArrayList<>();
    for (List<NodeAssessment> batch : batches) {
      for (NodeAssessment node : batch) {
        checkOtherRolls(node)
            .forEach(reason -> violations.add(new BlockedNode(node.nodeId(), reason)));
        if (mayBeRunning(node)) {
          checkNode(node, batch, partitionReasons.getOrDefault(node.nodeId(), List.of()))
              .forEach(reason -> violations.add(new BlockedNode(node.nodeId(), reason)));
        }
      }
    }
    return violations;
  }

  /** Applies {@link #checkStop} to each node alone. */
  public List<BlockedNode> checkEach(List<NodeAssessment> candidates) {
    return checkStop(candidates.stream().map(List::of).toList());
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

  /**
   * Keeps a script or a drain from racing a roll, and from spreading a change that it has tried.
   */
  private List<BlockReason> checkOtherRolls(NodeAssessment node) {
    List<OtherRoll> rolls = snapshot.obstacles().otherRolls();
    // A node that only fails its readiness check still has clients to lose.
    boolean needsRepair = node.isConfirmedDown() && !node.servesRequests();
    for (OtherRoll roll : rolls) {
      if (roll instanceof OtherRoll.MayBeUnresolved(_, Set<Integer> failedIds)) {
        needsRepair |= failedIds.contains(node.nodeId());
      }
    }

    List<BlockReason> reasons = new ArrayList<>();
    for (OtherRoll roll : rolls) {
      if (roll instanceof OtherRoll.MayBeRunning || !needsRepair) {
        reasons.add(new BlockReason.HeldByRoll(roll));
      }
    }
    return reasons;
  }

  /** Returns the rules that stopping one node, as part of the batch, would violate. */
  private List<BlockReason> checkNode(
      NodeAssessment node, List<NodeAssessment> batch, List<BlockReason> partitionReasons) {
    Set<Integer> batchIds = batch.stream().map(NodeAssessment::nodeId).collect(Collectors.toSet());
    List<BlockReason> reasons = new ArrayList<>();
    BlockReason.UnsafeState.of(node).ifPresent(reasons::add);
    checkConfigKnown(node).ifPresent(reasons::add);
    quorum.checkRestart(node, batchIds).ifPresent(reasons::add);
    if (node.isController()) {
      checkVoterChange(node, batchIds).ifPresent(reasons::add);
    }
    if (node.isBroker()) {
      checkReassignments(node).ifPresent(reasons::add);
      Optional<BlockReason> unknown = checkPartitionsKnown(node.nodeId());
      unknown.ifPresent(reasons::add);
      if (unknown.isPresent() && runningBrokers(batch).size() > 1) {
        reasons.add(new BlockReason.UnsafeBatch());
      }
      reasons.addAll(partitionReasons);
    }
    if (policy.forbidOutages()) {
      outages(List.of(node))
          .forEach(outage -> reasons.add(new BlockReason.OutageForbidden(outage)));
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

  /** The rules skip a node that is known to be stopped, because starting it stops no replica. */
  private static boolean mayBeRunning(NodeAssessment node) {
    return !(node.state() instanceof NodeState.NotRunning);
  }

  /**
   * Blocks a healthy node whose configuration cannot be compared, because a restart loads the
   * properties file, which may contain a destructive change.
   */
  private Optional<BlockReason> checkConfigKnown(NodeAssessment node) {
    NodeStatus status = snapshot.node(node.nodeId());
    if (node.isReady() && status.configDiff() instanceof Missing<?>(String reason)) {
      return Optional.of(new BlockReason.ConfigUnknown(node.nodeId(), reason));
    }
    return Optional.empty();
  }

  private Optional<BlockReason> checkVoterChange(NodeAssessment node, Set<Integer> batchIds) {
    Optional<Set<Integer>> desiredVoters = snapshot.node(node.nodeId()).startupConfig().voterIds();
    if (desiredVoters.isEmpty()) {
      return Optional.empty();
    }
    return quorum.checkVoterChange(desiredVoters.get(), batchIds);
  }

  /** Blocks a broker that is part of a reassignment, or every broker if that is unknown. */
  private Optional<BlockReason> checkReassignments(NodeAssessment node) {
    if (snapshot.reassignments() instanceof Missing<Reassignments>(String reason)) {
      return Optional.of(new BlockReason.ReassignmentsUnknown(reason));
    }
    if (node.needsRepair() && !node.followers().stalledIds().isEmpty()) {
      return Optional.empty(); // The reassignment may be unable to copy until this broker restarts.
    }
    Reassignments reassignments = snapshot.knownReassignments();
    return reassignments
        .findPartitionOn(node.nodeId())
        .map(partition -> new BlockReason.ReassignmentInProgress(partition, reassignments.lag()));
  }

  /** Blocks a broker unless all of its partitions could be described. */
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
