// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

/** The state of a node's process on its platform. */
public enum ProcessState {
  /** The process does not exist. */
  ABSENT,
  /** The platform is scheduling the process, pulling its image or creating its container. */
  PENDING,
  /**
   * The platform reports a failure, such as an unschedulable pod, a missing image or a crash loop.
   */
  CANNOT_START,
  /** The process is running. */
  RUNNING,
  /** The process is still running, but has been told to stop. */
  STOPPING
}
