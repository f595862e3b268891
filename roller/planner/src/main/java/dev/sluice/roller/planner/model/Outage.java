// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import java.util.List;

/**
 * A loss of availability that a restart causes because there are too few replicas or voters.
 *
 * @param partitions the names of up to {@link #MAX_PARTITIONS} affected partitions
 * @param partitionCount the total number of affected partitions
 */
public record Outage(Type type, List<String> partitions, int partitionCount) {

  public static final int MAX_PARTITIONS = 1_000;
  private static final int MAX_PARTITIONS_IN_MESSAGE = 8;

  /** What becomes unavailable. */
  public enum Type {
    /** A quorum of one or two voters loses its majority. */
    QUORUM,
    /** Partitions lose their only in-sync replica. */
    OFFLINE,
    /** Partitions stay readable but have fewer in-sync replicas than min ISR. */
    UNDER_MIN_ISR
  }

  public Outage {
    partitions = List.copyOf(partitions);
  }

  public String message() {

    String subject = PlannerMessageFormat.count(partitionCount, "partition");
    return switch (type) {
      case QUORUM -> "the metadata quorum will be unavailable because it has fewer than 3 voters";
      case OFFLINE ->
          "%s with no other in-sync replica will be offline: %s".formatted(subject, examples());
      case UNDER_MIN_ISR ->
          "%s with replication factor <= min ISR will be below min ISR: %s"
              .formatted(subject, examples());
    };
  }

  private String examples() {
    return PlannerMessageFormat.firstOf(
        partitions, ", ", MAX_PARTITIONS_IN_MESSAGE, partitionCount);
  }
}
