package dev.sluice.lifecycle.reload;

import java.util.Optional;

/** Indicates whether the current and next generations target the same Kafka cluster. */
public enum UpstreamClusterMatch {
  /** The cluster IDs match. */
  SAME,
  /** The cluster IDs differ. */
  OTHER,
  /** At least one cluster ID is unknown. */
  UNKNOWN;

  /**
   * Compares two cluster IDs.
   *
   * @param running the serving generation's cluster ID, if known
   * @param next the prepared generation's cluster ID, if known
   */
  public static UpstreamClusterMatch of(Optional<String> running, Optional<String> next) {
    if (running.isEmpty() || next.isEmpty()) {
      return UNKNOWN;
    }
    return running.equals(next) ? SAME : OTHER;
  }
}
