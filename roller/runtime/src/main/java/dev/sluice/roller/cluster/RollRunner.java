package dev.sluice.roller.cluster;

import dev.sluice.planner.Planner;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.journal.JournalEntry;
import dev.sluice.planner.journal.JournalReplay;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.journal.RollRequest;
import dev.sluice.planner.journal.UnfinishedRoll;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollPlan;
import dev.sluice.planner.model.StopCheckResult;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.roller.ClusterStateSource;
import dev.sluice.roller.CompositeRollListener;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RemedyFormat;
import dev.sluice.roller.RollCancellation;
import dev.sluice.roller.RollJournal;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollLoop;
import dev.sluice.roller.RollLoopConfig;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.RollOptions;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollStore;
import dev.sluice.roller.verify.CheckObserver;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

/**
 * Plans and runs rolls of one Kafka cluster, including locking and resuming from the journal.
 *
 * <p>Not thread-safe.
 */
public final class RollRunner {

  private static final Duration ALTER_CONFIGS_TIMEOUT = Duration.ofSeconds(10);

  /**
   * After this long, the same command more likely asks for a new roll than for the rest of the old.
   */
  private static final Duration MAX_RESUME_AGE = Duration.ofHours(24);

  private final ContextLoader contextLoader;
  private final RollStore store;
  private final List<RollListener> platformListeners;
  private final RollPolicy basePolicy;
  private final RollLoopConfig loopConfig;
  private final Clock clock = Clock.systemUTC();
  private ClusterObserver.Context context;

  /** Discovers the cluster's current nodes and supplies the clients that reach them. */
  @FunctionalInterface
  public interface ContextLoader {
    ClusterObserver.Context load() throws IOException, InterruptedException;
  }

  /**
   * Creates a runner and discovers the nodes.
   *
   * @param platformListeners notified during every roll, before the caller's listener
   * @param basePolicy the policy before the options of a roll are applied
   */
  public RollRunner(
      ContextLoader contextLoader,
      RollStore store,
      List<RollListener> platformListeners,
      RollPolicy basePolicy,
      RollLoopConfig loopConfig)
      throws IOException, InterruptedException {
    this.contextLoader = contextLoader;
    this.store = store;
    this.platformListeners = List.copyOf(platformListeners);
    this.basePolicy = basePolicy;
    this.loopConfig = loopConfig;
    this.context = contextLoader.load();
  }

  public String clusterId() {
    return context.clusterId();
  }

  /** Returns the platform's display name. */
  public String platformName() {
    return context.platform().name();
  }

  public List<RollNode> nodes() {
    return context.nodes();
  }

  /** Checks that the platform can manage the selected nodes. */
  public void verifyPlatform(RollOptions options) throws IOException, InterruptedException {
    var request = new RollRequest(clock.instant(), options.reason(), options.nodeIds());
    var skippedIds = new TreeSet<>(effectivePolicy(request, options).skippedNodes());
    // The host of a node in maintenance may be rebooting.
    store.readUnfinishedRoll().stream()
        .filter(roll -> options.resumes(roll.request()))
        .flatMap(roll -> roll.history().inMaintenance().entrySet().stream())
        .filter(node -> node.getValue().expectsDowntime())
        .forEach(node -> skippedIds.add(node.getKey()));
    context.platform().verify(context.nodes(), skippedIds);
  }

  /** Computes the plan of {@link #run}, which omits the restarts that a resumed roll has done. */
  public RollPlan plan(RollOptions options) throws IOException, InterruptedException {
    checkNodeIds(options);
    context.recoveryProbe().checkCredentials(context.nodes());
    var journal = store.readReplay();
    var request =
        journal
            .unfinishedRoll()
            .filter(roll -> options.resumes(roll.request()))
            .map(UnfinishedRoll::request)
            .orElseGet(() -> new RollRequest(clock.instant(), options.reason(), options.nodeIds()));
    try (var cluster = new ClusterObserver(context.withRequest(request), clock);
        var observer = withChecks(cluster, false)) {
      var policy = effectivePolicy(request, options);
      var history =
          initialHistory(journal, options, basePolicy)
              .withSteps(maintenanceSteps())
              .withManagedConfigs(store.readManagedConfigs());

      var snapshot = observer.observe(history, policy).snapshot();
      return Planner.plan(snapshot, Planner.track(snapshot, history, policy), policy);
    }
  }

  /** Returns the latest roll unless it finished. Does not require the lock. */
  public Optional<UnfinishedRoll> unfinishedRoll() throws IOException {
    return store.readUnfinishedRoll();
  }

