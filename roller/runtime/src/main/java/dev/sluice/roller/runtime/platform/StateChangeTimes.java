// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Estimates, by the roller's clock, when the process of each node entered its current state.
 *
 * <p>A status is delayed on its way here, so the earliest estimate is the best one. Keeping it also
 * ensures that a process seen before a roll was requested never appears to have started after it.
 *
 * <p>Thread-safe.
 */
final class StateChangeTimes {

  private final Map<Integer, Estimate> estimates = new ConcurrentHashMap<>();

  private record Estimate(ProcessState state, Instant since, Instant localSince) {
    Estimate refine(Estimate next) {
      boolean sameStateChange = state == next.state && since.equals(next.since);
      return sameStateChange && localSince.isBefore(next.localSince) ? this : next;
    }
  }

  /** Records a status and returns its {@link PlatformStatus#localSince()}. */
  Instant update(int nodeId, StatusCommandOutput status, Instant receivedAt) {
    boolean startingWithoutTime =
        status.processState() == ProcessState.PENDING
            && status.since().equals(PlatformStatus.UNKNOWN_SINCE);
    Instant localSince = status.since();
    if (startingWithoutTime) {
      localSince = receivedAt;
    } else if (status.age().isPresent()) {
      localSince = receivedAt.minus(status.age().get());
    }
    var estimate = new Estimate(status.processState(), status.since(), localSince);
    return estimates.merge(nodeId, estimate, Estimate::refine).localSince();
  }
}
