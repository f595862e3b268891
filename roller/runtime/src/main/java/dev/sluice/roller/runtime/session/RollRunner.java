// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.policy.RollPolicy;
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
import dev.sluice.roller.runtime.lock.LockHeldException;
import dev.sluice.roller.runtime.lock.QuotaLockEntries;
import dev.sluice.roller.runtime.lock.RollMarker;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.observe.ClusterObserver;
import dev.sluice.roller.runtime.status.ForecastRecorder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Runs rolls of one Kafka cluster.
 *
 * <p>A run takes two locks. The lock of the {@link RollStore} protects the journal, and the {@link
 * KafkaRollLock} excludes rollers that use another journal. The run then resumes the journal's
 * unfinished roll or begins a new roll, and hands over to the {@link RollLoop}.
 *
 * <p>Not thread-safe.
 */
public final class RollRunner {

  private static final Duration ALTER_CONFIGS_TIMEOUT = Duration.ofSeconds(10);

  private final ManagedCluster cluster;
  private final RollSetup setup;
  private final List<RollListener> platformListeners;
  private final RollLoopConfig loopConfig;

  /**
   * Creates a runner.
   *
   * @param platformListeners notified during every roll, before the caller's listener
   */
  public RollRunner(
      ManagedCluster cluster, List<RollListener> platformListeners, RollLoopConfig loopConfig) {
    this.cluster = cluster;
    this.setup = new RollSetup(cluster);
    this.platformListeners = List.copyOf(platformListeners);
    this.loopConfig = loopConfig;
  }

  public ManagedCluster cluster() {
    return cluster;
  }

  /** Returns a preview of this runner's runs. A run changes the nodes that its plan has shown. */
  public RollPreview preview() {
    return new RollPreview(cluster, setup);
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
    setup.checkNodeIds(options);
    cluster.context().recoveryProbe().checkCredentials(cluster.context().nodes());
    var cancellation = new RollCancellation();
    try (var _ = cluster.store().lock(cancellation::cancel);
        var journal = cluster.store().openJournal()) {
      RemedyFormat remedies = cluster.context().platform().remedies();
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
    listener.onRollRequested(cluster.clusterId(), options.reason());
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
    var quotas =
        new QuotaLockEntries(cluster.context().adminClients(), cluster.context().timeout());
    var entries = new GuardedLockEntries(quotas, cluster.store()::isStillLocked);
    return new KafkaRollLock(
        entries, cluster.store().kafkaLockOwner(), System::nanoTime, Thread::sleep, notices);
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
    Optional<UnfinishedRoll> resumed = ResumeRules.rollToResume(unfinished, options);
    RollHistory history = setup.historyOf(options, journal.replay());

    Optional<String> refusal = unfinished.flatMap(roll -> setup.findRefusal(roll, options));
    if (refusal.isPresent()) {
      throw new IOException(refusal.get());
    }

    RollRequest request = setup.selectNodes(options, journal.replay(), history);
    history = setup.withHookDigests(history, request);
    RollRequest scope = setup.selector().withWholeHosts(request, history);
    RollMarker marker = setup.newMarker(options, history, config.remedies(), notices);
    try (var nodes = new ClusterObserver(cluster.context().withRequest(scope), cluster.clock());
        var checks = setup.withChecks(nodes, /* changesNodes= */ true)) {
      var observer = new LockCheckingObserver(checks, lock, marker);
      RollLoop loop = newLoop(observer, nodes, journal, listener, config);
      cancellation.register(loop);
      RollPolicy policy = setup.effectivePolicy(scope, options);
      if (lock.isPresent()) {
        observeWhileAcquiring(
            lock.get(), checks, history.withManagedConfigs(journal.managedConfigs()), policy);
      }
      history = marker.begin(request.reason(), history);
      reportUnknownWaivers(options, journal, marker, notices);

      // The callback makes Ctrl-C stop this loop. Call it only after the wait for the lock, because
      // the loop never runs if another roller holds the lock.
      startCallback.onStart(request, resumed.isPresent(), loop);
      if (resumed.isEmpty()) {
        journal.append(JournalEntry.Request.of(request, history));
      }
      if (!marker.waivedIds().isEmpty()) {
        // Journal what the waived marks recorded, such as rolled-back nodes, before removing them.
        journal.checkpoint(history, cluster.clock().instant());
        marker.sync();
      }
      RollOutcome outcome = loop.run(history, policy);
      marker.end(journal.replay());
      RollHistory left = journal.replay().latestHistory();
      if (outcome instanceof RollOutcome.Finished && left.hasUnwaivedRollback()) {
        notices.accept(
            "The mark of the rollback of %s stays, so runs with other journals refuse, and 'roll check' approves no other node. %s"
                .formatted(
                    PlannerMessageFormat.nodes(left.revertedIds()),
                    config
                        .remedies()
                        .describe(new Remedy.GiveUpChange(left.markId().orElseThrow()))));
      }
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
      ClusterObserver nodes,
      RollJournal journal,
      RollListener listener,
      RollLoopConfig config) {
    var executor =
        new ClusterRollActionExecutor(
            cluster.context().adminClients(),
            cluster.context().platform(),
            cluster.context().nodes(),
            nodes::brokers,
            ALTER_CONFIGS_TIMEOUT);
    List<RollListener> listeners = new ArrayList<>(platformListeners);
    listeners.add(listener);
    listeners.add(new ForecastRecorder(journal));
    return new RollLoop(observer, executor, journal, new CompositeRollListener(listeners), config);
  }
}
