// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.safety;

import dev.sluice.roller.planner.batching.BatchConstraints;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.Outage;
import dev.sluice.roller.planner.model.PartitionIsrStatus;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Checks that restarts leave every partition with enough in-sync replicas.
 *
 * <p>Only the <em>live ISR</em> counts: the replicas that are in the ISR and whose node is serving.
 * A failed broker can stay in Kafka's ISR until its session times out
 * (ReplicationControlManager.handleBrokerFenced).
 *
 * <p>A check scans every partition, so the facts about nodes are kept in arrays. An <em>index</em>
 * is a node's place in these arrays, and a <em>position</em> is its place in a list of replicas.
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
  private final boolean[] stoppedOrFenced;
  private final boolean[] confirmedDown;
  private final boolean[] assumedInSync;
  private final boolean[] repairing;

  /**
   * The leaders under repair that have two stalled followers, and a partition that rejects writes.
   */
  private final Set<Integer> unreachableIds = new HashSet<>();

  /**
   * Creates the checks for one snapshot.
   *
   * @param assumedInSync nodes whose replicas are all assumed to be in sync, for planning later
   *     steps
   */
  PartitionSafety(
      PartitionTable partitions,
      Map<Integer, NodeAssessment> nodes,
      RollPolicy policy,
      Set<Integer> assumedInSync) {
    this.partitions = partitions;
    this.nodes = nodes;

    this.minIsrMargin = policy.minIsrMargin();
    this.nodeIds = partitions.nodeIds();
    this.serving = new boolean[nodeIds.length];
    this.stopped = new boolean[nodeIds.length];
    this.stoppedOrFenced = new boolean[nodeIds.length];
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
      stoppedOrFenced[i] = stopped[i] || (notReady && node.fenced());
      confirmedDown[i] = stopped[i] || notReady;
      repairing[i] = node.needsRepair();
      if (repairing[i] && node.followers().stalledIds().size() > 1) {
        int id = node.nodeId();
        Predicate<PartitionCursor> rejects = led -> led.isLedBy(id) && led.rejectsWrites();
        if (!PartitionSet.of(partitions, rejects).isEmpty()) {
          unreachableIds.add(id);
        }
      }
    }
  }

  /** Returns the number of partitions that have too few replicas for the margin. */
  public int reducedMarginCount() {
    if (minIsrMargin == 0) {
      return 0;
    }
    return PartitionSet.of(partitions, this::hasReducedMargin).count();
  }

  private boolean hasReducedMargin(PartitionCursor partition) {
    return partition.hasSpareReplica() && effectiveMargin(partition) < minIsrMargin;
  }

  /**
   * Returns, by broker, the rules that stopping its batch would violate. Judges each batch as if no
   * other were stopped.
   *
   * @param batchByBroker the number of the batch of each broker that is to stop
   */
  SortedMap<Integer, List<BlockReason>> blockReasons(Map<Integer, Integer> batchByBroker) {
    int[] batchByIndex = new int[nodeIds.length];
    Arrays.setAll(batchByIndex, i -> batchByBroker.getOrDefault(nodeIds[i], -1));
    Violations isrViolations = new Violations();
    Violations elrViolations = new Violations();
    if (!batchByBroker.isEmpty()) {
      partitions.forEach(
          partition -> checkPartition(partition, batchByIndex, isrViolations, elrViolations));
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
          int spareReplicas = liveIsrSize(partition) - requiredIsrSize(partition);
          if (spareReplicas > 0) {
            int count = collectIsrCandidates(partition, candidateIndexes, isrCandidates);
            constraints.addLimit(spareReplicas, isrCandidates, count);
          }
        });

    // If some partitions of a broker could not be described, the broker may share one with any
    // other broker, so restart one broker at a time.
    boolean complete = candidates.stream().allMatch(partitions.visibility()::covers);
    return constraints.build(complete ? maxBatchSize : 1);
  }

  /**
   * Returns the partitions that could not spare the brokers together even with all replicas in
   * sync.
   */
  public PartitionSet findPartitionsNeverSparing(List<Integer> brokerIds) {
    if (brokerIds.size() <= 1) {
      return PartitionSet.EMPTY;
    }
    int[] candidateIndexes = candidateIndexes(brokerIds);
    return PartitionSet.of(partitions, partition -> neverSpares(partition, candidateIndexes));
  }

  private boolean neverSpares(PartitionCursor partition, int[] candidateIndexes) {
    int stopping = 0;
    for (int i = 0; i < partition.replicaCount(); i++) {
      if (candidateIndexes[partition.nodeIndex(i)] >= 0) {
        stopping++;
      }
    }
    return stopping > 1 && partition.replicaCount() - stopping < requiredIsrSize(partition);
  }

  public PartitionTable table() {
    return partitions;
  }

  /** Returns the outages that stopping the brokers causes although it violates no rule. */
  List<Outage> outages(List<Integer> brokers) {
    boolean includesRepair = brokers.stream().map(nodes::get).anyMatch(NodeAssessment::needsRepair);
    if (brokers.isEmpty() || (partitions.fragileCount() == 0 && !includesRepair)) {
      return List.of();
    }
    int[] candidateIndexes = candidateIndexes(brokers);
    var outages = new OutageCollector();
    partitions.forEach(
        partition -> {
          if (suffersOutage(partition, candidateIndexes)) {
            outages.add(outageType(partition, candidateIndexes), partition);
          }
        });
    return outages.toList();
  }

  /**
   * Returns whether stopping the candidates causes an outage that waiting cannot avoid, because the
   * partition's broken leader must restart, or because its replication factor is too low.
   */
  private boolean suffersOutage(PartitionCursor partition, int[] candidateIndexes) {
    if (awaitsLeaderRepair(partition)) {
      int leaderIndex = partition.nodeIndex(partition.leaderPosition());
      if (candidateIndexes[leaderIndex] >= 0) {
        return true;
      }
    }
    return partition.isFragile() && mayLoseIsrMember(partition, candidateIndexes);
  }

  /** A partition stays online if its live ISR has a member that is not about to stop. */
  private Outage.Type outageType(PartitionCursor partition, int[] candidateIndexes) {
    for (int i = 0; i < partition.replicaCount(); i++) {
      boolean stops = candidateIndexes[partition.nodeIndex(i)] >= 0;
      if (isInLiveIsr(partition, i) && !stops) {
        return Outage.Type.UNDER_MIN_ISR;
      }
    }
    return Outage.Type.OFFLINE;
  }

  private boolean mayLoseIsrMember(PartitionCursor partition, int[] candidateIndexes) {
    for (int i = 0; i < partition.replicaCount(); i++) {
      int index = partition.nodeIndex(i);
      boolean stops = candidateIndexes[index] >= 0 && !stopped[index];
      // A serving replica can rejoin the ISR between this check and the stop.
      boolean mayBeInIsr = partition.isInSync(i) || serving[index];
      if (stops && mayBeInIsr) {
        return true;
      }
    }
    return false;
  }

  /**
   * Finds the candidates that are in the partition's live ISR, without allocating memory.
   *
   * @param candidateIndexes see {@link #candidateIndexes}
   * @param result receives the place of each such node in the list of candidates
   * @return the number of nodes found
   */
  public int collectIsrCandidates(PartitionCursor partition, int[] candidateIndexes, int[] result) {
    int count = 0;
    for (int i = 0; i < partition.replicaCount(); i++) {
      int index = partition.nodeIndex(i);
      if (candidateIndexes[index] >= 0 && isInLiveIsr(partition, i)) {
        result[count++] = candidateIndexes[index];
      }
    }
    return count;
  }

  /**
   * Returns the number of in-sync replicas that the partition must keep. A partition without a
   * spare replica cannot keep min ISR, but a batch must not take it offline. Kafka does not prevent
   * that: a controlled shutdown stops even the last in-sync replica
   * (ReplicationControlManager.handleBrokerInControlledShutdown).
   */
  public int requiredIsrSize(PartitionCursor partition) {
    return partition.hasSpareReplica() ? partition.minIsr() + effectiveMargin(partition) : 1;
  }

  public int liveIsrSize(PartitionCursor partition) {
    int size = 0;
    for (int i = 0; i < partition.replicaCount(); i++) {
      if (isInLiveIsr(partition, i)) {
        size++;
      }
    }
    return size;
  }

  private int liveIsrMembersInBatch(PartitionCursor partition, int[] batchByIndex, int batch) {
    int count = 0;
    for (int i = 0; i < partition.replicaCount(); i++) {
      if (batchByIndex[partition.nodeIndex(i)] == batch && isInLiveIsr(partition, i)) {
        count++;
      }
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
      if (!isInLiveIsr(partition, i)) {
        unavailable.put(partition.replica(i), describeUnavailable(partition, i));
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

  /** Says why the replica on a node is not in the live ISR. */
  private String describeUnavailable(PartitionCursor partition, int position) {
    int index = partition.nodeIndex(position);
    NodeAssessment node = nodes.get(nodeIds[index]);
    if (node == null) {
      return "not managed by this roller";
    }
    if (isStuckBehindRepair(partition) && !partition.isInSync(position)) {
      if (partition.risksUncleanElection()) {
        return "out of sync, and electing it would lose records (to repair the leader, set unclean.leader.election.enable=false on topic %s)"
            .formatted(partition.topic());
      }
      return "up, but fetches nothing from node %1$d; if the change has locked it out, it cannot rejoin until node %1$d restarts"
          .formatted(partition.leaderId());
    }
    return serving[index] ? "out of sync but " + node.state().message() : node.state().message();
  }

  /**
   * Records each broker that the partition cannot spare.
   *
   * @param batchByIndex the batch of each node, or -1 for a node that does not stop
   */
  private void checkPartition(
      PartitionCursor partition,
      int[] batchByIndex,
      Violations isrViolations,
      Violations elrViolations) {
    if (partition.replicaCount() == 1) {
      return; // Waiting cannot avoid this outage, so it is announced instead.
    }
    int liveIsrSize = liveIsrSize(partition);
    int requiredIsrSize = requiredIsrSize(partition);
    boolean belowMinIsr = partition.hasSpareReplica() && liveIsrSize < partition.minIsr();
    for (int i = 0; i < partition.replicaCount(); i++) {
      int index = partition.nodeIndex(i);
      int batch = batchByIndex[index];
      boolean stops = batch >= 0 && !stopped[index];
      if (!stops || isUselessUntilRepaired(partition, i)) {
        continue;
      }
      boolean leavesIsr = isInSync(partition, i) && !stoppedOrFenced[index];
      int remaining = liveIsrSize;
      if (leavesIsr && serving[index]) {
        remaining -= liveIsrMembersInBatch(partition, batchByIndex, batch);
      }
      // While the ISR is too small, a running replica outside the ISR must not be stopped either,
      // because it may be about to rejoin.
      boolean mayRestoreIsr = partition.hasSpareReplica() && !confirmedDown[index];
      if (remaining < requiredIsrSize && (leavesIsr || mayRestoreIsr)) {
        isrViolations.add(nodeIds[index], partition);
      }
      if (belowMinIsr && partition.isEligibleLeader(i)) {
        elrViolations.add(nodeIds[index], partition);
      }
    }
  }

  /**
   * Returns whether a replica is on a broken node and does the partition no good until that node
   * restarts. Blocking the restart for the sake of such a replica would block it forever.
   */
  private boolean isUselessUntilRepaired(PartitionCursor partition, int position) {
    int index = partition.nodeIndex(position);
    if (!repairing[index] || !serving[index]) {
      return false;
    }
    if (!partition.isInSync(position) || partition.isOffline()) {
      return true;
    }
    // The repair may take the partition offline, but must not cost it any committed records.
    return position == partition.leaderPosition()
        && awaitsLeaderRepair(partition)
        && !partition.risksUncleanElection();
  }

  /**
   * Returns whether the restart of a broken leader may take the partition offline. The partition
   * must be below min ISR or have no follower in sync. This observation must also show that waiting
   * cannot help, and that clients already suffer. Which check the leader has failed does not
   * matter, so a check that fails wrongly cannot cause an outage.
   */
  private boolean awaitsLeaderRepair(PartitionCursor partition) {
    return isStuckBehindRepair(partition)
        && partition.isShort()
        && (partition.rejectsWrites() || unreachableIds.contains(partition.leaderId()));
  }

  /** Returns whether the leader is due for a repair, and all missing followers are stalled. */
  private boolean isStuckBehindRepair(PartitionCursor partition) {
    if (partition.isOffline() || !repairing[partition.nodeIndex(partition.leaderPosition())]) {
      return false;
    }
    NodeAssessment leader = Objects.requireNonNull(nodes.get(partition.leaderId()));
    return leader.followers().stalledIds().containsAll(partition.missingReplicas());
  }

  private boolean isInSync(PartitionCursor partition, int position) {
    return partition.isInSync(position) || assumedInSync[partition.nodeIndex(position)];
  }

  private boolean isInLiveIsr(PartitionCursor partition, int position) {
    return isInSync(partition, position) && serving[partition.nodeIndex(position)];
  }

  /** Returns {@code minIsrMargin}, reduced as far as needed to let one replica stop. */
  private int effectiveMargin(PartitionCursor partition) {
    return Math.clamp(partition.replicaCount() - partition.minIsr() - 1, 0, minIsrMargin);
  }

  private static SortedMap<Integer, List<BlockReason>> toBlockReasons(
      Violations isr, Violations elr) {
    SortedMap<Integer, List<BlockReason>> reasons = new TreeMap<>();
    for (var node : isr.examples.entrySet()) {
      var reason = new BlockReason.InsufficientIsr(node.getValue(), isr.count(node.getKey()));
      reasons.computeIfAbsent(node.getKey(), _ -> new ArrayList<>()).add(reason);
    }
    for (var node : elr.examples.entrySet()) {
      var reason = new BlockReason.EligibleLeaderReplica(node.getValue(), elr.count(node.getKey()));
      reasons.computeIfAbsent(node.getKey(), _ -> new ArrayList<>()).add(reason);
    }
    return reasons;
  }

  /** Counts the partitions of each type of outage, and keeps a limited number of their names. */
  private static final class OutageCollector {
    private final Map<Outage.Type, List<String>> names = new EnumMap<>(Outage.Type.class);
    private final Map<Outage.Type, Integer> counts = new EnumMap<>(Outage.Type.class);

    void add(Outage.Type type, PartitionCursor partition) {
      int count = counts.merge(type, 1, Integer::sum);
      if (count <= Outage.MAX_PARTITIONS) {
        names.computeIfAbsent(type, _ -> new ArrayList<>()).add(partition.name());
      }
    }

    List<Outage> toList() {
      List<Outage> outages = new ArrayList<>();
      for (var entry : names.entrySet()) {
        Outage.Type type = entry.getKey();
        outages.add(new Outage(type, entry.getValue(), counts.getOrDefault(type, 0)));
      }
      return outages;
    }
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
