// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.RollDirection;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.StopCheckResult;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.runtime.ClusterStateSource;
import dev.sluice.roller.runtime.RemedyFormat;
import dev.sluice.roller.runtime.RollJournal;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.RollLoop;
import dev.sluice.roller.runtime.RollLoopConfig;
import dev.sluice.roller.runtime.act.ClusterRollActionExecutor;
import dev.sluice.roller.runtime.journal.RollStore;
import dev.sluice.roller.runtime.lock.ForeignMarkException;
import dev.sluice.roller.runtime.lock.GuardedLockEntries;
import dev.sluice.roller.runtime.lock.KafkaRollLock;
import dev.sluice.roller.runtime.lock.KafkaRollLockInspector;
import dev.sluice.roller.runtime.lock.LockHeldException;
import dev.sluice.roller.runtime.lock.QuotaLockEntries;
import dev.sluice.roller.runtime.lock.RollMarker;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.observe.ClusterObserver;
import dev.sluice.roller.runtime.observe.FetchBackoffProbe;
import dev.sluice.roller.runtime.observe.MetadataVersionProbe;
import dev.sluice.roller.runtime.observe.check.CheckObserver;
import dev.sluice.roller.runtime.status.ForecastRecorder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Plans and runs rolls of one Kafka cluster.
 *
 * <p>A run takes two locks. The lock of the {@link RollStore} protects the journal, and the {@link
 * KafkaRollLock} excludes rollers that use another journal. The run then resumes the journal's
 * unfinished roll or begins a new roll, and hands over to the {@link RollLoop}.
 *
 * <p>Not thread-safe.
 */
public final class RollRunner {

  private static final Duration ALTER_CONFIGS_TIMEOUT = Duration.ofSeconds(10);

  /**
   * An unfinished roll that is older than this is resumed only with {@code --resume}, because an
   * operator who repeats the command probably wants a new roll.
   */
  private static final Duration MAX_RESUME_AGE = Duration.ofHours(24);

  private final ContextLoader contextLoader;
  private final RollStore store;
  private final List<RollListener> platformListeners;
  private final RollPolicy basePolicy;
  private final RollLoopConfig loopConfig;
  private final Clock clock = Clock.systemUTC();
  private ClusterObserver.Context context;

  /**
   * The answer of {@code --only-if}, so that a run changes the nodes of the plan that was
   * confirmed.
   */
  private Optional<Set<Integer>> plannedSelection = Optional.empty();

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

  /** Checks that no other journal has left a mark, and that the platform can manage the nodes. */
  public void verifyPlatform(RollOptions options) throws IOException, InterruptedException {
    JournalReplay journal = store.readReplay();
    RollHistory history = historyOf(options, journal);
    // Check this first, because the other roll may have left a host unreachable.
    checkNoForeignMark(newMarker(options, history, context.platform().remedies(), _ -> {}));

    Optional<UnfinishedRoll> resumed = rollToResume(journal.unfinishedRoll(), options);
    RollRequest request = selector().withWholeHosts(requestOf(options, journal), history);
    var skippedIds = new TreeSet<>(effectivePolicy(request, options).skippedNodes());
    if (resumed.isPresent()) {
      for (var node : resumed.get().history().inMaintenance().entrySet()) {
        // The host may be rebooting as part of the maintenance, so it need not be reachable.
        if (node.getValue().expectsDowntime()) {
          skippedIds.add(node.getKey());
        }
      }
    }
    context.platform().verify(context.nodes(), skippedIds);
  }

  private void checkNoForeignMark(RollMarker marker)
      throws ForeignMarkException, InterruptedException {
    if (marker.findRefusal().isEmpty()) {
      return;
    }
    // A roller that is running has a mark too. It removes the mark before it releases the lock.
    try {
      if (!new KafkaRollLockInspector(context.adminClients(), context.timeout())
          .owners()
          .isEmpty()) {
        return;
      }
    } catch (IOException _) {
      // Without a quorum, no roller can hold the lock.
    }
    Optional<ForeignMarkException> refusal = marker.findRefusal();
    if (refusal.isPresent()) {
      throw refusal.get();
    }
  }

