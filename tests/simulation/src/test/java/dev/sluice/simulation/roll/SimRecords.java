// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.policy.Exemption;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.Observed;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Copies the planner's records with changes that only the simulation makes. */
final class SimRecords {

  private SimRecords() {}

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

  static RollPolicy withExemption(RollPolicy policy, Exemption exemption) {
    Set<Exemption> exemptions = new HashSet<>(policy.exemptions());
    exemptions.add(exemption);
    return withExemptions(policy, exemptions);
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

  static NodeChecks withClients(
      NodeChecks checks,
      Observed<ListenerReport> listeners,
      List<CanaryStatus> canaries,
      Optional<Observed<NodeChecks.HookResult>> hook) {
    return new NodeChecks(
        listeners,
        canaries,
        hook,
        checks.storage(),
        checks.shutdown(),
        checks.lag(),
        checks.followerLag(),
        checks.coordinatorsLoaded());
  }
}
