package dev.sluice.proxy.lifecycle;

import java.util.Locale;

/**
 * Explains why an event was applied, ignored or rejected.
 *
 * @param code a stable identifier for alerts and tests
 * @param message a human-readable explanation
 */
public record TransitionReason(Code code, String message) {

  /** Stable reason codes. */
  public enum Code {
    FIRST_CONFIGURATION,
    CONFIGURATION_CHANGED,
    PREPARING_NEXT_GENERATION,
    PREPARED,
    PREPARED_NEXT_GENERATION,
    PREPARED_NOT_SERVING,
    CONNECTIONS_ALLOWED,
    PREPARE_FAILED,
    PREPARE_FAILED_NEXT_GENERATION,

    RELOADED,

    RESTARTED,
    OLD_CONNECTIONS_DRAINED,
    OLD_CONNECTIONS_FORCE_CLOSED,
    RELOAD_NEEDS_DRAIN,

    RETRY_REQUESTED,
    RETRY_DUE,
    DRAIN_REQUESTED,
    REMOVED,
    SHUTDOWN,
    DEADLINE_TIGHTENED,
    DRAINED,
    DEADLINE_PASSED,
    OUTDATED,
    NO_CHANGE,
    RELOAD_IN_PROGRESS,
    INVALID_STATE,
    STOPPED_IS_FINAL;

    /** Returns the name used in the API and metrics. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
