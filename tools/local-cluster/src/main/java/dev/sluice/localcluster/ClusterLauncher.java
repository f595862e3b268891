// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.LocalNodeConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.ports.ClusterPorts;
import dev.sluice.localcluster.ports.PortAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Prepares a cluster directory, starts the supervisor and the nodes, and waits until they are
 * ready.
 */
final class ClusterLauncher {

  /** The launch is retried with new ports if another process binds one of them first. */
  private static final int MAX_ATTEMPTS = 3;

  private final LocalClusterConfig config;
  private final PortAllocator portAllocator;
  private final Duration timeout;
  private final String clusterId = Uuid.randomUuid().toString();

  ClusterLauncher(LocalClusterConfig config, PortAllocator portAllocator, Duration timeout) {
    this.config = config;
    this.portAllocator = portAllocator;
    this.timeout = timeout;
  }

  LocalCluster launch() throws InterruptedException {
    config.nodes().forEach(node -> config.classpathOf(node).validate());
    try {
      ClusterDirectory dir = new ClusterDirectory(createRootDir());
      SupervisorProcess process = SupervisorProcess.start(dir, config.dir() == null);
      try {
        return launch(dir, process);
      } catch (Throwable t) {
        process.shutdown();
        throw t;
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Could not prepare a cluster: " + e.getMessage(), e);
    }
  }

  private LocalCluster launch(ClusterDirectory dir, SupervisorProcess process)
      throws IOException, InterruptedException {
    dir.writeClusterId(clusterId);
    for (int attempt = 1; true; attempt++) {
      writeNodeFiles(dir);
      SupervisorClient client = process.awaitClient();
      var cluster = LocalCluster.createOwned(dir, client, process, config.dir() == null);
      try {
        startNodes(cluster, client);
        cluster.awaitReady(
            config.nodes().stream().map(LocalNodeConfig::id).collect(Collectors.toSet()), timeout);
        return cluster;
      } catch (NodesNotReadyException e) {
        if (!e.isPortInUse() || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        destroyNodes(dir, client);
      }
    }
  }

  /**
   * Starts the controllers and then the other nodes.
   *
   * <p>If the first leader of a dynamic quorum is replaced before it commits the voter set, a Kafka
   * 3.9 broker truncates its metadata log, does not read the voters again and never registers. So
   * brokers wait for the first commit if the election can be contested.
   */
  private void startNodes(LocalCluster cluster, SupervisorClient client)
      throws InterruptedException {
    Set<Integer> controllers = new TreeSet<>();
    Set<Integer> brokers = new TreeSet<>();
    for (LocalNodeConfig node : config.nodes()) {
      (node.hasRole(ProcessRole.CONTROLLER) ? controllers : brokers).add(node.id());
    }
    controllers.forEach(id -> client.send(SupervisorCommand.START, id, Duration.ZERO));
    if (!config.staticQuorum() && controllers.size() > 1 && !brokers.isEmpty()) {
      new ReadinessWaiter(client, cluster.nodes()).awaitCommittedMetadata(controllers, timeout);
    }
    brokers.forEach(id -> client.send(SupervisorCommand.START, id, Duration.ZERO));
  }

  void writeNodeFiles(ClusterDirectory dir) throws IOException {
    NodePropertiesFactory properties =
        new NodePropertiesFactory(config, ClusterPorts.allocate(config, portAllocator));
    String voters = initialControllers(properties.controllerAddresses());
    for (LocalNodeConfig node : config.nodes()) {
      NodeDirectory nodeDir = dir.node(node.id());
      Files.createDirectories(nodeDir.root());
      Properties nodeProperties = new Properties();
      nodeProperties.putAll(properties.create(node, nodeDir.logDir()));
      PropertiesFile.write(nodeDir.propertiesFile(), nodeProperties);

      Files.writeString(
          nodeDir.argumentsFile(),
          JavaArguments.nodeArgumentFile(
              nodeDir, config, node, clusterId, quorumOptions(node, voters)));
    }
  }

  private List<String> quorumOptions(LocalNodeConfig node, String voters) {
    if (config.staticQuorum()) {
      return List.of();
    }
    return node.hasRole(ProcessRole.CONTROLLER)
        ? List.of("--initial-controllers", voters)
        : List.of("--no-initial-controllers");
  }

  /**
   * Formats the initial voters for {@code kafka-storage} as {@code id@host:port:directory-id,...}.
   */
  private String initialControllers(String addresses) {
    List<LocalNodeConfig> controllers = config.nodesWithRole(ProcessRole.CONTROLLER);
    List<String> hosts = List.of(addresses.split(","));
    Map<Integer, String> voters = new TreeMap<>();
    for (int i = 0; i < controllers.size(); i++) {
      int id = controllers.get(i).id();
      voters.put(id, "%d@%s:%s".formatted(id, hosts.get(i), Uuid.randomUuid()));
    }
    return String.join(",", voters.values());
  }

  private void destroyNodes(ClusterDirectory dir, SupervisorClient client) throws IOException {
    for (LocalNodeConfig node : config.nodes()) {
      client.send(SupervisorCommand.KILL, node.id(), Duration.ZERO);
      ClusterDirectory.deleteRecursively(dir.node(node.id()).root());
    }
  }

  private Path createRootDir() throws IOException {
    Path configuredDir = config.dir();
    if (configuredDir == null) {
      return Files.createTempDirectory("sluice-kafka-");
    }
    Files.createDirectories(configuredDir);
    try (Stream<Path> files = Files.list(configuredDir)) {
      if (files.findAny().isPresent()) {
        throw new IllegalArgumentException("Cluster directory is not empty: " + configuredDir);
      }
    }
    return configuredDir.toAbsolutePath();
  }
}
