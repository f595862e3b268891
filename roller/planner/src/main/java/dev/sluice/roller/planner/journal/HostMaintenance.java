// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

/** What a roll has done to a node's host, or still owes it. The names are journaled. */
public enum HostMaintenance {
  NONE,
  /** The node was started without its whileStopped hook or the reboot, which are still due. */
  POSTPONED,
  /** The whileStopped hook has failed, so the host may be half patched. */
  HOOK_FAILED,
  /** The node's whileStopped hook has succeeded, but the rest of the host's steps are still due. */
  HOOK_DONE,
  /** The roll has rebooted the host, and does not reboot it again. */
  REBOOTED
}
