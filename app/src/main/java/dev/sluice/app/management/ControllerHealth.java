package dev.sluice.app.management;

import dev.sluice.planner.RollDecision;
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
  public static final Duration SILENCE_MAX = Duration.ofMinutes(3);

  private final Clock clock;
  private volatile Said said;

  public ControllerHealth(Clock clock) {
    this.clock = clock;
    this.said = new Said(clock.instant(), false, false, "starts");
  }

  /**
   * The most recent update.
   *
   * @param acts whether this instance holds the lease
   * @param well whether the last operation succeeded
   */
  public record Said(Instant at, boolean acts, boolean well, String what) {}

  public Said said() {
    return said;
  }

  /** Returns whether the controller thread has reported recently. */
  public boolean alive() {
    return Duration.between(said.at(), clock.instant()).compareTo(SILENCE_MAX) < 0;
  }

  /** Records that another instance holds the lease. */
  public void standsBy(String what) {
    said = new Said(clock.instant(), false, true, what);
  }

  /** Records that this instance holds the lease and is healthy. */
  public void acts(String what) {
    said = new Said(clock.instant(), true, true, what);
  }

  /** Records that an observation or a roll failed. */
  public void failed(String what) {
    said = new Said(clock.instant(), said.acts(), false, what);
  }

  @Override
  public void decided(Observation look, RollDecision plan) {
    acts(plan.sentence());
  }
}
