package dev.sluice.lifecycle.quiesce;

/** An event that affects the order in which one client's connections are quiesced. */
public sealed interface ClientDrainOrderEvent {

  /** Returns the event time in nanoseconds. Must not precede the previous event. */
  long at();

  /** Another connection of the client must be quiesced. */
  record ConnectionAdded(long at, ConnectionDrainKey key) implements ClientDrainOrderEvent {}

  /**
   * A connection of the client closed, or the proxy sent EOF on it. The client may not notice that
   * until it uses the connection again.
   */
  record ConnectionClosed(long at, long connectionId) implements ClientDrainOrderEvent {}

  /** The client reconnected to a node and received a response. */
  record ClientReconnected(long at, int nodeId) implements ClientDrainOrderEvent {}

  /** The timer fired. Early or spurious timers are harmless. */
  record TimerExpired(long at) implements ClientDrainOrderEvent {}

  /** All connections must start quiescing by an earlier deadline. */
  record DeadlineTightened(long at, long quiesceAllDeadline) implements ClientDrainOrderEvent {}
}
