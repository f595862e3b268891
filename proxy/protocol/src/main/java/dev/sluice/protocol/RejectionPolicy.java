package dev.sluice.protocol;

/**
 * Determines whether a request read during a drain is still forwarded, and what the client receives
 * otherwise.
 */
public sealed interface RejectionPolicy {

  /** Returns a human-readable rationale for this policy. */
  String because();

  /**
   * Responds locally with an error that clients retry silently.
   *
   * @param code the Kafka error code
   */
  record AnswerError(short code, String because) implements RejectionPolicy {}

  /** Responds locally with no error and no records; see {@link EmptyFetchResponses}. */
  record AnswerNothing(String because) implements RejectionPolicy {}

  /**
   * Forwards the request if a broker is available, and otherwise responds with an error.
   *
   * @param code the Kafka error code
   */
  record ForwardElseError(short code, String because) implements RejectionPolicy {}

  /**
   * Forwards the request if a broker is available, and otherwise closes the connection. Used where
   * clients retry after a disconnect but report every error code.
   */
  record ForwardElseClose(String because) implements RejectionPolicy {}
}
