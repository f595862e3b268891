package dev.sluice.roller.session;

import dev.sluice.planner.journal.JournalEntry;
import dev.sluice.roller.cluster.KafkaRollLockInspector;
import dev.sluice.roller.cluster.MetadataVersionProbe;
import dev.sluice.roller.cluster.RollRunner;
import dev.sluice.roller.cluster.client.AdminClients;
import dev.sluice.roller.cluster.client.NodeInventory;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Builds a {@link RollRunner} and owns its clients of Kafka and of the platform. */
public final class RollSession implements AutoCloseable {

  private static final Duration CLUSTER_ID_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration LOCK_REQUEST_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration FALLBACK_DELAY = Duration.ofSeconds(5);
  private static final Pattern CLUSTER_ID = Pattern.compile("[A-Za-z0-9_-]{1,64}");

  private final AdminClients adminClients;
  private final RollEnvironment.PlatformConnection platform;
  private final RollRunner runner;

  private RollSession(
      AdminClients adminClients, RollEnvironment.PlatformConnection platform, RollRunner runner) {
    this.adminClients = adminClients;
    this.platform = platform;
    this.runner = runner;
  }

  /**
   * Connects to the cluster.
   *
   * @throws IOException with a user-facing message if the cluster is unreachable
   */
  public static RollSession open(RollEnvironment environment)
      throws IOException, InterruptedException {
    var config = environment.config();
    var fallback = findFallback(environment);
    var servers =
        config.bootstrapServers()
            + fallback
                .map(
                    inventory ->
                        "," + String.join(",", inventory.otherAddresses(config.bootstrapServers())))
                .orElse("");
    var adminClients = openAdminClients(environment, servers);
    Optional<RollEnvironment.PlatformConnection> platform = Optional.empty();
    try {
      platform = Optional.of(environment.openPlatform());
      adminClients.checkSecurityProtocols();
      var clusterId = adminClients.fetchClusterId(CLUSTER_ID_TIMEOUT);
      checkClusterId(clusterId);
      if (fallback.isPresent() && !fallback.get().clusterId().equals(clusterId)) {
        throw new IOException(
            "%s did not respond, and the addresses in %s now lead to another cluster, %s. Specify other bootstrap servers, or delete that file."
                .formatted(
                    config.bootstrapServers(),
                    NodeInventory.file(config.stateDir(), fallback.get().clusterId()),
                    clusterId));
      }
      MetadataVersionProbe.checkCompatibility(adminClients);
      return new RollSession(
          adminClients,
          platform.get(),
          platform.get().forCluster(clusterId).createRunner(adminClients));
    } catch (ExecutionException e) {
      adminClients.close();
      platform.ifPresent(RollEnvironment.PlatformConnection::close);
      var message =
          "Cannot fetch the cluster ID from "
              + servers
              + ": "
              + e.getMessage()
              + ". Check the address and the client settings (--command-config or kafka.propertiesFile).";
      throw AdminClients.isTimeout(e)
          ? new ClusterUnreachableException(
              message
                  + " List several bootstrap servers, separated by commas, in case one is stopped.")
          : new IOException(message, e);
    } catch (IOException | InterruptedException | RuntimeException e) {
      adminClients.close();
      platform.ifPresent(RollEnvironment.PlatformConnection::close);
      throw e;
    }
  }

  /**
   * Connects like {@link #open}, for a command that plans or runs a roll.
   *
   * @throws IOException that names the nodes to start if the cluster is down
   */
  public static RollSession openForRoll(RollEnvironment environment)
      throws IOException, InterruptedException {
    RollSession session;
    try {
      session = open(environment);
    } catch (ClusterUnreachableException e) {
      throw new IOException(explainOutage(environment, String.valueOf(e.getMessage())), e);
    }
    try {
      // A roll waits for each broker that it starts. If all are stopped, the first may need the
      // others to become ready.
      if (!session.adminClients.brokersRespond(CLUSTER_ID_TIMEOUT)) {
        var report = OutageReport.read(environment, Optional.of(session.runner.clusterId()));
        if (report.brokersStoppedOutsideRoll()) {
          throw new IOException(report.explain("No broker responds."));
        }
      }
      return session;
    } catch (IOException | InterruptedException | RuntimeException e) {
      session.close();
      throw e;
    }
  }

