// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.config.ConfigKeyCatalog;
import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.CoordinatorReport;
import dev.sluice.roller.planner.snapshot.ExpiredCertificate;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.ClusterStateSource;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.NodeConfigProbe;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.Platform;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthorizationException;

/**
 * Adds the evidence that verifies a change, the {@link NodeChecks}, to another source's
 * observations: hosts, listeners, storage, shutdown, replica lag, coordinators, canary and verify
 * hook.
 *
 * <p>What a node shows just before its change is its <em>baseline</em>. The planner accepts the
 * node if it is no worse afterwards. Use only on the roll thread.
 */
public final class CheckObserver implements ClusterStateSource, AutoCloseable {

  private final ClusterStateSource source;
  private final Target target;
  private final Clock clock;
  private final boolean changesNodes;
  private final VerifySettings settings;
  private final ListenerMonitor listeners;
  private final StorageMonitor storage;
  private final ShutdownMonitor shutdowns;
  private final CoordinatorMonitor coordinators;
  private final ParallelProbeRunner runner;
  private final Optional<Canary> canary;
  private final Optional<VerifyHookMonitor> hook;
  private final AccessMonitor access;
  private final HostMonitor hosts;
  private final PeerCertificateMonitor certificates;

  private final RemoteStorageMonitor remoteStorage = new RemoteStorageMonitor();
  private final LagTracker lag = new LagTracker();

  private Optional<Observation> latest = Optional.empty();

  /** The nodes of the batch that is about to start, whose baselines the next observation reads. */
  private Set<Integer> nextBatchIds = Set.of();

  /**
   * The cluster to observe.
   *
   * @param brokers supplies the brokers that the source last found registered, by ID
   * @param timeout the timeout of one observation
   */
  public record Target(
      String clusterId,
      AdminClients adminClients,
      Platform platform,
      List<RollNode> nodes,
      Supplier<Map<Integer, Node>> brokers,
      ConfigRules configRules,
      Duration timeout) {}

  /**
   * How configurations are compared.
   *
   * @param ignoredKeys the keys and prefixes in {@code configuration.ignored}
   */
  public record ConfigRules(ConfigKeyCatalog catalog, Set<String> ignoredKeys) {}

  /**
   * Creates an observer, and starts the canary if there is one.
   *
   * @param changesNodes false for a plan, which runs neither the canary nor the hook
   * @throws IOException if the settings of a canary cannot be read
   */
  public CheckObserver(
      ClusterStateSource source,
      Target target,
      VerifySettings settings,
      boolean changesNodes,
      Clock clock)
      throws IOException {
    this.source = source;
    this.target = target;
    this.clock = clock;
    this.settings = settings;
    this.changesNodes = changesNodes;
    if (changesNodes && !settings.canaries().isEmpty()) {
      this.canary =
          Optional.of(
              new Canary(settings, target.adminClients(), target.nodes(), target.timeout(), clock));
    } else {
      this.canary = Optional.empty();
    }
    this.listeners =
        new ListenerMonitor(target.adminClients(), target.clusterId(), target.timeout(), clock);
    this.access =
        new AccessMonitor(target.adminClients(), listeners, canary, target.timeout(), clock);
    this.storage =
        new StorageMonitor(target.adminClients(), target.platform(), target.timeout(), clock);
    this.shutdowns = new ShutdownMonitor(target.platform());
    this.coordinators = new CoordinatorMonitor(target.timeout(), clock);
    this.runner = new ParallelProbeRunner(clock, target.timeout());
    this.certificates = new PeerCertificateMonitor(runner);
    this.hosts =
        new HostMonitor(target.platform(), target.configRules(), this::describeConfig, runner);
    this.hook = settings.hook().map(check -> new VerifyHookMonitor(check, clock));
  }

