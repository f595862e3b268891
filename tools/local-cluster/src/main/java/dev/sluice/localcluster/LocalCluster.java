// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.config.ProcessRole;
import dev.sluice.localcluster.ports.PortAllocator;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A running Kafka cluster with one JVM per node, managed by a supervisor process. Thread-safe.
 *
 * <p>The process that calls {@link #start} owns the cluster, which stops when it is closed or the
 * owner exits for any reason. Another process can {@link #attach} to control the nodes; closing an
 * attached cluster has no effect.
 */
public final class LocalCluster implements AutoCloseable {

  /**
   * The maximum time for a cluster to become ready. Three nodes take about 6 seconds on an idle
   * machine.
   */
  public static final Duration START_TIMEOUT = Duration.ofMinutes(5);

  /** How long the nodes of a non-temporary cluster may take to stop before they are killed. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  private final ClusterDirectory dir;
  private final SupervisorClient supervisor;
  private final @Nullable SupervisorProcess ownedProcess;
  private final boolean temporary;
  private final List<LocalNode> nodes;
  private final AtomicBoolean closed = new AtomicBoolean();

  private LocalCluster(
      ClusterDirectory dir,
      SupervisorClient supervisor,
      @Nullable SupervisorProcess ownedProcess,
      boolean temporary) {
    this.dir = dir;
    this.supervisor = supervisor;
    this.ownedProcess = ownedProcess;
    this.temporary = temporary;
    this.nodes = dir.nodes().stream().map(node -> new LocalNode(node, supervisor)).toList();
  }

  /**
   * Starts a cluster and waits up to {@link #START_TIMEOUT} for all nodes to become ready.
   *
   * @throws NodesNotReadyException if a node exits or is not ready in time; all processes are then
   *     stopped
   */
  public static LocalCluster start(LocalClusterConfig config) throws InterruptedException {
    return new ClusterLauncher(config, PortAllocator.random(), START_TIMEOUT).launch();
  }

  /**
   * Attaches to a cluster that another process started.
   *
   * @param dir the value of {@link #dir()} in that process
   */
  public static LocalCluster attach(Path dir) {
    ClusterDirectory clusterDir = new ClusterDirectory(dir.toAbsolutePath());
    var client = new SupervisorClient(SupervisorAddress.read(clusterDir.supervisorAddressFile()));
    return new LocalCluster(clusterDir, client, null, false);
  }

  static LocalCluster createOwned(
      ClusterDirectory dir, SupervisorClient client, SupervisorProcess process, boolean temporary) {
    return new LocalCluster(dir, client, process, temporary);
  }

  /** Returns the comma-separated addresses of all brokers. */
  public String bootstrapServers() {
    return joinAddresses(nodes.stream().map(LocalNode::brokerAddress).toList());
  }

  /** Returns the comma-separated addresses of all controllers. */
  public String controllerBootstrapServers() {
    return joinAddresses(nodes.stream().map(LocalNode::controllerAddress).toList());
  }

  /** Returns the comma-separated broker addresses of the given listener. */
  public String bootstrapServers(String listener) {
    return joinAddresses(nodes.stream().map(node -> node.brokerAddress(listener)).toList());
  }

  public String clusterId() {
    return dir.clusterId();
  }

  /** Returns the cluster directory, which can be passed to {@link #attach}. */
  public Path dir() {
    return dir.root();
  }

  public long supervisorPid() {
    return supervisor.pid();
  }

  /** Returns all nodes, ordered by ID. */
  public List<LocalNode> nodes() {
    return nodes;
  }

  public LocalNode node(int id) {
    return nodes.stream()
        .filter(node -> node.id() == id)
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "Unknown node ID %d. Known nodes: %s".formatted(id, nodes)));
  }

  /** Returns the process status of all nodes, ordered by ID. */
  public List<ProcessStatus> statuses() {
    return supervisor.statuses();
  }

  /**
   * Waits until every node that is alive and not paused is ready.
   *
   * @throws NodesNotReadyException if a node exits or the timeout expires
   */
  public void awaitReady(Duration timeout) throws InterruptedException {
    Set<Integer> nodeIds =
        statuses().stream()
            .filter(status -> status.alive() && !status.paused())
            .map(ProcessStatus::id)
            .collect(Collectors.toCollection(TreeSet::new));
    awaitReady(nodeIds, timeout);
  }

  /**
   * Waits until the given nodes are ready.
   *
   * @throws NodesNotReadyException if a node is not running or the timeout expires
   */
  public void awaitReady(Set<Integer> ids, Duration timeout) throws InterruptedException {
    new ReadinessWaiter(supervisor, nodes).await(ids, timeout);
  }

  /**
   * Stops the cluster if this process started it. A temporary cluster is killed and its directory
   * is deleted. Otherwise the nodes shut down gracefully, brokers before controllers, and are
   * killed after a timeout.
   */
  @Override
  public void close() {
    if (ownedProcess == null || !closed.compareAndSet(false, true)) {
      return;
    }
    try {
      if (!temporary) {
        stopAll(ProcessRole.BROKER);
        stopAll(ProcessRole.CONTROLLER);
      }
    } finally {
      ownedProcess.shutdown();
    }
  }

  private void stopAll(ProcessRole role) {
    List<Thread> threads =
        nodes.stream()
            .filter(node -> node.roles().contains(role))
            .map(node -> Thread.ofVirtual().start(() -> node.stop(CLOSE_TIMEOUT)))
            .toList();
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private static String joinAddresses(List<Optional<String>> addresses) {
    return addresses.stream().flatMap(Optional::stream).collect(Collectors.joining(","));
  }
}
