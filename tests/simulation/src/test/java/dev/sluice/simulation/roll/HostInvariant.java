// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/** The properties of a roll whose nodes share hosts. */
enum HostInvariant {
  /**
   * Whatever a stop, a hook or a reboot takes down leaves min ISR and the quorum's majority, and is
   * not in log recovery.
   */
  CLUSTER_CAN_SPARE_WHAT_STOPS,
  /** The reboot command runs only after the hook, and while every node on the host is stopped. */
  REBOOT_FOLLOWS_STOPS_AND_HOOK,
  /** A roll reboots no host twice, however often the roller is killed. */
  NO_SECOND_REBOOT,
  /** A roll that completes has run every hook, and has rebooted every host if it was asked to. */
  SUCCESS_MEANS_MAINTAINED,
  /** Without faults, a roll never halts, and never takes its own hook for another tool's roll. */
  HEALTHY_ROLL_RUNS_THROUGH,
  /** Once faults stop and the hosts are repaired, repeating the command completes the roll. */
  ROLL_CONVERGES;

  void require(boolean condition, Supplier<String> detail) {
    if (!condition) {
      throw new InvariantViolation(name(), detail.get());
    }
  }
}
