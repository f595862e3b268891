package dev.sluice.switchover.protocol;

import java.util.Locale;

/** The phase of a switchover on one proxy instance. */
public enum InstancePhase {
  /** No attempt requires the instance to pause. */
  READY,
  /**
   * The instance must stop serving the source, but cannot yet guarantee that no client request will
   * reach the source.
   */
  PAUSING,
  /** No client connection is left, and no request can reach the source. */
  PAUSED,
  /** The target is being served. */
  MOVED;

  /** Returns the name used in the API and metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