  @Override
  public void prepare(RollDecision.Execute batch, RollHistory history) throws InterruptedException {
    Observation observation = latest.orElseThrow();
    nextBatchIds = batch.targets().keySet();
    if (nextBatchIds.stream().anyMatch(id -> observation.snapshot().node(id).isBroker())) {
      coordinators.readBaseline(observation.snapshot(), brokers(), history);
    }
    for (RollNode node : observation.nodes()) {
      NodeStatus status = observation.snapshot().node(node.id());
      if (!nextBatchIds.contains(node.id()) || !status.servesRequests()) {
        continue;
      }
      // The hook must pass before a change, but must not hold up a repair or a rollback.
      boolean isRepair = history.forNode(node.id()).change().pending().isPresent();
      if (hook.isPresent() && !isRepair && history.direction().isForward()) {
        hook.get().runNow(node);
      }
      if (status.isBroker() && batch.stage() != RollStage.RECONFIGURE) {
        shutdowns.watch(status, observation.snapshot(), brokers(), nextBatchIds);
      }
    }
    if (batch.stage() != RollStage.RECONFIGURE) {
      // A node exits if it cannot log in to the KDC, or fetch the OAuth provider's keys, when it
      // starts (SaslChannelBuilder.configure). The next observation blocks the batch if this fails.
      target.adminClients().renewLogins();
    }
    target.platform().discardCachedStatus();
  }

  @Override
  public Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException {
    // A rollback does not wait for the canary, which may never succeed on the broken node.
    boolean isFirstObservation = latest.isEmpty();
    if (isFirstObservation && canary.isPresent() && history.direction().isForward()) {
      canary.get().awaitBaseline();
    }
    Observation observation = source.observe(history, policy);
    latest = Optional.of(observation);
    ClusterSnapshot snapshot = observation.snapshot();
    Brokers brokers = brokers();

    // These probes run in the background while the storage and the listeners are probed.
    long deadlineNanos = runner.newDeadlineNanos();
    var positions =
        runner.submit("replica lag", deadlineNanos, () -> LagProbe.probe(snapshot, brokers));
    coordinators.startRefresh(snapshot, brokers, history);
    hosts.startRefresh(observation, history, policy, nextBatchIds);
    Set<Integer> changedBrokerIds = findChangedBrokers(snapshot, history);
    changedBrokerIds.forEach(id -> reconnectCanary(snapshot.node(id), history));
    storage.refresh(observation, brokers, history, policy, nextBatchIds);
    remoteStorage.refresh(snapshot, brokers, history, nextBatchIds, changedBrokerIds);
    listeners.refresh(observation, history, policy);
    hosts.awaitRefresh(snapshot, nextBatchIds);
    nextBatchIds = Set.of();
    Set<String> reassigning = snapshot.knownReassignments().byPartition().keySet();
    lag.update(positions.await().toOptional().orElse(List.of()), reassigning, clock.instant());
    coordinators.awaitRefresh();

    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    for (RollNode node : observation.nodes()) {
      int id = node.id();
      NodeChecks checks =
          collectChecks(node, history.forNode(id), snapshot, changedBrokerIds.contains(id));
      checks = hosts.addReports(checks, snapshot.node(id), history, snapshot.now());
      nodes.put(id, snapshot.node(id).withChecks(checks));
    }
    for (var report : access.probe(observation.nodes(), nodes, history, policy).entrySet()) {
      nodes.computeIfPresent(
          report.getKey(),
          (_, node) -> node.withChecks(node.checks().withAccess(report.getValue())));
    }
    List<ExpiredCertificate> expired =
        certificates.findExpired(
            listeners.peerListeners(),
            observation.nodes(),
            policy.verify().ignoredListeners(),
            clock.instant());
    // These probes can be slow. Give the snapshot the current time, so that the planner notices if
    // the values that were read before them have become too old.
    var checked =
        new ClusterSnapshot(
            clock.instant(),
            nodes,
            snapshot.quorum(),
            snapshot.partitions(),
            snapshot.reassignments().map(listed -> listed.withLag(lag.lagOfReassignments())),
            snapshot.obstacles().withExpiredCertificates(expired));
    return new Observation(checked, observation.nodes(), canary.map(Canary::drainStats));
  }

