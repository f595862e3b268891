package dev.sluice.planner;

import dev.sluice.planner.config.ConfigApprovals;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The operator's settings for a roll.
 *
 * @param maxParallel the maximum number of brokers restarted together, at least 1; does not apply
 *     to controllers
 * @param margin the number of in-sync replicas to keep above min ISR, where the replication factor
 *     allows
 * @param maxRestarts the maximum number of restarts per node and kind of reason
 * @param maxReconfigurations the maximum number of dynamic config updates per node
 * @param curesDownServers whether to continue while an up-to-date node is down, for cases where
 *     completing the roll fixes it
 * @param frozen the IDs of the nodes that the roll excludes
 * @param exemptions the safety rules that the operator bypasses
 * @param windows the periods in which actions may start; empty means any time
 * @param durations the default duration estimates
 * @param configApprovals the config changes that the operator explicitly allowed
 */
public record RollPolicy(
    RollTimeouts patience,
    int maxParallel,
    int margin,
    int maxRestarts,
    int maxReconfigurations,
    boolean curesDownServers,
    Set<Integer> frozen,
    Set<Exemption> exemptions,
    List<MaintenanceWindow> windows,
    RestartEstimates durations,
    ConfigApprovals configApprovals) {

  public static final RollPolicy DEFAULT =
      new RollPolicy(
          RollTimeouts.DEFAULT,
          1,
          0,
          3,
          3,
          false,
          Set.of(),
          Set.of(),
          List.of(),
          RestartEstimates.DEFAULT,
          ConfigApprovals.NONE);

  public RollPolicy {
    if (maxParallel < 1 || margin < 0 || maxRestarts < 1 || maxReconfigurations < 1) {
      throw new IllegalArgumentException(
          "expected maxParallel, maxRestarts and maxReconfigurations of at least 1 and a margin of at"
              + " least 0, found %d, %d, %d and %d"
                  .formatted(maxParallel, maxRestarts, maxReconfigurations, margin));
    }
    frozen = Collections.unmodifiableSet(new TreeSet<>(frozen));
    exemptions = Set.copyOf(exemptions);
    windows = List.copyOf(windows);
  }

  public RollPolicy withMaxParallel(int servers) {
    return new RollPolicy(
        patience,
        servers,
        margin,
        maxRestarts,
        maxReconfigurations,
        curesDownServers,
        frozen,
        exemptions,
        windows,
        durations,
        configApprovals);
  }

  public RollPolicy withMargin(int replicas) {
    return new RollPolicy(
        patience,
        maxParallel,
        replicas,
        maxRestarts,
        maxReconfigurations,
        curesDownServers,
        frozen,
        exemptions,
        windows,
        durations,
        configApprovals);
  }

  public RollPolicy withPatience(RollTimeouts other) {
    return new RollPolicy(
        other,
        maxParallel,
        margin,
        maxRestarts,
        maxReconfigurations,
        curesDownServers,
        frozen,
        exemptions,
        windows,
        durations,
        configApprovals);
  }

  public RollPolicy withFrozen(Set<Integer> servers) {
    return new RollPolicy(
        patience,
        maxParallel,
        margin,
        maxRestarts,
        maxReconfigurations,
        curesDownServers,
        servers,
        exemptions,
        windows,
        durations,
        configApprovals);
  }

  public RollPolicy withExemptions(Set<Exemption> others) {
    return new RollPolicy(
        patience,
        maxParallel,
        margin,
        maxRestarts,
        maxReconfigurations,
        curesDownServers,
        frozen,
        others,
        windows,
        durations,
        configApprovals);
  }

  public RollPolicy withWindows(List<MaintenanceWindow> others) {
    return new RollPolicy(
        patience,
        maxParallel,
        margin,
        maxRestarts,
        maxReconfigurations,
        curesDownServers,
        frozen,
        exemptions,
        others,
        durations,
        configApprovals);
  }

  public RollPolicy withConfigApprovals(ConfigApprovals approvals) {
    return new RollPolicy(
        patience,
        maxParallel,
        margin,
        maxRestarts,
        maxReconfigurations,
        curesDownServers,
        frozen,
        exemptions,
        windows,
        durations,
        approvals);
  }

  /** Returns a policy that continues the roll while an up-to-date node is down. */
  public RollPolicy curingDownServers() {
    return new RollPolicy(
        patience,
        maxParallel,
        margin,
        maxRestarts,
        maxReconfigurations,
        true,
        frozen,
        exemptions,
        windows,
        durations,
        configApprovals);
  }

  boolean exempts(int server, SafetyRule rule) {
    return exemptions.contains(new Exemption(server, rule));
  }
}