  private RollMarker newMarker(
      RollOptions options, RollHistory history, RemedyFormat remedies, Consumer<String> notices) {
    return new RollMarker(
        QuotaLockEntries.ofMarks(context.adminClients(), context.timeout()),
        history.markId(),
        store.describeJournal(),
        options.resolution().waivers(),
        remedies,
        notices);
  }

  /** Computes the plan of {@link #run}, which omits the restarts that a resumed roll has done. */
  public RollPlan plan(RollOptions options) throws IOException, InterruptedException {
    checkNodeIds(options);
    context.recoveryProbe().checkCredentials(context.nodes());
    JournalReplay journal = store.readReplay();
    RollHistory history =
        historyOf(options, journal).withManagedConfigs(store.readManagedConfigs());
    RollRequest scope = selector().withWholeHosts(selectNodes(options, journal, history), history);
    try (var cluster = new ClusterObserver(context.withRequest(scope), clock);
        var observer = withChecks(cluster, /* changesNodes= */ false)) {
      var policy = effectivePolicy(scope, options);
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
        ClusterSnapshot snapshot = observer.observe(RollHistory.EMPTY, basePolicy).snapshot();
        StopCheckResult result = Planner.checkStop(nodeIds, snapshot, basePolicy);
        Duration remaining = maxWait.minusNanos(System.nanoTime() - startNanos);
        boolean waitingMayHelp = !result.isSafe() && result.permanentError().isEmpty();
        if (!waitingMayHelp || !remaining.isPositive()) {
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
      var history = RollHistory.EMPTY.withManagedConfigs(readManagedConfigsOrNone());
      var snapshot = observer.observe(history, basePolicy).snapshot();
      var holder =
          new KafkaRollLockInspector(context.adminClients(), context.timeout())
              .describeHolder(ignoredOwnerPrefix);
      return snapshot.withObstacles(snapshot.obstacles().withConcurrentRoll(holder));
    }
  }

  /** Without the saved hashes, every file that is newer than its process counts as changed. */
  private ManagedConfigs readManagedConfigsOrNone() {
    try {
      return store.readManagedConfigs();
    } catch (IOException _) {
      return ManagedConfigs.NONE; // A denial that results from this names the journal's problem.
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
   * @throws ForeignMarkException if a roll with another journal may have left a failure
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
      RemedyFormat remedies = context.platform().remedies();
      return runLocked(options, listener, notices, startCallback, journal, cancellation, remedies);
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
    listener.onRollRequested(clusterId(), options.reason());
    RollLoopConfig config = loopConfig.withDeadline(options.until()).withRemedies(remedies);
    if (options.noLock()) {
      return runLoop(
          options,
          listener,
          notices,
          startCallback,
          journal,
          cancellation,
          config,
          Optional.empty());
    }
    try (KafkaRollLock lock = newKafkaLock(notices)) {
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
        return runLoop(
            options, listener, notices, onStart, journal, cancellation, config, Optional.of(lock));
      } finally {
        if (hasRunningStep(journal)) {
          // The step's command outlives this run, so other rollers must stay out for now.
          lock.keepUntilExpiry();
        }
      }
    }
  }

  private KafkaRollLock newKafkaLock(Consumer<String> notices) throws IOException {
    var quotas = new QuotaLockEntries(context.adminClients(), context.timeout());
    var entries = new GuardedLockEntries(quotas, store::isStillLocked);
    return new KafkaRollLock(
        entries, store.kafkaLockOwner(), System::nanoTime, Thread::sleep, notices);
  }

  /** Tells the operator about each {@code --waive} ID that matches no failure in the journal. */
  private static void reportUnknownWaivers(
      RollOptions options, RollJournal journal, RollMarker marker, Consumer<String> notices) {
    Set<String> unknownIds = new TreeSet<>(options.resolution().waivers());
    unknownIds.removeAll(marker.waivedIds());
    Optional<UnfinishedRoll> roll = journal.unfinishedRoll();
    if (roll.isPresent()) {
      unknownIds.removeAll(roll.get().history().waivable().keySet());
    }
    for (String id : unknownIds) {
      notices.accept(
          "No unresolved failure has the ID %s, so that waiver has no effect.".formatted(id));
    }
  }

  private static boolean hasRunningStep(RollJournal journal) {
    Optional<UnfinishedRoll> roll = journal.unfinishedRoll();
    if (roll.isEmpty()) {
      return false;
    }
    Collection<NodeChange> changes = roll.get().history().inMaintenance().values();
    return changes.stream().anyMatch(change -> change.steps().isRunning());
  }

  /**
   * Resumes the unfinished roll or journals a new roll, and runs it to its outcome.
   *
   * @param lock the started lock in Kafka, or empty to roll without it
   */
  private RollOutcome runLoop(
      RollOptions options,
      RollListener listener,
      Consumer<String> notices,
      StartCallback startCallback,
      RollJournal journal,
      RollCancellation cancellation,
      RollLoopConfig config,
      Optional<KafkaRollLock> lock)
      throws IOException, InterruptedException {
    Optional<UnfinishedRoll> unfinished = journal.unfinishedRoll();
    Optional<UnfinishedRoll> resumed = rollToResume(unfinished, options);
    RollHistory history = historyOf(options, journal.replay());

    Optional<String> refusal = unfinished.flatMap(roll -> findRefusal(roll, options));
    if (refusal.isPresent()) {
      throw new IOException(refusal.get());
    }

    RollRequest request = selectNodes(options, journal.replay(), history);
    RollRequest scope = selector().withWholeHosts(request, history);
    RollMarker marker = newMarker(options, history, config.remedies(), notices);
    try (var cluster = new ClusterObserver(context.withRequest(scope), clock);
        var checks = withChecks(cluster, /* changesNodes= */ true)) {
      var observer = new LockCheckingObserver(checks, lock, marker);
      RollLoop loop = newLoop(observer, journal, listener, config);
      cancellation.register(loop);
      RollPolicy policy = effectivePolicy(scope, options);
      if (lock.isPresent()) {
        observeWhileAcquiring(
            lock.get(), checks, history.withManagedConfigs(journal.managedConfigs()), policy);
      }
      history = history.withMarkId(Optional.of(marker.begin(request.reason())));
      reportUnknownWaivers(options, journal, marker, notices);

      // The callback makes Ctrl-C stop this loop. Call it only after the wait for the lock, because
      // the loop never runs if another roller holds the lock.
      startCallback.onStart(request, resumed.isPresent(), loop);
      if (resumed.isEmpty()) {
        journal.append(JournalEntry.Request.of(request, history));
      }
      RollOutcome outcome = loop.run(history, policy);
      marker.end(journal.replay().latestHistory());
      return outcome;
    } catch (UncheckedIOException e) {
      if (e.getCause() instanceof ForeignMarkException foreignMark) {
        throw foreignMark;
      }
      throw e;
    }
  }

  /**
   * Waits for the lock, and meanwhile makes the first observation, which is slow because it probes
   * every listener and log directory. The observer remembers those results. No decision is based on
   * the snapshot, because another roller may still be stopping a node.
   */
  public static void observeWhileAcquiring(
      KafkaRollLock lock, ClusterStateSource observer, RollHistory history, RollPolicy policy)
      throws LockHeldException, InterruptedException {
    if (lock.isAcquiring()) {
      var _ = observer.observe(history, policy);
    }
    lock.awaitAcquisition();
  }

  private RollLoop newLoop(
      ClusterStateSource observer,
      RollJournal journal,
      RollListener listener,
      RollLoopConfig config) {
    var executor =
        new ClusterRollActionExecutor(
            context.adminClients(), context.platform(), context.nodes(), ALTER_CONFIGS_TIMEOUT);
    List<RollListener> listeners = new ArrayList<>(platformListeners);
    listeners.add(listener);
    listeners.add(new ForecastRecorder(journal));
    return new RollLoop(observer, executor, journal, new CompositeRollListener(listeners), config);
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

  /**
   * Returns the request of the roll to resume, or else a new request for which no host was asked.
   */
  private RollRequest requestOf(RollOptions options, JournalReplay journal) {
    return rollToResume(journal.unfinishedRoll(), options)
        .map(UnfinishedRoll::request)
        .orElseGet(() -> new RollRequest(clock.instant(), options.reason(), options.nodeIds()));
  }

  /** Like {@link #requestOf}, but lets {@code --only-if} select the nodes of a new roll. */
  private RollRequest selectNodes(RollOptions options, JournalReplay journal, RollHistory history)
      throws IOException, InterruptedException {
    RollRequest request = requestOf(options, journal);
    if (options.onlyIf().isEmpty() || request.selection().isPresent()) {
      return request;
    }
    if (plannedSelection.isEmpty()) {
      plannedSelection = Optional.of(selector().askHosts(options.onlyIf().get(), request, history));
    }
    return request.withSelection(plannedSelection.get());
  }

  private NodeSelector selector() {
    return new NodeSelector(context, basePolicy, clock);
  }

  /** Returns {@link #initialHistory} with the steps that this runner's platform has. */
  private RollHistory historyOf(RollOptions options, JournalReplay journal) {
    return initialHistory(journal, options, basePolicy)
        .withSteps(maintenanceSteps())
        .withHookCommands(context.platform().hookCommands(context.nodes()));
  }

  /**
   * Returns the unfinished roll if these options continue it, or empty if they begin a new roll.
   */
  private static Optional<UnfinishedRoll> rollToResume(
      Optional<UnfinishedRoll> unfinished, RollOptions options) {
    return unfinished.filter(roll -> options.resumes(roll.request()));
  }

  /**
   * Returns the history that a run starts with. Even a new roll inherits the changes that an
   * earlier roll made but never accepted.
   */
  public static RollHistory initialHistory(
      JournalReplay journal, RollOptions options, RollPolicy policy) {
    boolean resumes = rollToResume(journal.unfinishedRoll(), options).isPresent();
    return journal.historyFor(resumes, options.resolution(), policy.skippedNodes());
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
    var history = historyOf(options, journal.replay()).withManagedConfigs(journal.managedConfigs());
    Observation observation;
    try (var cluster = new ClusterObserver(context, clock);
        var checks = withChecks(cluster, /* changesNodes= */ false)) {
      if (journal.unfinishedRoll().isPresent()) {
        observation = checks.observe(history, basePolicy);
      } else {
        // No node awaits verification, so a cheaper observation is enough.
        observation = cluster.observeWhileIdle(history, basePolicy);
      }
    }
    ClusterSnapshot snapshot = observation.snapshot().withPause(journal.readPause());
    RollHistory tracked = Planner.track(snapshot, history, basePolicy);
    RollDecision decision = Planner.decide(snapshot, tracked, basePolicy);
    listener.onPlan(() -> Planner.plan(snapshot, tracked, basePolicy));
    listener.onDecision(observation.withSnapshot(snapshot), decision);
    return decision;
  }

  private List<MaintenanceStep> maintenanceSteps() {
    return context.platform().stepExecutor(context.nodes()).steps();
  }

  /**
   * Returns why the unfinished roll keeps a run with these options from starting, or empty if the
   * run may start.
   */
  public Optional<String> findRefusal(UnfinishedRoll roll, RollOptions options) {
    boolean resumes = options.resumes(roll.request());
    if (resumes && needsExplicitResume(roll, options)) {
      return Optional.of(
          "A roll with the same options has been unfinished since %s. Pass --resume to restart only its remaining nodes, or --no-resume to start a new roll."
              .formatted(roll.updatedAt().truncatedTo(ChronoUnit.SECONDS)));
    }
    RollDirection direction = roll.history().direction();
    boolean abandonsRollback = !direction.isForward() && !resumes;
    if (abandonsRollback && !options.noResume()) {
      String nodes = PlannerMessageFormat.nodes(direction.rollbackCauses().keySet());
      return Optional.of(
          "The rollback of %s is unfinished, so a new roll cannot start. %s"
              .formatted(nodes, resumeAdvice(roll)));
    }
    return findMaintenanceConflict(roll, options)
        .map(conflict -> conflict + ". " + resumeAdvice(roll));
  }

  /**
   * Returns whether the operator may mean a new roll. Resuming last month's "OS patch", for
   * example, would skip the nodes that were restarted then.
   */
  private boolean needsExplicitResume(UnfinishedRoll roll, RollOptions options) {
    boolean isOld = roll.updatedAt().plus(MAX_RESUME_AGE).isBefore(clock.instant());
    return isOld
        && options.reason().isPresent()
        && options.resume() == RollOptions.Resume.IF_RECENT;
  }

  /** Describes a node whose remaining hooks or commands this run would never execute, if any. */
  private Optional<String> findMaintenanceConflict(UnfinishedRoll roll, RollOptions options) {
    Set<Integer> includedIds = knownNodeIds();
    includedIds.removeAll(basePolicy.skippedNodes());
    if (options.resumes(roll.request())) {
      return roll.findConflictWithRun(maintenanceSteps(), includedIds);
    }
    // --no-resume cancels a restart only before the node has stopped. A stopped node still needs
    // its start and its hooks.
    Set<Integer> abandonedIds = options.noResume() ? roll.preparedNodes() : Set.of();
    Optional<String> conflict = roll.findConflictWithNewRoll(abandonedIds);
    if (conflict.isPresent()) {
      return conflict;
    }
    // The new roll must also be able to finish the steps that it inherits.
    return roll.replaced().findConflictWithRun(maintenanceSteps(), includedIds);
  }

  private static String resumeAdvice(UnfinishedRoll roll) {
    var advice = new StringBuilder();
    if (roll.canBeAbandoned()) {
      advice.append("To abandon the earlier roll, pass --no-resume. ");
    }
    advice.append("To resume the earlier roll, use its configuration and hooks, and ");
    String arguments = roll.request().toCommandLine();
    if (arguments.isEmpty()) {
      advice.append("omit --reason, --node, --only-if and --no-resume.");
    } else {
      advice
          .append("replace any --reason, --node, --only-if and --no-resume with: ")
          .append(arguments);
    }
    return advice.toString();
  }

  private SortedSet<Integer> knownNodeIds() {
    SortedSet<Integer> ids = new TreeSet<>();
    context.nodes().forEach(node -> ids.add(node.id()));
    return ids;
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
    SortedSet<Integer> knownIds = knownNodeIds();
    for (var id : nodeIds) {
      if (context.unmanagedNodes().containsKey(id)) {
        throw new IOException(
            "Cannot select node %d: %s.".formatted(id, context.unmanagedNodes().get(id)));
      }
      if (!knownIds.contains(id)) {
        throw new IOException(
            "Unknown node ID %d in --node. Known nodes: %s.".formatted(id, knownIds));
      }
    }
  }

  /**
   * Applies {@code --max-parallel} to the policy, and skips the nodes that {@code --node} omits.
   */
  private RollPolicy effectivePolicy(RollRequest request, RollOptions options) {
    var policy = options.maxParallel().map(basePolicy::withMaxParallel).orElse(basePolicy);
    var skipped = new TreeSet<>(policy.skippedNodes());
    for (RollNode node : context.nodes()) {
      if (!request.includes(node.id())) {
        skipped.add(node.id());
      }
    }
    return policy.withSkippedNodes(skipped);
  }
}
