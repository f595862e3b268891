// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.policy;

import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.SafetyRule;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The operator's settings for a roll.
 *
 * @param maxParallel the maximum number of brokers restarted together, at least 1; does not apply
 *     to controllers
 * @param minIsrMargin the number of in-sync replicas to keep above min ISR, where the replication
 *     factor allows
 * @param continueWithNodesDown whether to continue while an up-to-date node is down, for cases
 *     where completing the roll fixes it
 * @param forbidOutages whether to refuse restarts that cause an outage even in a healthy cluster
 * @param skippedNodes the IDs of the nodes that the roll excludes
 * @param exemptions the safety rules that the operator bypasses
 * @param maintenanceWindows the periods in which actions may start; empty means any time
 * @param configApprovals the config changes that the operator explicitly allowed
 * @param expectedVersion the Kafka release, as {@code MAJOR.MINOR}, that the selected nodes must
 *     run after the roll
 */
public record RollPolicy(
    RollTimeouts timeouts,
    int maxParallel,
    int minIsrMargin,
    boolean continueWithNodesDown,
    boolean forbidOutages,
    Set<Integer> skippedNodes,
    Set<Exemption> exemptions,
    List<MaintenanceWindow> maintenanceWindows,
    ConfigApprovals configApprovals,
    Optional<String> expectedVersion,
    VerifyPolicy verify) {
  /** The maximum number of config updates per node, and of restarts per node and kind of reason. */
  public static final int MAX_ATTEMPTS = 3;

  public static final RollPolicy DEFAULT =
      new RollPolicy(
          RollTimeouts.DEFAULT,
          1,
          0,
          false,
          false,
          Set.of(),
          Set.of(),
          List.of(),
          ConfigApprovals.NONE,
          Optional.empty(),
          VerifyPolicy.DEFAULT);

  /**
   * Creates a policy.
   *
   * @throws IllegalArgumentException if {@code maxParallel} is below 1 or {@code minIsrMargin} is
   *     negative
   */
  public RollPolicy {
    if (maxParallel < 1 || minIsrMargin < 0) {
      throw new IllegalArgumentException(
          "maxParallel (%d) must be at least 1, and minIsrMargin (%d) must not be negative"
              .formatted(maxParallel, minIsrMargin));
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
        continueWithNodesDown,
        forbidOutages,
        skippedNodes,
        exemptions,
        maintenanceWindows,
        configApprovals,
        expectedVersion,
        verify);
  }

  public RollPolicy withSkippedNodes(Set<Integer> nodeIds) {
    return new RollPolicy(
        timeouts,
        maxParallel,
        minIsrMargin,
        continueWithNodesDown,
        forbidOutages,
        nodeIds,
        exemptions,
        maintenanceWindows,
        configApprovals,
        expectedVersion,
        verify);
  }

  public RollPolicy withConfigApprovals(ConfigApprovals approvals) {
    return new RollPolicy(
        timeouts,
        maxParallel,
        minIsrMargin,
        continueWithNodesDown,
        forbidOutages,
        skippedNodes,
        exemptions,
        maintenanceWindows,
        approvals,
        expectedVersion,
        verify);
  }

  public RollPolicy withOutagesForbidden() {
    return new RollPolicy(
        timeouts,
        maxParallel,
        minIsrMargin,
        continueWithNodesDown,
        true,
        skippedNodes,
        exemptions,
        maintenanceWindows,
        configApprovals,
        expectedVersion,
        verify);
  }

  public RollPolicy withExpectedVersion(Optional<String> version) {
    return new RollPolicy(
        timeouts,
        maxParallel,
        minIsrMargin,
        continueWithNodesDown,
        forbidOutages,
        skippedNodes,
        exemptions,
        maintenanceWindows,
        configApprovals,
        version,
        verify);
  }

  /**
   * Returns a copy without maintenance windows, soak and pacing, that continues while nodes are
   * down.
   */
  public RollPolicy forRollback() {
    return new RollPolicy(
        timeouts.forRollback(),
        maxParallel,
        minIsrMargin,
        true,
        forbidOutages,
        skippedNodes,
        exemptions,
        List.of(),
        configApprovals,
        expectedVersion,
        new VerifyPolicy(Duration.ZERO, verify.ignoredListeners(), verify.ephemeralStorage()));
  }

  /**
   * Returns whether the table may temporarily lack partitions of the node, and the operator has not
   * exempted the node from the visibility rule.
   */
  public boolean mayHidePartitions(PartitionTable table, int nodeId) {
    return table.visibility().unverifiedBrokers().containsKey(nodeId)
        && !isExempt(nodeId, SafetyRule.VISIBILITY);
  }

  /** Returns the violations for which the operator has given no exemption. */
  public List<BlockedNode> withoutExempt(List<BlockedNode> violations) {
    return violations.stream()
        .filter(violation -> !isExempt(violation.nodeId(), violation.reason().rule()))
        .toList();
  }

  public boolean isExempt(int nodeId, SafetyRule rule) {
    return exemptions.contains(new Exemption(nodeId, rule));
  }
}
