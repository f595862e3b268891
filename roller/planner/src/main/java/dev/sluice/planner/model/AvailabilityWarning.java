package dev.sluice.planner.model;

import java.time.Duration;

/** An availability impact of an action that is nevertheless allowed. */
public sealed interface AvailabilityWarning {

  String message();

  /** The restart causes an outage that the policy allows. */
  record ExpectedOutage(Outage outage, Duration estimatedDuration) implements AvailabilityWarning {
    @Override
    public String message() {
      return outage.message(" for about " + PlannerMessageFormat.duration(estimatedDuration));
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
