// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.quiesce;

import dev.sluice.proxy.lifecycle.quiesce.CloseState;
import dev.sluice.proxy.lifecycle.quiesce.CloseStateMachine;
import dev.sluice.proxy.lifecycle.quiesce.ConnectionSnapshot;
import dev.sluice.proxy.lifecycle.quiesce.RequestKind;
import dev.sluice.proxy.lifecycle.quiesce.Step;
import dev.sluice.proxy.lifecycle.quiesce.SwitchState;

/** The real state machines, with methods that a mutant can override. */
interface QuiesceUnderTest {
  QuiesceUnderTest REAL = new QuiesceUnderTest() {};

  default CloseState start(ConnectionSnapshot connection, boolean served) {
    return CloseStateMachine.start(connection, served);
  }

  default boolean forwards(CloseState state, ConnectionSnapshot connection, RequestKind kind) {
    return CloseStateMachine.forwards(state, connection, kind);
  }

  default CloseState onRequest(CloseState state, ConnectionSnapshot connection, RequestKind kind) {
    return CloseStateMachine.onRequest(state, connection, kind);
  }

  default CloseState onResponse(
      CloseState state,
      ConnectionSnapshot connection,
      long position,
      RequestKind kind,
      boolean canThrottle) {
    return CloseStateMachine.onResponse(state, connection, position, kind, canThrottle);
  }

  default Step<CloseState> advance(CloseState state, ConnectionSnapshot connection) {
    return CloseStateMachine.advance(state, connection);
  }

  default Step<SwitchState> advance(
      SwitchState state,
      ConnectionSnapshot connection,
      boolean connecting,
      boolean canKeepGroupWait) {
    return state.advance(connection, connecting, canKeepGroupWait);
  }
}
