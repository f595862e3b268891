// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

/** The state of a connection that is being closed gracefully. Times are in nanoseconds. */
public sealed interface CloseState {

  /** A client that is disconnected before its first regular response may not come back. */
  record AwaitingHandshake() implements CloseState {}

  /**
   * An offset commit is due soon. A Java consumer fails {@code commitAsync} from the throttle until
   * it has reconnected, so the best time to close is right after a commit.
   */
  record AwaitingCommit(long until) implements CloseState {}

  /** Waits for a response that can carry a throttle time, or for the client to become idle. */
  record AwaitingThrottle(long since) implements CloseState {}

  /** The response at the position carries the throttle time, but has not been written yet. */
  record ThrottleQueued(long position, boolean inFetch) implements CloseState {}

  /** The client pauses from when it reads the response, which was written at {@code since}. */
  record Throttled(long since, boolean inFetch) implements CloseState {}

  /** The client cannot be paused. It is no longer read, and its forwarded requests complete. */
  record ReadsStopped(long since) implements CloseState {}

  /** The proxy has sent EOF. It still reads, but forwards only {@code acks=0} requests. */
  record HalfClosed(long since) implements CloseState {}

  /**
   * The connection must be closed now.
   *
   * @param forced whether the deadline interrupts a request or a response
   */
  record Closed(boolean forced) implements CloseState {}
}
