package dev.sluice.proxy;

/** The handling of client connections when a virtual cluster restarts. */
public enum RestartMode {
  /** Connections stay open and are switched to the new generation. */
  KEPT,
  /** Connections are drained node by node, and clients reconnect. */
  CLOSED
}
