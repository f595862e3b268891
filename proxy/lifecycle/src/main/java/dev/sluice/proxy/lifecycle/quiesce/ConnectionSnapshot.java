// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * What the state machines know about a connection at one moment. Times are in nanoseconds.
 *
 * @param requestsInFlight the requests whose responses have not been written to the client
 * @param unwrittenAcksZero the {@code acks=0} requests that have not been written to the broker
 * @param writtenResponses the number of responses written so far, which is also the position of the
 *     next one
 * @param brokerBusyUntil how long the broker may hold a Fetch that the proxy has already answered,
 *     and with it all later requests; in the past if there is none
 * @param atFrameBoundary whether no request is partly read or waits to be started
 * @param lastActivityAt when a request was last read, or a request or response written
 * @param outputAcknowledged whether the client's host has received the EOF and all that precedes it
 * @param loginDeadline present while the client has yet to log in, so that closing can lose
 *     nothing. Anyone can open such a connection, so it must not hold up an operation beyond this
 *     time.
 */
public record ConnectionSnapshot(
    long now,
    DrainDeadline deadline,
    ClientTraits client,
    int requestsInFlight,
    int unwrittenAcksZero,
    long writtenResponses,
    Optional<WaitingRequest> waiting,
    long brokerBusyUntil,
    boolean atFrameBoundary,
    long lastActivityAt,
    boolean outputAcknowledged,
    OptionalLong loginDeadline) {

  boolean isLoginOverdue(Alarm alarm) {
    return loginDeadline.isPresent() && alarm.isPast(loginDeadline.getAsLong());
  }

  boolean hasNothingInFlight() {
    return requestsInFlight == 0 && unwrittenAcksZero == 0;
  }

  /**
   * Returns whether the only request in flight is a JoinGroup or SyncGroup that the broker holds.
   */
  boolean waitsOnlyForGroup() {
    return requestsInFlight == 1
        && unwrittenAcksZero == 0
        && waiting.isPresent()
        && waiting.get().kind() == RequestKind.GROUP_WAIT;
  }

  /** Returns whether closing now would interrupt no request. */
  boolean isIdle() {
    return hasNothingInFlight() && atFrameBoundary;
  }

  boolean needsEarlyResponse(Alarm alarm, long fetchEnd) {
    return waiting.isPresent()
        && waiting.get().needsEarlyResponse(alarm, fetchEnd, deadline.graceEnd());
  }
}