  /**
   * Checks whether the nodes can be stopped together, without taking the lock.
   *
   * @param maxWait how long to repeat the check while waiting may help
   * @param onWait receives each result that is followed by another check
   * @throws IOException if a node ID is unknown
   */
  public StopCheckResult checkStop(
      Set<Integer> nodeIds, Duration maxWait, Consumer<StopCheckResult> onWait)
      throws IOException, InterruptedException {
    checkNodesExist(nodeIds);
    long startNanos = System.nanoTime();
    try (var observer = new ClusterObserver(context, clock)) {
      while (true) {
        var result =
            Planner.checkStop(
                nodeIds, observer.observe(RollHistory.EMPTY, basePolicy).snapshot(), basePolicy);
        var remaining = maxWait.minusNanos(System.nanoTime() - startNanos);
        if (result.isSafe() || result.permanentError().isPresent() || !remaining.isPositive()) {
          return result;
        }
        onWait.accept(result);
        Thread.sleep(Collections.min(List.of(remaining, loopConfig.pollInterval())));
      }
    }
  }

  /**
   * Rediscovers the nodes and observes the cluster with all its partitions. Takes no lock, but
   * reports a roller that holds the lock in Kafka as a concurrent roll.
   *
   * @param ignoredOwnerPrefix selects the rollers that the caller coordinates with by other means
   */
  public ClusterSnapshot observe(String ignoredOwnerPrefix)
      throws IOException, InterruptedException {
    refreshNodes();
    try (var observer = new ClusterObserver(context, clock)) {
      var snapshot = observer.observe(RollHistory.EMPTY, basePolicy).snapshot();
      var holder =
          new KafkaRollLockInspector(context.adminClients(), context.timeout())
              .describeHolder(ignoredOwnerPrefix);
      return snapshot.withObstacles(snapshot.obstacles().withConcurrentRoll(holder));
    }
  }

  /** Returns a message if {@code metadata.version} can be upgraded, or if the check failed. */
  public Optional<String> metadataVersionNotice() throws InterruptedException {
    return MetadataVersionProbe.upgradeNotice(context);
  }

