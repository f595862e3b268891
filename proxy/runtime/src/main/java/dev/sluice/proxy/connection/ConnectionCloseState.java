package dev.sluice.proxy.connection;

/**
 * A snapshot of a connection that determines the next step in closing it.
 *
 * @param forwardPending whether a request is waiting for a broker connection or a filter
 * @param upstreamOutputComplete whether nothing more will be written to the broker
 * @param quiescing whether the quiesce state machine decides when to close
 */
record ConnectionCloseState(
    boolean clientInputClosed,
    boolean clientClosed,
    boolean hasBufferedRequests,
    boolean forwardPending,
    boolean upstreamOutputComplete,
    boolean quiescing,
    boolean closing,
    int inFlightCount) {

  enum Action {
    NONE,
    /** Send EOF to the broker and wait for the remaining responses. */
    SHUTDOWN_UPSTREAM_OUTPUT,
    /** Close both channels. */
    CLOSE
  }

  Action nextAction() {
    if (!clientInputClosed || hasBufferedRequests || forwardPending || quiescing || closing) {
      return Action.NONE;
    }
    return inFlightCount == 0 ? Action.CLOSE : Action.SHUTDOWN_UPSTREAM_OUTPUT;
  }

  /** Returns whether the client is gone and its requests are forwarded. A drain waits for both. */
  boolean isComplete() {
    return clientClosed && upstreamOutputComplete;
  }
}
