// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/** The invariants checked by the lifecycle simulation. */
public enum LifecycleInvariant {
  /** A cluster stops only on removal, shutdown or a manual drain. */
  STOPS_ONLY_ON_REQUEST,
  /**
   * After a reload's preparation fails, a serving cluster still serves and any other is stopped.
   */
  FAILED_PREPARATION_CHANGES_NOTHING,
  /** A stopped cluster never changes state. */
  STOPPED_IS_FINAL,
  /** A failed or stopped cluster holds no resource and no connection. */
  NO_RESOURCES_WHEN_INACTIVE,
  /** Every resource is released exactly once. */
  RELEASED_ONCE,
  /** A cluster never fails or stops serving because of another cluster. */
  FAILURES_ARE_ISOLATED,
  /** A drain or generation switch completes by its earliest deadline. */
  DRAIN_ENDS_BY_DEADLINE,
  /** With {@code serve: none} no client is admitted before every cluster was prepared. */
  NO_CLIENTS_BEFORE_BARRIER,
  /** No automatic retry starts after retries are exhausted. */
  NO_RETRY_AFTER_EXHAUSTION,
  /** A failure shuts the proxy down only with {@code serve: none} and after the last retry. */
  SHUTDOWN_ONLY_BY_POLICY,
  /** A generation serves only while it holds all its resources. */
  ONLY_PREPARED_GENERATIONS_SERVE,
  /** Once faults stop, every cluster reaches a stable state consistent with the failure policy. */
  EVENTUALLY_CONVERGES;

  InvariantViolation violation(String details) {
    return new InvariantViolation(name(), details);
  }

  void require(boolean condition, Supplier<String> details) {
    if (!condition) {
      throw violation(details.get());
    }
  }
}
