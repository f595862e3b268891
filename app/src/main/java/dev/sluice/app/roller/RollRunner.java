package dev.sluice.app.roller;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.console.Signals;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfig.PlatformConfig;
import dev.sluice.kubernetes.KubernetesCluster;
import dev.sluice.kubernetes.coordination.LeaseAcquirer;
import dev.sluice.kubernetes.coordination.RollLease;
import dev.sluice.planner.Planner;
import dev.sluice.planner.history.ManagedConfigs;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollPlan;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.roller.FileJournal;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.RollJournal;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollLock;
import dev.sluice.roller.RollLoop;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollRequest;
import dev.sluice.roller.cluster.AdminClients;
import dev.sluice.roller.cluster.ClusterObserver;
import dev.sluice.roller.cluster.ClusterRollExecutor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Plans and runs rolls of one Kafka cluster, including locking and resuming from the journal.
 *
 * <p>Owns its Kafka and Kubernetes clients. Not thread-safe.
 */
public final class RollRunner implements AutoCloseable {

  private static final Duration CLUSTER_ID_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration ALTER_CONFIGS_TIMEOUT = Duration.ofSeconds(10);

  /** Long enough to observe an abandoned lease expire. */
  private static final Duration LEASE_ACQUIRE_TIMEOUT =
      LeaseAcquirer.LEASE_DURATION.plusSeconds(10);

  private static final String JOURNAL_FILE_NAME = "journal.jsonl";
  private static final Pattern CLUSTER_ID = Pattern.compile("[A-Za-z0-9_-]{1,64}");

  private final RollConfig config;
  private final AdminClients adminClients;
  private final Optional<KubernetesCluster> kubernetes;
  private final String clusterId;
  private final Clock clock = Clock.systemUTC();
  private ClusterObserver.Context components;

  private RollRunner(
      RollConfig config,
      AdminClients adminClients,
      Optional<KubernetesCluster> kubernetes,
      ClusterObserver.Context components,
      String clusterId) {
    this.config = config;
    this.adminClients = adminClients;
    this.kubernetes = kubernetes;
    this.components = components;
    this.clusterId = clusterId;
  }

  /**
   * The operator's options for one roll.
   *
   * @param maxParallel overrides the configured value
   * @param until the time after which no batch starts
   * @param noResume whether to discard an unfinished roll
   */
  public record RollOptions(
      Optional<String> reason,
      Set<Integer> nodeIds,
      Optional<Integer> maxParallel,
      Optional<Instant> until,
      boolean noResume) {}

  /**
   * Connects to the cluster.
   *
   * @throws IOException with a user-facing message if the cluster is unreachable
   */
  public static RollRunner open(RollConfig config) throws IOException, InterruptedException {
    var adminConfig = config.kafka();
    var adminClients = openAdminClients(adminConfig);
    var kubernetes = maybeOpenKubernetes(config);
    try {
      var clusterId = adminClients.fetchClusterId(CLUSTER_ID_TIMEOUT);
      if (!CLUSTER_ID.matcher(clusterId).matches()) {
        throw new IOException(
            "Expected a cluster id of letters, digits, '-' and '_', which names a folder here, found '%s'."
                .formatted(clusterId));
      }
      var components =
          new RollComponentsFactory(config, clusterId, kubernetes).create(adminClients);
      return new RollRunner(config, adminClients, kubernetes, components, clusterId);
    } catch (ExecutionException e) {
      adminClients.close();
      kubernetes.ifPresent(KubernetesCluster::close);
      throw new IOException(
          "Expected a Kafka cluster at "
              + adminConfig.bootstrapServers()
              + ", found nobody who tells its id: "
              + e.getMessage(),
          e);
    } catch (IOException | RuntimeException e) {
      adminClients.close();
      kubernetes.ifPresent(KubernetesCluster::close);
      throw e;
    }
  }

  /** Converts client creation failures, such as unresolvable host names, to {@code IOException}. */
  private static AdminClients openAdminClients(RollConfig.AdminConfig adminConfig)
      throws IOException {
    try {
      return AdminClients.open(
          adminConfig.bootstrapServers(),
          adminConfig.bootstrapControllers(),
          adminConfig.properties(),
          adminConfig.controllerProperties());
    } catch (RuntimeException e) {
      var cause = e.getCause() == null ? e : e.getCause();
      throw new IOException(
          "Expected addresses and properties that a client of Kafka takes, found: "
              + cause.getMessage(),
          e);
    }
  }

