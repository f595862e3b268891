// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RollDecision;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Chooses the pause before a roll observes the cluster again. The checks measure time, and do not
 * count observations, so a shorter pause shortens no check.
 *
 * <p>Not thread-safe.
 */
final class PollScheduler {

  private static final int REMEMBERED_POLLS = 15;
  private static final int SHORTEST_PAUSE_DIVISOR = 8;

  private final Duration pollInterval;
  private final Duration minReadyTime;
  private final Deque<Duration> pollTimes = new ArrayDeque<>();

  /** By ID, the furthest check that each changing node has waited for. */
  private final Map<Integer, Check> furthestChecks = new HashMap<>();

  private Duration backoff;

  PollScheduler(Duration pollInterval, Duration minReadyTime) {
    this.pollInterval = pollInterval;
    this.minReadyTime = minReadyTime;
    this.backoff = pollInterval;
  }

  /**
   * Returns how long to pause after a decision.
   *
   * @param pollTime how long it took to observe the cluster and to decide
   */
  Duration nextPause(RollDecision decision, Duration pollTime) {
    backoff = min(backoff.multipliedBy(2), pollInterval);
    for (NodeAssessment node : decision.nodes()) {
      trackChecks(node);
    }
    pollTimes.addLast(pollTime);
    if (pollTimes.size() > REMEMBERED_POLLS) {
      pollTimes.removeFirst();
    }

    Duration pause = backoff;
    for (NodeAssessment node : decision.nodes()) {
      pause = min(pause, pauseDuringReadyTime(node, decision.time()));
    }
    // Pause for at least as long as a poll takes, to limit the load on a large cluster. Cap that at
    // the median, because a poll that only waited for a restarting node caused no load.
    Duration rest = min(pollTime, medianPollTime());
    return Collections.max(List.of(pause, rest));
  }

  /**
   * Shortens the pause when a node reaches its next check. Once a healthy broker responds, it is
   * unfenced, rejoins the ISR and wins its elections in quick succession.
   */
  private void trackChecks(NodeAssessment node) {
    if (!node.isChanging()) {
      furthestChecks.remove(node.nodeId());
      return;
    }
    if (!(node.state() instanceof NodeState.CatchingUp(Check check, _, _))) {
      return;
    }
    Check furthest = furthestChecks.get(node.nodeId());
    if (furthest == null || check.compareTo(furthest) > 0) {
      furthestChecks.put(node.nodeId(), check);
      boolean onlyNeedsTime = check.compareTo(Check.READY_TIME) >= 0;
      backoff = onlyNeedsTime ? pollInterval : pollInterval.dividedBy(SHORTEST_PAUSE_DIVISOR);
    }
  }

  /** Spaces the polls evenly, so that one begins just when the node's {@code minReadyTime} ends. */
  private Duration pauseDuringReadyTime(NodeAssessment node, Instant now) {
    Optional<Instant> healthySince =
        node.change().progress().watch().flatMap(Progress.Watch::healthySince);
    if (healthySince.isEmpty() || pollInterval.isZero()) {
      return pollInterval;
    }
    Duration timeLeft = Duration.between(now, healthySince.get().plus(minReadyTime));
    if (!timeLeft.isPositive()) {
      return pollInterval;
    }
    long pausesLeft = Math.ceilDiv(timeLeft.toNanos(), pollInterval.toNanos());
    return timeLeft.dividedBy(pausesLeft);
  }

  private Duration medianPollTime() {
    List<Duration> sorted = pollTimes.stream().sorted().toList();
    return sorted.get((sorted.size() - 1) / 2);
  }

  private static Duration min(Duration first, Duration second) {
    return Collections.min(List.of(first, second));
  }
}
