// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.time.Duration;
import java.time.Instant;

/** Holds back a node that is healthy now, until it has been watched for long enough. */
record WatchChecks(ChangedNode node) {

  /** Checks that the node has been healthy for long enough to show a fault. */
  CheckResult readyTime(ReplicationChecks replication) {
    long secondsLeft =
        secondsUntil(node.healthySince().plus(node.policy().timeouts().minReadyTime()));
    if (secondsLeft > 0) {
      return countdown("healthy, and watched for another ", secondsLeft);
    }
    // A leader that gets no writes is watched for longer, because followers that cannot fetch stay
    // in its ISR for a while (Replica.resetReplicaState). Writes often arrive within minReadyTime,
    // so report this wait only afterward.
    Duration idleTime =
        node.policy().timeouts().isrShrinkTime(node.status().checks().replicaLagTime());
    long idleSecondsLeft = secondsUntil(node.healthySince().plus(idleTime));
    if (idleSecondsLeft > 0 && replication.isIdleLeader()) {
      return countdown(
          "healthy, but no write has shown yet that its followers can fetch (--canary would); it passes after a write or another ",
          idleSecondsLeft);
    }
    if (!node.change().waived().contains(Check.CANARY)
        && !node.clients().hasCanarySample(node.canaryStart())) {
      return new CheckResult.Pending(
          "healthy, and watched until the canary's error rate is known", 0);
    }
    return CheckResult.passed();
  }

  /** Keeps the node from passing until the incidents during its restart have been waived. */
  CheckResult impact() {
    for (Incident incident : node.history().blockingIncidents()) {
      if (incident.nodeIds().contains(node.id())) {
        return new CheckResult.Pending(
            "healthy, but an incident during its restart must be waived", 0);
      }
    }
    return CheckResult.passed();
  }

  /**
   * Holds the node back for the soak time, to catch a late fault. The wait is skipped once a node
   * with the same roles, on which a bad change would have shown, has passed the same change.
   */
  CheckResult soak() {
    Duration soak = node.policy().verify().soak();
    if (!soak.isPositive() || !node.change().nodeServedBefore() || peerHasPassedSameChange()) {
      return CheckResult.passed();
    }
    Instant soakingSince = node.watch().flatMap(Progress.Watch::soakingSince).orElse(node.now());
    long secondsLeft = secondsUntil(soakingSince.plus(soak));
    return secondsLeft > 0 ? countdown("soaking for another ", secondsLeft) : CheckResult.passed();
  }

  /** A peer must have the same roles, because a change can suit controllers and break brokers. */
  private boolean peerHasPassedSameChange() {
    var trials = new TrialRules(node.snapshot(), node.policy());
    return node.snapshot().nodes().values().stream()
        .filter(other -> other.id() != node.id() && other.roles().equals(node.status().roles()))
        .anyMatch(peer -> hasPassedSameChange(peer) && trials.isTrial(peer.id()));
  }

  /** The peer must still be up to date. Otherwise, what it passed was an earlier change. */
  private boolean hasPassedSameChange(NodeStatus peer) {
    ConfigDiff diff = peer.configDiff().toOptional().orElse(ConfigDiff.NONE);
    if (node.change().isUpdate()) {
      return node.history().hasProvenUpdate(peer.id()) && diff.operations().isEmpty();
    }
    boolean runsOldRevision =
        peer.platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _)
            && !platform.runningRevision().equals(platform.desiredRevision());
    return node.history().hasProvenRestart(peer.id())
        && diff.restartKeys().isEmpty()
        && !runsOldRevision;
  }

  private long secondsUntil(Instant end) {
    return Math.ceilDiv(Duration.between(node.now(), end).toMillis(), 1_000);
  }

  private static CheckResult countdown(String prefix, long secondsLeft) {
    String timeLeft = PlannerMessageFormat.duration(Duration.ofSeconds(secondsLeft));
    return new CheckResult.Pending(prefix + timeLeft, secondsLeft);
  }
}