  private static Optional<KubernetesCluster> maybeOpenKubernetes(RollConfig config) {
    return config.platform() instanceof PlatformConfig.Kubernetes(var settings)
        ? Optional.of(KubernetesCluster.open(settings))
        : Optional.empty();
  }

  public String clusterId() {
    return clusterId;
  }

  /** Returns the platform's display name. */
  public String platformName() {
    return components.platform().name();
  }

  /** Passes all journal entries to the consumer, oldest first. */
  public void readJournal(Consumer<JsonNode> consumer) throws IOException {
    if (kubernetes.isPresent()) {
      kubernetes.get().openJournal(clusterId).entries().forEach(consumer);
    } else {
      FileJournal.readEntries(journalFile(), consumer);
    }
  }

  private Path journalFile() {
    return config.stateDir().resolve(clusterId).resolve(JOURNAL_FILE_NAME);
  }

  /** Computes the plan without changing the cluster. */
  public RollPlan plan(RollOptions options) throws IOException, InterruptedException {
    checkNodeIds(options);
    var request = new RollRequest(clock.instant(), options.reason(), options.nodeIds());
    try (var observer = new ClusterObserver(components.withRequest(request), clock)) {
      var policy = effectivePolicy(request, options);
      var managedConfigs =
          kubernetes.isPresent()
              ? kubernetes.get().openJournal(clusterId).managedConfigs()
              : FileJournal.readManagedConfigs(journalFile());
      var snapshot =
          observer.observe(RollHistory.EMPTY.withManagedConfigs(managedConfigs), policy).snapshot();
      return Planner.plan(snapshot, RollHistory.EMPTY, policy);
    }
  }

  /** Gives the caller access to the roll loop, so that it can stop the roll. */
  @FunctionalInterface
  public interface StartCallback {
    /**
     * Called before the loop runs.
     *
     * @param resumed whether an unfinished roll is being resumed
     */
    void onStart(RollRequest request, boolean resumed, RollLoop loop);
  }

  /**
   * Runs a roll, resuming an unfinished one if it has the same request.
   *
   * @throws IOException if another roll holds the lock, a node ID is unknown or the journal is
   *     unusable
   */
  public RollOutcome run(RollOptions options, RollListener listener, StartCallback startCallback)
      throws IOException, InterruptedException {
    checkNodeIds(options);
    var cancellation = new RollCancellation();
    if (kubernetes.isPresent()) {
      var cluster = kubernetes.get();
      checkRestartsAllowed(cluster);
      try (var lease = acquireLease(cluster, cancellation::cancel)) {
        cluster.setLease(lease);
        return roll(options, listener, startCallback, cluster.openJournal(clusterId), cancellation);
      }
    }
    try (var _ = RollLock.acquireHostWide(clusterId);
        var _ = RollLock.acquire(config.stateDir().resolve(clusterId));
        var journal = FileJournal.open(journalFile())) {
      return roll(options, listener, startCallback, journal, cancellation);
    }
  }

  private static void checkRestartsAllowed(KubernetesCluster cluster)
      throws IOException, InterruptedException {
    var blockedReason = cluster.restartForbiddenReason();
    if (blockedReason.isPresent()) {
      throw new IOException("Nothing may be restarted: " + blockedReason.get());
    }
  }

  /** Acquires the lease, waiting for it to expire if its holder has stopped renewing it. */
  private RollLease acquireLease(KubernetesCluster cluster, Consumer<String> onLost)
      throws IOException, InterruptedException {
    var acquirer = cluster.leaseAcquirer(clusterId, newHolderIdentity());
    var deadlineNanos = System.nanoTime() + LEASE_ACQUIRE_TIMEOUT.toNanos();
    while (System.nanoTime() < deadlineNanos) {
      var lease = acquirer.tryAcquire(onLost);
      if (lease.isPresent()) {
        return lease.get();
      }
      Thread.sleep(LeaseAcquirer.RETRY_INTERVAL);
    }
    throw new IOException(
        "Expected the lease of this cluster to become free, found it held by "
            + acquirer.holder()
            + "; wait for it, or stop it.");
  }

