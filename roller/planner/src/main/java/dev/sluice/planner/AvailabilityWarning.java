package dev.sluice.planner;

import java.time.Duration;
import java.util.List;

/** An availability impact of an action that is nevertheless allowed. */
public sealed interface AvailabilityWarning {

  String sentence();

  /** A quorum of one or two voters loses its majority during the restart. */
  record NoQuorum(Duration about) implements AvailabilityWarning {
    @Override
    public String sentence() {
      return "no quorum for about " + PlanFormat.duration(about);
    }
  }

  /**
   * Partitions whose replication factor does not exceed min ISR reject writes during the restart.
   *
   * @param named a sample of the partition names
   * @param partitions the total number of affected partitions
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

  /** The replication factor of some partitions is too low for the requested min ISR margin. */
  record MarginReduced(int partitions, int wanted) implements AvailabilityWarning {
    @Override
    public String sentence() {
      return "a margin of %d does not fit the replication factor of %s, which get less"
          .formatted(wanted, PlanFormat.count(partitions, "partition"));
    }
  }
}
