// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster;

/** Thrown when nodes exit or are not ready in time. The message includes the tail of their logs. */
public final class NodesNotReadyException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final boolean portInUse;

  NodesNotReadyException(String message, boolean portInUse) {
    super(message);
    this.portInUse = portInUse;
  }

  /** Returns whether a node failed because its port was already in use. */
  boolean isPortInUse() {
    return portInUse;
  }
}
