package dev.sluice.planner;

import dev.sluice.planner.policy.Exemption;
import dev.sluice.planner.policy.MaintenanceWindow;
import dev.sluice.planner.policy.RollPolicy;
import java.util.List;
import java.util.Set;

/** Copies a roll policy with one setting changed. */
final class TestPolicies {

  private TestPolicies() {}

  static RollPolicy withMinIsrMargin(RollPolicy policy, int minIsrMargin) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        minIsrMargin,
        policy.maxRestarts(),
        policy.maxReconfigurations(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        policy.maintenanceWindows(),
        policy.estimates(),
        policy.configApprovals());
  }

  static RollPolicy withContinueWithNodesDown(RollPolicy policy) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.maxRestarts(),
        policy.maxReconfigurations(),
        true,
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        policy.maintenanceWindows(),
        policy.estimates(),
        policy.configApprovals());
  }

  static RollPolicy withExemptions(RollPolicy policy, Set<Exemption> exemptions) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.maxRestarts(),
        policy.maxReconfigurations(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        exemptions,
        policy.maintenanceWindows(),
        policy.estimates(),
        policy.configApprovals());
  }

  static RollPolicy withMaintenanceWindows(
      RollPolicy policy, List<MaintenanceWindow> maintenanceWindows) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.maxRestarts(),
        policy.maxReconfigurations(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        maintenanceWindows,
        policy.estimates(),
        policy.configApprovals());
  }
}
