// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

/** An availability impact of an action that is nevertheless allowed. */
public sealed interface AvailabilityWarning {

  String message();

  /** The restart causes an outage that the policy allows. */
  record ExpectedOutage(Outage outage) implements AvailabilityWarning {
    @Override
    public String message() {
      return outage.message();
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
