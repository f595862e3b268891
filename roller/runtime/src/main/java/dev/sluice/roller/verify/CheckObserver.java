package dev.sluice.roller.verify;

import dev.sluice.planner.change.Change;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.observe.CanaryStatus;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.NodeChecks;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.ReplicaLag;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.roller.ClusterStateSource;
import dev.sluice.roller.Observation;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.cluster.client.AdminClients;
import dev.sluice.roller.cluster.client.ParallelProbeRunner;
import dev.sluice.roller.cluster.client.ParallelProbeRunner.PendingProbe;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.common.Node;

/**
 * Adds the {@link NodeChecks} of each node to another source's observations. Use only on the roll
 * thread.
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
  private final ParallelProbeRunner runner;
  private final Optional<Canary> canary;
  private final Optional<VerifyHookMonitor> hook;

  /** By node ID and process start time, so that one process cannot vouch for the next. */
  private final Map<Map.Entry<Integer, Instant>, LagProbe> lagProbes = new HashMap<>();

  private Optional<Observation> latest = Optional.empty();
  private Set<Integer> nextIds = Set.of();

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
      Duration timeout) {}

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
    this.canary =
        changesNodes && !settings.canaries().isEmpty()
            ? Optional.of(
                new Canary(
                    settings, target.adminClients(), target.nodes(), target.timeout(), clock))
            : Optional.empty();
    this.listeners =
        new ListenerMonitor(target.adminClients(), target.clusterId(), target.timeout(), clock);
    this.storage =
        new StorageMonitor(target.adminClients(), target.platform(), target.timeout(), clock);
    this.shutdowns = new ShutdownMonitor(target.platform());
    this.runner = new ParallelProbeRunner(clock, target.timeout());
    this.hook = settings.hook().map(check -> new VerifyHookMonitor(check, clock));
  }

  @Override
  public void prepare(RollDecision.Execute batch, RollHistory history) throws InterruptedException {
    Observation observation = latest.orElseThrow();
    nextIds = batch.targets().keySet();
    for (RollNode node : observation.nodes()) {
      NodeStatus status = observation.snapshot().node(node.id());
      if (!nextIds.contains(node.id()) || !status.servesRequests()) {
        continue;
      }
      if (hook.isPresent()
          && history.forNode(node.id()).change().pending().isEmpty()
          && history.direction().isForward()) {
        hook.get().runNow(node);
      }
      if (status.isBroker() && batch.stage() != RollStage.RECONFIGURE) {
        shutdowns.watch(status, observation.snapshot(), brokers(), nextIds);
      }
    }
  }

  @Override
  public Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException {
    // A broken node would only delay its own rollback.
    if (latest.isEmpty() && canary.isPresent() && history.direction().isForward()) {
      canary.get().awaitBaseline();
    }
    Observation observation = source.observe(history, policy);
    latest = Optional.of(observation);
    ClusterSnapshot snapshot = observation.snapshot();
    Brokers brokers = brokers();
    Map<Integer, PendingProbe<Optional<ReplicaLag>>> lags = new HashMap<>();
    Map<Integer, PendingProbe<Boolean>> coordinators = new HashMap<>();
    long deadlineNanos = runner.newDeadlineNanos();
    lagProbes.keySet().removeIf(key -> history.forNode(key.getKey()).change().pending().isEmpty());
    for (NodeStatus node : snapshot.nodes().values()) {
      int id = node.id();
      Optional<Change> change = history.forNode(id).change().pending();
      if (change.isPresent()
          && node.isBroker()
          && node.servesRequests()
          && node.platform() instanceof Known<PlatformStatus>(PlatformStatus process, _)
          && !history.forNode(id).isReplacing(Optional.of(process.since()))) {
        canary.ifPresent(
            running -> running.requireNewConnections(id, change.get().since(), process.since()));
        LagProbe lag =
            lagProbes.computeIfAbsent(Map.entry(id, process.since()), _ -> new LagProbe());
        PartitionTable table = snapshot.partitions().toOptional().orElse(PartitionTable.EMPTY);
        lags.put(
            id,
            runner.submit(
                "lag of " + id,
                deadlineNanos,
                () -> lag.probe(id, table, brokers, clock.instant())));
        coordinators.put(
            id,
            runner.submit(
                "coordinators of " + id,
                deadlineNanos,
                () -> brokers.ask(id, CoordinatorProbe::hasLoaded)));
      }
    }
    storage.refresh(observation, brokers, history, policy, nextIds);
    nextIds = Set.of();
    listeners.refresh(observation, history, policy);
    SortedMap<Integer, NodeStatus> nodes = new TreeMap<>();
    for (RollNode node : observation.nodes()) {
      int id = node.id();
      var checks =
          new NodeChecks(
              listeners.report(id),
              canaries(node),
              hook.map(
                  monitor ->
                      changesNodes
                          ? monitor.poll(node, history.forNode(id))
                          : Observed.missing("a plan runs no hook")),
              storage.report(id, snapshot.quorum()),
              history
                  .forNode(id)
                  .pendingRestart()
                  .flatMap(restart -> shutdowns.report(node, restart)),
              lags.containsKey(id)
                  ? lags.get(id).await().toOptional().flatMap(lag -> lag)
                  : Optional.empty(),
              coordinators.containsKey(id)
                  ? coordinators.get(id).await()
                  : Observed.known(true, snapshot.now()));
      nodes.put(id, snapshot.node(id).withChecks(checks));
    }
    // The time that the probes took counts toward the age of the other observations.
    return new Observation(
        new ClusterSnapshot(
            clock.instant(),
            nodes,
            snapshot.quorum(),
            snapshot.partitions(),
            snapshot.reassignments(),
            snapshot.obstacles()),
        observation.nodes(),
        canary.map(Canary::drainStats));
  }

  private List<CanaryStatus> canaries(RollNode node) {
    if (canary.isPresent()) {
      return canary.get().statuses(node.id());
    }
    if (!node.isBroker()) {
      return List.of();
    }
    return settings.canaries().stream()
        .map(
            client ->
                new CanaryStatus(
                    client.name(),
                    Instant.EPOCH,
                    CanaryStatus.Route.OTHER_BROKER,
                    CanaryStatus.Counts.ZERO,
                    Optional.empty(),
                    Instant.EPOCH))
        .toList();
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
    listeners.close();
    storage.close();
    shutdowns.close();
    runner.close();
  }
}
