package dev.sluice.planner.policy;

import dev.sluice.planner.config.ConfigApprovals;
import dev.sluice.planner.model.SafetyRule;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The operator's settings for a roll.
 *
 * @param maxParallel the maximum number of brokers restarted together, at least 1; does not apply
 *     to controllers
 * @param minIsrMargin the number of in-sync replicas to keep above min ISR, where the replication
 *     factor allows
 * @param maxRestarts the maximum number of restarts per node and kind of reason
 * @param maxReconfigurations the maximum number of dynamic config updates per node
 * @param continueWithNodesDown whether to continue while an up-to-date node is down, for cases
 *     where completing the roll fixes it
 * @param forbidOutages whether to refuse restarts that cause an outage even in a healthy cluster
 * @param skippedNodes the IDs of the nodes that the roll excludes
 * @param exemptions the safety rules that the operator bypasses
 * @param maintenanceWindows the periods in which actions may start; empty means any time
 * @param estimates the default duration estimates
 * @param configApprovals the config changes that the operator explicitly allowed
 */
public record RollPolicy(
    RollTimeouts timeouts,
    int maxParallel,
    int minIsrMargin,
    int maxRestarts,
    int maxReconfigurations,
    boolean continueWithNodesDown,
    boolean forbidOutages,
    Set<Integer> skippedNodes,
    Set<Exemption> exemptions,
    List<MaintenanceWindow> maintenanceWindows,
    ActionDurationEstimates estimates,
    ConfigApprovals configApprovals) {

  public static final RollPolicy DEFAULT =
      new RollPolicy(
          RollTimeouts.DEFAULT,
          1,
          0,
          3,
          3,
          false,
          false,
          Set.of(),
          Set.of(),
          List.of(),
          ActionDurationEstimates.DEFAULT,
          ConfigApprovals.NONE);

  public RollPolicy {
    if (maxParallel < 1 || minIsrMargin < 0 || maxRestarts < 1 || maxReconfigurations < 1) {
      throw new IllegalArgumentException(
          "maxParallel (%d), maxRestarts (%d) and maxReconfigurations (%d) must be at least 1, and minIsrMargin (%d) must not be negative"
              .formatted(maxParallel, maxRestarts, maxReconfigurations, minIsrMargin));
    }
    skippedNodes = Collections.unmodifiableSet(new TreeSet<>(skippedNodes));
    exemptions = Set.copyOf(exemptions);
    maintenanceWindows = List.copyOf(maintenanceWindows);
  }

  public RollPolicy withMaxParallel(int brokerCount) {
    return new RollPolicy(
        timeouts,
        brokerCount,
        minIsrMargin,
        maxRestarts,
        maxReconfigurations,
        continueWithNodesDown,
        forbidOutages,
        skippedNodes,
        exemptions,
        maintenanceWindows,
        estimates,
        configApprovals);
  }

  public RollPolicy withSkippedNodes(Set<Integer> nodeIds) {
    return new RollPolicy(
        timeouts,
        maxParallel,
        minIsrMargin,
        maxRestarts,
        maxReconfigurations,
        continueWithNodesDown,
        forbidOutages,
        nodeIds,
        exemptions,
        maintenanceWindows,
        estimates,
        configApprovals);
  }

  public RollPolicy withConfigApprovals(ConfigApprovals approvals) {
    return new RollPolicy(
        timeouts,
        maxParallel,
        minIsrMargin,
        maxRestarts,
        maxReconfigurations,
        continueWithNodesDown,
        forbidOutages,
        skippedNodes,
        exemptions,
        maintenanceWindows,
        estimates,
        approvals);
  }

  public RollPolicy withOutagesForbidden() {
    return new RollPolicy(
        timeouts,
        maxParallel,
        minIsrMargin,
        maxRestarts,
        maxReconfigurations,
        continueWithNodesDown,
        true,
        skippedNodes,
        exemptions,
        maintenanceWindows,
        estimates,
        configApprovals);
  }

  public boolean isExempt(int nodeId, SafetyRule rule) {
    return exemptions.contains(new Exemption(nodeId, rule));
  }
}
