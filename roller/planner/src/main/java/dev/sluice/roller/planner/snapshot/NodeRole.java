// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

/** A value of a KRaft node's {@code process.roles}. */
public enum NodeRole {
  BROKER,
  CONTROLLER
}
