package dev.sluice.app.roller;

import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfig.PlatformConfig;
import dev.sluice.kubernetes.KubernetesRollContext;
import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.roller.JournalEntry;
import dev.sluice.roller.Placeholders;
import dev.sluice.roller.cluster.AdminClients;
import dev.sluice.roller.cluster.MetadataVersionProbe;
import dev.sluice.roller.cluster.NodeInventory;
import dev.sluice.roller.cluster.RollRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Builds a {@link RollRunner} from a configuration and owns its Kafka and Kubernetes clients. */
public final class RollSession implements AutoCloseable {

  private static final Duration CLUSTER_ID_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration FALLBACK_DELAY = Duration.ofSeconds(5);
  private static final Pattern CLUSTER_ID = Pattern.compile("[A-Za-z0-9_-]{1,64}");

  private final AdminClients adminClients;
  private final Optional<KubernetesRollContext> kubernetes;
  private final RollRunner runner;

  private RollSession(
      AdminClients adminClients, Optional<KubernetesRollContext> kubernetes, RollRunner runner) {
    this.adminClients = adminClients;
    this.kubernetes = kubernetes;
    this.runner = runner;
  }

  /**
   * Connects to the cluster.
   *
   * @throws IOException with a user-facing message if the cluster is unreachable
   */
  public static RollSession open(RollConfig config) throws IOException, InterruptedException {
    return open(config, Optional.empty());
  }

  /** Opens a session that needs no response from Kafka if the cluster ID is known. */
  static RollSession open(RollConfig config, Optional<String> knownClusterId)
      throws IOException, InterruptedException {
    var fallback = findFallback(config);
    var adminConfig =
        fallback
            .map(inventory -> withSavedAddresses(config.kafka(), inventory))
            .orElse(config.kafka());
    var adminClients = openAdminClients(adminConfig, config);
    Optional<KubernetesRollContext> kubernetes = Optional.empty();
    try {
      kubernetes = maybeOpenKubernetes(config);
      adminClients.checkSecurityProtocols();

      var clusterId =
          knownClusterId.isPresent()
              ? knownClusterId.get()
              : adminClients.fetchClusterId(CLUSTER_ID_TIMEOUT);
      checkClusterId(clusterId);
      if (fallback.isPresent() && !fallback.get().clusterId().equals(clusterId)) {
        throw new IOException(
            "%s did not respond, and the addresses in %s now lead to another cluster, %s. Specify other bootstrap servers, or delete that file."
                .formatted(
                    config.kafka().bootstrapServers(),
                    NodeInventory.file(config.stateDir(), fallback.get().clusterId()),
                    clusterId));
      }
      MetadataVersionProbe.checkCompatibility(adminClients);
      var runner =
          new RollComponentsFactory(config, clusterId, kubernetes).createRunner(adminClients);
      return new RollSession(adminClients, kubernetes, runner);
    } catch (ExecutionException e) {
      adminClients.close();
      kubernetes.ifPresent(KubernetesRollContext::close);
      var message =
          "Cannot fetch the cluster ID from "
              + adminConfig.bootstrapServers()
              + ": "
              + e.getMessage()
              + ". Check the address and the client settings (--command-config or kafka.properties).";
      throw AdminClients.isTimeout(e)
          ? new ClusterUnreachableException(
              message
                  + " List several bootstrap servers, separated by commas, in case one is stopped.")
          : new IOException(message, e);
    } catch (IOException | InterruptedException | RuntimeException e) {
      adminClients.close();
      kubernetes.ifPresent(KubernetesRollContext::close);
      throw e;
    }
  }

  /** Returns the inventory if it has further addresses and no bootstrap server responds. */
  private static Optional<NodeInventory> findFallback(RollConfig config)
      throws IOException, InterruptedException {
    var servers = config.kafka().bootstrapServers();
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
    try (var clients = openAdminClients(config.kafka(), config)) {
      return clients.brokersRespond(FALLBACK_DELAY) ? Optional.empty() : inventory;
    } catch (ClusterUnreachableException _) {
      return inventory;
    }
  }

