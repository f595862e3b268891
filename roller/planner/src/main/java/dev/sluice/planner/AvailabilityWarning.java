package dev.sluice.planner;

import java.time.Duration;
import java.util.List;

/** What an action costs although it is allowed. */
public sealed interface AvailabilityWarning {

  String sentence();

  /** A quorum of one or two cannot keep its majority. */
  record NoQuorum(Duration about) implements AvailabilityWarning {
    @Override
    public String sentence() {
      return "no quorum for about " + PlanFormat.duration(about);
    }
  }

  /**
   * Partitions with no more replicas than their minimum take no writes meanwhile.
   *
   * @param named some of them, at most {@link PartitionSafety#NAMED_MAX}
   * @param partitions all of them
   */
  record Unavailable(List<String> named, int partitions, Duration about)
      implements AvailabilityWarning {
    public Unavailable {
      named = List.copyOf(named);
    }

    @Override
    public String sentence() {
      return "%s with no replica to spare will be unavailable for about %s: %s%s"
          .formatted(
              PlanFormat.count(partitions, "partition"),
              PlanFormat.duration(about),
              String.join(", ", named),
              partitions > named.size() ? " and " + (partitions - named.size()) + " more" : "");
    }
  }

  /** The wanted margin does not fit the replication factor. */
  record MarginReduced(int partitions, int wanted) implements AvailabilityWarning {
    @Override
    public String sentence() {
      return "a margin of %d does not fit the replication factor of %s, which get less"
          .formatted(wanted, PlanFormat.count(partitions, "partition"));
    }
  }
}
