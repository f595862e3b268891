// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.config;

import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.CommandPlatform;
import dev.sluice.roller.runtime.platform.CommandTemplate;
import dev.sluice.roller.runtime.platform.StepCommand;
import dev.sluice.roller.runtime.platform.SystemdUnit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * The validated configuration of a roll.
 *
 * @param nodes the configured nodes that have roles; all others are discovered
 * @param variables the values of placeholders in commands and addresses, by node ID
 * @param stateDir holds one directory per cluster with its journal and lock
 * @param restartCommand replaces the restart that the platform would perform
 */
public record RollConfig(
    PlatformConfig platform,
    AdminConfig kafka,
    List<RollNode> nodes,
    SortedMap<Integer, Map<String, String>> variables,
    RecoveryConfig recovery,
    ComparisonConfig comparison,
    VerifyConfig verify,
    RollPolicy policy,
    Path stateDir,
    Optional<StepCommand> restartCommand) {

  public Duration observationTimeout() {
    return policy.timeouts().observationTimeout();
  }

  public RollConfig withPlatform(PlatformConfig newPlatform) {
    return new RollConfig(
        newPlatform,
        kafka,
        nodes,
        variables,
        recovery,
        comparison,
        verify,
        policy,
        stateDir,
        restartCommand);
  }

  public RollConfig withRestartCommand(StepCommand command) {
    return new RollConfig(
        platform,
        kafka,
        nodes,
        variables,
        recovery,
        comparison,
        verify,
        policy,
        stateDir,
        Optional.of(command));
  }

  public RollConfig withConfigApprovals(ConfigApprovals approvals) {
    return withPolicy(policy.withConfigApprovals(approvals));
  }

  public RollConfig withPolicy(RollPolicy newPolicy) {
    return new RollConfig(
        platform,
        kafka,
        nodes,
        variables,
        recovery,
        comparison,
        verify,
        newPolicy,
        stateDir,
        restartCommand);
  }

  /** Selects the platform that runs the Kafka processes. */
  public sealed interface PlatformConfig {

    /** Returns the commands, if the platform restarts nodes with commands. */
    default Optional<CommandPlatform.Commands> findCommands() {
      return switch (this) {
        case Command(var commands, _) -> Optional.of(commands);
        case Systemd(_, var commands) -> Optional.of(commands);
        case None _, Kubernetes _ -> Optional.empty();
      };
    }

    /** No platform: the cluster can be observed, but its nodes cannot be restarted. */
    record None() implements PlatformConfig {}

    /**
     * Nodes that are managed through user-defined commands.
     *
     * @param reboot the configured reboot command, which only {@code --reboot} adds to the commands
     */
    record Command(CommandPlatform.Commands commands, Optional<CommandTemplate> reboot)
        implements PlatformConfig {}

    /** Nodes that run as a systemd unit, which the commands stop and start. */
    record Systemd(SystemdUnit unit, CommandPlatform.Commands commands) implements PlatformConfig {}

    /** Nodes that run as Kubernetes pods. */
    record Kubernetes(PodRollSettings settings) implements PlatformConfig {}
  }

  /**
   * Connection settings for the admin clients.
   *
   * @param bootstrapControllers the controller addresses, or empty if controllers are not reachable
   *     directly
   */
  public record AdminConfig(
      String bootstrapServers,
      Optional<String> bootstrapControllers,
      KafkaClientConfig brokers,
      KafkaClientConfig controllers) {}

  /** Selects the source of log recovery progress. Addresses may contain placeholders. */
  public sealed interface RecoveryConfig {

    Duration timeout();

    record Agent(String address, Duration timeout, ProbeSecurityConfig security)
        implements RecoveryConfig {}

    record Jmx(String address, Duration timeout, ProbeSecurityConfig security, boolean registryTls)
        implements RecoveryConfig {}

    /** No probe is configured. */
    record PlatformDefault(Duration timeout) implements RecoveryConfig {}
  }

  /**
   * Controls how a node's current config is compared with its desired config.
   *
   * @param file the desired properties file, whose path may contain placeholders; empty to use the
   *     platform's
   * @param ignoredKeys the keys to exclude
   */
  public record ComparisonConfig(Optional<String> file, Set<String> ignoredKeys, boolean enabled) {}

  /**
   * The optional checks of a changed node.
   *
   * @param canaries the properties file of each canary client
   */
  public record VerifyConfig(
      List<Path> canaries, Optional<String> canaryTopic, Optional<StepCommand> hook) {}
}
