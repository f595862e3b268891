// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.model.RollPlan.BatchConflict;
import dev.sluice.roller.planner.safety.PartitionSafety;
import dev.sluice.roller.planner.snapshot.PartitionCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Explains why batches are not larger. For each batch, finds the nodes of later batches that have
 * the fewest conflicting partitions.
 */
final class BatchLimitAnalyzer {

  static final int MAX_NODES_PER_BATCH = 8;

  static final int MAX_PARTITIONS_PER_NODE = 16;

  private final PartitionSafety safety;
  private final List<Integer> nodeIds;
  private final int[] candidateIndexes;
  private final int[] batchOf;
  private final int[] batchSizes;
  private final int maxBatchSize;
  private final int[] isrCandidates = new int[PartitionCursor.MAX_REPLICAS];

  BatchLimitAnalyzer(
      PartitionSafety safety, List<Integer> nodeIds, List<int[]> batches, int maxBatchSize) {
    this.safety = safety;
    this.nodeIds = nodeIds;
    this.maxBatchSize = maxBatchSize;
    this.candidateIndexes = safety.candidateIndexes(nodeIds);
    this.batchOf = new int[nodeIds.size()];
    this.batchSizes = new int[batches.size()];
    for (int batch = 0; batch < batches.size(); batch++) {
      batchSizes[batch] = batches.get(batch).length;
      for (int node : batches.get(batch)) {
        batchOf[node] = batch;
      }
    }
  }

  /**
   * Returns the excluded nodes of each batch, those with the fewest conflicting partitions first.
   */
  List<List<BatchConflict>> analyze() {
    int[][] counts = new int[batchSizes.length][];
    Arrays.setAll(
        counts, batch -> batchSizes[batch] < maxBatchSize ? new int[nodeIds.size()] : new int[0]);
    forEachConflict((_, node, batch) -> counts[batch][node]++);
    List<SortedMap<Integer, Conflict>> conflicts = new ArrayList<>();
    for (int[] count : counts) {
      conflicts.add(fewestConflicts(count));
    }
    forEachConflict(
        (partition, node, batch) -> {
          Conflict conflict = conflicts.get(batch).get(node);
          if (conflict != null) {
            conflict.addExample(partition);
          }
        });
    return conflicts.stream().map(this::toBatchConflicts).toList();
  }

  private interface ConflictVisitor {
    void onConflict(PartitionCursor partition, int node, int batch);
  }

  /** Visits every partition that prevents a node from joining an earlier batch. */
  private void forEachConflict(ConflictVisitor visitor) {
    safety.table().forEach(partition -> visitConflicts(partition, visitor));
  }

  /**
   * Finds each batch that already stops as many of the partition's in-sync replicas as min ISR
   * allows. Reports the partition's brokers in later batches, which cannot move into that batch.
   */
  private void visitConflicts(PartitionCursor partition, ConflictVisitor visitor) {
    if (partition.replicaCount() == 1) {
      return;
    }
    int count = safety.collectIsrCandidates(partition, candidateIndexes, isrCandidates);
    int spareReplicas = safety.liveIsrSize(partition) - safety.requiredIsrSize(partition);
    if (count <= spareReplicas) {
      return;
    }
    for (int i = 0; i < count; i++) {
      int batch = batchOf[isrCandidates[i]];
      boolean batchIsFull = batchSizes[batch] == maxBatchSize;
      boolean alreadyVisited = countInBatch(batch, i) > 0;
      if (batchIsFull || alreadyVisited || countInBatch(batch, count) < spareReplicas) {
        continue;
      }
      for (int j = 0; j < count; j++) {
        if (batchOf[isrCandidates[j]] > batch) {
          visitor.onConflict(partition, isrCandidates[j], batch);
        }
      }
    }
  }

  /** Returns how many of the first {@code length} nodes in {@link #isrCandidates} a batch has. */
  private int countInBatch(int batch, int length) {
    int count = 0;
    for (int i = 0; i < length; i++) {
      if (batchOf[isrCandidates[i]] == batch) {
        count++;
      }
    }
    return count;
  }

  private static SortedMap<Integer, Conflict> fewestConflicts(int[] counts) {
    SortedMap<Integer, Conflict> conflicts = new TreeMap<>();
    IntStream.range(0, counts.length)
        .filter(node -> counts[node] > 0)
        .boxed()
        .sorted(Comparator.comparingInt(node -> counts[node]))
        .limit(MAX_NODES_PER_BATCH)
        .forEach(node -> conflicts.put(node, new Conflict(counts[node])));
    return conflicts;
  }

  private List<BatchConflict> toBatchConflicts(SortedMap<Integer, Conflict> conflicts) {
    return conflicts.entrySet().stream()
        .sorted(Comparator.comparingInt(entry -> entry.getValue().partitionCount))
        .map(
            entry ->
                new BatchConflict(
                    nodeIds.get(entry.getKey()),
                    entry.getValue().topics,
                    entry.getValue().partitionCount))
        .toList();
  }

  private static final class Conflict {
    private final int partitionCount;
    private final SortedMap<String, List<Integer>> topics = new TreeMap<>();
    private int exampleCount;

    Conflict(int partitionCount) {
      this.partitionCount = partitionCount;
    }

    void addExample(PartitionCursor partition) {
      if (exampleCount < MAX_PARTITIONS_PER_NODE) {
        exampleCount++;
        topics
            .computeIfAbsent(partition.topic(), _ -> new ArrayList<>())
            .add(partition.partition());
      }
    }
  }
}
