package dev.sluice.planner.safety;

import dev.sluice.planner.batching.BatchConstraints;
import dev.sluice.planner.model.BlockReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.Outage;
import dev.sluice.planner.model.PartitionIsrStatus;
import dev.sluice.planner.snapshot.PartitionCursor;
import dev.sluice.planner.snapshot.PartitionTable;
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
  private final int minIsrMargin;
  private final int[] nodeIds;
  private final boolean[] serving;
  private final boolean[] stopped;
  private final boolean[] offline;
  private final boolean[] confirmedDown;
  private final boolean[] assumedInSync;
  private int reducedMarginCount;
  private List<Integer> scannedCandidates = List.of();
  private SortedMap<Integer, List<BlockReason>> blockReasons = new TreeMap<>();
  private BatchConstraints.Builder constraints = BatchConstraints.builder(0);

  /**
   * Creates the checks for one snapshot.
   *
   * @param assumedInSync nodes whose replicas are all assumed to be in sync, for planning later
   *     steps
   */
  PartitionSafety(
      PartitionTable partitions,
      Map<Integer, NodeAssessment> nodes,
      int minIsrMargin,
      Set<Integer> assumedInSync) {
    this.partitions = partitions;
    this.nodes = nodes;
    this.minIsrMargin = minIsrMargin;
    this.nodeIds = partitions.nodeIds();
    this.serving = new boolean[nodeIds.length];
    this.stopped = new boolean[nodeIds.length];
    this.offline = new boolean[nodeIds.length];
    this.confirmedDown = new boolean[nodeIds.length];
    this.assumedInSync = new boolean[nodeIds.length];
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
    }
  }

  /**
   * Returns the number of partitions in the last scan that have too few replicas for the margin.
   */
  public int reducedMarginCount() {
    return reducedMarginCount;
  }

  /**
   * Returns the reasons that block each candidate's individual restart, omitting unblocked
   * candidates. Scans all partitions and caches the result until the candidates change.
   */
  SortedMap<Integer, List<BlockReason>> blockReasons(List<Integer> candidates) {
    scan(candidates);
    return blockReasons;
  }

  /**
   * Returns the constraints on restarting the candidates together. Each must be safe to restart
   * alone.
   */
  public BatchConstraints batchConstraints(List<Integer> candidates, int maxBatchSize) {
    scan(candidates);
    // Brokers that are exempt from the visibility rule may share a hidden partition.
    boolean complete = candidates.stream().allMatch(partitions.visibility()::covers);
    return constraints.build(complete ? maxBatchSize : 1);
  }

  private void scan(List<Integer> candidates) {
    if (candidates.equals(scannedCandidates)) {
      return;
    }
    int[] candidateIndexes = candidateIndexes(candidates);
    int[] isrCandidates = new int[PartitionCursor.MAX_REPLICAS];
    Violations isrViolations = new Violations();
    Violations elrViolations = new Violations();
    BatchConstraints.Builder builder = BatchConstraints.builder(candidates.size());
    reducedMarginCount = 0;
    partitions.forEach(
        partition -> {
          if (partition.hasSpareReplica()) {
            reducedMarginCount += effectiveMargin(partition) < minIsrMargin ? 1 : 0;
            checkPartition(partition, candidateIndexes, 1, isrViolations, elrViolations);
          }
          int slack = liveIsrSize(partition) - requiredIsrSize(partition);
          int count =
              slack < 1 ? 0 : collectIsrCandidates(partition, candidateIndexes, isrCandidates);
          builder.addLimit(slack, isrCandidates, count);
        });
    blockReasons = toBlockReasons(isrViolations, elrViolations);
    constraints = builder;
    scannedCandidates = List.copyOf(candidates);
  }

  public PartitionTable table() {
    return partitions;
  }

  /** Returns the reasons that block stopping all the brokers at once, omitting unblocked ones. */
  SortedMap<Integer, List<BlockReason>> blockReasonsTogether(List<Integer> brokers) {
    int[] candidateIndexes = candidateIndexes(brokers);
    int[] isrCandidates = new int[PartitionCursor.MAX_REPLICAS];
    Violations isrViolations = new Violations();
    Violations elrViolations = new Violations();
    partitions.forEach(
        partition -> {
          int stopping = collectIsrCandidates(partition, candidateIndexes, isrCandidates);
          if (partition.hasSpareReplica()) {
            checkPartition(partition, candidateIndexes, stopping, isrViolations, elrViolations);
          } else if (partition.replicaCount() > 1 && stopping == liveIsrSize(partition)) {
            // Dropping below min ISR is unavoidable, but going offline is not.
            for (int i = 0; i < stopping; i++) {
              isrViolations.add(brokers.get(isrCandidates[i]), partition);
            }
          }
        });
    return toBlockReasons(isrViolations, elrViolations);
  }

  /** Returns the effect of stopping the brokers on the partitions that have no spare replica. */
  List<Outage> outages(List<Integer> brokers) {
    if (brokers.isEmpty() || partitions.countWithoutSpareReplica() == 0) {
      return List.of();
    }
    int[] candidateIndexes = candidateIndexes(brokers);
    int[] isrCandidates = new int[PartitionCursor.MAX_REPLICAS];
    Map<Outage.Type, List<String>> names = new EnumMap<>(Outage.Type.class);
    Map<Outage.Type, Integer> counts = new EnumMap<>(Outage.Type.class);
    partitions.forEach(
        partition -> {
          if (!partition.hasSpareReplica() && mayLoseIsrMember(partition, candidateIndexes)) {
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
      int[] candidateIndexes,
      int stoppingIsrCount,
      Violations isrViolations,
      Violations elrViolations) {
    int liveIsrSize = liveIsrSize(partition);
    int requiredIsrSize = requiredIsrSize(partition);
    for (int i = 0; i < partition.replicaCount(); i++) {
      int index = partition.nodeIndex(i);
      if (candidateIndexes[index] < 0 || stopped[index]) {
        continue; // Starting a stopped node cannot shrink the ISR.
      }
      boolean shrinksIsr = isInSync(partition, i) && !offline[index];
      int remaining = liveIsrSize - (shrinksIsr && serving[index] ? stoppingIsrCount : 0);
      boolean insufficient = remaining < requiredIsrSize && (shrinksIsr || !confirmedDown[index]);
      if (insufficient) {
        isrViolations.add(nodeIds[index], partition);
      }
      if (partition.isEligibleLeader(i) && liveIsrSize < partition.minIsr()) {
        elrViolations.add(nodeIds[index], partition);
      }
    }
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