  private static String explainOutage(RollEnvironment environment, String error)
      throws InterruptedException {
    var config = environment.config();
    try {
      var inventory = NodeInventory.find(config.stateDir(), config.bootstrapServers());
      return OutageReport.read(environment, inventory.map(NodeInventory::clusterId)).explain(error);
    } catch (IOException e) {
      return error + "\nCannot tell which nodes are stopped: " + e.getMessage();
    }
  }

  /** Returns the inventory if it has further addresses and no bootstrap server responds. */
  private static Optional<NodeInventory> findFallback(RollEnvironment environment)
      throws IOException, InterruptedException {
    var config = environment.config();
    var servers = config.bootstrapServers();
    Optional<NodeInventory> inventory;
    try {
      inventory =
          NodeInventory.find(config.stateDir(), servers)
              .filter(saved -> !saved.otherAddresses(servers).isEmpty());
    } catch (IOException _) {
      // An ambiguous or unreadable inventory must not block bootstrap servers that respond.
      return Optional.empty();
    }
    if (inventory.isEmpty()) {
      return inventory;
    }
    try (var clients = openAdminClients(environment, servers)) {
      return clients.brokersRespond(FALLBACK_DELAY) ? Optional.empty() : inventory;
    } catch (ClusterUnreachableException _) {
      return inventory;
    }
  }

  /** Passes a cluster's journal entries to the consumer without contacting Kafka. */
  public static void readJournal(
      RollEnvironment environment, String clusterId, Consumer<JournalEntry> consumer)
      throws IOException {
    checkClusterId(clusterId);
    try (var platform = environment.openPlatform()) {
      platform.forCluster(clusterId).createStore().readJournal(consumer);
    }
  }

  /**
   * Removes nodes from the inventory.
   *
   * @throws IOException if a node is not in the inventory or would be discovered again
   */
  public static void forgetNodes(RollEnvironment environment, Set<Integer> nodeIds)
      throws IOException, InterruptedException {
    try (var adminClients =
        openAdminClients(environment, environment.config().bootstrapServers())) {
      var clusterId = adminClients.fetchClusterId(CLUSTER_ID_TIMEOUT);
      checkClusterId(clusterId);
      new RollNodeResolver(environment.config(), clusterId).forget(nodeIds, adminClients);
    } catch (ExecutionException e) {
      throw new IOException(
          "Cannot verify that the nodes have left the cluster: " + e.getMessage(), e);
    }
  }

  private static void checkClusterId(String clusterId) throws IOException {
    if (!CLUSTER_ID.matcher(clusterId).matches()) {
      throw new IOException(
          "Unsupported cluster ID '%s': it is used as a directory name and must consist of 1 to 64 letters, digits, '-' or '_'."
              .formatted(clusterId));
    }
  }

  private static AdminClients openAdminClients(RollEnvironment environment, String servers)
      throws IOException, InterruptedException {
    try {
      return environment.openAdminClients(servers);
    } catch (IOException e) {
      // A headless Kubernetes service does not resolve while none of its pods is ready.
      var message = String.valueOf(e.getMessage());
      throw message.contains("No resolvable bootstrap")
          ? new ClusterUnreachableException(message)
          : e;
    }
  }

  /** Fails if only the controllers respond. */
  public void checkBrokersRespond() throws IOException, InterruptedException {
    if (!adminClients.brokersRespond(CLUSTER_ID_TIMEOUT)) {
      throw new ClusterUnreachableException("No broker responds.");
    }
  }

  public KafkaRollLockInspector lockInspector() {
    return new KafkaRollLockInspector(adminClients, LOCK_REQUEST_TIMEOUT);
  }

  public RollRunner runner() {
    return runner;
  }

  public RollEnvironment.PlatformConnection platform() {
    return platform;
  }

  @Override
  public void close() {
    adminClients.close();
    platform.close();
  }
}
