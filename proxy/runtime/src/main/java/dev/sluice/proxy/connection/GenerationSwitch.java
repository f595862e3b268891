package dev.sluice.proxy.connection;

import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.proxy.config.NodeAddressMapping;
import io.netty.channel.Channel;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a connection to another generation without disconnecting the client. Opens a new broker
 * connection if needed, quiesces the connection, and then replaces its context.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class GenerationSwitch {

  private static final Logger LOG = LoggerFactory.getLogger(GenerationSwitch.class);

  /**
   * The longest fetch wait for which the upstream connection is kept. Later requests queue behind
   * the fetch at the broker, even if the proxy has already responded to it.
   */
  private static final long MAX_BLOCKING_FETCH_WAIT_MS = TimeUnit.SECONDS.toMillis(1);

  interface Listener {
    /** Called when the connection must be drained because it cannot be switched. */
    void onSwitchImpossible(QuiesceOptions options);
  }

  /**
   * The generation to switch to.
   *
   * @param onSwitched runs when the connection has adopted the context
   */
  record Target(
      SharedConnectionContext context,
      UpstreamReconnectPolicy reconnectPolicy,
      Runnable onSwitched) {}

  /**
   * A generation switch that is performed once the connection has no requests in flight.
   *
   * @param gateway the client's gateway in the next generation
   * @param reconnects whether the upstream connection is replaced
   * @param newUpstream the replacement channel, or null if none is needed or connected
   */
  private record PlannedSwitch(
      Target next,
      NodeAddressMapping gateway,
      boolean reconnects,
      @Nullable SocketChannel newUpstream) {

    PlannedSwitch withUpstream(SocketChannel channel) {
      return new PlannedSwitch(next, gateway, reconnects, channel);
    }

    PlannedSwitch withoutReconnect() {
      return new PlannedSwitch(next, gateway, false, null);
    }

    QuiesceMode mode() {
      return reconnects ? QuiesceMode.SWITCH_AND_RECONNECT : QuiesceMode.SWITCH_KEEP_UPSTREAM;
    }

    boolean isPossible() {
      return !reconnects
          || (newUpstream != null && newUpstream.isActive() && !newUpstream.isInputShutdown());
    }

    void cancel() {
      if (newUpstream != null) {
        newUpstream.close();
      }
    }
  }

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final BrokerConnection broker;
  private final ConnectionCloser closer;
  private final ConnectionQuiescer quiescer;
  private final Listener listener;

  /** The latest switch, which waits for in-flight requests to complete. */
  private @Nullable PlannedSwitch plan;

  /** A switch whose new upstream connection is still being opened. */
  private @Nullable PlannedSwitch connectingPlan;

  private @Nullable QuiesceOptions connectingOptions;

  GenerationSwitch(
      ConnectionState state,
      InFlightRequests inFlight,
      ClientInfo clientInfo,
      BrokerConnection broker,
      ConnectionCloser closer,
      ConnectionQuiescer quiescer,
      Listener listener) {
    this.state = state;
    this.inFlight = inFlight;
    this.clientInfo = clientInfo;
    this.broker = broker;
    this.closer = closer;
    this.quiescer = quiescer;
    this.listener = listener;
  }

  /** Moves the deadline earlier without changing whether the connection is closed or switched. */
  void tightenDeadline(QuiesceOptions options) {
    if (connectingPlan != null) {
      connectingOptions = options;
    } else if (plan != null) {
      quiescer.quiesce(options.withMode(plan.mode()));
    } else if (quiescer.isQuiescing()) {
      quiescer.quiesce(options);
    }
  }

  /** See {@link ClientConnection#switchTo}. */
  void switchTo(Target next, QuiesceOptions options) {
    if (state.isClosing() || isQuiescingToClose()) {
      return;
    }
    var gateway = next.context().matchingGateway(state.gateway());
    if (gateway == null || losesSaslSession(next.context())) {
      fallBackToDrain(options);
      return;
    }
    boolean reconnects = requiresReconnect(next);
    var newPlan = new PlannedSwitch(next, gateway, reconnects, null);
    if (reconnects) {
      connect(newPlan, options);
    } else {
      quiesceForSwitch(newPlan, options);
    }
  }

  /** Returns whether a switch would replace the broker connection on which the client logged in. */
  boolean losesSaslSession(SharedConnectionContext next) {
    return clientInfo.hasAuthenticated()
        && canReconnect()
        && !next.hasSameUpstreamSettings(state.context());
  }

  boolean isQuiescingToClose() {
    return plan == null && quiescer.isQuiescing();
  }

  /** Closes the connection instead of switching it, in drain order if a drain is active. */
  private void fallBackToDrain(QuiesceOptions options) {
    cancelSwitch();
    listener.onSwitchImpossible(options);
  }

  /** Connects before quiescing, so that the client does not wait for the new connection. */
  private void connect(PlannedSwitch newPlan, QuiesceOptions options) {
    cancelSwitch();
    connectingPlan = newPlan;
    connectingOptions = options;
    newPlan
        .next()
        .context()
        .upstream()
        .connect(state.nodeId(), state.eventLoop())
        .addListener((Future<Channel> future) -> onConnectComplete(future, newPlan));
  }

  private void onConnectComplete(Future<Channel> future, PlannedSwitch newPlan) {
    var options = connectingOptions;
    if (!newPlan.equals(connectingPlan) || options == null || state.isClosing()) {
      BrokerConnection.discard(future);
    } else if (!requiresReconnect(newPlan.next())) {
      // For example, the client has started SASL or a share session meanwhile.
      BrokerConnection.discard(future);
      quiesceForSwitch(newPlan.withoutReconnect(), options);
    } else if (clientInfo.hasAuthenticated()) {
      BrokerConnection.discard(future);
      fallBackToDrain(options);
    } else if (future.isSuccess()) {
      quiesceForSwitch(newPlan.withUpstream((SocketChannel) future.getNow()), options);
    } else {
      onConnectFailed(newPlan, options, future.cause());
    }
  }

  /** Keeps the current upstream connection if the upstream settings are unchanged. */
  private void onConnectFailed(PlannedSwitch newPlan, QuiesceOptions options, Throwable cause) {
    boolean keepUpstream = newPlan.next().context().hasSameUpstreamSettings(state.context());
    LOG.atDebug()
        .addKeyValue("virtualCluster", state.context().name())
        .addKeyValue("client", state.remoteAddress())
        .setCause(cause)
        .log(
            "Cannot connect to a broker with the new configuration; {}",
            keepUpstream
                ? "keeping the existing broker connection"
                : "draining the client connection");
    if (keepUpstream) {
      quiesceForSwitch(newPlan.withoutReconnect(), options);
    } else {
      fallBackToDrain(options);
    }
  }

  private void quiesceForSwitch(PlannedSwitch newPlan, QuiesceOptions options) {
    cancelSwitch();
    plan = newPlan;
    quiescer.quiesce(options.withMode(newPlan.mode()));
  }

  void cancelSwitch() {
    connectingPlan = null;
    if (plan != null) {
      plan.cancel();
      plan = null;
    }
  }

  /**
   * Performs the planned switch and reports the result to the quiescer. Nothing may be in flight.
   */
  void onReadyToSwitch() {
    if (plan != null && plan.reconnects() && plan.isPossible()) {
      broker.awaitRequestsProcessed(() -> completeSwitch(true));
    } else {
      completeSwitch(false);
    }
  }

  private void completeSwitch(boolean reconnects) {
    if (!quiescer.isQuiescing()) {
      return;
    }
    var current = plan;
    if (current != null && current.isPossible()) {
      plan = null;
      state.switchContext(current.next().context(), current.gateway());
      current.next().onSwitched().run();
      broker.onContextSwitched(current.newUpstream());
      quiescer.onSwitchCompleted(reconnects);
      return;
    }
    cancelSwitch();
    quiescer.onSwitchFailed();
    if (reconnects && broker.isOutputComplete()) {
      closer.onUpstreamInputClosed(); // Its output was shut down for the switch.
    }
  }

  /**
   * Returns whether there is an upstream connection that may be replaced. A share consumer always
   * keeps its connection, because the broker would otherwise release its acquired records. This is
   * safe because the Kafka cluster is the same.
   */
  private boolean canReconnect() {
    return broker.isConnected() && !clientInfo.isShareConsumer();
  }

  /** Returns whether the switch needs a new upstream connection. */
  private boolean requiresReconnect(Target next) {
    if (!canReconnect()) {
      return false;
    }
    if (!next.context().hasSameUpstreamSettings(state.context())) {
      return true;
    }
    return !clientInfo.hasAuthenticated()
        && (next.reconnectPolicy() == UpstreamReconnectPolicy.WHEN_POSSIBLE
            || hasLongFetch(inFlight));
  }

  private static boolean hasLongFetch(InFlightRequests inFlight) {
    for (long position = inFlight.writtenPosition();
        position < inFlight.nextPosition();
        position++) {
      if (inFlight.maxWaitMs(position) > MAX_BLOCKING_FETCH_WAIT_MS) {
        return true;
      }
    }
    return false;
  }
}
