// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.model.Observation;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * Tracks the liveness and readiness of {@code sluice roll serve}.
 *
 * <p>Updated only by the controller thread; readable from any thread.
 */
public final class RollControllerHealth implements RollListener {

  /**
   * Time without an update after which the controller is considered stuck. Exceeds the duration of
   * an observation.
   */
  public static final Duration LIVENESS_TIMEOUT = Duration.ofMinutes(3);

  private final InstantSource clock;
  private volatile Status status;
  private volatile Instant livenessDeadline;

  public RollControllerHealth(InstantSource clock) {
    this.clock = clock;
    this.status = new Status(clock.instant(), false, false, "starting");
    this.livenessDeadline = status.updatedAt().plus(LIVENESS_TIMEOUT);
  }

  /**
   * The most recent update.
   *
   * @param leader whether this instance holds the lease
   * @param healthy whether the last operation succeeded
   */
  public record Status(Instant updatedAt, boolean leader, boolean healthy, String message) {}

  public Status status() {
    return status;
  }

  /** Returns whether the controller thread has reported recently or is in a planned wait. */
  public boolean isAlive() {
    return clock.instant().isBefore(livenessDeadline);
  }

  /** Restarts the liveness timeout so that it begins after the given delay. */
  void resetLivenessTimeout(Duration delay) {
    livenessDeadline = clock.instant().plus(delay).plus(LIVENESS_TIMEOUT);
  }

  /** Records that another instance holds the lease. */
  public void reportStandby(String message) {
    update(false, true, message);
  }

  /** Records that this instance holds the lease and is healthy. */
  public void reportLeading(String message) {
    update(true, true, message);
  }

  /** Records that an observation or a roll failed. */
  public void reportFailure(String message) {
    update(status.leader(), false, message);
  }

  @Override
  public void onObservation(Duration duration) {
    resetLivenessTimeout(Duration.ZERO); // A batch has several observations between two decisions.
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    reportLeading(decision.message());
  }

  private void update(boolean leader, boolean healthy, String message) {
    resetLivenessTimeout(Duration.ZERO);
    status = new Status(clock.instant(), leader, healthy, message);
  }
}
