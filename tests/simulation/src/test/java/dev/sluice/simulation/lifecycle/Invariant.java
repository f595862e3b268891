package dev.sluice.simulation.lifecycle;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/** The invariants checked by the lifecycle simulation. */
public enum Invariant {
  /** A cluster stops only on removal, shutdown or a manual drain. */
  A_RELOAD_NEVER_STOPS,
  /** A stopped cluster never changes state. */
  STOPPED_IS_FINAL,
  /** A failed or stopped cluster holds no resource and no connection. */
  FAILED_HOLDS_NOTHING,
  /** Every resource is released exactly once. */
  RELEASED_ONCE,
  /** A cluster never fails or stops serving because of another cluster. */
  FAILURES_STAY_AT_HOME,
  /** A drain or generation switch completes by its earliest deadline. */
  A_DRAIN_ENDS_BY_ITS_DEADLINE,
  /** With {@code serve: none} no client is admitted before every cluster was prepared. */
  NOBODY_BEFORE_THE_BARRIER,
  /** No automatic retry starts after retries are exhausted. */
  NO_RETRY_AFTER_EXHAUSTION,
  /** A failure shuts the proxy down only with {@code serve: none} and after the last retry. */
  DOWN_ONLY_BY_POLICY,
  /** A generation serves only while it holds all its resources. */
  ONLY_PREPARED_ONES_SERVE,
  /** Once faults stop, every cluster reaches a stable state consistent with the failure policy. */
  EVERYTHING_SETTLES;

  InvariantViolation broken(String found) {
    return new InvariantViolation(name(), found);
  }

  void require(boolean holds, Supplier<String> found) {
    if (!holds) {
      throw broken(found.get());
    }
  }
}
