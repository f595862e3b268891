// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.MaintenanceWindow;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Copies a roll policy with one setting changed. */
final class TestPolicies {

  private TestPolicies() {}

  static RollPolicy withMinIsrMargin(RollPolicy policy, int minIsrMargin) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        minIsrMargin,
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        policy.maintenanceWindows(),
        policy.configApprovals(),
        policy.expectedVersion(),
        policy.verify());
  }

  static RollPolicy withTimeouts(RollPolicy policy, RollTimeouts timeouts) {
    return new RollPolicy(
        timeouts,
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        policy.maintenanceWindows(),
        policy.configApprovals(),
        policy.expectedVersion(),
        policy.verify());
  }

  /** Returns the default timeouts with another {@code minReadyTime} and {@code blockedTimeout}. */
  static RollTimeouts timeouts(Duration minReadyTime, Duration blockedTimeout) {
    RollTimeouts defaults = RollTimeouts.DEFAULT;
    return new RollTimeouts(
        defaults.observationTimeout(),
        defaults.startupTimeout(),
        minReadyTime,
        defaults.restartProgressTimeout(),
        blockedTimeout);
  }

  static RollPolicy withContinueWithNodesDown(RollPolicy policy) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        true,
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        policy.maintenanceWindows(),
        policy.configApprovals(),
        policy.expectedVersion(),
        policy.verify());
  }

  static RollPolicy withExemptions(RollPolicy policy, Set<Exemption> exemptions) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        exemptions,
        policy.maintenanceWindows(),
        policy.configApprovals(),
        policy.expectedVersion(),
        policy.verify());
  }

  static RollPolicy withVerify(RollPolicy policy, VerifyPolicy verify) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        policy.maintenanceWindows(),
        policy.configApprovals(),
        policy.expectedVersion(),
        verify);
  }

  /** Returns a policy that lets a roll start a majority of the controllers. */
  static RollPolicy metadataLogExempt() {
    return withExemptions(
        RollPolicy.DEFAULT,
        IntStream.range(0, 10)
            .mapToObj(id -> new Exemption(id, SafetyRule.METADATA_LOG))
            .collect(Collectors.toSet()));
  }

  static RollPolicy withMaintenanceWindows(
      RollPolicy policy, List<MaintenanceWindow> maintenanceWindows) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        maintenanceWindows,
        policy.configApprovals(),
        policy.expectedVersion(),
        policy.verify());
  }

  static RollPolicy exempting(int nodeId, SafetyRule rule) {
    return withExemptions(RollPolicy.DEFAULT, Set.of(new Exemption(nodeId, rule)));
  }
}
