package dev.sluice.lifecycle.quiesce;

/**
 * A request whose response has not been written to the client's socket.
 *
 * @param readAt when its first byte was read, in nanoseconds
 * @param respondAt when the local response is due; only meaningful while the request is held
 * @param forwarded whether the broker may have received the request, whatever its current stage
 */
public record PendingRequest(
    RequestSummary request, Stage stage, long readAt, long respondAt, boolean forwarded) {

  /** The processing stage of a request. */
  public enum Stage {
    /** Sent to the broker. */
    FORWARDED,
    /** Never forwarded; waiting for a local response. */
    HELD,
    /** The response is being streamed to the client. */
    RESPONDING,
    /** The complete response has been passed to the client channel. */
    RESPONSE_QUEUED,
    /** No response will be sent. */
    ABANDONED
  }

  /** Creates an entry for a request that was in flight when quiescing started. */
  public static PendingRequest of(RequestSummary request, Stage stage, long readAt) {
    return new PendingRequest(request, stage, readAt, readAt, true);
  }

  PendingRequest withStage(Stage next) {
    return new PendingRequest(request, next, readAt, respondAt, forwarded);
  }

  /** Returns whether the broker may delay the response past the deadline. */
  boolean mayWaitBeyond(long deadline) {
    return readAt + request.maxWaitNanos() - deadline > 0;
  }
}
