package dev.sluice.proxy.connection;

import dev.sluice.protocol.RequestHeaderParser;

/**
 * Observes a connection's traffic and decides what happens to each frame. Requests are identified
 * by their position in {@link InFlightRequests}. Called on the connection's event loop.
 */
interface TrafficInterceptor {

  /** Forwards everything. A connection uses this unless it is being drained or reloaded. */
  TrafficInterceptor NONE = new TrafficInterceptor() {};

  /** Result of {@link #onResponseHeader} that forwards the response unchanged. */
  int PASS = 0;

  /** Result of {@link #onResponseHeader} that discards the response. */
  int DROP = -1;

  /** The action to take for a request whose header has been read. */
  enum RequestAction {
    FORWARD,
    /** Buffer the complete request so that the proxy can respond to it. */
    RESPOND_LOCALLY,
    /** Read the request and drop it. */
    DISCARD,
    /** Leave the request unconsumed for now. */
    DEFER
  }

  /** Returns whether the interceptor currently decides when the connection closes. */
  default boolean isQuiescing() {
    return false;
  }

  /**
   * Decides on the next request.
   *
   * @param maxWaitMs how long the broker may hold a fetch request, or negative for other requests
   * @param acknowledging whether a ShareFetch request may carry acknowledgements
   */
  default RequestAction onRequestHeader(
      RequestHeaderParser header, int maxWaitMs, boolean acknowledging) {
    return RequestAction.FORWARD;
  }

  /** Called when parsing stops and every admitted request is tracked as in flight. */
  default void onRequestsParsed() {}

  /** Called after the requests of one read have been flushed to the broker. */
  default void onReadComplete() {}

  default void onAcksZeroWritten(int count) {}

  /** Returns the throttle time to set in milliseconds, {@link #PASS} or {@link #DROP}. */
  default int onResponseHeader(long position, short apiKey, short version) {
    return PASS;
  }

  /** Called when the last byte of a response has been passed to the client channel. */
  default void onResponseQueued(long position) {}

  /** Called when all responses before the position have been written to the socket. */
  default void onResponseWritten(long endPosition) {}

  default void onClientInputClosed() {}

  default void onClientInactive() {}

  default void onUpstreamInputClosed() {}
}
