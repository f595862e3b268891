package dev.sluice.app.run;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.configuration.RollConfiguration;
import dev.sluice.app.configuration.RollConfiguration.Owner;
import dev.sluice.kubernetes.KubernetesCluster;
import dev.sluice.kubernetes.LeaseAcquirer;
import dev.sluice.kubernetes.RollLease;
import dev.sluice.planner.ManagedConfigs;
import dev.sluice.planner.Planner;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPlan;
import dev.sluice.planner.RollPolicy;
import dev.sluice.roller.FileJournal;
import dev.sluice.roller.Journal;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollLock;
import dev.sluice.roller.RollLoop;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollRequest;
import dev.sluice.roller.cluster.AdminClients;
import dev.sluice.roller.cluster.ClusterActuator;
import dev.sluice.roller.cluster.ClusterObserver;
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

  private static final Duration CLUSTER_ID_LIMIT = Duration.ofSeconds(15);
  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(10);

  /** Long enough to observe an abandoned lease expire. */
  private static final Duration LEASE_LIMIT = LeaseAcquirer.DURATION.plusSeconds(10);

  private static final String JOURNAL = "journal.jsonl";
  private static final Pattern CLUSTER_ID = Pattern.compile("[A-Za-z0-9_-]{1,64}");

  private final RollConfiguration configuration;
  private final AdminClients kafka;
  private final Optional<KubernetesCluster> pods;
  private final String clusterId;
  private final Clock clock = Clock.systemUTC();
  private ClusterObserver.Parts parts;

  private RollRunner(
      RollConfiguration configuration,
      AdminClients kafka,
      Optional<KubernetesCluster> pods,
      ClusterObserver.Parts parts,
      String clusterId) {
    this.configuration = configuration;
    this.kafka = kafka;
    this.pods = pods;
    this.parts = parts;
    this.clusterId = clusterId;
  }

  /**
   * The operator's options for one roll.
   *
   * @param maxParallel overrides the configured value
   * @param until the time after which no batch starts
   * @param anew whether to discard an unfinished roll
   */
  public record Wish(
      Optional<String> reason,
      Set<Integer> servers,
      Optional<Integer> maxParallel,
      Optional<Instant> until,
      boolean anew) {}

  /**
   * Connects to the cluster.
   *
   * @throws IOException with a user-facing message if the cluster is unreachable
   */
  public static RollRunner open(RollConfiguration configuration)
      throws IOException, InterruptedException {
    var to = configuration.kafka();
    var kafka = access(to);
    var pods = pods(configuration);
    try {
      var clusterId = kafka.clusterId(CLUSTER_ID_LIMIT);
      if (!CLUSTER_ID.matcher(clusterId).matches()) {
        throw new IOException(
            "Expected a cluster id of letters, digits, '-' and '_', which names a folder here, found '%s'."
                .formatted(clusterId));
      }
      var parts = new RollWiring(configuration, clusterId, pods).parts(kafka);
      return new RollRunner(configuration, kafka, pods, parts, clusterId);
    } catch (ExecutionException e) {
      kafka.close();
      pods.ifPresent(KubernetesCluster::close);
      throw new IOException(
          "Expected a Kafka cluster at "
              + to.brokers()
              + ", found nobody who tells its id: "
              + e.getMessage(),
          e);
    } catch (IOException | RuntimeException e) {
      kafka.close();
      pods.ifPresent(KubernetesCluster::close);
      throw e;
    }
  }

  /** Converts client creation failures, such as unresolvable host names, to {@code IOException}. */
  private static AdminClients access(RollConfiguration.Kafka to) throws IOException {
    try {
      return AdminClients.open(
          to.brokers(), to.controllers(), to.properties(), to.controllerProperties());
    } catch (RuntimeException e) {
      var cause = e.getCause() == null ? e : e.getCause();
      throw new IOException(
          "Expected addresses and properties that a client of Kafka takes, found: "
              + cause.getMessage(),
          e);
    }
  }

  private static Optional<KubernetesCluster> pods(RollConfiguration configuration) {
    return configuration.platform() instanceof Owner.Pods(var settings)
        ? Optional.of(KubernetesCluster.open(settings))
        : Optional.empty();
  }

  public String clusterId() {
    return clusterId;
  }

  /** Returns the platform's display name. */
  public String platform() {
    return parts.platform().name();
  }

  /** Passes all journal entries to the consumer, oldest first. */
  public void readJournal(Consumer<JsonNode> reader) throws IOException {
    if (pods.isPresent()) {
      pods.get().journal(clusterId).lines().forEach(reader);
    } else {
      FileJournal.readLines(journalFile(), reader);
    }
  }

  private Path journalFile() {
    return configuration.stateFolder().resolve(clusterId).resolve(JOURNAL);
  }

  /** Computes the plan without changing the cluster. */
  public RollPlan forecast(Wish wish) throws IOException, InterruptedException {
    checkServers(wish);
    var request = new RollRequest(clock.instant(), wish.reason(), wish.servers());
    try (var observer = new ClusterObserver(parts.with(request), clock)) {
      var policy = policy(request, wish);
      var managed =
          pods.isPresent()
              ? pods.get().journal(clusterId).managedConfigs()
              : FileJournal.readManagedConfigs(journalFile());
      var view = observer.look(RollHistory.EMPTY.withManagedConfigs(managed), policy).view();
      return Planner.forecast(view, RollHistory.EMPTY, policy);
    }
  }

  /** Gives the caller access to the roll loop, so that it can stop the roll. */
  @FunctionalInterface
  public interface Beginning {
    /**
     * Called before the loop runs.
     *
     * @param resumed whether an unfinished roll is being resumed
     */
    void began(RollRequest request, boolean resumed, RollLoop loop);
  }

  /**
   * Runs a roll, resuming an unfinished one if it has the same request.
   *
   * @throws IOException if another roll holds the lock, a node ID is unknown or the journal is
   *     unusable
   */
  public RollOutcome run(Wish wish, RollListener listener, Beginning beginning)
      throws IOException, InterruptedException {
    checkServers(wish);
    var loop = new RollCancellation();
    if (pods.isPresent()) {
      var cluster = pods.get();
      refuse(cluster);
      try (var lease = lease(cluster, loop::stop)) {
        cluster.actUnder(lease);
        return roll(wish, listener, beginning, cluster.journal(clusterId), loop);
      }
    }
    try (var _ = RollLock.ofMachine(clusterId);
        var _ = RollLock.take(configuration.stateFolder().resolve(clusterId));
        var journal = FileJournal.open(journalFile())) {
      return roll(wish, listener, beginning, journal, loop);
    }
  }

  private static void refuse(KubernetesCluster cluster) throws IOException, InterruptedException {
    var refusal = cluster.refusal();
    if (refusal.isPresent()) {
      throw new IOException("Nothing may be restarted: " + refusal.get());
    }
  }

  /** Acquires the lease, waiting for it to expire if its holder has stopped renewing it. */
  private RollLease lease(KubernetesCluster cluster, Consumer<String> lost)
      throws IOException, InterruptedException {
    var watch = cluster.lease(clusterId, identity());
    var deadline = System.nanoTime() + LEASE_LIMIT.toNanos();
    while (System.nanoTime() < deadline) {
      var lease = watch.attempt(lost);
      if (lease.isPresent()) {
        return lease.get();
      }
      Thread.sleep(LeaseAcquirer.BETWEEN_ATTEMPTS);
    }
    throw new IOException(
        "Expected the lease of this cluster to become free, found it held by "
            + watch.holder()
            + "; wait for it, or stop it.");
  }

  static String identity() {
    var host = System.getenv().getOrDefault("HOSTNAME", "host");
    return "%s/%d/%s".formatted(host, ProcessHandle.current().pid(), UUID.randomUUID());
  }

  /** Runs a roll. The caller must hold the lease or lock. */
  RollOutcome roll(
      Wish wish,
      RollListener listener,
      Beginning beginning,
      Journal journal,
      RollCancellation under)
      throws IOException, InterruptedException {
    var wanted = new RollRequest(clock.instant(), wish.reason(), wish.servers());
    var before = journal.unfinished();
    var same = before.filter(found -> !wish.anew() && found.request().asksTheSameAs(wanted));
    var request = same.map(Journal.Unfinished::request).orElse(wanted);
    var memory = same.map(Journal.Unfinished::memory).orElse(RollHistory.EMPTY);
    var all =
        pods.<RollListener>map(each -> new RollListeners(List.of(each.scribe(), listener)))
            .orElse(listener);
    try (var observer = new ClusterObserver(parts.with(request), clock);
        var actuator =
            new ClusterActuator(kafka, parts.platform(), parts.servers(), CHANGE_LIMIT)) {
      var loop =
          new RollLoop(
              observer, actuator, journal, all, configuration.loop().withUntil(wish.until()));
      under.begins(loop);
      beginning.began(request, same.isPresent(), loop);
      if (same.isEmpty()) {
        journal.asked(request);
      }
      return loop.run(memory, policy(request, wish));
    }
  }

  Optional<KubernetesCluster> pods() {
    return pods;
  }

  /** Rediscovers the nodes, which may have been added or removed. */
  void refresh() throws IOException, InterruptedException {
    parts = new RollWiring(configuration, clusterId, pods).parts(kafka);
  }

  /** Observes the cluster and returns the decision that a new roll would start with. */
  RollDecision next(RollListener listener, ManagedConfigs managed) throws InterruptedException {
    var request = new RollRequest(clock.instant(), Optional.empty(), Set.of());
    try (var observer = new ClusterObserver(parts.with(request), clock)) {
      var look =
          observer.look(RollHistory.EMPTY.withManagedConfigs(managed), configuration.policy());
      var plan = Planner.next(look.view(), RollHistory.EMPTY, configuration.policy());
      listener.foresaw(
          () -> Planner.forecast(look.view(), RollHistory.EMPTY, configuration.policy()));
      listener.decided(look, plan);
      return plan;
    }
  }

  private void checkServers(Wish wish) throws IOException {
    var known = parts.servers().stream().map(NodeConfig::id).collect(Collectors.toSet());
    for (var id : wish.servers()) {
      if (!known.contains(id)) {
        throw new IOException(
            "Expected one of the servers %s, found %d; mend --server, or name it in the configuration."
                .formatted(new TreeSet<>(known), id));
      }
    }
  }

  private RollPolicy policy(RollRequest request, Wish wish) {
    var policy =
        wish.maxParallel()
            .map(configuration.policy()::withMaxParallel)
            .orElse(configuration.policy());
    var frozen = new TreeSet<>(policy.frozen());
    parts.servers().stream()
        .filter(server -> !request.includes(server.id()))
        .forEach(server -> frozen.add(server.id()));
    return policy.withFrozen(frozen);
  }

  /**
   * Makes the first signal stop the loop after the current batch and the second exit immediately.
   */
  public static void obeySignals(RollLoop loop) {
    Signals.onFirst(name -> loop.stopAfterBatch("the process received " + name));
  }

  @Override
  public void close() {
    kafka.close();
    pods.ifPresent(KubernetesCluster::close);
  }
}
