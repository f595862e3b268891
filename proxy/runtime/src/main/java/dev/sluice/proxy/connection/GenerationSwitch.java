package dev.sluice.proxy.connection;

import dev.sluice.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.protocol.RequestHeaderParser;
import dev.sluice.protocol.reject.RequestTrait;
import dev.sluice.proxy.cluster.Generation;
import dev.sluice.proxy.metrics.DisconnectCause;
import io.netty.channel.Channel;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Quiesces a connection in order to close it or switch it to another generation. The {@link
 * ConnectionQuiescer} is created on demand, so normal traffic does not pay for it.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class GenerationSwitch {

  private static final Logger LOG = LoggerFactory.getLogger(GenerationSwitch.class);

  private final ClientConnection connection;

  private @Nullable ConnectionQuiescer quiescer;

  /** The latest switch, which waits for in-flight requests to complete. */
  private @Nullable PlannedSwitch plan;

  /** A switch whose new upstream connection is still being opened. */
  private @Nullable PlannedSwitch connectingPlan;

  private @Nullable QuiesceOptions connectingOptions;

  GenerationSwitch(ClientConnection connection) {
    this.connection = connection;
  }

  void quiesceAndClose(QuiesceOptions options) {
    cancelSwitch();
    quiesce(options);
  }

  /** Moves the deadline earlier without changing whether the connection is closed or switched. */
  void tightenDeadline(QuiesceOptions options) {
    if (connectingPlan != null) {
      connectingOptions = options;
    } else if (plan != null) {
      quiesce(options.withMode(plan.mode()));
    } else if (isInProgress()) {
      quiesce(options);
    }
  }

  private void quiesce(QuiesceOptions options) {
    if (quiescer == null) {
      if (connection.isClosing()) {
        return;
      }
      quiescer = new ConnectionQuiescer(connection);
    }
    quiescer.quiesce(
        options,
        connection.requestHandler().isAtFrameBoundary(),
        connection.responseWriter().wasServed());
    if (quiescer != null && connection.closer().isClientInputClosed()) {
      quiescer.onClientInputClosed();
    }
  }

  /** See {@link ClientConnection#switchTo}. */
  void switchTo(Generation next, QuiesceOptions options) {
    if (connection.isClosing() || isQuiescingToClose()) {
      return;
    }
    var gateway = next.matchingGateway(connection.gateway());
    boolean reconnects = PlannedSwitch.requiresReconnect(connection, next);
    if (gateway == null || (reconnects && connection.clientInfo().hasAuthenticated())) {
      fallBackToDrain(options);
      return;
    }
    var newPlan = new PlannedSwitch(next, gateway, reconnects, null);
    if (reconnects) {
      connect(newPlan, options);
    } else {
      quiesceForSwitch(newPlan, options);
    }
  }

  private boolean isQuiescingToClose() {
    return quiescer != null && plan == null && quiescer.isInProgress();
  }

  /** Closes the connection instead of switching it, in drain order if a drain is active. */
  private void fallBackToDrain(QuiesceOptions options) {
    cancelSwitch();
    if (!connection.generation().connections().onSwitchImpossible(connection)) {
      quiesceAndClose(options.withMode(QuiesceMode.THROTTLE_AND_CLOSE));
    }
  }

  /** Connects before quiescing, so that the client does not wait for the new connection. */
  private void connect(PlannedSwitch newPlan, QuiesceOptions options) {
    cancelSwitch();
    connectingPlan = newPlan;
    connectingOptions = options;
    newPlan
        .next()
        .connect(connection.nodeId(), connection.clientChannel().eventLoop())
        .addListener((Future<Channel> future) -> onConnectComplete(future, newPlan));
  }

  private void onConnectComplete(Future<Channel> future, PlannedSwitch newPlan) {
    var options = connectingOptions;
    if (!newPlan.equals(connectingPlan) || options == null || connection.isClosing()) {
      BrokerConnection.discard(future);
    } else if (!PlannedSwitch.requiresReconnect(connection, newPlan.next())) {
      BrokerConnection.discard(
          future); // For example, the client has started SASL or a share session meanwhile.
      quiesceForSwitch(newPlan.withoutReconnect(), options);
    } else if (connection.clientInfo().hasAuthenticated()) {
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
    boolean keepUpstream = newPlan.next().hasSameUpstreamSettings(connection.generation());
    LOG.atDebug()
        .addKeyValue("virtualCluster", connection.generation().name())
        .addKeyValue("client", connection.remoteAddress())
        .setCause(cause)
        .log(
            "No broker of the new generation was reached; the connection {}",
            keepUpstream ? "keeps its own" : "is closed quietly");
    if (keepUpstream) {
      quiesceForSwitch(newPlan.withoutReconnect(), options);
    } else {
      fallBackToDrain(options);
    }
  }

  private void quiesceForSwitch(PlannedSwitch newPlan, QuiesceOptions options) {
    cancelSwitch();
    plan = newPlan;
    quiesce(options.withMode(newPlan.mode()));
  }

  private void cancelSwitch() {
    connectingPlan = null;
    if (plan != null) {
      plan.cancel();
      plan = null;
    }
  }

  /** Quiesces with an expired deadline, so that in-flight requests are reported as lost. */
  void expireDeadline() {
    long nowNanos = System.nanoTime();
    quiesceAndClose(
        new QuiesceOptions(
            QuiesceMode.THROTTLE_AND_CLOSE,
            QuiesceLimits.MIN_THROTTLE_TIME.toNanos(),
            nowNanos,
            nowNanos));
  }

  void release() {
    cancelSwitch();
  }

  boolean willReplaceUpstream() {
    return plan != null && plan.reconnects() && plan.isPossible();
  }

  /** Performs the planned switch and returns whether it was possible. Nothing may be in flight. */
  boolean trySwitch() {
    var current = plan;
    if (current == null || !current.isPossible()) {
      cancelSwitch();
      return false;
    }
    plan = null;
    connection.switchGeneration(current.next(), current.gateway(), current.newUpstream());
    return true;
  }

  void onSwitched(Generation previous, QuiesceReport report) {
    previous.connections().onQuiesced(report);
    previous.connections().onSwitchedAway(connection);
  }

  void reset() {
    quiescer = null;
  }

  void onClosed(QuiesceReport report) {
    cancelSwitch();
    connection.generation().connections().onQuiesced(report);
    if (report.count(QuiesceOutcome.FORCED) > 0) {
      connection.closer().forceClose();
    } else {
      connection.close(
          report.count(QuiesceOutcome.CLIENT_LEFT) > 0
              ? DisconnectCause.CLIENT_CLOSED
              : DisconnectCause.DRAINED,
          null);
    }
  }

  boolean hasQuiescer() {
    return quiescer != null;
  }

  boolean isInProgress() {
    return quiescer != null && quiescer.isInProgress();
  }

  /** See {@link ConnectionQuiescer#isDispatching}. */
  boolean isDispatching() {
    return quiescer != null && quiescer.isDispatching();
  }

  ConnectionQuiescer.RequestAction onRequestHeader(
      RequestHeaderParser header, int maxWaitMs, boolean acknowledging) {
    short apiKey = header.apiKey();
    connection.clientInfo().onRequest(apiKey);
    if (quiescer == null) {
      return ConnectionQuiescer.RequestAction.FORWARD;
    }
    if (!header.expectsResponse()) {
      return quiescer.onAcksZeroHeader();
    }
    var trait = acknowledging ? RequestTrait.ACKNOWLEDGING : RequestTrait.PLAIN;
    long position = connection.inFlight().nextPosition();
    return quiescer.onRequestHeader(
        RequestClassifier.classify(position, apiKey, header.apiVersion(), maxWaitMs, trait));
  }

  /** See {@link ConnectionQuiescer#dispatchPending}. */
  void dispatchPending() {
    if (quiescer != null) {
      quiescer.dispatchPending();
    }
  }

  void onReadComplete() {
    if (quiescer != null) {
      quiescer.onBytesRead(connection.requestHandler().isAtFrameBoundary());
    }
  }

  /** See {@link ConnectionQuiescer#onResponseHeader}. */
  int onResponseHeader(long position, short apiKey, short version) {
    return quiescer == null
        ? ConnectionQuiescer.PASS
        : quiescer.onResponseHeader(position, apiKey, version);
  }

  /** Called when the last byte of a response has been passed to the client channel. */
  void onResponseQueued(long position) {
    if (quiescer != null) {
      quiescer.onResponseQueued(position);
    }
  }

  void onResponseWritten(long position) {
    if (quiescer != null) {
      quiescer.onResponseWritten(position);
    }
  }

  void onAcksZeroWritten(int count) {
    if (quiescer != null) {
      quiescer.onAcksZeroWritten(count);
    }
  }

  void onClientInputClosed() {
    if (quiescer != null) {
      quiescer.onClientInputClosed();
    }
  }

  void onClientInactive() {
    if (quiescer != null) {
      quiescer.onClientInactive();
    }
  }

  void onUpstreamInputClosed() {
    if (quiescer != null) {
      quiescer.onUpstreamInputClosed();
    }
  }
}
