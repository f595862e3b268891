package dev.sluice.planner.policy;

import dev.sluice.planner.model.NodeAssessment;
import java.time.Duration;

/**
 * Estimated action durations, used until a restart has been measured. A restart estimate covers the
 * time until the node rejoins the ISR and excludes the minimum ready time.
 */
public record ActionDurationEstimates(
    Duration controller, Duration broker, Duration reconfiguration) {

  public static final ActionDurationEstimates DEFAULT =
      new ActionDurationEstimates(
          Duration.ofSeconds(30), Duration.ofMinutes(2), Duration.ofSeconds(5));

  /** Returns the estimated restart time for the node's roles. */
  public Duration forNode(NodeAssessment node) {
    return node.isBroker() ? broker : controller;
  }
}
