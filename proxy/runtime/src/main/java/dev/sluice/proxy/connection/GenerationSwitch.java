package dev.sluice.proxy.connection;

import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import io.netty.channel.Channel;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves a connection to another generation without disconnecting the client. Opens a new broker
 * connection if needed, quiesces the connection, and then replaces its context.
 *
 * <p>A quiescing connection starts no further request, so waiting for the switch gains a client
 * nothing.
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

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final BrokerConnection broker;
  private final ConnectionCloser closer;
  private final ConnectionQuiescer quiescer;
  private final Listener listener;

  /** The destination of the pending switch, if there is one. */
  private @Nullable Target target;

  /** The attempt to replace the broker connection, if the pending switch makes one. */
  private @Nullable Future<Channel> newUpstream;

  /** The deadlines for quiescing, which starts when that attempt has completed. */
  private @Nullable QuiesceOptions optionsAfterConnect;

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

  /**
   * Returns why the connection must be closed instead of switched, if it must. The client may have
   * nothing after a switch that it could not get on a new connection.
   */
  Optional<String> findReasonToClose(SharedConnectionContext next) {
    if (next.matchingGateway(state.gateway()) == null) {
      return Optional.of(state.gateway() + " is removed");
    }
    if (clientInfo.hasAuthenticated() && next.hasNewLoginFilter(state.context())) {
      return Optional.of("a new filter has not seen the SASL login");
    }
    if (hasBrokerSession() && mustReplaceUpstream(next)) {
      return Optional.of(
          "the %s session cannot move to a new broker connection"
              .formatted(clientInfo.hasAuthenticated() ? "SASL" : "share"));
    }
    return Optional.empty();
  }

  private boolean mustReplaceUpstream(SharedConnectionContext next) {
    return broker.isConnected() && !next.hasSameUpstreamSettings(state.context());
  }

  /** Returns whether the broker holds a login or acquired records for its connection. */
  private boolean hasBrokerSession() {
    return clientInfo.hasAuthenticated() || clientInfo.isShareConsumer();
  }

  private boolean wantsNewUpstream(Target next) {
    return mustReplaceUpstream(next.context())
        || (broker.isConnected()
            && !hasBrokerSession()
            && (next.reconnectPolicy() == UpstreamReconnectPolicy.WHEN_POSSIBLE
                || hasLongFetch(inFlight)));
  }

  /** See {@link ClientConnection#switchTo}. */
  @SuppressWarnings("ReferenceEquality") // A generation has one context.
  void switchTo(Target next, QuiesceOptions options) {
    if (state.isClosing() || isQuiescingToClose() || next.context() == state.context()) {
      return;
    }
    var earlier = target;
    target = next;
    if (findReasonToClose(next.context()).isPresent()
        || (earlier != null && !earlier.context().hasSameUpstreamSettings(next.context()))) {
      fallBackToDrain(options);
    } else if (earlier != null) {
      tightenDeadline(options);
    } else if (wantsNewUpstream(next)) {
      // Connects before quiescing, so that the client does not wait for the new connection.
      var attempt = next.context().upstream().connect(state.nodeId(), state.eventLoop());
      newUpstream = attempt;
      optionsAfterConnect = options;
      attempt.addListener(_ -> onConnectComplete(attempt));
    } else {
      quiescer.quiesce(options.withMode(QuiesceMode.SWITCH));
    }
  }

  private void onConnectComplete(Future<Channel> attempt) {
    var next = target;
    var options = optionsAfterConnect;
    if (!attempt.equals(newUpstream) || next == null || options == null) {
      return;
    }
    optionsAfterConnect = null;
    if (!attempt.isSuccess()) {
      LOG.atDebug()
          .addKeyValue("virtualCluster", state.context().name())
          .addKeyValue("client", state.remoteAddress())
          .setCause(attempt.cause())
          .log("Cannot connect to a broker with the new configuration");
    }
    if (hasBrokerSession()) {
      discardNewUpstream(); // The client has started the session meanwhile.
    }
    if (canSwitchTo(next)) {
      quiescer.quiesce(options.withMode(QuiesceMode.SWITCH));
    } else {
      fallBackToDrain(options);
    }
  }

  private boolean canSwitchTo(Target next) {
    return findReasonToClose(next.context()).isEmpty()
        && (usableNewUpstream() != null || !mustReplaceUpstream(next.context()));
  }

  private @Nullable SocketChannel usableNewUpstream() {
    return newUpstream != null
            && newUpstream.getNow() instanceof SocketChannel channel
            && channel.isActive()
            && !channel.isInputShutdown()
        ? channel
        : null;
  }

  /** Moves the deadline earlier without changing whether the connection is closed or switched. */
  void tightenDeadline(QuiesceOptions options) {
    if (optionsAfterConnect != null) {
      optionsAfterConnect = options;
    } else if (quiescer.isQuiescing()) {
      quiescer.quiesce(target == null ? options : options.withMode(QuiesceMode.SWITCH));
    }
  }

  boolean isQuiescingToClose() {
    return target == null && quiescer.isQuiescing();
  }

  /** Closes the connection instead of switching it, in drain order if a drain is active. */
  private void fallBackToDrain(QuiesceOptions options) {
    cancelSwitch();
    listener.onSwitchImpossible(options);
  }

  void cancelSwitch() {
    target = null;
    optionsAfterConnect = null;
    discardNewUpstream();
  }

  private void discardNewUpstream() {
    var attempt = newUpstream;
    newUpstream = null;
    if (attempt != null) {
      attempt.addListener(_ -> BrokerConnection.discard(attempt));
    }
  }

  /**
   * Performs the pending switch and reports the result to the quiescer. Nothing may be in flight.
   */
  void onReadyToSwitch() {
    if (usableNewUpstream() != null) {
      broker.awaitRequestsProcessed(() -> completeSwitch(true));
    } else {
      completeSwitch(false);
    }
  }

  private void completeSwitch(boolean reconnects) {
    if (!quiescer.isQuiescing()) {
      return;
    }
    var next = target;
    var channel = usableNewUpstream();
    // Decided again, because the connection has been in use since the switch began.
    if (next != null && canSwitchTo(next) && reconnects == (channel != null)) {
      if (reconnects) {
        newUpstream = null;
      }
      cancelSwitch();
      var gateway = Objects.requireNonNull(next.context().matchingGateway(state.gateway()));
      state.switchContext(next.context(), gateway);
      next.onSwitched().run();
      broker.onContextSwitched(channel);
      quiescer.onSwitchCompleted(reconnects);
      return;
    }
    cancelSwitch();
    quiescer.onSwitchFailed();
    if (reconnects && broker.isOutputComplete()) {
      closer.onUpstreamInputClosed(); // Its output was shut down for the switch.
    }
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
