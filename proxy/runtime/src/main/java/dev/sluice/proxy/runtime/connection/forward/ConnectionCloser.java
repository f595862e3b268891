// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.CloseController;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.ConnectionTimeouts;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.LogRateLimiter;
import dev.sluice.proxy.runtime.net.GracefulChannelCloser;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.upstream.BrokerRouteVerifier;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a client connection closes, and closes both channels. Bytes that were already read
 * are forwarded before EOF is propagated; see {@link GracefulChannelCloser}.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
public final class ConnectionCloser implements CloseController {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionCloser.class);

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final ConnectionTimeouts timeouts;
  private final ConnectionMemory memory;
  private final ReadController reads;
  private final ConnectionFilters filters;
  private final BrokerConnection broker;
  private final ResponseWriter responseWriter;
  private final RequestHandler requestHandler;
  private final Runnable onClosing;
  private final SocketChannel clientChannel;
  private final GracefulChannelCloser clientCloser;

  private @Nullable DisconnectCause firstCause;

  ConnectionCloser(
      ConnectionState state,
      InFlightRequests inFlight,
      ClientInfo clientInfo,
      ConnectionTimeouts timeouts,
      ConnectionMemory memory,
      ReadController reads,
      ConnectionFilters filters,
      BrokerConnection broker,
      ResponseWriter responseWriter,
      RequestHandler requestHandler,
      Runnable onClosing) {
    this.onClosing = onClosing;
    this.state = state;
    this.inFlight = inFlight;
    this.clientInfo = clientInfo;
    this.timeouts = timeouts;
    this.memory = memory;
    this.reads = reads;
    this.filters = filters;
    this.broker = broker;
    this.responseWriter = responseWriter;
    this.requestHandler = requestHandler;
    this.clientChannel = state.clientChannel();
    this.clientCloser =
        new GracefulChannelCloser(clientChannel, state.context().idleTimeout(), this::onProgress);
  }

  public boolean isClientOutputComplete() {
    return clientCloser.isOutputComplete();
  }

  public boolean isClientOutputAcknowledged() {
    return clientCloser.isOutputAcknowledged();
  }

  @Override
  public void onClientInputClosed() {
    state.markClientInputClosed();
    recordCause(DisconnectCause.CLIENT_CLOSED);
    clientCloser.onInputClosed();
    onProgress();
  }

  /**
   * Handles the closed client channel. Requests that were already read are still forwarded, because
   * an {@code acks=0} producer considers them sent.
   */
  @Override
  public void onClientInactive() {
    state.markClientInputClosed();
    recordCause(DisconnectCause.CLIENT_CLOSED);

    closeIfClientInactive();
    reads.updateBrokerReads();
    onProgress();
  }

  /**
   * Returns whether a request is waiting for a broker connection, memory, a filter or the parser.
   */
  boolean isForwarding() {
    return broker.isConnecting()
        || memory.requests().isWaiting()
        || filters.isFilteringRequest()
        || reads.isResumeScheduled();
  }

  /** Ends the connection of a client that is gone, once none of its requests waits in the proxy. */
  void closeIfClientInactive() {
    if (clientChannel.isOpen() || isForwarding()) {
      return;
    }
    // A client that left during its login cannot complete it, so its requests would wait forever.
    boolean loggingIn = state.requiresSasl() && !state.hasEverAuthenticated();
    if (loggingIn || !requestHandler.hasBufferedChunks()) {
      broker.flush();
      state.close(DisconnectCause.CLIENT_CLOSED, null);
    }
  }

  /** Handles a failed TLS handshake with the client. The SSL handler closes the channel. */
  @Override
  public void onHandshakeFailure(Throwable failure) {
    if (failure instanceof SslHandshakeTimeoutException) {
      state.metrics().recordLimitReached(LimitType.TLS_HANDSHAKE_TIMEOUT);
    }
    if (failure instanceof OutOfMemoryError error) {
      onOutOfMemory(error);
    } else if (SocketChannels.isDisconnect(failure)) {
      recordCause(DisconnectCause.CLIENT_CLOSED);
    } else {
      state.close(DisconnectCause.TLS_FAILED, SocketChannels.describe(failure));
    }
  }

  @Override
  public void onClientError(Throwable failure) {
    if (failure instanceof OutOfMemoryError error) {
      onOutOfMemory(error);
      return;
    }
    try {
      logFailure(failure);
    } finally { // Close even if logging throws.
      boolean reset = failure instanceof IOException && SocketChannels.isDisconnect(failure);
      recordCause(reset ? DisconnectCause.CLIENT_CLOSED : DisconnectCause.FAILED);
      if (failure instanceof IOException) {
        SocketChannels.forceClose(clientChannel);
      } else {
        state.close(DisconnectCause.FAILED, null);
      }
    }
  }

  @Override
  public void onUpstreamInputClosed() {
    broker.onInputClosed();

    state.close(DisconnectCause.UPSTREAM_CLOSED, null);
  }

  @Override
  public void onUpstreamInactive() {
    state.close(DisconnectCause.UPSTREAM_CLOSED, null);
    onProgress();
  }

  @Override
  public void onUpstreamError(Throwable failure) {
    if (failure instanceof OutOfMemoryError error) {
      onOutOfMemory(error);
      return;
    }
    try {
      logFailure(failure);
    } finally { // Close even if logging throws.
      state.close(
          failure instanceof IOException ? DisconnectCause.UPSTREAM_CLOSED : DisconnectCause.FAILED,
          null);
    }
  }

  /** Force-closes first to free the queued buffers, because logging needs memory too. */
  private void onOutOfMemory(OutOfMemoryError failure) {
    boolean alreadyClosing = state.isClosing();
    recordCause(DisconnectCause.OUT_OF_MEMORY);
    forceClose();
    if (alreadyClosing) {
      return;
    }
    try {
      maybeLogClose(
          DisconnectCause.OUT_OF_MEMORY,
          "out of buffer memory: "
              + failure.getMessage()
              + ". Increase -XX:MaxDirectMemorySize or -Xmx, or reduce limits.maxMemory or limits.maxConnections.",
          null);
    } catch (OutOfMemoryError _) {
      // The connection is closed and its cause is recorded, so the log line can be lost.
    }
  }

  private void logFailure(Throwable failure) {
    if (failure instanceof IOException) {
      state.withLogKeys(LOG.atDebug()).setCause(failure).log("Connection reset");
    } else {
      state
          .context()
          .logLimiter()
          .tryAcquire(DisconnectCause.FAILED)
          .ifPresent(
              suppressed ->
                  LogRateLimiter.withSuppressed(suppressed, state.withLogKeys(LOG.atError()))
                      .setCause(failure)
                      .log("Closed connection after an internal error"));
    }
  }

  @Override
  public void close(DisconnectCause cause, @Nullable String reason, @Nullable Throwable failure) {
    var effectiveCause = recordCause(cause);
    if (state.isClosing()) {
      return;
    }
    state.markClosing();
    try {
      var loginError = state.loginError();
      if (loginError != null) {
        maybeLogClose(DisconnectCause.AUTHENTICATION_FAILED, loginError, failure);
        recordForStatus(effectiveCause, loginError);
      } else if (reason != null) {
        maybeLogClose(cause, reason, failure);
        recordForStatus(effectiveCause, cause == effectiveCause ? reason : "");
      } else {
        recordForStatus(effectiveCause, "");
      }
    } finally {
      closeChannels(cause); // Even if logging ran out of memory.
    }
  }

  /** Called when the close begins, because a refused client may keep its socket open for long. */
  private void recordForStatus(DisconnectCause cause, String detail) {
    var address = state.remoteAddress().getAddress();
    var now = state.context().proxy().clock().instant();
    state.metrics().recentDisconnects().record(cause, address, clientInfo.clientId(), detail, now);
  }

  private void closeChannels(DisconnectCause cause) {
    requestHandler.release();
    responseWriter.release();
    filters.release();
    memory.onClosing();
    onClosing.run();
    reads.updateClientReads();
    reads.updateBrokerReads();
    broker.close();
    boolean refused =
        cause == DisconnectCause.UPSTREAM_UNREACHABLE
            || cause == DisconnectCause.UNKNOWN_BROKER
            || cause == DisconnectCause.WRONG_CLUSTER;
    if ((refused && inFlight.nextPosition() == 0) || isRefusedBehindTunnel(cause)) {
      // The client could not have connected to the broker, and a reset is the closest to that.
      // An EOF in place of the first response tells franz-go not to retry.
      SocketChannels.reset(clientChannel);
    } else {
      clientCloser.close();
    }
  }

  /** A tunnel to a stopped broker accepts the connection, and closes it without a response. */
  private boolean isRefusedBehindTunnel(DisconnectCause cause) {
    if (cause != DisconnectCause.UPSTREAM_CLOSED || state.wasServed() || !broker.isConnected()) {
      return false;
    }
    var address = BrokerRouteVerifier.of(broker.channel()).endpoint();
    return state.context().config().addressMappings().find(address).isPresent();
  }

  private void maybeLogClose(DisconnectCause cause, String reason, @Nullable Throwable failure) {
    var suppressed = state.context().logLimiter().tryAcquire(cause);
    var event =
        suppressed.isPresent()
            ? LogRateLimiter.withSuppressed(suppressed.getAsLong(), LOG.atWarn())
            : LOG.atDebug();
    state
        .withLogKeys(event)
        .addKeyValue("cause", cause.label())
        .setCause(failure)
        .log("Closed connection: {}", reason);
  }

  /** Closes the client channel immediately, discarding pending writes. */
  public void forceClose() {
    try {
      state.close(DisconnectCause.FORCED, null);
      broker.closeWithShortTimeout();
    } finally {
      SocketChannels.forceClose(clientChannel);
    }
  }

  /** Force-closes at the drain deadline, which takes precedence over an earlier half-close. */
  public void forceCloseAtDeadline() {
    if (firstCause == DisconnectCause.DRAINED) {
      firstCause = DisconnectCause.FORCED;
    }
    forceClose();
  }

  /** Closes a drained connection without waiting for the client's EOF. */
  public void closeWithoutClientEof() {
    try {
      state.close(DisconnectCause.DRAINED, null);
    } finally {
      SocketChannels.forceClose(clientChannel);
    }
  }

  /** Sends EOF to the client after pending writes, and keeps reading. */
  public void shutdownOutput() {
    recordCause(DisconnectCause.DRAINED);
    clientCloser.shutdownOutput();
  }

  /** Records the cause unless one is already set, and returns the one in effect. */
  private DisconnectCause recordCause(DisconnectCause cause) {
    var first = firstCause;
    if (first != null) {
      return first;
    }
    // After a rejected login, it does not matter which side closes first.
    firstCause = state.loginError() == null ? cause : DisconnectCause.AUTHENTICATION_FAILED;
    return firstCause;
  }

  @Override
  public void onProgress() {
    if (state.isClientInputClosed()) {
      propagateClientEof();
      maybeDeregister();
    }
    state.interceptor().onProgress();
  }

  /** Once all requests are forwarded, sends EOF to the broker, or closes if none is in flight. */
  private void propagateClientEof() {
    if (state.isClosing() || requestHandler.hasBufferedChunks() || isForwarding()) {
      return;
    }
    // The EOF of a handshake is not passed on, because its broker connection ends with a reset.
    boolean handshake = broker.hasCarriedOnlyHandshake();
    int neverCompleted = handshake && requestHandler.isWithinFrame() ? 1 : 0;
    if (inFlightCount() <= neverCompleted) {
      state.close(DisconnectCause.CLIENT_CLOSED, null);
    } else if (!handshake) {
      broker.shutdownOutput();
    }
  }

  /** Ends the connection when the client is gone and its requests are forwarded. Idempotent. */
  private void maybeDeregister() {
    if (!state.isDeregistered() && !clientChannel.isOpen() && broker.isOutputComplete()) {
      state.markDeregistered();
      state.metrics().recordCompleted(inFlightCount());
      memory.onClosed();
      state.owner().onClosed(recordCause(DisconnectCause.CLIENT_CLOSED));
    }
  }

  /** Returns the number of in-flight requests, including unwritten {@code acks=0} requests. */
  public int inFlightCount() {
    return inFlight.size() + broker.pendingAcksZero();
  }

  /** Returns whether a response is outstanding and the client is not the cause of the delay. */
  private boolean isAwaitingResponse() {
    return inFlight.hasPendingResponse()
        && clientChannel.isWritable()
        && !requestHandler.isWithinFrame();
  }

  /**
   * Limits the wait for a response after the client's EOF, since the client is probably gone. The
   * idle timeout applies instead if buffered requests would be lost.
   */
  private boolean hasHalfCloseTimedOut(long nowNanos, NetworkConfig networkConfig) {
    return state.isClientInputClosed()
        && isAwaitingResponse()
        && timeouts.isInactiveFor(
            nowNanos,
            requestHandler.hasBufferedChunks()
                ? networkConfig.idleTimeout()
                : networkConfig.partialFrameTimeout());
  }

  void closeIfTimedOut(long nowNanos, NetworkConfig networkConfig) {
    if (memory.isBlockingOthers(nowNanos, networkConfig.partialFrameTimeout())) {
      state.metrics().recordLimitReached(LimitType.PARTIAL_FRAME_TIMEOUT);
      state.close(
          DisconnectCause.STALLED,
          "a request or response held memory for longer than partialFrameTimeout of %s while other connections were waiting for it"
              .formatted(DurationFormat.format(networkConfig.partialFrameTimeout())));
      forceClose();
    }
    if (state.isClosing()) {
      return;
    }
    if (hasHalfCloseTimedOut(nowNanos, networkConfig)) {
      state.metrics().recordLimitReached(LimitType.PARTIAL_FRAME_TIMEOUT);
      state.close(DisconnectCause.CLIENT_CLOSED, null);
      return;
    }
    if (timeouts.isAuthenticationOverdue(nowNanos, networkConfig)) {
      state.metrics().recordLimitReached(LimitType.AUTHENTICATION_TIMEOUT);
      state.close(
          DisconnectCause.UNAUTHENTICATED,
          "the client did not authenticate within unauthenticatedIdleTimeout of "
              + DurationFormat.format(networkConfig.authenticationTimeout())
              + "; check its security.protocol, and whether the broker or the proxy is overloaded");
    } else if (isAwaitingResponse()
        && timeouts.isInactiveFor(nowNanos, responseTimeout(networkConfig))) {
      state.metrics().recordLimitReached(LimitType.IDLE_TIMEOUT);
      state.close(
          DisconnectCause.STALLED,
          "the broker has not responded to %s for %s"
              .formatted(
                  ApiRegistry.name(inFlight.apiKey(inFlight.respondedPosition())),
                  DurationFormat.format(responseTimeout(networkConfig))));
    } else if (!isAwaitingResponse()
        && timeouts.isInactiveFor(nowNanos, networkConfig.idleTimeout())) {
      state.metrics().recordLimitReached(LimitType.IDLE_TIMEOUT);
      state.close(DisconnectCause.IDLE, null);
    } else {
      closeIfStalled(nowNanos, networkConfig);
    }
  }

  /**
   * Both peers may have vanished. A short idle timeout must not cut off a wait that Kafka intends.
   */
  private Duration responseTimeout(NetworkConfig networkConfig) {
    long position = inFlight.respondedPosition();
    short apiKey = inFlight.apiKey(position);
    var intended =
        apiKey == ApiKeys.JOIN_GROUP.id || apiKey == ApiKeys.SYNC_GROUP.id
            ? NetworkConfig.DEFAULT_IDLE_TIMEOUT
            : Duration.ofMillis(Math.max(0, inFlight.maxWaitMs(position)));
    return Collections.max(
        List.of(networkConfig.idleTimeout(), intended.plus(networkConfig.partialFrameTimeout())));
  }

  /** Applies the partial frame timeout, but only to a channel whose reads are enabled. */
  private void closeIfStalled(long nowNanos, NetworkConfig networkConfig) {
    long timeoutNanos = networkConfig.partialFrameTimeout().toNanos();
    if (reads.isReadingClient() && timeouts.isRequestStalled(nowNanos, timeoutNanos)) {
      closeStalled("request from the client", networkConfig);
    } else if (reads.isReadingBroker() && timeouts.isResponseStalled(nowNanos, timeoutNanos)) {
      closeStalled("response from the broker", networkConfig);
    }
  }

  private void closeStalled(String frameDescription, NetworkConfig networkConfig) {
    state.metrics().recordLimitReached(LimitType.PARTIAL_FRAME_TIMEOUT);
    state.close(
        DisconnectCause.STALLED,
        "a partial %s stalled for longer than partialFrameTimeout of %s"
            .formatted(
                frameDescription, DurationFormat.format(networkConfig.partialFrameTimeout())));
  }
}
