package dev.sluice.protocol.reject;

/**
 * Determines whether a request read during a drain is still forwarded, and what the client receives
 * otherwise.
 */
public sealed interface RejectionPolicy {

  /** Returns a human-readable rationale for this policy. */
  String reason();

  /**
   * Responds locally with an error that clients retry silently.
   *
   * @param errorCode the Kafka error code
   */
  record RespondWithError(short errorCode, String reason) implements RejectionPolicy {}

  /** Responds locally with no error and no records; see {@link EmptyFetchResponses}. */
  record RespondEmpty(String reason) implements RejectionPolicy {}

  /**
   * Forwards the request if a broker is available, and otherwise responds with an error.
   *
   * @param errorCode the Kafka error code
   */
  record ForwardOrError(short errorCode, String reason) implements RejectionPolicy {}

  /**
   * Forwards the request if a broker is available, and otherwise closes the connection. Used where
   * clients retry after a disconnect but report every error code.
   */
  record ForwardOrClose(String reason) implements RejectionPolicy {}
}
