package dev.sluice.planner.model;

import java.time.Duration;
import java.util.List;

/** An availability impact of an action that is nevertheless allowed. */
public sealed interface AvailabilityWarning {

  String message();

  /** A quorum of one or two voters loses its majority during the restart. */
  record QuorumUnavailable(Duration estimatedDuration) implements AvailabilityWarning {
    @Override
    public String message() {
      return "the metadata quorum will be unavailable for about "
          + PlannerMessageFormat.duration(estimatedDuration);
    }
  }

  /**
   * Partitions whose replication factor does not exceed min ISR reject writes during the restart.
   *
   * @param examples a sample of the partition names
   * @param partitionCount the total number of affected partitions
   */
  record PartitionsUnavailable(
      List<String> examples, int partitionCount, Duration estimatedDuration)
      implements AvailabilityWarning {
    public PartitionsUnavailable {
      examples = List.copyOf(examples);
    }

    @Override
    public String message() {
      return "%s with replication factor <= min ISR will be unavailable for about %s: %s%s"
          .formatted(
              PlannerMessageFormat.count(partitionCount, "partition"),
              PlannerMessageFormat.duration(estimatedDuration),
              String.join(", ", examples),
              partitionCount > examples.size()
                  ? " and " + (partitionCount - examples.size()) + " more"
                  : "");
    }
  }

  /** The replication factor of some partitions is too low for the requested min ISR margin. */
  record MarginReduced(int partitionCount, int requestedMargin) implements AvailabilityWarning {
    @Override
    public String message() {
      return "minIsrMargin %d is reduced for %s with too few replicas"
          .formatted(requestedMargin, PlannerMessageFormat.count(partitionCount, "partition"));
    }
  }
}
