package dev.sluice.planner.safety;

import static java.util.Objects.requireNonNull;

import dev.sluice.planner.batching.BatchConstraints;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.Outage;
import dev.sluice.planner.model.PartitionIsrStatus;
import dev.sluice.planner.model.PartitionSet;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.PartitionCursor;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Checks that restarts leave every partition with enough in-sync replicas.
 *
 * <p>A replica counts only if it is in the ISR and its node is serving, because a failed broker can
 * stay in the ISR until its session times out.
 */
public final class PartitionSafety {

  /** The maximum number of partitions listed in one block reason. */
  static final int MAX_EXAMPLES = 8;

  private final PartitionTable partitions;
  private final Map<Integer, NodeAssessment> nodes;
  private final ClusterSnapshot snapshot;
  private final Duration rejoinTimeout;
  private final int minIsrMargin;
  private final int[] nodeIds;
  private final boolean[] serving;
  private final boolean[] stopped;
  private final boolean[] offline;
  private final boolean[] confirmedDown;
  private final boolean[] assumedInSync;
  private final boolean[] repairing;

  /**
   * Creates the checks for one snapshot.
   *
   * @param assumedInSync nodes whose replicas are all assumed to be in sync, for planning later
   *     steps
   */
  PartitionSafety(
      ClusterSnapshot snapshot,
      PartitionTable partitions,
      Map<Integer, NodeAssessment> nodes,
      RollPolicy policy,
      Set<Integer> assumedInSync) {
    this.partitions = partitions;
    this.nodes = nodes;
    this.snapshot = snapshot;
    this.rejoinTimeout = policy.timeouts().restartProgressTimeout();
    this.minIsrMargin = policy.minIsrMargin();
    this.nodeIds = partitions.nodeIds();
    this.serving = new boolean[nodeIds.length];
    this.stopped = new boolean[nodeIds.length];
    this.offline = new boolean[nodeIds.length];
    this.confirmedDown = new boolean[nodeIds.length];
    this.assumedInSync = new boolean[nodeIds.length];
    this.repairing = new boolean[nodeIds.length];
    for (int i = 0; i < nodeIds.length; i++) {
      NodeAssessment node = nodes.get(nodeIds[i]);
      if (node == null) {
        continue; // The replicas of an unobserved node do not count.
      }
      this.assumedInSync[i] = assumedInSync.contains(nodeIds[i]);
      serving[i] = node.state().isServing() || this.assumedInSync[i];
      boolean notReady = node.state() instanceof NodeState.NotReady;
      stopped[i] = node.state() instanceof NodeState.NotRunning;
      offline[i] = stopped[i] || (notReady && node.fenced());
      confirmedDown[i] = stopped[i] || notReady;
      repairing[i] = node.needsRepair();
    }
  }

  /** Returns the number of partitions that have too few replicas for the margin. */
  public int reducedMarginCount() {
    return minIsrMargin == 0
        ? 0
        : PartitionSet.of(
                partitions,
                partition ->
                    partition.hasSpareReplica() && effectiveMargin(partition) < minIsrMargin)
            .count();
  }

  /**
   * Returns, by broker, the rules that stopping its batch would violate. Judges each batch as if no
   * other were stopped.
   *
   * @param batchByBroker the number of the batch of each broker that is to stop
   */
  SortedMap<Integer, List<BlockReason>> blockReasons(Map<Integer, Integer> batchByBroker) {
    int[] batches = new int[nodeIds.length];
    Arrays.setAll(batches, i -> batchByBroker.getOrDefault(nodeIds[i], -1));
    Violations isrViolations = new Violations();
    Violations elrViolations = new Violations();
    if (!batchByBroker.isEmpty()) {
      partitions.forEach(
          partition -> checkPartition(partition, batches, isrViolations, elrViolations));
    }
    return toBlockReasons(isrViolations, elrViolations);
  }

  /**
   * Returns the constraints on restarting the candidates together. Each must be safe to restart
   * alone.
   */
  public BatchConstraints batchConstraints(List<Integer> candidates, int maxBatchSize) {
    int[] candidateIndexes = candidateIndexes(candidates);
    int[] isrCandidates = new int[PartitionCursor.MAX_REPLICAS];
    BatchConstraints.Builder constraints = BatchConstraints.builder(candidates.size());
    partitions.forEach(
        partition -> {
          int slack = liveIsrSize(partition) - requiredIsrSize(partition);
          int count =
              slack < 1 ? 0 : collectIsrCandidates(partition, candidateIndexes, isrCandidates);
          constraints.addLimit(slack, isrCandidates, count);
        });

    // Brokers that are exempt from the visibility rule may share a hidden partition.
    boolean complete = candidates.stream().allMatch(partitions.visibility()::covers);
    return constraints.build(complete ? maxBatchSize : 1);
  }

