package dev.sluice.roller.session;

import dev.sluice.planner.change.Baseline;
import dev.sluice.planner.change.Change;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.NodeEvent;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.journal.JournalEntry;
import dev.sluice.planner.journal.Resolution;
import dev.sluice.planner.journal.RollRequest;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.policy.MaintenanceWindow;
import dev.sluice.roller.RollJournal;
import dev.sluice.roller.RollLoopConfig;
import dev.sluice.roller.RollOptions;
import dev.sluice.roller.RollStore;
import dev.sluice.roller.cluster.ColdStart;
import dev.sluice.roller.cluster.RollRunner;
import dev.sluice.roller.cluster.client.NodeInventory;
import dev.sluice.roller.store.FileRollStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Opens the session for one command, and plans or runs a {@link ColdStart} if no broker responds.
 */
public final class ClusterStarter {
  private final RollEnvironment environment;
  private final SessionConfig config;
  private final Consumer<String> progress;
  private final Consumer<List<List<Integer>>> confirmation;
  private final Instant requestedAt = Instant.now();

  /** By node ID, when each node that was started had stopped. */
  private final Map<Integer, Instant> started = new TreeMap<>();

  private RollOptions options;
  private boolean recordedRequest;
  private Optional<String> clusterId = Optional.empty();
  private Map<Integer, NodeChange> unfinishedMaintenance = Map.of();

  /**
   * Creates a starter.
   *
   * @param confirmation receives the batches to start, and throws to cancel
   */
  public ClusterStarter(
      RollEnvironment environment,
      RollOptions options,
      Consumer<String> progress,
      Consumer<List<List<Integer>>> confirmation) {
    this.environment = environment;
    this.config = environment.config();
    this.options = options;
    this.progress = progress;
    this.confirmation = confirmation;
  }

  /** Returns a session that the caller must close. */
  public RollSession open() throws IOException, InterruptedException {
    try {
      return connect();
    } catch (ClusterUnreachableException e) {
      try (var platform = environment.openPlatform()) {
        return startAndConnect(platform, e);
      }
    }
  }

  /**
   * Opens a session like {@link #open}, but starts nothing and takes no lock.
   *
   * @return empty if a cold start is needed, after passing its batches to the confirmation
   */
  public Optional<RollSession> openReadOnly() throws IOException, InterruptedException {
    if (!config.hasPlatform()) {
      return Optional.of(RollSession.open(environment));
    }
    try {
      return Optional.of(connect());
    } catch (ClusterUnreachableException outage) {
      boolean controllersRespond = clusterId.isPresent();
      try (var platform = environment.openPlatform()) {
        var coldStart = plan(createFactory(platform), outage);
        if (!coldStart.batches().isEmpty()) {
          confirmation.accept(coldStart.batches());
          findRefusal(coldStart).ifPresent(progress);
          return Optional.empty();
        }
      }
      if (unfinishedMaintenance.isEmpty() && !controllersRespond) {
        throw outage;
      }
      return Optional.of(RollSession.open(environment, clusterId));
    }
  }

  /** Returns the options for the roll that follows {@link #open}. */
  public RollOptions options() {
    return options;
  }

  /** Returns whether the journal's unfinished roll was begun by this cold start. */
  public boolean hasRecordedRequest() {
    return recordedRequest;
  }

  public boolean hasStartedNodes() {
    return !started.isEmpty();
  }

  /** Returns what the cold start has left undone although the roll finished. */
  public Optional<String> findOmission() {
    // With a reason, the roll has restarted the nodes again to run their hooks.
    if (!started.isEmpty() && options.reason().isEmpty() && hasHooks()) {
      return Optional.of(
          "Nodes "
              + started.keySet()
              + " were started without their hooks. To run the hooks, roll them with --node and --reason.");
    }
    return Optional.empty();
  }

  private boolean hasHooks() {
    return config.commands().filter(commands -> !commands.hooks().isEmpty()).isPresent();
  }

  private RollSession connect() throws IOException, InterruptedException {
    var session = RollSession.open(environment);
    try {
      clusterId = Optional.of(session.runner().clusterId());
      session.checkBrokersRespond();
      return session;
    } catch (IOException | InterruptedException | RuntimeException e) {
      session.close();
      throw e;
    }
  }

