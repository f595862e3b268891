package dev.sluice.proxy.connection.state;

import dev.sluice.protocol.RequestHeaderParser;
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

  /**
   * Observes the broker's response to a SASL request.
   *
   * @param frame the complete frame with its length prefix; neither modified nor released
   * @param forwardLater called if the response had to wait, unless the connection was closed
   * @return whether to forward the response now
   */
  boolean onSaslResponse(short apiKey, short version, ByteBuf frame, Runnable forwardLater);
}