  public PartitionTable table() {
    return partitions;
  }

  /** Returns the outages that stopping the brokers causes although it violates no rule. */
  List<Outage> outages(List<Integer> brokers) {
    boolean repairs = brokers.stream().map(nodes::get).anyMatch(NodeAssessment::needsRepair);
    if (brokers.isEmpty() || (partitions.fragileCount() == 0 && !repairs)) {
      return List.of();
    }
    int[] candidateIndexes = candidateIndexes(brokers);
    int[] isrCandidates = new int[PartitionCursor.MAX_REPLICAS];
    Map<Outage.Type, List<String>> names = new EnumMap<>(Outage.Type.class);
    Map<Outage.Type, Integer> counts = new EnumMap<>(Outage.Type.class);
    partitions.forEach(
        partition -> {
          boolean repaired =
              awaitsRepair(partition)
                  && candidateIndexes[partition.nodeIndex(partition.leaderPosition())] >= 0;
          if (repaired
              || (partition.isFragile() && mayLoseIsrMember(partition, candidateIndexes))) {
            int stopping = collectIsrCandidates(partition, candidateIndexes, isrCandidates);
            Outage.Type type =
                stopping == liveIsrSize(partition)
                    ? Outage.Type.OFFLINE
                    : Outage.Type.UNDER_MIN_ISR;
            if (counts.merge(type, 1, Integer::sum) <= Outage.MAX_PARTITIONS) {
              names.computeIfAbsent(type, _ -> new ArrayList<>()).add(partition.name());
            }
          }
        });
    List<Outage> outages = new ArrayList<>();
    names.forEach(
        (type, listed) -> outages.add(new Outage(type, listed, counts.getOrDefault(type, 0))));
    return outages;
  }

  private boolean mayLoseIsrMember(PartitionCursor partition, int[] candidateIndexes) {
    for (int i = 0; i < partition.replicaCount(); i++) {
      int index = partition.nodeIndex(i);
      // A serving replica can rejoin the ISR between this check and the stop.
      if (candidateIndexes[index] >= 0
          && !stopped[index]
          && (partition.isInSync(i) || serving[index])) {
        return true;
      }
    }
    return false;
  }

  /** Stores the indexes of the candidates in the partition's live ISR and returns their number. */
  public int collectIsrCandidates(PartitionCursor partition, int[] candidateIndexes, int[] result) {
    int count = 0;
    for (int i = 0; i < partition.replicaCount(); i++) {
      int index = partition.nodeIndex(i);
      if (candidateIndexes[index] >= 0 && isInSync(partition, i) && serving[index]) {
        result[count++] = candidateIndexes[index];
      }
    }
    return count;
  }

  /**
   * Returns the number of in-sync replicas that the partition must keep. A partition without a
   * spare replica cannot keep min ISR, but a batch must not take it offline.
   */
  public int requiredIsrSize(PartitionCursor partition) {
    return partition.hasSpareReplica() ? partition.minIsr() + effectiveMargin(partition) : 1;
  }

  public int liveIsrSize(PartitionCursor partition) {
    int liveIsrSize = 0;
    for (int i = 0; i < partition.replicaCount(); i++) {
      liveIsrSize += isInSync(partition, i) && serving[partition.nodeIndex(i)] ? 1 : 0;
    }
    return liveIsrSize;
  }

  private int liveIsrSize(PartitionCursor partition, int[] batches, int batch) {
    int count = 0;
    for (int i = 0; i < partition.replicaCount(); i++) {
      int index = partition.nodeIndex(i);
      count += batches[index] == batch && isInSync(partition, i) && serving[index] ? 1 : 0;
    }
    return count;
  }

  /** Maps each node index of the partition table to its index in {@code candidates}, or to -1. */
  public int[] candidateIndexes(List<Integer> candidates) {
    Map<Integer, Integer> indexByNodeId = new HashMap<>();
    for (int i = 0; i < candidates.size(); i++) {
      indexByNodeId.put(candidates.get(i), i);
    }
    int[] candidateIndexes = new int[nodeIds.length];
    Arrays.setAll(candidateIndexes, i -> indexByNodeId.getOrDefault(nodeIds[i], -1));
    return candidateIndexes;
  }

  PartitionIsrStatus isrStatus(PartitionCursor partition) {
    SortedMap<Integer, String> unavailable = new TreeMap<>();
    for (int i = 0; i < partition.replicaCount(); i++) {
      int index = partition.nodeIndex(i);
      if (!isInSync(partition, i) || !serving[index]) {
        NodeAssessment node = nodes.get(nodeIds[index]);
        unavailable.put(
            nodeIds[index],
            node == null
                ? "not managed by this roller"
                : serving[index]
                    ? "out of sync but " + node.state().message()
                    : node.state().message());
      }
    }
    return new PartitionIsrStatus(
        partition.topic(),
        partition.partition(),
        partition.replicas(),
        partition.isr(),
        partition.minIsr(),
        effectiveMargin(partition),
        unavailable);
  }

