package dev.sluice.proxy;

/**
 * A snapshot of a connection that determines the next step in closing it.
 *
 * @param dialling whether a request is waiting for a broker connection or a filter
 * @param forwarded whether nothing more will be written to the broker
 * @param quieting whether the quiesce state machine decides when to close
 */
record EndsReading(
    boolean clientEnded,
    boolean clientGone,
    boolean parked,
    boolean dialling,
    boolean forwarded,
    boolean quieting,
    boolean ending,
    int unanswered) {

  enum Next {
    NOTHING,
    /** Send EOF to the broker and wait for the remaining responses. */
    TELL_BROKER,
    /** Close both channels. */
    END
  }

  Next next() {
    if (!clientEnded || parked || dialling || quieting || ending) {
      return Next.NOTHING;
    }
    return unanswered == 0 ? Next.END : Next.TELL_BROKER;
  }

  /** Returns whether the client is gone and its requests are forwarded. A drain waits for both. */
  boolean isOver() {
    return clientGone && forwarded;
  }
}
