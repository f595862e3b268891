package dev.sluice.proxy.connection;

import dev.sluice.proxy.metrics.DisconnectCause;
import org.jspecify.annotations.Nullable;

/** Receives the errors that close a client connection. Called on the connection's event loop. */
interface ConnectionErrorListener {

  /**
   * Called when the connection cannot continue, for example after a malformed frame.
   *
   * @param reason the message to log, or null to log nothing
   * @param failure the exception to log with the message, if any
   */
  void onCloseRequired(DisconnectCause cause, @Nullable String reason, @Nullable Throwable failure);

  default void onCloseRequired(DisconnectCause cause, @Nullable String reason) {
    onCloseRequired(cause, reason, null);
  }

  /** Called for an exception on the client channel or in processing its requests. */
  void onClientError(Throwable failure);

  /** Called for an exception on the broker channel or in processing its responses. */
  void onUpstreamError(Throwable failure);
}
