// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.runtime.RemedyFormat;
import dev.sluice.roller.runtime.lock.RollMarker;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.ClusterObserver;
import dev.sluice.roller.runtime.observe.ConfigKeyCatalogLoader;
import dev.sluice.roller.runtime.observe.check.CheckObserver;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Turns the operator's options into the inputs of the planner: the request, the history, the policy
 * and the observer. A plan and its run share one instance, so that they agree. Not thread-safe.
 */
final class RollSetup {
  private final ManagedCluster cluster;

  /**
   * The answer of {@code --only-if}, so that a run changes the nodes of the plan that was
   * confirmed.
   */
  private Optional<Set<Integer>> plannedSelection = Optional.empty();

  RollSetup(ManagedCluster cluster) {
    this.cluster = cluster;
  }

  /** A resumed roll must repeat its {@code --node}, so it may skip one of those nodes. */
  void checkNodeIds(RollOptions options) throws IOException {
    cluster.checkNodesExist(options.nodeIds());
    for (var id : options.nodeIds()) {
      if (cluster.policy().skippedNodes().contains(id)
          && ResumeRules.rollToResume(cluster.store().readReplay().unfinishedRoll(), options)
              .isEmpty()) {
        throw new IOException(
            "Node %d is in --node, but the configuration skips it.".formatted(id));
      }
    }
  }

  /** Returns {@link ResumeRules#initialHistory} with the steps that the platform has. */
  RollHistory historyOf(RollOptions options, JournalReplay journal) {
    return ResumeRules.initialHistory(journal, options, cluster.policy())
        .withSteps(maintenanceSteps())
        .withHookCommands(cluster.context().platform().hookCommands(cluster.context().nodes()));
  }

  /**
   * Returns the request of the roll to resume, or else a new request for which no host was asked.
   */
  RollRequest requestOf(RollOptions options, JournalReplay journal) {
    return ResumeRules.rollToResume(journal.unfinishedRoll(), options)
        .map(UnfinishedRoll::request)
        .orElseGet(
            () -> new RollRequest(cluster.clock().instant(), options.reason(), options.nodeIds()));
  }

  /** Like {@link #requestOf}, but lets {@code --only-if} select the nodes of a new roll. */
  RollRequest selectNodes(RollOptions options, JournalReplay journal, RollHistory history)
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

  NodeSelector selector() {
    return new NodeSelector(cluster.context(), cluster.policy(), cluster.clock());
  }

  /**
   * Applies {@code --max-parallel} to the policy, and skips the nodes that {@code --node} omits.
   */
  RollPolicy effectivePolicy(RollRequest request, RollOptions options) {
    var policy =
        options.maxParallel().map(cluster.policy()::withMaxParallel).orElse(cluster.policy());
    var skipped = new TreeSet<>(policy.skippedNodes());
    for (RollNode node : cluster.context().nodes()) {
      if (!request.includes(node.id())) {
        skipped.add(node.id());
      }
    }
    return policy.withSkippedNodes(skipped);
  }

  CheckObserver withChecks(ClusterObserver observer, boolean changesNodes) throws IOException {
    var target =
        new CheckObserver.Target(
            cluster.context().clusterId(),
            cluster.context().adminClients(),
            cluster.context().platform(),
            cluster.context().nodes(),
            observer::brokers,
            new CheckObserver.ConfigRules(
                ConfigKeyCatalogLoader.load(), cluster.context().configSource().ignoredKeys()),
            cluster.context().timeout());
    return new CheckObserver(
        observer, target, cluster.context().verify(), changesNodes, cluster.clock());
  }

  RollMarker newMarker(
      RollOptions options, RollHistory history, RemedyFormat remedies, Consumer<String> notices) {
    return new RollMarker(
        cluster.markEntries(),
        history.markId(),
        cluster.store().describeJournal(),
        options.resolution().waivers(),
        remedies,
        notices);
  }

  /** Adds the digests of this run's hooks. Their salt is the time of the roll's request. */
  RollHistory withHookDigests(RollHistory history, RollRequest request) {
    var digests =
        cluster.context().platform().hookDigests(cluster.nodes(), request.requestedAt().toString());
    return history.withHookCommands(history.hookCommands().withDigests(digests));
  }

  /** Returns why the unfinished roll keeps a run with these options from starting, if it does. */
  Optional<String> findRefusal(UnfinishedRoll roll, RollOptions options) {
    Set<Integer> includedIds = cluster.knownNodeIds();
    includedIds.removeAll(cluster.policy().skippedNodes());
    RollHistory history =
        withHookDigests(roll.history().withSteps(maintenanceSteps()), roll.request());
    var rules =
        new ResumeRules(
            options, includedIds, selector().hostsOf(Map.of()), cluster.clock().instant());
    return rules.findRefusal(
        new UnfinishedRoll(roll.request(), history, roll.updatedAt(), roll.halt()));
  }

  private List<MaintenanceStep> maintenanceSteps() {
    return cluster.context().platform().stepExecutor(cluster.context().nodes()).steps();
  }
}