  /** Returns the advice to lower {@code replica.fetch.backoff.ms}, if it applies to the plan. */
  public Optional<String> fetchBackoffAdvice(RollPlan plan) throws InterruptedException {
    return FetchBackoffProbe.advise(context.adminClients().brokers(), plan);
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
   * @param notices receives messages about the lock and about waivers for the operator, on any
   *     thread
   * @throws LockHeldException if another roller holds the lock
   * @throws IOException if a node ID is unknown or the journal is unusable
   */
  public RollOutcome run(
      RollOptions options,
      RollListener listener,
      Consumer<String> notices,
      StartCallback startCallback)
      throws IOException, InterruptedException {
    checkNodeIds(options);
    context.recoveryProbe().checkCredentials(context.nodes());
    var cancellation = new RollCancellation();
    try (var _ = store.lock(cancellation::cancel);
        var journal = store.openJournal()) {
      return runLocked(
          options,
          listener,
          notices,
          startCallback,
          journal,
          cancellation,
          context.platform().remedies());
    }
  }

  /** Like {@link #run}, for a caller that already holds the lock of the store. */
  public RollOutcome runLocked(
      RollOptions options,
      RollListener listener,
      Consumer<String> notices,
      StartCallback startCallback,
      RollJournal journal,
      RollCancellation cancellation,
      RemedyFormat remedies)
      throws IOException, InterruptedException {
    var known =
        journal.unfinishedRoll().map(roll -> roll.history().waivable().keySet()).orElse(Set.of());
    options.resolution().waivers().stream()
        .filter(id -> !known.contains(id))
        .sorted()
        .forEach(
            id ->
                notices.accept(
                    "No unresolved failure has the ID %s, so that waiver has no effect."
                        .formatted(id)));
    var config = loopConfig.withDeadline(options.until()).withRemedies(remedies);
    if (options.noLock()) {
      return runLoop(
          options, listener, startCallback, journal, cancellation, config, Optional::empty);
    }
    try (var lock =
        new KafkaRollLock(
            new QuotaLockEntries(context.adminClients(), context.timeout()),
            store.kafkaLockOwner(),
            System::nanoTime,
            Thread::sleep,
            notices)) {
      // Losing the lock in Kafka stops only this roll. Cancelling the caller's handle would also
      // stop every later roll of 'serve'.
      var lockLoss = new RollCancellation();
      lock.start(lockLoss::cancel);
      StartCallback onStart =
          (request, resumed, loop) -> {
            lockLoss.register(loop);
            startCallback.onStart(request, resumed, loop);
          };
      try {
        return runLoop(options, listener, onStart, journal, cancellation, config, lock::failure);
      } finally {
        if (journal.unfinishedRoll().stream()
            .flatMap(roll -> roll.history().inMaintenance().values().stream())
            .anyMatch(state -> state.steps().isRunning())) {
          lock.keepUntilExpiry();
        }
      }
    }
  }

  private RollOutcome runLoop(
      RollOptions options,
      RollListener listener,
      StartCallback startCallback,
      RollJournal journal,
      RollCancellation cancellation,
      RollLoopConfig config,
      Supplier<Optional<IOException>> lockFailure)
      throws IOException, InterruptedException {
    var newRequest = new RollRequest(clock.instant(), options.reason(), options.nodeIds());
    var unfinished = journal.unfinishedRoll();
    var resumable = unfinished.filter(roll -> options.resumes(roll.request()));
    var request = resumable.map(UnfinishedRoll::request).orElse(newRequest);
    var history = initialHistory(journal.replay(), options, basePolicy);
    var refusal = unfinished.flatMap(roll -> findRefusal(roll, options));
    if (refusal.isPresent()) {
      throw new IOException(refusal.get());
    }
    var listeners = new ArrayList<>(platformListeners);
    listeners.add(listener);
    try (var cluster = new ClusterObserver(context.withRequest(request), clock);
        var observer = withChecks(cluster, true)) {
      var executor =
          new ClusterRollActionExecutor(
              context.adminClients(), context.platform(), context.nodes(), ALTER_CONFIGS_TIMEOUT);
      var loop =
          new RollLoop(
              withLock(observer, lockFailure),
              executor,
              journal,
              new CompositeRollListener(listeners),
              config);
      cancellation.register(loop);
      startCallback.onStart(request, resumable.isPresent(), loop);
      if (resumable.isEmpty()) {
        journal.append(JournalEntry.Request.of(request, history));
      }
      return loop.run(history, effectivePolicy(request, options));
    }
  }

  private CheckObserver withChecks(ClusterObserver cluster, boolean changesNodes)
      throws IOException {
    var target =
        new CheckObserver.Target(
            context.clusterId(),
            context.adminClients(),
            context.platform(),
            context.nodes(),
            cluster::brokers,
            context.timeout());
    return new CheckObserver(cluster, target, context.verify(), changesNodes, clock);
  }

  /** Returns the history that a roll with these options continues or inherits. */
  public static RollHistory initialHistory(
      JournalReplay journal, RollOptions options, RollPolicy policy) {
    boolean resumes =
        journal.unfinishedRoll().filter(roll -> options.resumes(roll.request())).isPresent();
    return journal.historyFor(resumes, options.resolution(), policy.skippedNodes());
  }

  /** An observation justifies an action only if no other roller could act while it was made. */
  private static ClusterStateSource withLock(
      ClusterStateSource observer, Supplier<Optional<IOException>> lockFailure) {
    return new ClusterStateSource() {
      @Override
      public void prepare(RollDecision.Execute batch, RollHistory history)
          throws InterruptedException {
        observer.prepare(batch, history);
      }

      @Override
      public Observation observe(RollHistory history, RollPolicy policy)
          throws InterruptedException {
        var failureBefore = lockFailure.get();
        var observation = observer.observe(history, policy);
        var snapshot = observation.snapshot();
        return lockFailure
            .get()
            .or(() -> failureBefore)
            .map(
                failure ->
                    snapshot
                        .obstacles()
                        .withLockFailure(String.valueOf(failure.getMessage()))
                        .plusErrors(
                            failure.getCause() instanceof ClusterAuthorizationException
                                ? List.of(QuotaLockEntries.ACLS)
                                : List.of(),
                            List.of()))
            .map(obstacles -> observation.withSnapshot(snapshot.withObstacles(obstacles)))
            .orElse(observation);
      }
    };
  }

  /** Rediscovers the nodes, which may have been added or removed. */
  public void refreshNodes() throws IOException, InterruptedException {
    context.adminClients().reloadCredentials();
    context = contextLoader.load();
  }

  /**
   * Observes the cluster, and returns the decision that a run would begin with. Takes no lock, and
   * runs neither a canary nor a hook.
   *
   * @param options must give no reason and select no nodes
   */
  public RollDecision nextDecision(RollOptions options, RollJournal journal, RollListener listener)
      throws IOException, InterruptedException {
    var history =
        initialHistory(journal.replay(), options, basePolicy)
            .withSteps(maintenanceSteps())
            .withManagedConfigs(journal.managedConfigs());
    Observation observation;
    try (var cluster = new ClusterObserver(context, clock);
        var checked = withChecks(cluster, false)) {
      observation =
          journal.unfinishedRoll().isEmpty()
              ? cluster.observeWhileIdle(history, basePolicy)
              : checked.observe(history, basePolicy);
    }
    var tracked = Planner.track(observation.snapshot(), history, basePolicy);
    var decision = Planner.decide(observation.snapshot(), tracked, basePolicy);
    var snapshot = observation.snapshot();
    listener.onPlan(() -> Planner.plan(snapshot, tracked, basePolicy));
    listener.onDecision(observation, decision);
    return decision;
  }

  private List<MaintenanceStep> maintenanceSteps() {
    return context.platform().stepExecutor(context.nodes()).steps();
  }

  /**
   * Explains why {@link #run} refuses to resume an old roll, or to abandon a node's maintenance.
   */
  public Optional<String> findRefusal(UnfinishedRoll roll, RollOptions options) {
    if (options.resume() == RollOptions.Resume.IF_RECENT
        && options.resumes(roll.request())
        && options.reason().isPresent()
        && roll.updatedAt().plus(MAX_RESUME_AGE).isBefore(clock.instant())) {
      return Optional.of(
          "A roll with the same options has been unfinished since %s. Pass --resume to restart only its remaining nodes, or --no-resume to start a new roll."
              .formatted(roll.updatedAt().truncatedTo(ChronoUnit.SECONDS)));
    }

    var includedIds =
        context.nodes().stream()
            .map(RollNode::id)
            .filter(id -> !basePolicy.skippedNodes().contains(id))
            .collect(Collectors.toSet());
    var direction = roll.history().direction();
    var arguments = roll.request().toCommandLine();
    var advice =
        (roll.canBeAbandoned() ? "To abandon the earlier roll, pass --no-resume. " : "")
            + "To resume the earlier roll, use its configuration and hooks, and "
            + (arguments.isEmpty()
                ? "omit --reason, --node and --no-resume."
                : "replace any --reason, --node and --no-resume with: " + arguments);
    if (!direction.isForward() && !options.resumes(roll.request()) && !options.noResume()) {
      return Optional.of(
          "The rollback of %s is unfinished, so a new roll cannot start. %s"
              .formatted(PlannerMessageFormat.nodes(direction.rollbackCauses().keySet()), advice));
    }
    Optional<String> found =
        options.resumes(roll.request())
            ? roll.findConflictWithRun(maintenanceSteps(), includedIds)
            : roll.findConflictWithNewRoll(options.noResume() ? roll.preparedNodes() : Set.of())
                .or(() -> roll.replaced().findConflictWithRun(maintenanceSteps(), includedIds));
    return found.map(conflict -> conflict + ". " + advice);
  }

  private void checkNodeIds(RollOptions options) throws IOException {
    checkNodesExist(options.nodeIds());
    for (var id : options.nodeIds()) {
      if (basePolicy.skippedNodes().contains(id)) {
        throw new IOException(
            "Node %d is in --node, but the configuration skips it.".formatted(id));
      }
    }
  }

  private void checkNodesExist(Set<Integer> nodeIds) throws IOException {
    var knownIds = context.nodes().stream().map(RollNode::id).collect(Collectors.toSet());
    for (var id : nodeIds) {
      if (context.unmanagedNodes().containsKey(id)) {
        throw new IOException(
            "Cannot select node %d: %s.".formatted(id, context.unmanagedNodes().get(id)));
      }
      if (!knownIds.contains(id)) {
        throw new IOException(
            "Unknown node ID %d in --node. Known nodes: %s."
                .formatted(id, new TreeSet<>(knownIds)));
      }
    }
  }

  private RollPolicy effectivePolicy(RollRequest request, RollOptions options) {
    var policy = options.maxParallel().map(basePolicy::withMaxParallel).orElse(basePolicy);
    var skipped = new TreeSet<>(policy.skippedNodes());
    context.nodes().stream()
        .filter(node -> !request.includes(node.id()))
        .forEach(node -> skipped.add(node.id()));
    return policy.withSkippedNodes(skipped);
  }
}