  private void checkPartition(
      PartitionCursor partition,
      int[] batches,
      Violations isrViolations,
      Violations elrViolations) {
    if (partition.replicaCount() == 1) {
      return;
    }
    int liveIsrSize = liveIsrSize(partition);
    int requiredIsrSize = requiredIsrSize(partition);
    for (int i = 0; i < partition.replicaCount(); i++) {
      int index = partition.nodeIndex(i);
      // Starting a stopped node cannot shrink the ISR.
      if (batches[index] < 0 || stopped[index] || dependsOnRepair(partition, i)) {
        continue;
      }
      boolean shrinksIsr = isInSync(partition, i) && !offline[index];
      boolean live = shrinksIsr && serving[index];
      int remaining = liveIsrSize - (live ? liveIsrSize(partition, batches, batches[index]) : 0);
      boolean matters = shrinksIsr || (partition.hasSpareReplica() && !confirmedDown[index]);
      if (remaining < requiredIsrSize && matters) {
        isrViolations.add(nodeIds[index], partition);
      }
      if (partition.hasSpareReplica()
          && partition.isEligibleLeader(i)
          && liveIsrSize < partition.minIsr()) {
        elrViolations.add(nodeIds[index], partition);
      }
    }
  }

  /** Returns whether a replica of a failed node is of no use, so that waiting cannot help. */
  private boolean dependsOnRepair(PartitionCursor partition, int position) {
    int index = partition.nodeIndex(position);
    return repairing[index]
        && serving[index]
        && (!partition.isInSync(position)
            || partition.isOffline()
            || (position == partition.leaderPosition() && awaitsRepair(partition)));
  }

  /** Returns whether the partition cannot recover until its leader, which failed, restarts. */
  private boolean awaitsRepair(PartitionCursor partition) {
    return !partition.isOffline()
        && repairing[partition.nodeIndex(partition.leaderPosition())]
        && partition.hasIsolatedLeader(id -> nodes.containsKey(id) && nodes.get(id).isActive())
        && !hasRejoiningFollower(partition);
  }

  /** A follower that has restarted since its leader was changed may only need time to catch up. */
  private boolean hasRejoiningFollower(PartitionCursor partition) {
    NodeAssessment leader =
        requireNonNull(nodes.get(partition.replica(partition.leaderPosition())));
    Instant changedAt = leader.change().pending().orElseThrow().startedAt();
    for (int i = 0; i < partition.replicaCount(); i++) {
      if (!isInSync(partition, i)
          && snapshot.node(partition.replica(i)).platform()
              instanceof Known<PlatformStatus>(var process, _)
          && process.localSince().isAfter(changedAt)
          && process.localSince().isAfter(snapshot.now().minus(rejoinTimeout))) {
        return true;
      }
    }
    return false;
  }

  private boolean isInSync(PartitionCursor partition, int position) {
    return partition.isInSync(position) || assumedInSync[partition.nodeIndex(position)];
  }

  private int effectiveMargin(PartitionCursor partition) {
    return Math.clamp(partition.replicaCount() - partition.minIsr() - 1, 0, minIsrMargin);
  }

  private static SortedMap<Integer, List<BlockReason>> toBlockReasons(
      Violations isr, Violations elr) {
    SortedMap<Integer, List<BlockReason>> reasons = new TreeMap<>();
    isr.examples.forEach(
        (id, examples) ->
            reasons
                .computeIfAbsent(id, _ -> new ArrayList<>())
                .add(new BlockReason.InsufficientIsr(examples, isr.count(id))));
    elr.examples.forEach(
        (id, examples) ->
            reasons
                .computeIfAbsent(id, _ -> new ArrayList<>())
                .add(new BlockReason.EligibleLeaderReplica(examples, elr.count(id))));
    return reasons;
  }

  /** Counts the partitions that block each node and keeps a few examples. */
  private final class Violations {
    private final SortedMap<Integer, List<PartitionIsrStatus>> examples = new TreeMap<>();
    private final Map<Integer, Integer> counts = new HashMap<>();

    void add(int nodeId, PartitionCursor partition) {
      counts.merge(nodeId, 1, Integer::sum);
      List<PartitionIsrStatus> nodeExamples =
          examples.computeIfAbsent(nodeId, _ -> new ArrayList<>());
      if (nodeExamples.size() < MAX_EXAMPLES) {
        nodeExamples.add(isrStatus(partition));
      }
    }

    int count(int nodeId) {
      return counts.getOrDefault(nodeId, 0);
    }
  }
}
