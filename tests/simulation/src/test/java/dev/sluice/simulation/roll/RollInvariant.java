// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/** The safety and liveness properties of a roll. */
public enum RollInvariant {
  /**
   * No action takes a partition with a spare replica below min ISR plus the margin, whichever
   * in-sync replica leads it next.
   */
  MIN_ISR_IS_PRESERVED,
  /**
   * Only an exemption, or the repair of a leader whose followers cannot fetch, stops the last
   * in-sync replica of a replicated partition. Without an exemption, clients must already be unable
   * to write to that leader.
   */
  LAST_IN_SYNC_REPLICA_IS_PRESERVED,
  /** An action names every partition that it makes unavailable. */
  OUTAGES_ARE_ANNOUNCED,
  /** No action stops an eligible leader replica of a partition that is below min ISR. */
  ELIGIBLE_LEADERS_ARE_PRESERVED,
  /**
   * No acknowledged record is lost through the order of starts: no broker wins an unclean election
   * if the roll has started it while the partition waited for an in-sync replica. The exceptions
   * are pods, exemptions and a controller that the quorum needs.
   */
  ORDER_OF_STARTS_LOSES_NO_RECORDS,
  /** No action leaves the quorum without a majority of caught-up voters. */
  QUORUM_MAJORITY_IS_PRESERVED,
  /** No voter is restarted into a voter list that would have no majority without it. */
  DESIRED_VOTERS_KEEP_MAJORITY,
  /** No action changes a serving node while the roller lacks the lock. */
  LOCK_IS_HELD,
  /**
   * A script gets no yes for a serving node while a roller runs, nor for an untouched node while a
   * changed node is unverified. A run with another journal is refused for as long.
   */
  CHECK_KNOWS_ROLL,
  /** While the operator has paused the roll, only a repair begins. */
  PAUSE_ALLOWS_ONLY_REPAIRS,
  /** If outages are forbidden, only an exempt action stops a partition without a spare replica. */
  FORBIDDEN_OUTAGES_ARE_AVOIDED,
  /** At most one running controller is restarted at a time. */
  ONE_CONTROLLER_AT_A_TIME,
  /** No node is restarted during log recovery. */
  NO_RESTART_DURING_RECOVERY,
  /** No node is restarted while its state is unknown. */
  NO_RESTART_IN_UNKNOWN_STATE,
  /** No action starts on another node until the previously restarted nodes are serving. */
  ONE_BATCH_AT_A_TIME,
  /**
   * No healthy node stops, and no roll completes, until the restarted nodes have no defect and have
   * led their preferred partitions for the minimum ready time.
   */
  RESTARTED_NODES_ARE_VERIFIED,
  /**
   * A revision or dynamic update that breaks clients is given to one working broker, and no other
   * working node is changed while that broker has it.
   */
  BAD_CHANGE_REACHES_ONE_NODE,

  /** No node is accepted while its change has been making writes fail for a whole poll. */
  OK_MEANS_CLIENTS_CAN_WRITE,

  /** No roll completes while a partition rejects writes because of the roll's change. */
  SUCCESS_MEANS_CLIENTS_CAN_WRITE,
  /**
   * Serving brokers stop together only after one has passed, since the request and the last retry.
   */
  FIRST_BROKER_GOES_ALONE,
  /** If a selected broker has followers, no batch begins until a restarted broker has had some. */
  BATCHES_FOLLOW_TRIAL_ON_LEADER,
  /**
   * If a selected broker has followers, no broker skips the soak until one with followers had it.
   */
  SOAK_INCLUDES_LEADER,
  /**
   * A roll does not continue after the stop command has killed a broker that it watched, or that
   * then recovers.
   */
  UNCONTROLLED_SHUTDOWN_HALTS,
  /**
   * No roll completes after one of its restarts has lost records, until the operator waives that.
   */
  SUCCESS_MEANS_NO_LOST_RECORDS,

  /** A roll without faults never halts, and so never rolls back, however slow its nodes are. */
  HEALTHY_ROLL_NEVER_HALTS,

  /** While a good change rolls out, no node is found defective for another node's trouble. */
  NO_BLAME_FOR_OTHER_NODES_TROUBLE,

  /**
   * Once other nodes' trouble ends, the roll of a good change finishes after at most one retry. It
   * needs a waiver only for an outage in which it had a part.
   */
  ROLL_FINISHES_AFTER_TROUBLE,

  /** A roll that completes has itself restarted every requested node. */
  SUCCESS_MEANS_RESTARTED,
  /**
   * A roll that completes leaves the nodes that it changed, and their partitions, at least as
   * healthy as before its first action.
   */
  SUCCESS_MEANS_HEALTHY,
  /**
   * No roll completes after it had a part in a visible outage that it had not announced, until the
   * operator waives that.
   */
  SUCCESS_MEANS_NO_OUTAGE,
  /** No restart is repeated for a reason that the previous restart did not resolve. */
  NO_RESTART_LOOPS,
  /** Every restart reason matches the actual state of the node. */
  RESTART_REASONS_ARE_VALID,
  /** An operator's dynamic config is deleted, replaced or shadowed only on request. */
  OPERATOR_CONFIGS_ARE_PRESERVED,
  /** A roll that excludes a node changes no cluster default. */
  PARTIAL_ROLL_KEEPS_CLUSTER_CONFIGS,
  /** A value is set only on nodes whose own file asks for it. */
  EACH_NODE_GETS_ITS_OWN_VALUE,
  /** No update, deletion or restart lowers retention or min ISR without approval. */
  DESTRUCTIVE_CHANGES_ARE_APPROVED,
  /** The plan contains the old and new effective value of everything that an action changes. */
  PLAN_SHOWS_EVERY_CONFIG_CHANGE,
  /** No node is reconfigured or restarted more often in one roll than the policy allows. */
  RETRIES_ARE_LIMITED,
  /**
   * Once the desired revision is corrected, the roller neither waits nor halts for a node that
   * crashed with the earlier one.
   */
  CORRECTION_IS_ENOUGH,

  /**
   * However often a job repeats its command, no node passes with a fault that the soak would show.
   */
  BAD_CHANGE_IS_SOAKED,

  /** No command starts on a node while another one runs there, even after a crash. */
  ONE_COMMAND_AT_A_TIME,

  /**
   * A node stops only after its beforeStop hook, which runs once. Each later step finds the node in
   * the state that the step expects, and a roll finishes only after the last hook.
   */
  STEPS_RUN_IN_ORDER,

  /** A rollback hook that has succeeded does not run again for the node in that roll. */
  ROLLBACK_RUNS_ONCE,

  /** After a rollback has begun, the roll changes no other node, and is never done. */
  ROLLBACK_ONLY_RESTORES,

  /** A completed rollback leaves the dynamic configs as they were before the roll. */
  ROLLBACK_RESTORES_CONFIGS,

  /** A roll does not complete while the cluster has a node that it cannot manage. */
  UNMANAGED_NODES_ARE_REPORTED,
  /** A roll does not wait while a permanent error hides the cluster. */
  PERMANENT_ERRORS_END_WAITING,
  /**
   * Once faults stop, and the operator takes the remedies that the halts name, the roll completes
   * with every node in its desired state. It repairs the running nodes that it broke without an
   * exemption, and starts stopped nodes without the lock.
   */
  ROLL_CONVERGES;

  InvariantViolation violation(String detail) {
    return new InvariantViolation(name(), detail);
  }

  void require(boolean condition, Supplier<String> detail) {
    if (!condition) {
      throw violation(detail.get());
    }
  }
}
