// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.NodeInventory;
import dev.sluice.roller.runtime.lock.KafkaRollLockInspector;
import dev.sluice.roller.runtime.lock.QuotaLockEntries;
import dev.sluice.roller.runtime.lock.RollMark;
import dev.sluice.roller.runtime.observe.MetadataVersionProbe;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
   * Connects to the cluster. If no bootstrap server responds, also tries the brokers' addresses
   * that an earlier command has saved.
   *
   * @throws IOException with a user-facing message if the cluster is unreachable
   */
  public static RollSession open(RollEnvironment environment)
      throws IOException, InterruptedException {
    SessionConfig config = environment.config();
    String servers = config.bootstrapServers();
    Optional<NodeInventory> fallback = findFallback(environment);
    if (fallback.isPresent()) {
      servers += "," + String.join(",", fallback.get().otherAddresses(servers));
    }
    AdminClients adminClients = openAdminClients(environment, servers);
    RollEnvironment.PlatformConnection platform = null;
    try {
      platform = environment.openPlatform();
      adminClients.checkSecurityProtocols();
      String clusterId = fetchClusterId(adminClients, servers);
      checkClusterId(clusterId);
      if (fallback.isPresent()) {
        checkSameCluster(fallback.get(), clusterId, config);
      }
      MetadataVersionProbe.checkCompatibility(adminClients);
      RollRunner runner = platform.forCluster(clusterId).createRunner(adminClients);
      return new RollSession(adminClients, platform, runner);
    } catch (IOException | InterruptedException | RuntimeException e) {
      adminClients.close();
      if (platform != null) {
        platform.close();
      }
      throw e;
    }
  }

  private static String fetchClusterId(AdminClients adminClients, String servers)
      throws IOException, InterruptedException {
    String prefix = "Cannot fetch the cluster ID from " + servers + ": ";
    String listSeveral =
        " List several bootstrap servers, separated by commas, in case one is stopped.";
    if (adminClients.areAllPortsClosed()) {
      throw new ClusterUnreachableException(
          prefix
              + "connection refused. Check the address, and that Kafka is running."
              + listSeveral);
    }
    try {
      return adminClients.fetchClusterId(CLUSTER_ID_TIMEOUT);
    } catch (ExecutionException e) {
      Optional<String> ticketProblem = adminClients.findServiceTicketProblem();
      if (ticketProblem.isPresent()) {
        throw new IOException(ticketProblem.get() + ".");
      }
      Optional<String> expired = adminClients.describeExpiredCertificates();
      if (expired.isPresent()) {
        throw new IOException(
            "Cannot connect to Kafka: %s. Use a listener whose certificate is valid, or follow 'Replace expired certificates' in the guide to secured clusters."
                .formatted(expired.get()));
      }
      String message =
          prefix
              + e.getMessage()
              + ". Check the address and the client settings (--command-config or kafka.propertiesFile).";
      if (AdminClients.isTimeout(e)) {
        throw new ClusterUnreachableException(message + listSeveral);
      }
      throw new IOException(message, e);
    }
  }

  /** Fails if another cluster has taken over the saved addresses. */
  private static void checkSameCluster(NodeInventory saved, String clusterId, SessionConfig config)
      throws IOException {
    if (!saved.clusterId().equals(clusterId)) {
      Path file = NodeInventory.file(config.stateDir(), saved.clusterId());
      throw new IOException(
          "%s did not respond, and the addresses in %s now lead to another cluster, %s. Specify other bootstrap servers, or delete that file."
              .formatted(config.bootstrapServers(), file, clusterId));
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
      // The controllers may respond although all brokers are stopped. A roll cannot repair that:
      // it waits for each broker that it starts, and the first broker may need the others.
      if (!session.adminClients.brokersRespond(CLUSTER_ID_TIMEOUT)) {
        var report = OutageReport.read(environment, Optional.of(session.cluster().clusterId()));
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

  /**
   * Returns the saved inventory if no bootstrap server responds and the inventory has other
   * addresses to try.
   */
  private static Optional<NodeInventory> findFallback(RollEnvironment environment)
      throws IOException, InterruptedException {
    var config = environment.config();
    var servers = config.bootstrapServers();
    Optional<NodeInventory> inventory;
    try {
      inventory = NodeInventory.find(config.stateDir(), servers);
    } catch (IOException _) {
      // An ambiguous or unreadable inventory must not block bootstrap servers that respond.
      return Optional.empty();
    }
    if (inventory.isEmpty() || inventory.get().otherAddresses(servers).isEmpty()) {
      return Optional.empty();
    }
    try (var clients = openAdminClients(environment, servers)) {
      boolean responds = !clients.areAllPortsClosed() && clients.brokersRespond(FALLBACK_DELAY);
      return responds ? Optional.empty() : inventory;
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
    } catch (UnknownHostException e) {
      // A headless Kubernetes service does not resolve while none of its pods is ready.
      throw new ClusterUnreachableException(String.valueOf(e.getMessage()));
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

  /**
   * Returns the marks of the rolls that may have left nodes failed or unchecked.
   *
   * @throws IOException if Kafka does not respond in time, or refuses the request
   */
  public List<RollMark> readMarks() throws IOException, InterruptedException {
    return List.copyOf(
        RollMark.readAll(QuotaLockEntries.ofMarks(adminClients, LOCK_REQUEST_TIMEOUT)).values());
  }

  public ManagedCluster cluster() {
    return runner.cluster();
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
