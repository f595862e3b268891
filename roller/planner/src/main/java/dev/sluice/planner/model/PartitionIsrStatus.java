package dev.sluice.planner.model;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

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

  /** Describes the partition, its ISR and its unavailable replicas. */
  public String message() {
    return "%s-%d (ISR %s, replicas %s, min ISR %d%s%s)"
        .formatted(
            topic,
            partition,
            PlannerMessageFormat.set(isr),
            PlannerMessageFormat.set(replicas),
            minIsr,
            minIsrMargin == 0 ? "" : " plus a margin of " + minIsrMargin,
            unavailableReplicas.isEmpty() ? "" : "; " + formatUnavailable(unavailableReplicas));
  }

  private static String formatUnavailable(Map<Integer, String> unavailableReplicas) {
    return unavailableReplicas.entrySet().stream()
        .map(entry -> "node " + entry.getKey() + " is " + entry.getValue())
        .collect(Collectors.joining("; "));
  }
}
