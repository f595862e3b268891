package dev.sluice.lifecycle.quiesce;

/**
 * The state of a connection that stays open and moves to another generation, with its transitions.
 * They are pure functions.
 *
 * <p>The switch happens when nothing is in flight, so each request and its response are handled by
 * one generation.
 */
public sealed interface SwitchState {

  /**
   * A new broker connection is being opened. Requests are forwarded on the old one meanwhile.
   *
   * @param until the time from which new requests wait for the new connection. The operator may
   *     delete the old connection's login as soon as the reload has ended.
   */
  record Connecting(long until) implements SwitchState {}

  /** No further request starts, so waiting for the switch gains a client nothing. */
  record AwaitingResponses(long since) implements SwitchState {}

  /** Nothing is in flight, and the switch must happen now. */
  record Ready() implements SwitchState {}

  /**
   * The deadline of the switch or of the login has passed, and the connection must be closed now.
   */
  record TimedOut() implements SwitchState {}

  /**
   * Returns the next step. Call after any traffic, and at {@link Step#wakeAt}.
   *
   * @param connecting whether the new broker connection is still being opened
   */
  default Step<SwitchState> advance(ConnectionSnapshot connection, boolean connecting) {
    var alarm = new Alarm(connection);
    return switch (this) {
      case Connecting(long until) when !connecting || alarm.isPast(until) ->
          new AwaitingResponses(connection.now()).advance(connection, connecting);
      case AwaitingResponses _ when !connecting && connection.hasNothingInFlight() ->
          alarm.step(new Ready(), false);
      case Connecting _, AwaitingResponses _ when alarm.isPast(connection.deadline().end()) ->
          alarm.step(new TimedOut(), false);
      // A login that is slow only because of the broker keeps its connection.
      case AwaitingResponses _
          when connection.waiting().isEmpty() && connection.isLoginOverdue(alarm) ->
          alarm.step(new TimedOut(), false);
      case AwaitingResponses(long since) ->
          alarm.step(
              this,
              connection.needsEarlyResponse(
                  alarm, since + QuiesceLimits.SUSPENDED_FETCH_TIMEOUT.toNanos()));
      case Connecting _, Ready _, TimedOut _ -> alarm.step(this, false);
    };
  }
}
