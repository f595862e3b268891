package dev.sluice.kubernetes;

import dev.sluice.planner.model.RollDecision;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;

/**
 * Tracks the liveness and readiness of {@code sluice roll serve}.
 *
 * <p>Updated only by the controller thread; readable from any thread.
 */
public final class ControllerHealth implements RollListener {

  /**
   * Time without an update after which the controller is considered stuck. Exceeds the duration of
   * an observation.
   */
  public static final Duration LIVENESS_TIMEOUT = Duration.ofMinutes(3);

  private final Clock clock;
  private volatile Status status;

  public ControllerHealth(Clock clock) {
    this.clock = clock;
    this.status = new Status(clock.instant(), false, false, "starts");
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

  /** Returns whether the controller thread has reported recently. */
  public boolean isAlive() {
    return Duration.between(status.updatedAt(), clock.instant()).compareTo(LIVENESS_TIMEOUT) < 0;
  }

  /** Records that another instance holds the lease. */
  public void reportStandby(String message) {
    status = new Status(clock.instant(), false, true, message);
  }

  /** Records that this instance holds the lease and is healthy. */
  public void reportLeading(String message) {
    status = new Status(clock.instant(), true, true, message);
  }

  /** Records that an observation or a roll failed. */
  public void reportFailure(String message) {
    status = new Status(clock.instant(), status.leader(), false, message);
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    reportLeading(decision.message());
  }
}
