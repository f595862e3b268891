// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

/**
 * The state of a connection that stays open and moves to another generation, with its transitions.
 * They are pure functions.
 *
 * <p>The switch happens when nothing is in flight, so each request and its response are handled by
 * one generation. The exception is a JoinGroup or SyncGroup that waits for other members, which can
 * take minutes. Answering it early would make its client rejoin, so it may stay in flight.
 */
public sealed interface SwitchState {

  /**
   * A new broker connection is being opened. Requests are forwarded on the old one meanwhile.
   *
   * @param until the time from which new requests wait for the new connection. The operator may
   *     delete the old connection's login as soon as the reload has ended.
   */
  record Connecting(long until) implements SwitchState {}

  /**
   * Waits for the requests in flight. New requests are held back, so a client cannot keep using the
   * old generation by delaying the switch.
   */
  record AwaitingResponses(long since) implements SwitchState {}

  /** The switch must happen now. */
  record Ready() implements SwitchState {}

  /**
   * The deadline of the switch or of the login has passed, and the connection must be closed now.
   */
  record TimedOut() implements SwitchState {}

  /**
   * Returns the next step. Call after any traffic, and at {@link Step#wakeAt}.
   *
   * @param connecting whether the new broker connection is still being opened
   * @param canKeepGroupWait whether the response to a waiting JoinGroup or SyncGroup may arrive
   *     after the switch
   */
  default Step<SwitchState> advance(
      ConnectionSnapshot connection, boolean connecting, boolean canKeepGroupWait) {
    var alarm = new Alarm(connection);
    return switch (this) {
      case Connecting state ->
          whileConnecting(state, connection, connecting, canKeepGroupWait, alarm);
      case AwaitingResponses state ->
          whileAwaitingResponses(state, connection, connecting, canKeepGroupWait, alarm);
      case Ready _, TimedOut _ -> alarm.step(this, /* respondEarly= */ false);
    };
  }

  private static Step<SwitchState> whileConnecting(
      Connecting state,
      ConnectionSnapshot connection,
      boolean connecting,
      boolean canKeepGroupWait,
      Alarm alarm) {
    if (!connecting || alarm.isPast(state.until())) {
      return new AwaitingResponses(connection.now())
          .advance(connection, connecting, canKeepGroupWait);
    }
    if (alarm.isPast(connection.deadline().end())) {
      return alarm.step(new TimedOut(), /* respondEarly= */ false);
    }
    return alarm.step(state, /* respondEarly= */ false);
  }

  private static Step<SwitchState> whileAwaitingResponses(
      AwaitingResponses state,
      ConnectionSnapshot connection,
      boolean connecting,
      boolean canKeepGroupWait,
      Alarm alarm) {
    boolean keepsGroupWait = canKeepGroupWait && connection.waitsOnlyForGroup();
    if (!connecting && (connection.hasNothingInFlight() || keepsGroupWait)) {
      return alarm.step(new Ready(), /* respondEarly= */ false);
    }
    if (alarm.isPast(connection.deadline().end())) {
      return alarm.step(new TimedOut(), /* respondEarly= */ false);
    }
    // A login that is slow only because of the broker keeps its connection.
    boolean waitingForBroker = connection.waiting().isPresent();
    if (!waitingForBroker && connection.isLoginOverdue(alarm)) {
      return alarm.step(new TimedOut(), /* respondEarly= */ false);
    }
    // The proxy holds back the client's new requests until the responses in flight arrive. Wait
    // only briefly for a long-polling Fetch, because it would stall those requests.
    long fetchEnd = state.since() + QuiesceLimits.SUSPENDED_FETCH_TIMEOUT.toNanos();
    return alarm.step(state, connection.needsEarlyResponse(alarm, fetchEnd));
  }
}
