package dev.sluice.simulation.reload;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/** The invariants checked by the reload simulation. */
public enum ReloadInvariant {
  /** A cluster runs the latest accepted configuration unless a rollback was reported. */
  RUNS_THE_NEWEST_OR_ITS_ROLL_BACK,
  /** A reload sends no commands to an unchanged cluster. */
  THE_UNAFFECTED_GET_NO_ACTION,
  /** Every resource is released exactly once. */
  RELEASED_ONCE,
  /** A virtual cluster never serves two Kafka clusters at the same time. */
  NEVER_TWO_KAFKA_CLUSTERS_TOGETHER,
  /** An in-place switch never changes the gateways. */
  IN_PLACE_KEEPS_THE_ADDRESS,
  /** An atomic reload switches all clusters or none. */
  ATOMIC_IS_ALL_OR_NONE,
  /** A cluster is prepared only after the previous owner of its port has released it. */
  PORTS_ARE_FREED_FIRST,
  /** An advertised listener stays open until the linger timeout or until its address is needed. */
  KNOWN_DOORS_STAY_OPEN,
  /** A lingering listener closes when another cluster needs its address. */
  WHO_WANTS_A_LEFT_DOOR_GETS_IT,
  /** An unreferenced listener eventually closes. */
  NOTHING_LINGERS_FOR_EVER,
  /** No automatic retry starts while a reload affects the cluster. */
  RETRIES_YIELD,
  /** A deferred retry runs after the reload. */
  NO_RETRY_IS_LOST,
  /** Reloads do not overlap. */
  ONE_AT_A_TIME,
  /** Only the latest waiting reload runs. */
  THE_NEWEST_RUNS,
  /** Every reload request completes exactly once. */
  ANSWERED_ONCE,
  /** Once faults stop, a reload applies the complete configuration. */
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
