package dev.sluice.app.configuration;

import dev.sluice.kubernetes.KubernetesSettings;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.config.ConfigApprovals;
import dev.sluice.roller.LoopSettings;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.platform.CommandPlatform;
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
 * @param servers the configured nodes; empty if the platform discovers them
 * @param values the values of placeholders in commands and addresses, by node ID
 * @param observationLimit the timeout for one observation of the cluster
 * @param stateFolder holds one directory per cluster with its journal and lock
 */
public record RollConfiguration(
    Owner platform,
    Kafka kafka,
    List<NodeConfig> servers,
    SortedMap<Integer, Map<String, String>> values,
    Recovery recovery,
    Compared compared,
    RollPolicy policy,
    LoopSettings loop,
    Duration observationLimit,
    Path stateFolder) {

  public RollConfiguration withConfigApprovals(ConfigApprovals approvals) {
    return new RollConfiguration(
        platform,
        kafka,
        servers,
        values,
        recovery,
        compared,
        policy.withConfigApprovals(approvals),
        loop,
        observationLimit,
        stateFolder);
  }

  /** Selects the platform that runs the Kafka processes. */
  public sealed interface Owner {

    /**
     * Local processes under a supervisor.
     *
     * @param folder the cluster's directory
     * @param shutdownLimit the timeout for a controlled shutdown
     */
    record Processes(Path folder, Duration shutdownLimit) implements Owner {}

    /** Nodes that are managed through user-defined commands. */
    record Commanded(CommandPlatform.Commands commands) implements Owner {}

    /** Nodes that run as Kubernetes pods. */
    record Pods(KubernetesSettings settings) implements Owner {}
  }

  /**
   * Connection settings for the admin clients.
   *
   * @param controllers the controller addresses, or empty if controllers are not reachable directly
   * @param properties client properties for brokers, including secrets
   * @param controllerProperties client properties for controllers, including secrets
   */
  public record Kafka(
      String brokers,
      Optional<String> controllers,
      Map<String, String> properties,
      Map<String, String> controllerProperties) {

    /** Omits property values, which may be secrets. */
    @Override
    public String toString() {
      return "Kafka[" + brokers + ", " + properties.keySet() + "]";
    }
  }

  /** Selects the source of log recovery progress. Addresses may contain placeholders. */
  public sealed interface Recovery {

    Duration limit();

    record Agent(String address, Duration limit) implements Recovery {}

    record Jmx(String address, Duration limit) implements Recovery {}

    /** Uses the built-in agent for local processes and no probe on other platforms. */
    record OfPlatform(Duration limit) implements Recovery {}
  }

  /**
   * Controls how a node's current config is compared with its desired config.
   *
   * @param file the desired properties file, whose path may contain placeholders; empty to use the
   *     platform's
   * @param ignored the keys to exclude, in addition to the node's identity keys
   */
  public record Compared(Optional<String> file, Set<String> ignored, boolean compares) {}
}
