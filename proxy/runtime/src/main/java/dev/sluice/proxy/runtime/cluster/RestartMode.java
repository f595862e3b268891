// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

/** The handling of client connections when a virtual cluster restarts. */
public enum RestartMode {
  /** Connections stay open and are switched to the new generation. */
  KEEP_CONNECTIONS,
  /** Connections are drained node by node, and clients reconnect. */
  CLOSE_CONNECTIONS
}