  private RollSession startAndConnect(
      RollEnvironment.PlatformConnection platform, ClusterUnreachableException outage)
      throws IOException, InterruptedException {
    boolean controllersRespond = clusterId.isPresent();
    var factory = createFactory(platform);
    var coldStart = plan(factory, outage);
    if (!coldStart.batches().isEmpty()) {
      coldStart = start(factory, outage);
    }
    if (!unfinishedMaintenance.isEmpty() || (started.isEmpty() && controllersRespond)) {
      // Only the roll can finish a node's maintenance, and the cluster may need that node.
      return RollSession.open(environment, clusterId);
    }
    if (started.isEmpty()) {
      throw outage;
    }
    var session = awaitConnection(coldStart);
    try {
      var store = createFactory(session.platform()).createStore();
      try (var _ = store.lock(_ -> {});
          var journal = store.openJournal()) {
        recordRequest(journal);
      }
      awaitReady(session.runner(), coldStart);
      return session;
    } catch (IOException | InterruptedException | RuntimeException e) {
      session.close();
      throw e;
    }
  }

  private RollEnvironment.Components createFactory(RollEnvironment.PlatformConnection platform)
      throws IOException {
    if (clusterId.isEmpty() && config.commands().isPresent()) {
      clusterId =
          NodeInventory.find(config.stateDir(), config.bootstrapServers())
              .map(NodeInventory::clusterId);
    }
    // Without a cluster ID, the lock is named after the bootstrap servers.
    return platform.forCluster(
        clusterId.orElse("unknown-" + Integer.toHexString(config.bootstrapServers().hashCode())));
  }

  private ColdStart plan(RollEnvironment.Components factory, ClusterUnreachableException outage)
      throws IOException, InterruptedException {
    try {
      if (clusterId.isPresent()) {
        unfinishedMaintenance = readUnfinishedMaintenance(factory.createStore());
      }
      var coldStart = factory.planColdStart(this::mayStart);
      if (clusterId.isEmpty() && config.commands().isPresent()) {
        checkAllJournals(coldStart);
      }
      return coldStart;
    } catch (IOException e) {
      throw new IOException(outage.getMessage() + " " + e.getMessage(), e);
    }
  }

  /** Without a cluster ID, any journal may be the one that requires a node to stay down. */
  private void checkAllJournals(ColdStart coldStart) throws IOException {
    for (var id : FileRollStore.listClusterIds(config.stateDir())) {
      for (int nodeId :
          readUnfinishedMaintenance(new FileRollStore(config.stateDir(), id)).keySet()) {
        if (coldStart.batches().stream().anyMatch(batch -> batch.contains(nodeId))) {
          throw new IOException(
              "The maintenance of node %d of cluster %s is unfinished, and this may be that cluster. Use the bootstrap servers of that roll, or leave the node out of --node."
                  .formatted(nodeId, id));
        }
      }
    }
  }

  /** Returns the nodes that a roll has begun to restart and has not accepted, by node ID. */
  private static Map<Integer, NodeChange> readUnfinishedMaintenance(RollStore store)
      throws IOException {
    Map<Integer, NodeChange> states = new TreeMap<>();
    store
        .readUnfinishedRoll()
        .ifPresent(
            roll -> roll.history().nodes().forEach((id, node) -> states.put(id, node.change())));
    states
        .values()
        .removeIf(
            state ->
                state.steps().isEmpty()
                    && state.pending().map(Change::steps).orElse(List.of()).isEmpty());
    return states;
  }

  /**
   * Journals a request and the started nodes, so that the roll verifies them and does not restart
   * them again. Keeps a roll that is resumed or must not be abandoned. The caller must hold the
   * lock.
   */
  private void recordRequest(RollJournal journal) {
    var unfinished = journal.unfinishedRoll();
    if (unfinished
        .filter(
            roll ->
                options.resumes(roll.request())
                    || roll.findConflictWithNewRoll(Set.of()).isPresent())
        .isEmpty()) {
      recordedRequest = true;
      journal.append(
          JournalEntry.Request.of(
              new RollRequest(requestedAt, options.reason(), options.nodeIds()),
              RollRunner.initialHistory(journal.replay(), options, config.policy())));
      options = options.withResume(RollOptions.Resume.ALWAYS).withResolution(Resolution.RETRY);
    }
    var roll = journal.unfinishedRoll().orElseThrow();
    // A start without the hooks must not fulfill the request, so it is dated before it.
    var startedAt = hasHooks() ? roll.request().requestedAt().minusMillis(1) : requestedAt;
    var history = roll.history();
    for (var node : started.entrySet()) {
      var start = new Restart(startedAt, Optional.of(node.getValue()), List.of(), false);
      history = history.after(node.getKey(), new NodeEvent.RestartBegan(start, Baseline.NONE));
    }
    journal.checkpoint(history, Instant.now());
  }

