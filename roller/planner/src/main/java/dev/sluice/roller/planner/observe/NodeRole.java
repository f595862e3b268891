package dev.sluice.roller.planner.observe;

/** A value of a KRaft node's {@code process.roles}. */
public enum NodeRole {
  BROKER,
  CONTROLLER
}
