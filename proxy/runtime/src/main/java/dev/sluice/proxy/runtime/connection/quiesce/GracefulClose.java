// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.quiesce;

import dev.sluice.proxy.lifecycle.quiesce.CloseState;
import dev.sluice.proxy.lifecycle.quiesce.CloseStateMachine;
import dev.sluice.proxy.lifecycle.quiesce.ConnectionSnapshot;
import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.lifecycle.quiesce.RequestKind;
import dev.sluice.proxy.lifecycle.quiesce.Step;
import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.proxy.protocol.rewrite.ThrottleSupport;
import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import java.util.concurrent.TimeUnit;

/**
 * Closes one connection as {@link CloseStateMachine} decides. If the client closes its side first,
 * {@link ConnectionCloser} ends the connection as it always does.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
public final class GracefulClose extends ConnectionQuiescer {

  /** Receives the progress of the close. */
  public interface Listener {
    /** Called when the proxy has begun to send EOF to the client. */
    void onHalfClosed();

    /** Called before the proxy closes a connection whose client has not closed it. */
    void onEnded(boolean forced);
  }

  private final Listener listener;
  private CloseState state;

  public GracefulClose(ForwardingPath path, DrainDeadline deadline, Listener listener) {
    super(path, deadline);
    this.listener = listener;
    this.state = new CloseState.AwaitingHandshake();
    if (connection.isClosing()) {
      onClosing();
    } else {
      enter(CloseStateMachine.start(snapshot(), connection.wasServed()));
    }
  }

  @Override
  public boolean onRequest(RequestHeaderParser header) {
    var kind = header.expectsResponse() ? kindOf(header.apiKey()) : RequestKind.ACKS_ZERO;
    var snapshot = snapshot();
    boolean forward = CloseStateMachine.forwards(state, snapshot, kind);
    enter(CloseStateMachine.onRequest(state, snapshot, kind));
    return forward;
  }

  @Override
  public int onResponse(long position) {
    short apiKey = path.inFlight().apiKey(position);
    boolean canThrottle =
        ThrottleSupport.shouldClientThrottle(apiKey, path.inFlight().version(position));
    var snapshot = snapshot();
    enter(CloseStateMachine.onResponse(state, snapshot, position, kindOf(apiKey), canThrottle));
    return state instanceof CloseState.ThrottleQueued queued && queued.position() == position
        ? (int) TimeUnit.NANOSECONDS.toMillis(snapshot.client().throttleNanos())
        : 0;
  }

  /**
   * Called when the connection is closing for another reason, so that EOF is already on its way.
   */
  public void onClosing() {
    if (!(state instanceof CloseState.HalfClosed || state instanceof CloseState.Closed)) {
      state = new CloseState.HalfClosed(System.nanoTime());
      listener.onHalfClosed();
      scheduleAdvance();
    }
  }

  @Override
  Step<?> advance(ConnectionSnapshot snapshot) {
    var step = CloseStateMachine.advance(state, snapshot);
    enter(step.state());
    return step;
  }

  private void enter(CloseState next) {
    if (next.equals(state)) {
      return;
    }
    logTransition("Closing", state, next);
    state = next;
    switch (next) {
      case CloseState.ReadsStopped _ -> path.reads().stopAtFrameBoundary();
      case CloseState.HalfClosed _ -> halfClose();
      case CloseState.Closed(boolean forced) -> close(forced);
      case CloseState.AwaitingHandshake _,
          CloseState.AwaitingCommit _,
          CloseState.AwaitingThrottle _,
          CloseState.ThrottleQueued _,
          CloseState.Throttled _ -> {}
    }
  }

  private void halfClose() {
    path.broker().delayReconnect(deadline().maxBacklogWaitNanos(System.nanoTime()));
    path.closer().shutdownOutput();
    path.reads().cancelStop();
    listener.onHalfClosed();
  }

  private void close(boolean forced) {
    var closer = path.closer();
    stop();
    listener.onEnded(forced);
    // A reset makes the next write of an acks=0 producer fail if it has not noticed the EOF. After
    // a normal close that write would succeed, and the producer would never resend its records.
    if (path.clientInfo().isAcksZeroProducer()
        && !connection.isClientInputClosed()
        && closer.isClientOutputAcknowledged()) {
      connection.clientChannel().config().setSoLinger(0);
    }
    if (forced) {
      closer.forceCloseAtDeadline();
    } else {
      closer.closeWithoutClientEof();
    }
  }
}
