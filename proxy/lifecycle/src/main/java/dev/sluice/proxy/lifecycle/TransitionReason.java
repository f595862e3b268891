// SPDX-License-Identifier: Apache-2.0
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
    /** The lifecycle has begun, and its first generation is being prepared. */
    FIRST_CONFIGURATION,

    /**
     * A virtual cluster that is initializing or has failed starts over with a new configuration.
     */
    CONFIGURATION_CHANGED,

    /** A reload or restart prepares the next generation while the current one serves. */
    PREPARING_NEXT_GENERATION,

    /** Initialization has completed, and the virtual cluster serves. */
    PREPARED,

    /** The next generation is ready to replace the serving one. */
    PREPARED_NEXT_GENERATION,

    /** Initialization has completed, but startup still waits for other virtual clusters. */
    PREPARED_NOT_SERVING,

    /** Startup has ended, so the virtual cluster may serve as soon as it is prepared. */
    CONNECTIONS_ALLOWED,

    /** Initialization has failed. The message has the cause. */
    PREPARE_FAILED,

    /** The next generation could not be prepared, so the current one keeps serving. */
    PREPARE_FAILED_NEXT_GENERATION,

    /** A reload has switched to the next generation without a drain. */
    RELOADED,

    /** A restart command has switched to a new generation of the same configuration. */
    RESTARTED,

    /** A reload or restart no longer waits for the previous generation's connections. */
    OLD_CONNECTIONS_DRAINED,

    /**
     * The drain timeout has passed, and the previous generation's connections were force-closed.
     */
    OLD_CONNECTIONS_FORCE_CLOSED,

    /** A reload must close all connections before the next generation may serve. */
    RELOAD_NEEDS_DRAIN,

    /** An operator or a reload has asked a failed virtual cluster to try again. */
    RETRY_REQUESTED,

    /** A failed virtual cluster tries again by itself. */
    RETRY_DUE,

    /** An operator has asked for a drain. */
    DRAIN_REQUESTED,

    /** A reload has removed the virtual cluster from the configuration. */
    REMOVED,

    /** The proxy is shutting down. */
    SHUTDOWN,

    /** A later request has shortened the drain in progress. */
    DEADLINE_TIGHTENED,

    /** All connections have closed within the drain timeout. */
    DRAINED,

    /** The drain timeout has passed, and the remaining connections were force-closed. */
    DEADLINE_PASSED,

    /** A result or timer was ignored, because the attempt that it belongs to has ended. */
    OUTDATED,

    /** A request was ignored, because it is already in effect. */
    NO_CHANGE,

    /** A command was rejected, because a reload has not ended yet. */
    RELOAD_IN_PROGRESS,

    /** A command was rejected, such as a drain while the virtual cluster is not serving. */
    INVALID_STATE,

    /** A change was rejected, because the virtual cluster is stopped and must be started first. */
    STOPPED_IS_FINAL;

    /** Returns the name used in the API and metrics. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
