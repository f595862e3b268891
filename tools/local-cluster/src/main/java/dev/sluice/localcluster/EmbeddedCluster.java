package dev.sluice.localcluster;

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
public final class EmbeddedCluster implements AutoCloseable {

  /**
   * The maximum time for a cluster to become ready. Three nodes take about 6 seconds on an idle
   * machine.
   */
  public static final Duration START_LIMIT = Duration.ofMinutes(2);

  /** How long the nodes of a non-temporary cluster may take to stop before they are killed. */
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);

  private final ClusterDirectory folder;
  private final SupervisorClient supervisor;
  private final @Nullable SupervisorProcess owned;
  private final boolean temporary;
  private final List<EmbeddedServer> servers;
  private final AtomicBoolean closed = new AtomicBoolean();

  private EmbeddedCluster(
      ClusterDirectory folder,
      SupervisorClient supervisor,
      @Nullable SupervisorProcess owned,
      boolean temporary) {
    this.folder = folder;
    this.supervisor = supervisor;
    this.owned = owned;
    this.temporary = temporary;
    this.servers =
        folder.servers().stream().map(server -> new EmbeddedServer(server, supervisor)).toList();
  }

  /**
   * Starts a cluster and waits up to {@link #START_LIMIT} for all nodes to become ready.
   *
   * @throws ServersNotReadyException if a node exits or is not ready in time; all processes are
   *     then stopped
   */
  public static EmbeddedCluster start(LocalClusterConfig plan) throws InterruptedException {
    return new ClusterLauncher(plan, PortChooser.byChance(), START_LIMIT).run();
  }

  /**
   * Attaches to a cluster that another process started.
   *
   * @param folder the value of {@link #folder()} in that process
   */
  public static EmbeddedCluster attach(Path folder) {
    ClusterDirectory found = new ClusterDirectory(folder.toAbsolutePath());
    var client = new SupervisorClient(SupervisorAddress.read(found.supervisorAddress()));
    return new EmbeddedCluster(found, client, null, false);
  }

  static EmbeddedCluster owned(
      ClusterDirectory folder,
      SupervisorClient client,
      SupervisorProcess process,
      boolean temporary) {
    return new EmbeddedCluster(folder, client, process, temporary);
  }

  /** Returns the comma-separated addresses of all brokers. */
  public String bootstrapServers() {
    return addresses(servers.stream().map(EmbeddedServer::brokerAddress).toList());
  }

  /** Returns the comma-separated addresses of all controllers. */
  public String controllerBootstrapServers() {
    return addresses(servers.stream().map(EmbeddedServer::controllerAddress).toList());
  }

  /** Returns the comma-separated broker addresses of the given listener. */
  public String bootstrapServers(String listener) {
    return addresses(servers.stream().map(server -> server.brokerAddress(listener)).toList());
  }

  public String clusterId() {
    return folder.clusterId();
  }

  /** Returns the cluster directory, which can be passed to {@link #attach}. */
  public Path folder() {
    return folder.root();
  }

  public long supervisorPid() {
    return supervisor.pid();
  }

  /** Returns all nodes, ordered by ID. */
  public List<EmbeddedServer> servers() {
    return servers;
  }

  public EmbeddedServer server(int id) {
    return servers.stream()
        .filter(server -> server.id() == id)
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "Expected one of %s, found server %d".formatted(servers, id)));
  }

  /** Returns the process status of all nodes, ordered by ID. */
  public List<ProcessStatus> facts() {
    return supervisor.facts();
  }

  /**
   * Waits until every node that is alive and not paused is ready.
   *
   * @throws ServersNotReadyException if a node exits or the timeout expires
   */
  public void awaitReady(Duration limit) throws InterruptedException {
    Set<Integer> expected =
        facts().stream()
            .filter(facts -> facts.alive() && !facts.paused())
            .map(ProcessStatus::id)
            .collect(Collectors.toCollection(TreeSet::new));
    awaitReady(expected, limit);
  }

  /**
   * Waits until the given nodes are ready.
   *
   * @throws ServersNotReadyException if a node is not running or the timeout expires
   */
  public void awaitReady(Set<Integer> ids, Duration limit) throws InterruptedException {
    new ReadinessWaiter(supervisor, servers).await(ids, limit);
  }

  /**
   * Stops the cluster if this process started it. A temporary cluster is killed and its directory
   * is deleted. Otherwise the nodes shut down gracefully, brokers before controllers, and are
   * killed after a timeout.
   */
  @Override
  public void close() {
    if (owned == null || !closed.compareAndSet(false, true)) {
      return;
    }
    try {
      if (!temporary) {
        stopAll(ProcessRole.BROKER);
        stopAll(ProcessRole.CONTROLLER);
      }
    } finally {
      owned.end();
    }
  }

  private void stopAll(ProcessRole role) {
    List<Thread> stops =
        servers.stream()
            .filter(server -> server.roles().contains(role))
            .map(server -> Thread.ofVirtual().start(() -> server.stop(CLOSE_LIMIT)))
            .toList();
    try {
      for (Thread stop : stops) {
        stop.join();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private static String addresses(List<Optional<String>> addresses) {
    return addresses.stream().flatMap(Optional::stream).collect(Collectors.joining(","));
  }
}
