// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

/**
 * A forwarded request whose response is due next, but which the broker has not begun to answer.
 *
 * @param readAt when it was read, in nanoseconds
 * @param maxWaitNanos how long the broker may delay a Fetch
 */
public record WaitingRequest(RequestKind kind, long readAt, long maxWaitNanos) {

  /**
   * Returns whether the proxy answers the request now. It does so only for the requests that a
   * broker delays on purpose, and that have a response which clients retry silently.
   *
   * @param fetchEnd when a Fetch must have its response
   */
  boolean needsEarlyResponse(Alarm alarm, long fetchEnd, long graceEnd) {
    return switch (kind) {
      case FETCH -> fetchNeedsEarlyResponse(alarm, fetchEnd);
      case GROUP_WAIT -> alarm.isPast(graceEnd);
      case ORDINARY, ACKS_ZERO, OFFSET_COMMIT, HANDSHAKE -> false;
    };
  }

  private boolean fetchNeedsEarlyResponse(Alarm alarm, long fetchEnd) {
    boolean brokerMayAnswerTooLate = readAt + maxWaitNanos - fetchEnd > 0;
    if (brokerMayAnswerTooLate || alarm.isPast(fetchEnd)) {
      return true;
    }
    // Even if there is enough time, a long poll must not delay the operation for its whole wait.
    long longFetchNanos = QuiesceLimits.LONG_FETCH_TIMEOUT.toNanos();
    return maxWaitNanos > longFetchNanos && alarm.isPast(readAt + longFetchNanos);
  }
}
