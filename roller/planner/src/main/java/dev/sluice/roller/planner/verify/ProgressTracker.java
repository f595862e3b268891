// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ReplicaLag;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Updates the milestones and timers of a changed node with the findings of one observation. */
record ProgressTracker(ChangedNode node, Findings findings) {

  /** Returns the node's milestones and timers after this observation. */
  Progress track(NodeState state) {
    Progress earlier = node.previous().progress();
    // Time in which the node was healthy does not count toward restartProgressTimeout. If it did,
    // one failed observation at the end of a long minReadyTime would time the node out at once.
    boolean wasHealthy = node.watch().flatMap(Progress.Watch::healthySince).isPresent();
    if (wasHealthy && !findings.hasReached(Check.READY_TIME)) {
      earlier = earlier.afterHealthyPeriod(node.healthySince(), node.now());
    }
    // The wait for another node on the host is limited by that node's own timeouts.
    boolean atClientChecks = findings.check() == Check.CANARY || findings.check() == Check.HOOK;
    if (atClientChecks && node.neighbors().findStarting().isPresent()) {
      earlier = earlier.withProgressAt(node.now());
    }

    // Ignore the old process. If its milestones counted, the new process would seem to make no
    // progress until it had overtaken them.
    Progress.Milestone milestone =
        node.hasFullEffect() ? state.milestone() : Progress.Milestone.NONE;
    Progress advanced = earlier.after(milestone, awaitedReplicas(), node.now());
    return advanced.with(
        trackFailingSince(state), trackWatch(), new StartupCheck(node).trackStarts());
  }

  /** Returns since when a check has been failing without interruption, if a check is failing. */
  private Optional<Instant> trackFailingSince(NodeState state) {
    Optional<Instant> earlier = node.previous().progress().failingSince();
    if (findings.result() instanceof CheckResult.Failing) {
      return Optional.of(earlier.orElse(node.now()));
    }
    if (state instanceof NodeState.Unknown && findings.sharedCause().isEmpty()) {
      return earlier; // A failed observation says nothing about whether the check still fails.
    }
    return Optional.empty();
  }

  /** Updates the timers that run from the moment when the node first serves with the change. */
  private Optional<Progress.Watch> trackWatch() {
    if (node.watch().isEmpty() && !(node.hasFullEffect() && node.isServing())) {
      return Optional.empty();
    }
    Instant watchedProcess =
        node.watch().map(Progress.Watch::process).or(node::process).orElseThrow();
    // If the node stops passing a check, its minReadyTime starts over. The soak time, for which the
    // first changed node is watched, keeps running.
    Optional<Instant> healthySince = Optional.empty();
    if (findings.hasReached(Check.READY_TIME)) {
      healthySince = Optional.of(node.healthySince());
    }
    Optional<Instant> soakingSince = node.watch().flatMap(Progress.Watch::soakingSince);
    if (soakingSince.isEmpty() && findings.hasReached(Check.SOAK)) {
      soakingSince = Optional.of(node.now());
    }
    // The error rate counts from the first round trip that the node served with the change.
    // It starts over after errors that something other than the node may have caused.
    Map<String, CanaryStatus.Counts> canaryStart = node.canaryStart();
    boolean waits =
        findings.result() instanceof CheckResult.Pending || findings.sharedCause().isPresent();
    boolean awaitsCanary = findings.check() == Check.CANARY && waits;
    if (!findings.hasReached(Check.CANARY) || awaitsCanary) {
      canaryStart = Map.of();
    } else if (canaryStart.isEmpty() && findings.hasPassed(Check.CANARY)) {
      canaryStart = node.status().checks().canaryCounts();
    }
    return Optional.of(new Progress.Watch(watchedProcess, healthySince, soakingSince, canaryStart));
  }

  /** Returns the lag of the replicas whose fetching counts as progress of the node. */
  private Collection<ReplicaLag> awaitedReplicas() {
    List<ReplicaLag> awaited = new ArrayList<>();
    if (findings.check() == Check.ISR) {
      node.status().checks().lag().ifPresent(awaited::add);
    } else if (findings.check() == Check.FOLLOWERS) {
      awaited.addAll(node.status().checks().followerLag().values());
    }
    // A node that catches up is waited for even while its lag grows. But if a short partition falls
    // ever further behind a changed leader, the change may be the cause.
    if (findings.check() == Check.FOLLOWERS || node.followers().isAwaited(node.id())) {
      awaited.removeIf(lag -> !lag.isShrinking());
    }
    return awaited;
  }
}