  /** Returns the brokers that serve again after their change, and await verification. */
  private static Set<Integer> findChangedBrokers(ClusterSnapshot snapshot, RollHistory history) {
    Set<Integer> ids = new HashSet<>();
    for (NodeStatus node : snapshot.nodes().values()) {
      NodeHistory nodeHistory = history.forNode(node.id());
      if (nodeHistory.change().pending().isEmpty() || !node.isBroker() || !node.servesRequests()) {
        continue;
      }
      Optional<Instant> startedAt = node.platform().toOptional().map(PlatformStatus::since);
      boolean mayBeOldProcess = startedAt.isEmpty() || nodeHistory.isReplacing(startedAt);
      if (!mayBeOldProcess) {
        ids.add(node.id());
      }
    }
    return ids;
  }

  private void reconnectCanary(NodeStatus broker, RollHistory history) {
    if (canary.isPresent()) {
      Change change = history.forNode(broker.id()).change().pending().orElseThrow();
      Instant startedAt = broker.platform().toOptional().orElseThrow().since();
      canary.get().requireNewConnections(broker.id(), change.since(), startedAt);
    }
  }

  /**
   * Gathers the results of all monitors for one node.
   *
   * @param isChangedBroker whether the node is a broker that awaits verification
   */
  private NodeChecks collectChecks(
      RollNode node, NodeHistory history, ClusterSnapshot snapshot, boolean isChangedBroker) {
    var listenerReport = listeners.report(node.id());
    var canaries = canaries(node);
    var hookResult = pollHook(node, history);
    var storageReport = storage.report(node.id(), snapshot.quorum());
    var shutdown = history.pendingRestart().flatMap(restart -> shutdowns.report(node, restart));

    Observed<Boolean> coordinatorsLoaded = Observed.known(true, snapshot.now());
    CoordinatorReport coordinatorReport = coordinators.limits();
    if (isChangedBroker) {
      coordinatorsLoaded = coordinators.hasLoaded(node.id());
      coordinatorReport = coordinators.report();
    }
    return new NodeChecks(
        listenerReport,
        canaries,
        hookResult,
        storageReport,
        shutdown,
        lag.lagOf(node.id()),
        lag.lagBehind(node.id()),
        coordinatorsLoaded,
        coordinatorReport,
        remoteStorage.reads(node.id()),
        storage.temporaryDirs(node.id()));
  }

  /** Returns the latest result of the verify hook, or empty if no hook is configured. */
  private Optional<Observed<NodeChecks.HookResult>> pollHook(RollNode node, NodeHistory history) {
    if (hook.isEmpty()) {
      return Optional.empty();
    }
    if (!changesNodes) {
      return Optional.of(Observed.missing("a plan runs no hook"));
    }
    return Optional.of(hook.get().poll(node, history));
  }

  private List<CanaryStatus> canaries(RollNode node) {
    if (canary.isPresent()) {
      return canary.get().statuses(node.id());
    }
    if (!node.isBroker()) {
      return List.of();
    }
    // A plan runs no canary, but the planner must still know which canaries are configured.
    return settings.canaries().stream().map(client -> notStarted(client.name())).toList();
  }

  /** Returns the status of a canary that has had neither a round trip nor an error. */
  private static CanaryStatus notStarted(String name) {
    return new CanaryStatus(
        name,
        Instant.EPOCH,
        CanaryStatus.Route.OTHER_BROKER,
        CanaryStatus.Counts.ZERO,
        Optional.empty(),
        Instant.EPOCH);
  }

  private Optional<Map<String, CurrentConfigEntry>> describeConfig(RollNode node) throws Exception {
    Optional<Admin> admin = target.adminClients().forNode(node);
    if (admin.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          NodeConfigProbe.describe(admin.get(), node.id(), target.timeout().dividedBy(2)));
    } catch (ExecutionException e) {
      if (e.getCause() instanceof AuthorizationException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private Brokers brokers() {
    return new Brokers(
        target.brokers().get(),
        target.adminClients().brokerConfig(),
        target.timeout().dividedBy(2));
  }

  @Override
  public void close() {
    canary.ifPresent(Canary::close);
    hook.ifPresent(VerifyHookMonitor::close);
    access.close();
    listeners.close();
    storage.close();
    shutdowns.close();
    coordinators.close();
    runner.close();
  }
}
