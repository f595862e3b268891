package dev.sluice.roller.planner.snapshot;

/** A value of a KRaft node's {@code process.roles}. */
public enum NodeRole {
  BROKER,
  CONTROLLER
}
