// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.runtime.RollJournal;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.lock.ForeignMarkException;
import dev.sluice.roller.runtime.lock.RollMarker;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.observe.ClusterObserver;
import dev.sluice.roller.runtime.observe.FetchBackoffProbe;
import java.io.IOException;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Tells what a run would do, and what would refuse it. Changes nothing, and takes no lock. Not
 * thread-safe.
 */
public final class RollPreview {
  private final ManagedCluster cluster;
  private final RollSetup setup;

  RollPreview(ManagedCluster cluster, RollSetup setup) {
    this.cluster = cluster;
    this.setup = setup;
  }

  /**
   * Computes the plan of {@link RollRunner#run}, which omits the restarts that a resumed roll has
   * done.
   */
  public RollPlan plan(RollOptions options) throws IOException, InterruptedException {
    setup.checkNodeIds(options);
    cluster.context().recoveryProbe().checkCredentials(cluster.context().nodes());
    JournalReplay journal = cluster.store().readReplay();
    RollHistory history =
        setup.historyOf(options, journal).withManagedConfigs(cluster.store().readManagedConfigs());
    RollRequest request = setup.selectNodes(options, journal, history);
    history = setup.withHookDigests(history, request);
    RollRequest scope = setup.selector().withWholeHosts(request, history);
    try (var nodes = new ClusterObserver(cluster.context().withRequest(scope), cluster.clock());
        var observer = setup.withChecks(nodes, /* changesNodes= */ false)) {
      var policy = setup.effectivePolicy(scope, options);
      var snapshot = observer.observe(history, policy).snapshot();
      return Planner.plan(snapshot, Planner.track(snapshot, history, policy), policy);
    }
  }

  /** Returns why the unfinished roll keeps a run from starting, or empty if the run may start. */
  public Optional<String> findRefusal(UnfinishedRoll roll, RollOptions options) {
    return setup.findRefusal(roll, options);
  }

  /** Checks that no other journal has left a mark, and that the platform can manage the nodes. */
  public void verifyPlatform(RollOptions options) throws IOException, InterruptedException {
    JournalReplay journal = cluster.store().readReplay();
    RollHistory history = setup.historyOf(options, journal);
    // Check this first, because the other roll may have left a host unreachable.
    checkNoForeignMark(
        setup.newMarker(options, history, cluster.context().platform().remedies(), _ -> {}));

    Optional<UnfinishedRoll> resumed = ResumeRules.rollToResume(journal.unfinishedRoll(), options);
    RollRequest request =
        setup.selector().withWholeHosts(setup.requestOf(options, journal), history);
    var skippedIds = new TreeSet<>(setup.effectivePolicy(request, options).skippedNodes());
    if (resumed.isPresent()) {
      for (var node : resumed.get().history().inMaintenance().entrySet()) {
        // The host may be rebooting as part of the maintenance, so it need not be reachable.
        if (node.getValue().expectsDowntime()) {
          skippedIds.add(node.getKey());
        }
      }
    }
    cluster.context().platform().verify(cluster.context().nodes(), skippedIds);
  }

  private void checkNoForeignMark(RollMarker marker)
      throws ForeignMarkException, InterruptedException {
    if (marker.findRefusal().isEmpty()) {
      return;
    }
    // A roller that is running has a mark too. It removes the mark before it releases the lock.
    try {
      if (!cluster.lockInspector().owners().isEmpty()) {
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

  /**
   * Observes the cluster, and returns the decision that a run would begin with. Takes no lock, and
   * runs neither a canary nor a hook.
   *
   * @param options must give no reason and select no nodes
   */
  public RollDecision nextDecision(RollOptions options, RollJournal journal, RollListener listener)
      throws IOException, InterruptedException {
    var history =
        setup.historyOf(options, journal.replay()).withManagedConfigs(journal.managedConfigs());
    Observation observation;
    try (var nodes = new ClusterObserver(cluster.context(), cluster.clock());
        var checks = setup.withChecks(nodes, /* changesNodes= */ false)) {
      if (journal.unfinishedRoll().isPresent()) {
        observation = checks.observe(history, cluster.policy());
      } else {
        // No node awaits verification, so a cheaper observation is enough.
        observation = nodes.observeWhileIdle(history, cluster.policy());
      }
    }
    ClusterSnapshot snapshot = observation.snapshot().withPause(journal.readPause());
    RollHistory tracked = Planner.track(snapshot, history, cluster.policy());
    RollDecision decision = Planner.decide(snapshot, tracked, cluster.policy());
    listener.onPlan(() -> Planner.plan(snapshot, tracked, cluster.policy()));
    listener.onDecision(observation.withSnapshot(snapshot), decision);
    return decision;
  }

  /** Returns the advice to lower {@code replica.fetch.backoff.ms}, if it applies to the plan. */
  public Optional<String> fetchBackoffAdvice(RollPlan plan) throws InterruptedException {
    return FetchBackoffProbe.advise(cluster.context().adminClients().brokers(), plan);
  }
}
