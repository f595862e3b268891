package dev.sluice.lifecycle.quiesce;

import java.util.Locale;

/** The reason for the last decision made while handling a quiesce event. */
public enum QuiesceReason {
  EVENT_RECORDED("The event was recorded and requires no action yet."),
  NOT_QUIESCING("The connection is not quiescing."),
  CLOSING("The connection is closing and no longer forwards requests."),
  THROTTLED(
      "The response throttles the client, because less than half of the throttle time remains."),
  AWAITING_THROTTLE("Waiting for a response that can carry a throttle time."),
  AWAITING_HANDSHAKE(
      "Waiting for the handshake, because a client that is disconnected before its first response may not reconnect."),
  AWAITING_COMMIT(
      "Waiting for an offset commit that is due soon, because it would fail while the client reconnects."),
  AWAITING_IN_FLIGHT("Waiting for in-flight requests to complete before switching."),
  EARLY_FETCH_RESPONSE(
      "The proxy responds to the fetch early, because the broker may delay it for too long."),
  FETCH_HELD("The empty fetch response is delayed so that the client does not spin."),
  BEHIND_HELD_REQUEST(
      "The request is queued behind a deferred request to preserve response order."),
  REJECTED("The grace period has expired, so the proxy rejects the request after a delay."),
  NOT_REJECTABLE("The API has no error that clients retry silently, so the connection is closed."),
  GRACE_EXPIRED("The grace period has expired."),
  THROTTLE_IGNORED("The client sent a request while throttled."),
  TOO_MANY_IN_FLIGHT(
      "So many requests are in flight that the broker might not answer more before the deadline."),
  QUIET_PERIOD_ELAPSED(
      "The client is still throttled, has no requests in flight and has stopped sending."),
  IDLE("The connection is idle and has no requests in flight."),
  THROTTLE_WAIT_EXPIRED("Timed out waiting for a response that can carry a throttle time."),
  ACKS_ZERO_REQUEST_READ(
      "An acks=0 producer cannot be throttled, but it has just finished sending a request."),
  NOTHING_IN_FLIGHT("No requests are in flight, and waiting longer would not make closing safer."),
  OPTIONS_TIGHTENED("An earlier deadline or a stricter mode was requested."),
  READY_TO_SWITCH("No requests are in flight, so the connection can switch."),
  SWITCHED("The connection switched to the new generation."),
  UPSTREAM_LOST("The broker connection closed, so forwarded requests will get no response."),
  CLIENT_CLOSED("The client closed the connection."),
  BOTH_SIDES_CLOSED("Both sides shut down their output."),
  HALF_CLOSE_TIMED_OUT(
      "The client has not closed its side, but it has received all responses and is silent."),
  DEADLINE_PASSED("The drain timed out.");

  private final String message;

  QuiesceReason(String message) {
    this.message = message;
  }

  /** Returns a human-readable explanation. */
  public String message() {
    return message;
  }

  /** Returns the name used in generated documentation. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
