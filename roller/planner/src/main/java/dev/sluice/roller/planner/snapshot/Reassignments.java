// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The partition reassignments in progress.
 *
 * @param byPartition the reassignments by {@linkplain PartitionCursor#name partition name}
 * @param lag how far the replicas that are being added are behind; empty if that was not measured
 */
public record Reassignments(SortedMap<String, Reassignment> byPartition, Optional<ReplicaLag> lag) {

  public static final Reassignments NONE = of(Map.of());

  /**
   * The reassignment of one partition (KIP-455).
   *
   * @param replicaIds the brokers that have a replica, including those that gain or lose one
   *     (ReplicationControlManager.getOngoingPartitionReassignment)
   * @param addingIds the brokers that gain a replica
   */
  public record Reassignment(Set<Integer> replicaIds, Set<Integer> addingIds) {}

  public Reassignments {
    byPartition = Collections.unmodifiableSortedMap(new TreeMap<>(byPartition));
  }

  public static Reassignments of(Map<String, Reassignment> byPartition) {
    return new Reassignments(new TreeMap<>(byPartition), Optional.empty());
  }

  public Reassignments withLag(Optional<ReplicaLag> newLag) {
    return new Reassignments(byPartition, newLag);
  }

  /** Returns the reassignments that are in either list. For a partition in both, the later wins. */
  public Reassignments plus(Reassignments later) {
    SortedMap<String, Reassignment> all = new TreeMap<>(byPartition);
    all.putAll(later.byPartition);
    return new Reassignments(all, lag);
  }

  /** Returns whether a reassignment is adding the partition's replica on the broker. */
  public boolean isAdding(PartitionCursor partition, int brokerId) {
    if (byPartition.isEmpty()) {
      return false;
    }
    Reassignment reassignment = byPartition.get(partition.name());
    return reassignment != null && reassignment.addingIds().contains(brokerId);
  }

  /** Returns the name of the first partition that is being reassigned and has a replica there. */
  public Optional<String> findPartitionOn(int brokerId) {
    for (var entry : byPartition.entrySet()) {
      if (entry.getValue().replicaIds().contains(brokerId)) {
        return Optional.of(entry.getKey());
      }
    }
    return Optional.empty();
  }
}