  private static RollConfig.AdminConfig withSavedAddresses(
      RollConfig.AdminConfig config, NodeInventory inventory) {
    var servers = config.bootstrapServers();
    return new RollConfig.AdminConfig(
        servers + "," + String.join(",", inventory.otherAddresses(servers)),
        config.bootstrapControllers(),
        config.brokers(),
        config.controllers());
  }

  /** Passes a cluster's journal entries to the consumer without contacting Kafka. */
  public static void readJournal(
      RollConfig config, String clusterId, Consumer<JournalEntry> consumer) throws IOException {
    checkClusterId(clusterId);
    var kubernetes = maybeOpenKubernetes(config);
    try {
      new RollComponentsFactory(config, clusterId, kubernetes).createStore().readJournal(consumer);
    } finally {
      kubernetes.ifPresent(KubernetesRollContext::close);
    }
  }

  /**
   * Removes nodes from the inventory.
   *
   * @throws IOException if a node is not in the inventory or would be discovered again
   */
  public static void forgetNodes(RollConfig config, Set<Integer> nodeIds)
      throws IOException, InterruptedException {
    try (var adminClients = openAdminClients(config.kafka(), config)) {
      var clusterId = adminClients.fetchClusterId(CLUSTER_ID_TIMEOUT);
      checkClusterId(clusterId);
      new RollNodeResolver(config, clusterId).forget(nodeIds, adminClients);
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

  private static AdminClients openAdminClients(
      RollConfig.AdminConfig adminConfig, RollConfig config)
      throws IOException, InterruptedException {
    var controllers = bootstrapControllers(config);
    try {
      return AdminClients.open(
          adminConfig.bootstrapServers(),
          controllers,
          new ClientSettingsLoader(adminConfig.brokers()),
          new ClientSettingsLoader(adminConfig.controllers()));
    } catch (IOException e) {
      // A headless Kubernetes service does not resolve while none of its pods is ready.
      var message = String.valueOf(e.getMessage());
      throw message.contains("No resolvable bootstrap")
          ? new ClusterUnreachableException(message)
          : e;
    }
  }

  /**
   * Repeats an address with {@code {pod}} for each controller pod. Strimzi has no Service that
   * selects only the controllers.
   */
  private static Optional<String> bootstrapControllers(RollConfig config)
      throws IOException, InterruptedException {
    var template = config.kafka().bootstrapControllers();
    if (template.filter(address -> Placeholders.names(address).anyMatch("pod"::equals)).isEmpty()
        || !(config.platform() instanceof PlatformConfig.Kubernetes(var settings))) {
      return template;
    }
    var addresses = new ArrayList<String>();
    try (var kubernetes = KubernetesRollContext.open(settings)) {
      for (var node : kubernetes.listNodes()) {
        if (node.roles().contains(NodeRole.CONTROLLER)) {
          addresses.add(
              Placeholders.expand(template.get(), node.id(), kubernetes.templateVariables(node)));
        }
      }
    }
    if (addresses.isEmpty()) {
      throw new IOException(
          "kafka.bootstrapControllers contains {pod}, but no selected pod is a controller.");
    }
    return Optional.of(String.join(",", addresses));
  }

  static Optional<KubernetesRollContext> maybeOpenKubernetes(RollConfig config) {
    return config.platform() instanceof PlatformConfig.Kubernetes(var settings)
        ? Optional.of(KubernetesRollContext.open(settings))
        : Optional.empty();
  }

  /** Fails if only the controllers respond. */
  void checkBrokersRespond() throws ClusterUnreachableException, InterruptedException {
    if (!adminClients.brokersRespond(CLUSTER_ID_TIMEOUT)) {
      throw new ClusterUnreachableException("No broker responds.");
    }
  }

  public RollRunner runner() {
    return runner;
  }

  /** Returns the Kubernetes cluster, or empty on other platforms. */
  public Optional<KubernetesRollContext> kubernetes() {
    return kubernetes;
  }

  @Override
  public void close() {
    adminClients.close();
    kubernetes.ifPresent(KubernetesRollContext::close);
  }
}
