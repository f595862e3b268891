package dev.sluice.planner.snapshot;

/** What a server does in a KRaft cluster, by Kafka's own names. */
public enum Role {
  BROKER,
  CONTROLLER
}
