// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.quiesce;

import dev.sluice.proxy.lifecycle.quiesce.ConnectionSnapshot;
import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.lifecycle.quiesce.Step;
import dev.sluice.proxy.lifecycle.quiesce.SwitchState;
import dev.sluice.proxy.runtime.connection.forward.BrokerConnection;
import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import dev.sluice.proxy.runtime.net.NettyFutures;
import io.netty.channel.Channel;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves one connection to another generation as {@link SwitchState} decides, without disconnecting
 * the client.
 *
 * <p>If the broker connection is to be replaced, the new one is opened first, so that the client
 * does not wait for it.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
public final class GenerationSwitch extends ConnectionQuiescer {
  private static final Logger LOG = LoggerFactory.getLogger(GenerationSwitch.class);

  /**
   * The longest fetch wait for which the broker connection is kept. Later requests queue behind the
   * fetch at the broker, even if the proxy has already responded to it.
   */
  private static final long MAX_BLOCKING_FETCH_WAIT_MS = TimeUnit.SECONDS.toMillis(1);

  /** Receives the result, after the switch has stopped intercepting. */
  public interface Listener {
    void onSwitched();

    /** Called if the connection must be closed after all. */
    void onSwitchFailed(DrainDeadline deadline);

    void onSwitchTimedOut();
  }

  private final Successor.InPlace successor;
  private final Listener listener;

  /**
   * Whether this switch must log in to the broker with other credentials for the client. If the
   * client authenticates only during the switch, this is false, and its next request triggers the
   * new login.
   */
  private final boolean replacesLogin;

  private SwitchState state;

  /** The attempt to replace the broker connection, if there is one. */
  private @Nullable Future<Channel> newBroker;

  /**
   * Starts to open the new broker connection, if one is needed.
   *
   * @param graceEnd see {@link SwitchState.Connecting#until}
   */
  public GenerationSwitch(
      ForwardingPath path,
      Successor.InPlace successor,
      long graceEnd,
      DrainDeadline deadline,
      Listener listener) {
    super(path, deadline);
    this.state = new SwitchState.Connecting(graceEnd);
    this.successor = successor;
    this.listener = listener;
    this.replacesLogin = path.broker().isConnected() && successor.changesLogin(path);
    if (wantsNewBroker()) {
      newBroker = connect(graceEnd);
      newBroker.addListener(this::onConnectComplete);
    }
  }

  /**
   * Opens the new broker connection. If the proxy has to log in for the client, it waits for its
   * turn first, because brokers may limit the rate of logins.
   */
  private Future<Channel> connect(long graceEnd) {
    var next = successor.context();
    boolean proxyLogsIn = path.clientInfo().verified().isPresent();
    if (!proxyLogsIn) {
      return path.broker().open(next);
    }
    var eventLoop = connection.eventLoop();
    long maxDelayNanos = (graceEnd - System.nanoTime()) / 2;
    long delayNanos = next.upstream().nextLoginDelayNanos(connection.nodeId(), maxDelayNanos);
    var turn = eventLoop.schedule(() -> true, delayNanos, TimeUnit.NANOSECONDS);
    return NettyFutures.then(turn, eventLoop, _ -> openUnlessAbandoned());
  }

  private Future<Channel> openUnlessAbandoned() {
    if (newBroker == null) { // Cleared by stop().
      return connection.eventLoop().newFailedFuture(new IOException("the switch was abandoned"));
    }
    return path.broker().open(successor.context());
  }

  /** Returns whether the switch fails without a new broker connection. */
  private boolean needsNewBroker() {
    return replacesLogin || successor.needsNewBroker(path);
  }

  /** Returns whether to try to open a new broker connection, even if the old one would do. */
  private boolean wantsNewBroker() {
    // The client's own SASL or share session cannot move to another broker connection.
    if (!path.broker().isConnected() || path.clientInfo().hasBrokerSession()) {
      return false;
    }
    return needsNewBroker() || successor.renewsBrokerConnections() || hasLongFetch();
  }

  private boolean hasLongFetch() {
    var inFlight = path.inFlight();
    // The broker may still hold a Fetch to which the proxy has already written a response.
    long oldest = Math.min(inFlight.writtenPosition(), inFlight.brokerPosition());
    for (long position = oldest; position < inFlight.nextPosition(); position++) {
      if (inFlight.maxWaitMs(position) > MAX_BLOCKING_FETCH_WAIT_MS) {
        return true;
      }
    }
    return false;
  }

