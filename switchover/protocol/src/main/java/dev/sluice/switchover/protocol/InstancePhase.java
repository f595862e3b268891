package dev.sluice.switchover.protocol;

import java.util.Locale;

/** How far one proxy instance is in a switchover. */
public enum InstancePhase {
  /** No attempt holds the instance up. */
  READY,
  /** The source must not be served, but the instance cannot vouch for its clients' requests yet. */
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