  static String newHolderIdentity() {
    var host = System.getenv().getOrDefault("HOSTNAME", "host");
    return "%s/%d/%s".formatted(host, ProcessHandle.current().pid(), UUID.randomUUID());
  }

  /** Runs a roll. The caller must hold the lease or lock. */
  RollOutcome roll(
      RollOptions options,
      RollListener listener,
      StartCallback startCallback,
      RollJournal journal,
      RollCancellation cancellation)
      throws IOException, InterruptedException {
    var newRequest = new RollRequest(clock.instant(), options.reason(), options.nodeIds());
    var unfinished = journal.unfinishedRoll();
    var resumable =
        unfinished.filter(roll -> !options.noResume() && roll.request().isEquivalentTo(newRequest));
    var request = resumable.map(RollJournal.UnfinishedRoll::request).orElse(newRequest);
    var history = resumable.map(RollJournal.UnfinishedRoll::history).orElse(RollHistory.EMPTY);
    var listeners =
        kubernetes
            .<RollListener>map(
                cluster -> new CompositeRollListener(List.of(cluster.eventPublisher(), listener)))
            .orElse(listener);
    try (var observer = new ClusterObserver(components.withRequest(request), clock);
        var actuator =
            new ClusterRollExecutor(
                adminClients, components.platform(), components.nodes(), ALTER_CONFIGS_TIMEOUT)) {
      var loop =
          new RollLoop(
              observer, actuator, journal, listeners, config.loop().withDeadline(options.until()));
      cancellation.register(loop);
      startCallback.onStart(request, resumable.isPresent(), loop);
      if (resumable.isEmpty()) {
        journal.appendRequest(request);
      }
      return loop.run(history, effectivePolicy(request, options));
    }
  }

  Optional<KubernetesCluster> kubernetes() {
    return kubernetes;
  }

  /** Rediscovers the nodes, which may have been added or removed. */
  void refreshNodes() throws IOException, InterruptedException {
    components = new RollComponentsFactory(config, clusterId, kubernetes).create(adminClients);
  }

  /** Observes the cluster and returns the decision that a new roll would start with. */
  RollDecision nextDecision(RollListener listener, ManagedConfigs managedConfigs)
      throws InterruptedException {
    var request = new RollRequest(clock.instant(), Optional.empty(), Set.of());
    try (var observer = new ClusterObserver(components.withRequest(request), clock)) {
      var observation =
          observer.observe(RollHistory.EMPTY.withManagedConfigs(managedConfigs), config.policy());
      var decision = Planner.decide(observation.snapshot(), RollHistory.EMPTY, config.policy());
      listener.onPlan(
          () -> Planner.plan(observation.snapshot(), RollHistory.EMPTY, config.policy()));
      listener.onDecision(observation, decision);
      return decision;
    }
  }

  private void checkNodeIds(RollOptions options) throws IOException {
    var knownIds = components.nodes().stream().map(NodeConfig::id).collect(Collectors.toSet());
    for (var id : options.nodeIds()) {
      if (!knownIds.contains(id)) {
        throw new IOException(
            "Expected one of the servers %s, found %d; mend --node, or name it in the configuration."
                .formatted(new TreeSet<>(knownIds), id));
      }
    }
  }

  private RollPolicy effectivePolicy(RollRequest request, RollOptions options) {
    var policy =
        options.maxParallel().map(config.policy()::withMaxParallel).orElse(config.policy());
    var skipped = new TreeSet<>(policy.skippedNodes());
    components.nodes().stream()
        .filter(node -> !request.includes(node.id()))
        .forEach(node -> skipped.add(node.id()));
    return policy.withSkippedNodes(skipped);
  }

  /**
   * Makes the first signal stop the loop after the current batch and the second exit immediately.
   */
  public static void installSignalHandlers(RollLoop loop) {
    Signals.onTermination(name -> loop.stopAfterBatch("the process received " + name));
  }

  @Override
  public void close() {
    adminClients.close();
    kubernetes.ifPresent(KubernetesCluster::close);
  }
}
