package dev.sluice.lifecycle.quiesce;

/** What can happen while the connections of one client are marked node by node. */
public sealed interface ClientDrainEvent {

  /** When, in nanoseconds. Never before the one told last. */
  long at();

  /** Another connection of the client is to be marked, in its turn. */
  record Joined(long at, ConnectionKey link) implements ClientDrainEvent {}

  /** A connection of the client is closed. */
  record ConnectionClosed(long at, long connection) implements ClientDrainEvent {}

  /** The client has connected to a node anew and got one answer. */
  record ReturnAnswered(long at, int node) implements ClientDrainEvent {}

  /** The time that was asked for has come; harmless if it has not. */
  record TimerRang(long at) implements ClientDrainEvent {}

  /** All has to be marked sooner. */
  record MarkBySooner(long at, long markBy) implements ClientDrainEvent {}
}
