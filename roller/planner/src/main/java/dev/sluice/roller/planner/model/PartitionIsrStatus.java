// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The ISR status of a partition that blocks a restart.
 *
 * @param isr the ISR as Kafka reports it
 * @param minIsr the topic's {@code min.insync.replicas}
 * @param minIsrMargin the number of in-sync replicas required above the minimum
 * @param unavailableReplicas the reason why each replica cannot be relied on, by node ID
 */
public record PartitionIsrStatus(
    String topic,
    int partition,
    List<Integer> replicas,
    List<Integer> isr,
    int minIsr,
    int minIsrMargin,
    SortedMap<Integer, String> unavailableReplicas) {

  public PartitionIsrStatus {
    replicas = List.copyOf(replicas);
    isr = List.copyOf(isr);
    unavailableReplicas = Collections.unmodifiableSortedMap(new TreeMap<>(unavailableReplicas));
  }

  /** Describes the partition and its ISR. */
  public String message() {
    return "%s-%d (ISR %s, replicas %s, min ISR %d%s)"
        .formatted(
            topic,
            partition,
            PlannerMessageFormat.set(isr),
            PlannerMessageFormat.set(replicas),
            minIsr,
            minIsrMargin == 0 ? "" : " plus a margin of " + minIsrMargin);
  }

  /** Returns one clause for each node that any of the partitions cannot rely on, by node ID. */
  static SortedMap<Integer, String> describeUnavailable(List<PartitionIsrStatus> partitions) {
    SortedMap<Integer, String> clauses = new TreeMap<>();
    for (PartitionIsrStatus partition : partitions) {
      partition.unavailableReplicas.forEach(
          (id, state) -> clauses.put(id, "node " + id + " is " + state));
    }
    return clauses;
  }

  /** Returns a line for each partition, followed by a line for each unavailable node. */
  public static List<String> describeAll(List<PartitionIsrStatus> partitions) {
    List<String> lines = new ArrayList<>();
    partitions.forEach(partition -> lines.add(partition.message()));
    lines.addAll(describeUnavailable(partitions).values());
    return lines;
  }
}