  private void onConnectComplete(Future<?> attempt) {
    if (!attempt.isSuccess()) {
      connection
          .withLogKeys(LOG.atDebug())
          .setCause(attempt.cause())
          .log("Cannot connect to a broker with the new configuration");
    }
    scheduleAdvance();
  }

  @Override
  public boolean defersRequests() {
    return !(state instanceof SwitchState.Connecting);
  }

  @Override
  Step<?> advance(ConnectionSnapshot snapshot) {
    boolean connecting = isConnecting();
    var step = state.advance(snapshot, connecting, canKeepRequestInFlight());
    logTransition("Switching", state, step.state());
    state = step.state();
    var channel = usableNewBroker();
    // Decided again each time, because the client may have logged in since the switch began.
    boolean mayKeepClient = successor.decide(path).keepsConnection();
    boolean lacksRequiredBroker = !connecting && channel == null && needsNewBroker();
    if (!mayKeepClient || lacksRequiredBroker) {
      stop();
      listener.onSwitchFailed(deadline());
      return step;
    }
    switch (state) {
      case SwitchState.Connecting _ -> {}
      case SwitchState.AwaitingResponses _ -> path.reads().stopAtFrameBoundary();
      case SwitchState.Ready _ -> {
        if (channel != null) {
          newBroker = null; // Otherwise stop() would close the channel.
        }
        stop();
        path.switchContext(successor.context(), channel);
        listener.onSwitched();
      }
      case SwitchState.TimedOut _ -> listener.onSwitchTimedOut();
    }
    return step;
  }

  /**
   * Returns whether the oldest request's response may arrive after the switch. The broker
   * connection must stay the same, and the response must not avoid a new filter that selects it.
   */
  private boolean canKeepRequestInFlight() {
    if (newBroker != null || !path.isWaitingForBroker()) {
      return false;
    }
    var inFlight = path.inFlight();
    long position = inFlight.respondedPosition();
    return !successor
        .context()
        .hasNewResponseFilter(
            connection.context(), inFlight.apiKey(position), inFlight.version(position));
  }

  private boolean isConnecting() {
    return newBroker != null && !newBroker.isDone();
  }

  @Override
  boolean canEndWait(long position) {
    if (path.inFlight().isFullFetch(position)) {
      if (path.canRepeatFetch()) {
        // The broker can still answer while the new broker connection is being opened.
        return !isConnecting();
      }
      if (connection.isClientInputClosed()) {
        return true; // The client has left, so its Fetch must not hold up the reload.
      }
      // The Fetch cannot be sent again. Some clients report the proxy's substitute response as an
      // error, so use it only if waiting for the broker could end in a force-close.
      return mayOutlastGracePeriod(position);
    }
    return super.canEndWait(position);
  }

  private boolean mayOutlastGracePeriod(long position) {
    var inFlight = path.inFlight();
    long waitNanos = TimeUnit.MILLISECONDS.toNanos(inFlight.maxWaitMs(position));
    return inFlight.receivedNanos(position) + waitNanos - deadline().graceEnd() > 0;
  }

  /**
   * Ends a Fetch that waits at the broker, so that it does not delay the reload. The proxy answers
   * an incremental Fetch itself. For a full Fetch, no such answer suits every client library, so
   * the proxy sends the request again after the reload. That is safe because a Fetch changes no
   * data.
   */
  @Override
  void endWait() {
    var inFlight = path.inFlight();
    if (inFlight.isFullFetch(inFlight.respondedPosition()) && path.canRepeatFetch()) {
      path.repeatFetch();
    } else {
      super.endWait();
    }
  }

  /** Returns the new broker connection if it is open and can replace the old one, or else null. */
  private @Nullable SocketChannel usableNewBroker() {
    if (newBroker == null || path.clientInfo().hasBrokerSession()) {
      return null;
    }
    if (!(newBroker.getNow() instanceof SocketChannel channel)) {
      return null; // The attempt is in progress or has failed.
    }
    boolean open = channel.isActive() && !channel.isInputShutdown();
    return open ? channel : null;
  }

  /** Abandons the switch if it has not happened, and lets requests start again. */
  @Override
  public void stop() {
    super.stop();
    path.reads().cancelStop();
    var attempt = newBroker;
    newBroker = null;
    if (attempt != null) {
      attempt.addListener(_ -> BrokerConnection.discard(attempt));
    }
  }
}
