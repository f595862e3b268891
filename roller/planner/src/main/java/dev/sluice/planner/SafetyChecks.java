package dev.sluice.planner;

import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.Reassignments;
import dev.sluice.planner.snapshot.Visibility;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Combines the platform, quorum and partition checks that can block a restart. */
final class SafetyChecks {

  private final ClusterSnapshot view;
  private final QuorumSafety quorum;
  private final Optional<PartitionSafety> partitions;

  SafetyChecks(
      ClusterSnapshot view,
      Map<Integer, NodeAssessment> servers,
      QuorumSafety quorum,
      int margin,
      Set<Integer> assumedBack) {
    this.view = view;
    this.quorum = quorum;
    this.partitions =
        view.partitions() instanceof Known<PartitionTable>(PartitionTable read, _)
            ? Optional.of(new PartitionSafety(read, servers, margin, assumedBack))
            : Optional.empty();
  }

  Optional<PartitionSafety> partitions() {
    return partitions;
  }

  /**
   * Returns the reasons that block each candidate's individual restart. An empty list means that it
   * is safe.
   */
  SortedMap<Integer, List<BlockReason>> blocks(List<NodeAssessment> candidates) {
    List<Integer> brokers =
        candidates.stream()
            .filter(SafetyChecks::takesAway)
            .filter(NodeAssessment::broker)
            .map(NodeAssessment::server)
            .toList();
    SortedMap<Integer, List<BlockReason>> byPartitions =
        brokers.isEmpty()
            ? new TreeMap<>()
            : partitions.map(known -> known.blocks(brokers)).orElseGet(TreeMap::new);
    SortedMap<Integer, List<BlockReason>> blocks = new TreeMap<>();
    for (NodeAssessment server : candidates) {
      List<BlockReason> own = new ArrayList<>();
      forbidden(server).ifPresent(own::add);
      configUnknown(server).ifPresent(own::add);
      if (takesAway(server)) {
        quorum.block(server).ifPresent(own::add);
        if (server.broker()) {
          reassigned(server).ifPresent(own::add);
          unseen(server.server()).ifPresent(own::add);
          own.addAll(byPartitions.getOrDefault(server.server(), List.of()));
        }
      }
      blocks.put(server.server(), own);
    }
    return blocks;
  }

  /** Starting a stopped node cannot reduce availability. */
  private static boolean takesAway(NodeAssessment server) {
    return !(server.condition() instanceof NodeState.NotRunning);
  }

  private Optional<BlockReason> forbidden(NodeAssessment server) {
    NodeStatus reading = view.servers().get(server.server());
    return reading != null
            && reading.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
        ? platform.forbidden().map(BlockReason.ForbiddenByPlatform::new)
        : Optional.empty();
  }

  /** A restart loads the properties file, which may contain a destructive change. */
  private Optional<BlockReason> configUnknown(NodeAssessment node) {
    NodeStatus reading = view.servers().get(node.server());
    return node.steady()
            && reading != null
            && reading.configuration() instanceof Missing<?>(String reason)
        ? Optional.of(new BlockReason.ConfigUnknown(node.server(), reason))
        : Optional.empty();
  }

  private Optional<BlockReason> reassigned(NodeAssessment server) {
    return switch (view.reassignments()) {
      case Missing<Reassignments>(String why) ->
          Optional.of(
              new BlockReason.BeingReassigned("whether there are any is not known: " + why));
      case Known<Reassignments>(Reassignments under, _) ->
          Optional.ofNullable(under.byServer().get(server.server()))
              .map(BlockReason.BeingReassigned::new);
    };
  }

  private Optional<BlockReason> unseen(int brokerId) {
    return switch (view.partitions()) {
      case Missing<PartitionTable>(String why) ->
          Optional.of(new BlockReason.PartitionsUnknown(why));
      case Known<PartitionTable>(PartitionTable read, _) -> incomplete(read.visibility(), brokerId);
    };
  }

  private static Optional<BlockReason> incomplete(Visibility visibility, int brokerId) {
    String reason =
        visibility.missingAcls().isEmpty()
            ? visibility.unverifiedBrokers().get(brokerId)
            : "missing ACLs: " + String.join("; ", visibility.missingAcls());
    return Optional.ofNullable(reason).map(BlockReason.IncompleteVisibility::new);
  }
}
