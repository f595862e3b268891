// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import dev.sluice.proxy.protocol.RequestHeaderParser;
import io.netty.buffer.ByteBuf;

/**
 * The stages that a connection passes before its requests are forwarded: authentication, and the
 * verification of its broker. Called on the connection's event loop.
 */
public interface SetupStages {

  /**
   * Returns whether a request may start now. Otherwise reads are paused until it is worth asking
   * again, or the connection is closed.
   *
   * @param needsBroker false if the proxy responds by itself
   */
  boolean tryPass(RequestHeaderParser header, boolean needsBroker);

  /** Returns whether the complete request must be passed to {@link #onRequest}. */
  boolean observes(RequestHeaderParser header);

  /**
   * Observes a request that is about to be sent to the broker.
   *
   * @param frame the complete frame with its length prefix; neither modified nor released
   * @return false if the connection was closed
   */
  boolean onRequest(ByteBuf frame);

  /** Returns whether a request goes to {@link #answer} instead of the broker, after the filters. */
  boolean answers(short apiKey);

  /**
   * Answers a request in place of the broker, now or later, or closes the connection.
   *
   * @param frame the complete frame with its length prefix; neither modified nor released
   */
  void answer(ByteBuf frame, Responder responder);

  /** Takes the response to one request, as if the broker had sent it. */
  interface Responder {
    /**
     * Takes ownership of a length-prefixed frame.
     *
     * @param afterwards runs when the frame has passed the filters and is queued for the client
     */
    void respond(ByteBuf frame, Runnable afterwards);
  }

  /**
   * Observes the broker's response to a SASL request.
   *
   * @param frame the complete frame with its length prefix; neither modified nor released
   * @param forwardLater called if the response had to wait, unless the connection was closed
   * @return whether to forward the response now
   */
  boolean onSaslResponse(short apiKey, short version, ByteBuf frame, Runnable forwardLater);
}
