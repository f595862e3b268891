// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.quiesce;

import dev.sluice.proxy.lifecycle.quiesce.CloseState;
import dev.sluice.proxy.lifecycle.quiesce.ConnectionSnapshot;
import dev.sluice.proxy.lifecycle.quiesce.RequestKind;
import dev.sluice.proxy.lifecycle.quiesce.Step;
import dev.sluice.proxy.lifecycle.quiesce.SwitchState;
import dev.sluice.simulation.Mutant;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/** Faulty variants of the state machines, each of which the simulation must detect. */
final class QuiesceMutants {
  private QuiesceMutants() {}

  static List<Mutant<QuiesceUnderTest>> all() {
    return List.of(
        new Mutant<>(
            "forwards after the EOF",
            QuiesceInvariant.NO_FORWARDING_AFTER_DISCARD,
            forwarding(_ -> true)),
        new Mutant<>(
            "discards acks=0 after the EOF",
            QuiesceInvariant.NO_ACKS_ZERO_LOSS,
            forwarding(
                state ->
                    !(state instanceof CloseState.HalfClosed
                        || state instanceof CloseState.ReadsStopped))),
        new Mutant<>(
            "forwards behind a long poll",
            QuiesceInvariant.NO_AVOIDABLE_TIMEOUT,
            new QuiesceUnderTest() {
              @Override
              public boolean forwards(
                  CloseState state, ConnectionSnapshot connection, RequestKind kind) {
                return state instanceof CloseState.AwaitingThrottle
                    || REAL.forwards(state, connection, kind);
              }
            }),
        new Mutant<>(
            "never stops reading",
            QuiesceInvariant.NO_AVOIDABLE_TIMEOUT,
            replacing(
                (next, connection) ->
                    next instanceof CloseState.ReadsStopped
                        ? new CloseState.AwaitingThrottle(connection.now())
                        : next)),
        new Mutant<>(
            "does not wait for responses",
            QuiesceInvariant.FORWARDED_REQUESTS_ARE_ANSWERED,
            replacing(
                (next, connection) ->
                    next instanceof CloseState.ReadsStopped
                        ? new CloseState.HalfClosed(connection.now())
                        : next)),
        new Mutant<>(
            "hides a timeout",
            QuiesceInvariant.FORWARDED_REQUESTS_ARE_ANSWERED,
            replacing(
                (next, _) ->
                    next instanceof CloseState.Closed ? new CloseState.Closed(false) : next)),
        new Mutant<>(
            "ignores the deadline",
            QuiesceInvariant.CLOSED_BY_DEADLINE,
            replacing(
                (next, connection) ->
                    next.equals(new CloseState.Closed(true))
                        ? new CloseState.ReadsStopped(connection.now())
                        : next)),
        new Mutant<>(
            "closes unacknowledged output",
            QuiesceInvariant.NO_CLOSE_BEFORE_DELIVERY,
            replacing(
                (next, connection) ->
                    next instanceof CloseState.HalfClosed(long since) && connection.now() > since
                        ? new CloseState.Closed(false)
                        : next)),
        new Mutant<>(
            "closes while the client sends",
            QuiesceInvariant.NO_CLOSE_WHILE_SENDING,
            replacing(
                (next, connection) ->
                    next instanceof CloseState.HalfClosed
                            && connection.outputAcknowledged()
                            && connection.atFrameBoundary()
                        ? new CloseState.Closed(false)
                        : next)),
        new Mutant<>(
            "waits for the client's EOF",
            QuiesceInvariant.SILENT_CLIENTS_ARE_CLOSED,
            replacing(
                (next, connection) ->
                    next instanceof CloseState.Closed
                            && connection.now() < connection.deadline().end()
                        ? new CloseState.HalfClosed(connection.now())
                        : next)),
        new Mutant<>(
            "closes acks=0 producers on a timer",
            QuiesceInvariant.HALF_CLOSE_FOLLOWS_ACKS_ZERO_REQUEST,
            new QuiesceUnderTest() {
              @Override
              public Step<CloseState> advance(CloseState state, ConnectionSnapshot connection) {
                var step = REAL.advance(state, connection);
                boolean afterRequest =
                    step.state() instanceof CloseState.HalfClosed
                        && connection.lastActivityAt() == connection.now();
                return afterRequest ? new Step<>(state, false, connection.now() + 1) : step;
              }
            }),
        new Mutant<>(
            "does not wait for a commit",
            QuiesceInvariant.PERIODIC_COMMITS_SUCCEED,
            new QuiesceUnderTest() {
              @Override
              public CloseState start(ConnectionSnapshot connection, boolean served) {
                return new CloseState.AwaitingThrottle(connection.now());
              }
            }),
        new Mutant<>(
            "does not throttle",
            QuiesceInvariant.FAULT_FREE_DRAIN_IS_LOSSLESS,
            new QuiesceUnderTest() {
              @Override
              public CloseState onResponse(
                  CloseState state,
                  ConnectionSnapshot connection,
                  long position,
                  RequestKind kind,
                  boolean canThrottle) {
                return REAL.onResponse(state, connection, position, kind, false);
              }
            }),
        new Mutant<>(
            "waits for a client that never logs in",
            QuiesceInvariant.ANONYMOUS_CLIENTS_DO_NOT_DELAY,
            replacing(
                (next, connection) ->
                    next instanceof CloseState.Closed
                            && connection.loginDeadline().isPresent()
                            && connection.now() < connection.deadline().end()
                        ? new CloseState.HalfClosed(connection.now())
                        : next)),
        new Mutant<>(
            "forwards until the new login is ready",
            QuiesceInvariant.NO_REQUEST_WITH_PREVIOUS_LOGIN,
            new QuiesceUnderTest() {
              @Override
              public Step<SwitchState> advance(
                  SwitchState state,
                  ConnectionSnapshot connection,
                  boolean connecting,
                  boolean canKeepGroupWait) {
                return connecting
                    ? new Step<>(state, false, connection.deadline().end())
                    : state.advance(connection, false, canKeepGroupWait);
              }
            }),
        new Mutant<>(
            "keeps every group wait",
            QuiesceInvariant.NOTHING_IN_FLIGHT_AT_SWITCH,
            keepingGroupWaits(true)),
        new Mutant<>(
            "keeps no group wait", QuiesceInvariant.NO_AVOIDABLE_REJOIN, keepingGroupWaits(false)),
        new Mutant<>(
            "switches at once",
            QuiesceInvariant.NOTHING_IN_FLIGHT_AT_SWITCH,
            new QuiesceUnderTest() {
              @Override
              public Step<SwitchState> advance(
                  SwitchState state,
                  ConnectionSnapshot connection,
                  boolean connecting,
                  boolean canKeepGroupWait) {
                return new Step<>(new SwitchState.Ready(), false, connection.now());
              }
            }));
  }

  private static QuiesceUnderTest keepingGroupWaits(boolean keeps) {
    return new QuiesceUnderTest() {
      @Override
      public Step<SwitchState> advance(
          SwitchState state,
          ConnectionSnapshot connection,
          boolean connecting,
          boolean canKeepGroupWait) {
        return state.advance(connection, connecting, keeps);
      }
    };
  }

  private static QuiesceUnderTest forwarding(Predicate<CloseState> forwards) {
    return new QuiesceUnderTest() {
      @Override
      public boolean forwards(CloseState state, ConnectionSnapshot connection, RequestKind kind) {
        return forwards.test(state);
      }
    };
  }

  /** Changes the state that each step results in. */
  private static QuiesceUnderTest replacing(
      BiFunction<CloseState, ConnectionSnapshot, CloseState> change) {
    return new QuiesceUnderTest() {
      @Override
      public Step<CloseState> advance(CloseState state, ConnectionSnapshot connection) {
        var step = REAL.advance(state, connection);
        return new Step<>(
            change.apply(step.state(), connection), step.respondEarly(), step.wakeAt());
      }
    };
  }
}
