// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Hosts;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PodStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * One observation of a node that has yet to pass a restart or a config update.
 *
 * @param observed the node's state as the platform and Kafka report it, without any check
 * @param change the pending change, with what this observation adds to it
 */
record ChangedNode(
    ClusterSnapshot snapshot,
    RollHistory history,
    RollPolicy policy,
    NodeStatus status,
    NodeState observed,
    FollowerTracker followers,
    Hosts hosts,
    Change change,
    Effect effect) {

  /** How much of the change the node has. */
  enum Effect {
    /** No new process runs yet, or the configuration cannot be read after an update. */
    UNSEEN,

    /** The node still needs some of the dynamic updates. */
    PARTIAL,

    FULL
  }

  int id() {
    return status.id();
  }

  Instant now() {
    return snapshot.now();
  }

  PartitionTable partitions() {
    return status.isBroker() ? snapshot.knownPartitions() : PartitionTable.EMPTY;
  }

  ClientChecks clients() {
    return new ClientChecks(status, change, policy);
  }

  Controls controls() {
    return new Controls(status, snapshot, history);
  }

  Neighbors neighbors() {
    return new Neighbors(id(), snapshot, history, hosts);
  }

  /** Returns what the roll was doing to the node before this observation. */
  NodeChange previous() {
    return history.forNode(id()).change();
  }

  Optional<PodStatus> pod() {
    return status.platform().toOptional().flatMap(PlatformStatus::pod);
  }

  /** A drain may replace a pod that is being watched. That is no crash, and begins a new watch. */
  Optional<Progress.Watch> watch() {
    return previous().progress().watch().filter(watch -> !wasPodReplacedSince(watch.process()));
  }

  private boolean wasPodReplacedSince(Instant process) {
    return !runs(process) && pod().isPresent() && pod().get().createdAt().isAfter(process);
  }

  Instant healthySince() {
    return watch().flatMap(Progress.Watch::healthySince).orElse(now());
  }

  /** Returns each canary's counts from when the changed node first served it, by canary name. */
  Map<String, CanaryStatus.Counts> canaryStart() {
    return watch().map(Progress.Watch::canaryStart).orElse(Map.of());
  }

  /** Identifies the node's current process. Empty if the platform cannot be read. */
  Optional<Instant> process() {
    return status.platform().toOptional().map(PlatformStatus::since);
  }

  boolean runs(Instant processStartedAt) {
    return process().equals(Optional.of(processStartedAt));
  }

  boolean isServing() {
    return observed.isServing() && !status.isFenced();
  }

  boolean hasFullEffect() {
    return effect == Effect.FULL;
  }

  /** Returns whether the node runs the process to verify. After a restart, that is the new one. */
  boolean runsChangedProcess() {
    return change.isUpdate() || hasFullEffect();
  }

  boolean changedProcessServes() {
    return runsChangedProcess() && isServing();
  }

  boolean hasElapsed(Instant since, Duration duration) {
    return !since.plus(duration).isAfter(now());
  }
}
