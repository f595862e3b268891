package dev.sluice.planner;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The ISR status of a partition that blocks a restart.
 *
 * @param inSync the ISR as Kafka reports it
 * @param minimum the topic's {@code min.insync.replicas}
 * @param margin the number of in-sync replicas required above the minimum
 * @param missing the reason why each replica cannot be relied on, by node ID
 */
public record PartitionIsrStatus(
    String topic,
    int number,
    List<Integer> replicas,
    List<Integer> inSync,
    int minimum,
    int margin,
    SortedMap<Integer, String> missing) {

  public PartitionIsrStatus {
    replicas = List.copyOf(replicas);
    inSync = List.copyOf(inSync);
    missing = Collections.unmodifiableSortedMap(new TreeMap<>(missing));
  }

  /** Describes the partition, its ISR and its unavailable replicas. */
  public String sentence() {
    return "%s-%d (in sync %s of %s, minimum %d%s%s)"
        .formatted(
            topic,
            number,
            PlanFormat.set(inSync),
            PlanFormat.set(replicas),
            minimum,
            margin == 0 ? "" : " and a margin of " + margin,
            missing.isEmpty() ? "" : "; missing: " + said(missing));
  }

  private static String said(Map<Integer, String> missing) {
    return missing.entrySet().stream()
        .map(each -> each.getKey() + ", " + each.getValue())
        .collect(Collectors.joining("; "));
  }
}
