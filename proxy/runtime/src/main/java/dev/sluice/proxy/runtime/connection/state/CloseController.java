// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import org.jspecify.annotations.Nullable;

/**
 * Receives the events that can end a connection. Called on the connection's event loop.
 *
 * <p>It lets the parts of a {@link ForwardingPath} call {@link ConnectionCloser}, which depends on
 * all of them.
 */
public interface CloseController {

  /**
   * Closes both channels after their pending writes.
   *
   * @param reason the message to log, or null for a routine close
   * @param failure the exception to log with the message, if any
   */
  void close(DisconnectCause cause, @Nullable String reason, @Nullable Throwable failure);

  /** Called after a read, a completed request, or the end of a wait for the broker. */
  void onProgress();

  void onHandshakeFailure(Throwable failure);

  /** Called for an exception on the client channel or in processing its requests. */
  void onClientError(Throwable failure);

  /** Called for the EOF of a client, which may still be reading responses. */
  void onClientInputClosed();

  void onClientInactive();

  /** Called for an exception on the broker channel or in processing its responses. */
  void onUpstreamError(Throwable failure);

  /** Called for the broker's EOF, after all preceding responses have been queued for the client. */
  void onUpstreamInputClosed();

  void onUpstreamInactive();
}