  /** Plans again under the lock, because another roll may have stopped a node meanwhile. */
  private ColdStart start(RollEnvironment.Components factory, ClusterUnreachableException outage)
      throws IOException, InterruptedException {
    var store = factory.createStore();
    try (var _ = store.lock(_ -> {})) {
      var coldStart = plan(factory, outage);
      if (!coldStart.batches().isEmpty()) {
        var refusal = findRefusal(coldStart);
        if (refusal.isPresent()) {
          throw new IOException("No broker responds, and nothing was started. " + refusal.get());
        }
        confirmation.accept(coldStart.batches());
        var now = Instant.now();
        if (!MaintenanceWindow.permits(config.policy().maintenanceWindows(), now)
            || options.until().filter(now::isAfter).isPresent()) {
          throw new IOException(
              "The cluster is down, but policy.maintenanceWindows or --until forbids starting it now.");
        }
        if (clusterId.isEmpty()) {
          // There is no journal to write to until the cluster has reported its ID.
          started.putAll(coldStart.start(progress, (_, _) -> {}));
        } else {
          try (var journal = store.openJournal()) {
            recordRequest(journal);
            started.putAll(
                coldStart.start(
                    progress,
                    (nodeId, event) ->
                        journal.checkpoint(
                            journal.unfinishedRoll().orElseThrow().history().after(nodeId, event),
                            Instant.now())));
            recordRequest(journal);
          }
        }
      }
      return coldStart;
    }
  }

  private Optional<String> findRefusal(ColdStart coldStart) {
    return options.controllersIntact() ? Optional.empty() : coldStart.findStorageRisk();
  }

  private boolean mayStart(int nodeId) {
    return (options.nodeIds().isEmpty() || options.nodeIds().contains(nodeId))
        && !config.policy().skippedNodes().contains(nodeId)
        && unfinishedMaintenance.getOrDefault(nodeId, new NodeChange.Untouched()).steps().isEmpty();
  }

  private RollSession awaitConnection(ColdStart coldStart)
      throws IOException, InterruptedException {
    progress.accept("Waiting for the started nodes to become ready");
    var deadline = Instant.now().plus(timeout());
    while (true) {
      try {
        return connect();
      } catch (ClusterUnreachableException e) {
        awaitNextPoll(coldStart, deadline, String.valueOf(e.getMessage()));
      }
    }
  }

  private void awaitReady(RollRunner runner, ColdStart coldStart)
      throws IOException, InterruptedException {
    var deadline = Instant.now().plus(timeout());
    while (true) {
      var waiting = notReady(runner.plan(options).nextDecision());
      if (waiting.isEmpty()) {
        return;
      }
      awaitNextPoll(coldStart, deadline, describe(waiting.getFirst()));
    }
  }

  private void awaitNextPoll(ColdStart coldStart, Instant deadline, String reason)
      throws IOException, InterruptedException {
    var failure = coldStart.findFailure();
    if (failure.isPresent()) {
      throw new IOException(failure.get());
    }
    if (Instant.now().isAfter(deadline)) {
      throw new IOException(
          "The cluster did not become ready within %s; its nodes were left running and may be recovering their logs. %s"
              .formatted(PlannerMessageFormat.duration(timeout()), reason));
    }
    Thread.sleep(RollLoopConfig.DEFAULT.pollInterval());
  }

  private List<NodeAssessment> notReady(RollDecision decision) {
    return decision.nodes().stream()
        .filter(node -> started.containsKey(node.nodeId()) && !node.isActive())
        .toList();
  }

  private static String describe(NodeAssessment node) {
    return "Node " + node.nodeId() + " was started but is " + node.state().message() + ".";
  }

  private Duration timeout() {
    return config.policy().timeouts().restartProgressTimeout();
  }
}
