package dev.sluice.simulation.reload;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/** The invariants checked by the reload simulation. */
public enum ReloadInvariant {
  /** A cluster runs the latest accepted configuration unless a rollback was reported. */
  RUNNING_CONFIG_MATCHES_OUTCOME,
  /** A reload sends no commands to an unchanged cluster. */
  NO_ACTION_ON_UNCHANGED_CLUSTER,
  /** Every resource is released exactly once. */
  RELEASED_ONCE,
  /** A virtual cluster never serves two Kafka clusters at the same time. */
  SINGLE_UPSTREAM_CLUSTER,
  /** An in-place switch never changes the gateways. */
  IN_PLACE_KEEPS_ADDRESS,
  /** An atomic reload switches all clusters or none. */
  ATOMIC_IS_ALL_OR_NONE,
  /** A cluster is prepared only after the previous owner of its port has released it. */
  PORTS_RELEASED_BEFORE_REUSE,
  /** An advertised listener stays open until the linger timeout or until its address is needed. */
  ADVERTISED_LISTENERS_LINGER,
  /** A lingering listener closes when another cluster needs its address. */
  LINGERING_LISTENERS_YIELD,
  /** An unreferenced listener eventually closes. */
  LINGERING_LISTENERS_EXPIRE,
  /** No automatic retry starts while a reload affects the cluster. */
  NO_RETRY_DURING_RELOAD,
  /** A deferred retry runs after the reload. */
  NO_RETRY_IS_LOST,
  /** Reloads do not overlap. */
  NO_CONCURRENT_RELOADS,
  /** Only the latest waiting reload runs. */
  LATEST_RELOAD_RUNS,
  /** Every reload request completes exactly once. */
  COMPLETED_ONCE,
  /** Once faults stop, a reload applies the complete configuration. */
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
