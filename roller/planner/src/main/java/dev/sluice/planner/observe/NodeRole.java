package dev.sluice.planner.observe;

/** A value of a KRaft node's {@code process.roles}. */
public enum NodeRole {
  BROKER,
  CONTROLLER
}
