// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.runtime.ClusterStateSource;
import dev.sluice.roller.runtime.lock.ForeignMarkException;
import dev.sluice.roller.runtime.lock.KafkaRollLock;
import dev.sluice.roller.runtime.lock.QuotaLockEntries;
import dev.sluice.roller.runtime.lock.RollMarker;
import dev.sluice.roller.runtime.model.Observation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

/**
 * Adds an obstacle to an observation unless the lock in Kafka was held both before and after it.
 * Without the lock, another roller may have stopped a node that the observation shows as ready.
 *
 * <p>Also writes the roll's mark before each batch. A mark that cannot be read or written counts as
 * a missing lock.
 *
 * @param lock empty to roll without the lock, and without the mark if Kafka does not allow one
 */
record LockCheckingObserver(
    ClusterStateSource delegate, Optional<KafkaRollLock> lock, RollMarker marker)
    implements ClusterStateSource {

  @Override
  public void prepare(RollDecision.Execute batch, RollHistory history) throws InterruptedException {
    SortedSet<Integer> nodeIds = history.unresolvedNodeIds();
    nodeIds.addAll(batch.targets().keySet());
    try {
      marker.mark(nodeIds, history);
    } catch (ForeignMarkException e) {
      throw new UncheckedIOException(e);
    }
    delegate.prepare(batch, history);
  }

  @Override
  public Observation observe(RollHistory history, RollPolicy policy) throws InterruptedException {
    if (lock.isEmpty()) {
      return delegate.observe(history, policy);
    }
    if (marker.failure().isPresent() && lock.get().whyNotHeld().isEmpty()) {
      try {
        marker.sync();
      } catch (ForeignMarkException e) {
        throw new UncheckedIOException(e);
      }
    }

    Optional<IOException> failureBefore = lock.get().whyNotHeld();
    Observation observation = delegate.observe(history, policy);
    Optional<IOException> failure =
        lock.get().whyNotHeld().or(() -> failureBefore).or(marker::failure);
    return failure.isPresent() ? withLockFailure(observation, failure.get()) : observation;
  }

  private static Observation withLockFailure(Observation observation, IOException failure) {
    ClusterSnapshot snapshot = observation.snapshot();
    Obstacles obstacles =
        snapshot.obstacles().withLockFailure(String.valueOf(failure.getMessage()));
    if (failure.getCause() instanceof ClusterAuthorizationException) {
      obstacles = obstacles.plusErrors(List.of(QuotaLockEntries.ACLS), List.of());
    }
    return observation.withSnapshot(snapshot.withObstacles(obstacles));
  }
}
