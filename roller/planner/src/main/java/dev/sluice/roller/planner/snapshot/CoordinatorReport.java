// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * How the cluster's group, transaction and share coordinators compare with their state before a
 * change. It covers all brokers, because a restart also moves partitions to other brokers.
 *
 * @param faults the partitions that the change has broken
 * @param unrepairedIds the brokers that failed this check in an earlier run, and may still serve a
 *     partition without its state
 * @param gap what could not be compared, or was broken before the change
 */
public record CoordinatorReport(
    List<Fault> faults, Set<Integer> unrepairedIds, Optional<VerificationGap> gap) {

  public static final CoordinatorReport EMPTY =
      new CoordinatorReport(List.of(), Set.of(), Optional.empty());

  public CoordinatorReport {
    faults = List.copyOf(faults);
    unrepairedIds = Set.copyOf(unrepairedIds);
  }

  /**
   * A partition of a coordinator's internal topic that its leader has not loaded completely.
   *
   * @param partition a name such as {@code __consumer_offsets-0}
   */
  public record Fault(String partition, int leaderId, Type type) {}

  /** How the fault shows. */
  public enum Type {
    /** The leader answers that it is not the coordinator. */
    FAILED_LOAD,
    /** The leader serves the partition without the groups that it had. */
    LOST_GROUPS,
    /** The leader serves the partition without its transactional IDs, or with older epochs. */
    LOST_TRANSACTIONS
  }
}
