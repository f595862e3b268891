package dev.sluice.proxy.connection;

import dev.sluice.proxy.config.LimitType;
import dev.sluice.proxy.config.NetworkConfig;
import dev.sluice.proxy.connection.ConnectionCloseState.Action;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.metrics.LogRateLimiter;
import dev.sluice.proxy.net.GracefulChannelCloser;
import dev.sluice.proxy.net.TlsChannels;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a client connection closes, and closes both channels. Bytes that were already read
 * are forwarded before EOF is propagated; see {@link GracefulChannelCloser}.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ConnectionCloser {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionCloser.class);

  private final ClientConnection connection;
  private final SocketChannel clientChannel;
  private final GracefulChannelCloser clientCloser;
  private final long openedNanos = System.nanoTime();

  private @Nullable DisconnectCause firstCause;
  private volatile boolean clientInputClosed;
  private boolean closing;
  private boolean deregistered;

  ConnectionCloser(ClientConnection connection) {
    this.connection = connection;
    this.clientChannel = connection.clientChannel();
    this.clientCloser =
        new GracefulChannelCloser(
            clientChannel, connection.generation().idleTimeout(), this::maybeDeregister);
  }

  boolean isClosing() {
    return closing;
  }

  boolean isClientOutputComplete() {
    return clientCloser.isOutputComplete();
  }

  boolean isDeregistered() {
    return deregistered;
  }

  boolean isClientInputClosed() {
    return clientInputClosed;
  }

  /** Handles EOF from the client, which may still be reading responses. */
  void onClientInputClosed() {
    clientInputClosed = true;
    recordCause(DisconnectCause.CLIENT_CLOSED);
    clientCloser.onInputClosed();
    connection.generationSwitch().onClientInputClosed();
    maybeClose();
  }

  /** Handles the closed client channel. Requests already read are still forwarded. */
  void onClientInactive() {
    clientInputClosed = true;
    recordCause(DisconnectCause.CLIENT_CLOSED);
    connection.generationSwitch().onClientInactive();
    if (!isForwarding()) {
      close(DisconnectCause.CLIENT_CLOSED, null);
    }
    maybeDeregister();
  }

  /** Returns whether a request is waiting for a broker connection or a filter. */
  private boolean isForwarding() {
    return connection.brokerConnection().isConnecting()
        || connection.filters().isFilteringRequest();
  }

  void closeIfClientInactive() {
    if (!clientChannel.isOpen() && !isForwarding()) {
      connection.brokerConnection().flush();
      close(DisconnectCause.CLIENT_CLOSED, null);
    }
  }

  /** Handles a failed TLS handshake with the client. The SSL handler closes the channel. */
  void onHandshakeFailure(Throwable failure) {
    if (failure instanceof SslHandshakeTimeoutException) {
      connection.generation().metrics().recordLimitReached(LimitType.TLS_HANDSHAKE_TIMEOUT);
    }
    if (failure instanceof OutOfMemoryError error) {
      onOutOfMemory(error);
    } else if (TlsChannels.isDisconnect(failure)) {
      recordCause(DisconnectCause.CLIENT_CLOSED);
    } else {
      close(DisconnectCause.TLS_FAILED, TlsChannels.describe(failure));
    }
  }

  void onClientError(Throwable failure) {
    if (failure instanceof OutOfMemoryError error) {
      onOutOfMemory(error);
      return;
    }
    try {
      logFailure(failure);
    } finally { // Close even if logging throws.
      recordCause(DisconnectCause.FAILED);
      if (failure instanceof IOException) {
        TlsChannels.forceClose(clientChannel);
      } else {
        close(DisconnectCause.FAILED, null);
      }
    }
  }

  void onUpstreamInputClosed() {
    var upstream = connection.brokerConnection().upstream();
    if (upstream != null) {
      upstream.closer().onInputClosed();
    }
    connection.generationSwitch().onUpstreamInputClosed();
    close(DisconnectCause.UPSTREAM_CLOSED, null);
  }

  void onUpstreamInactive() {
    close(DisconnectCause.UPSTREAM_CLOSED, null);
    maybeDeregister();
  }

  void onUpstreamError(Throwable failure) {
    if (failure instanceof OutOfMemoryError error) {
      onOutOfMemory(error);
      return;
    }
    try {
      logFailure(failure);
    } finally { // Close even if logging throws.
      close(
          failure instanceof IOException ? DisconnectCause.UPSTREAM_CLOSED : DisconnectCause.FAILED,
          null);
    }
  }

  /** Force-closes first to free the queued buffers, because logging needs memory too. */
  private void onOutOfMemory(OutOfMemoryError failure) {
    boolean alreadyClosing = closing;
    recordCause(DisconnectCause.OUT_OF_MEMORY);
    forceClose();
    if (alreadyClosing) {
      return;
    }
    try {
      maybeLogClose(
          DisconnectCause.OUT_OF_MEMORY,
          "no memory was left for its bytes: "
              + failure.getMessage()
              + "; raise -XX:MaxDirectMemorySize, or -Xmx, or lower limits.maxConnections",
          null);
    } catch (OutOfMemoryError _) {
      // The connection is closed and its cause is recorded, so the log line can be lost.
    }
  }

  private void logFailure(Throwable failure) {
    if (failure instanceof IOException) {
      LOG.atDebug()
          .addKeyValue("virtualCluster", connection.generation().name())
          .setCause(failure)
          .log("Connection reset");
    } else {
      connection
          .generation()
          .logLimiter()
          .tryAcquire(DisconnectCause.FAILED)
          .ifPresent(
              suppressed ->
                  LogRateLimiter.withSuppressed(suppressed, LOG.atError())
                      .addKeyValue("virtualCluster", connection.generation().name())
                      .addKeyValue("client", connection.remoteAddress())
                      .setCause(failure)
                      .log("Closed a connection after a defect of the proxy"));
    }
  }

  /**
   * Closes both channels after their pending writes complete.
   *
   * @param reason the message to log, or null for a routine close
   */
  void close(DisconnectCause cause, @Nullable String reason) {
    close(cause, reason, null);
  }

  /** Closes the connection and logs the reason with the stack trace of the failure, if any. */
  void close(DisconnectCause cause, @Nullable String reason, @Nullable Throwable failure) {
    recordCause(cause);
    if (closing) {
      return;
    }
    closing = true;
    try {
      if (reason != null) {
        maybeLogClose(cause, reason, failure);
      }
    } finally {
      closeChannels(); // Even if logging ran out of memory.
    }
  }

  private void closeChannels() {
    connection.requestHandler().release();
    connection.responseWriter().release();
    connection.filters().release();
    connection.generationSwitch().release();
    var upstream = connection.brokerConnection().upstream();
    if (upstream != null) {
      upstream.closer().close();
    }
    clientCloser.close();
  }

  private void maybeLogClose(DisconnectCause cause, String reason, @Nullable Throwable failure) {
    connection
        .generation()
        .logLimiter()
        .tryAcquire(cause)
        .ifPresent(suppressed -> logClose(cause, reason, failure, suppressed));
  }

  private void logClose(
      DisconnectCause cause, String reason, @Nullable Throwable failure, long suppressed) {
    LogRateLimiter.withSuppressed(
            suppressed, cause == DisconnectCause.REROUTED ? LOG.atInfo() : LOG.atWarn())
        .addKeyValue("virtualCluster", connection.generation().name())
        .addKeyValue("client", connection.remoteAddress())
        .addKeyValue("cause", cause.label())
        .setCause(failure)
        .log("Closed a connection: {}", reason);
  }

  /** Closes the client channel immediately, discarding pending writes. */
  void forceClose() {
    try {
      close(DisconnectCause.FORCED, null);
      var upstream = connection.brokerConnection().upstream();
      if (upstream != null) {
        upstream.closer().closeWithShortTimeout();
      }
    } finally {
      TlsChannels.forceClose(clientChannel);
    }
  }

  /** Sends EOF to the client after pending writes, and keeps reading. */
  void shutdownOutput() {
    recordCause(DisconnectCause.DRAINED);
    clientCloser.shutdownOutput();
  }

  /** Records the cause unless one is already set, and returns the one in effect. */
  private DisconnectCause recordCause(DisconnectCause cause) {
    var first = firstCause;
    if (first != null) {
      return first;
    }
    firstCause = cause;
    return cause;
  }

  /** Propagates the client's EOF, or closes the connection if nothing is in flight. */
  void maybeClose() {
    if (!clientInputClosed) {
      return;
    }
    var action = closeState().nextAction();
    var upstream = connection.brokerConnection().upstream();
    if (action == Action.CLOSE) {
      close(DisconnectCause.CLIENT_CLOSED, null);
    } else if (action == Action.SHUTDOWN_UPSTREAM_OUTPUT && upstream != null) {
      upstream.closer().shutdownOutput();
    }
  }

  /** Removes the connection from its registry once it has closed. Idempotent. */
  void maybeDeregister() {
    if (!deregistered && closeState().isComplete()) {
      deregistered = true;
      connection.generation().metrics().recordCompleted(connection.inFlightCount());
      connection
          .generation()
          .connections()
          .onClosed(connection, recordCause(DisconnectCause.CLIENT_CLOSED));
    }
  }

  private ConnectionCloseState closeState() {
    var brokerConnection = connection.brokerConnection();
    return new ConnectionCloseState(
        clientInputClosed,
        !clientChannel.isOpen(),
        connection.requestHandler().hasBufferedChunks(),
        isForwarding(),
        brokerConnection.isOutputComplete(),
        connection.generationSwitch().isInProgress(),
        closing,
        connection.inFlightCount());
  }

  /** Returns whether a full timeout check on the event loop is needed. Thread-safe. */
  boolean mayHaveTimedOut(long nowNanos, NetworkConfig networkConfig) {
    long timeoutNanos = networkConfig.partialFrameTimeout().toNanos();
    return connection.requestProgress().isStalled(nowNanos, timeoutNanos)
        || connection.responseProgress().isStalled(nowNanos, timeoutNanos)
        || (clientInputClosed && isInactiveFor(nowNanos, networkConfig.partialFrameTimeout()))
        || idleStatus(nowNanos, networkConfig, false) != IdleStatus.ACTIVE;
  }

  private IdleStatus idleStatus(
      long nowNanos, NetworkConfig networkConfig, boolean awaitingResponse) {
    return IdleStatus.of(
        connection.responseWriter().wasServed(),
        awaitingResponse,
        nowNanos - openedNanos,
        nowNanos - connection.lastActivityNanos(),
        networkConfig);
  }

  /** Returns whether a response is outstanding and the client is not the cause of the delay. */
  private boolean isAwaitingResponse() {
    return connection.inFlight().hasPendingResponse()
        && clientChannel.isWritable()
        && !connection.requestHandler().isWithinFrame();
  }

  private boolean isInactiveFor(long nowNanos, Duration timeout) {
    return nowNanos - connection.lastActivityNanos() > timeout.toNanos();
  }

  /**
   * Limits the wait for a response after the client's EOF, since the client is probably gone. The
   * idle timeout applies instead if buffered requests would be lost.
   */
  private boolean hasHalfCloseTimedOut(long nowNanos, NetworkConfig networkConfig) {
    return clientInputClosed
        && isAwaitingResponse()
        && isInactiveFor(
            nowNanos,
            connection.requestHandler().hasBufferedChunks()
                ? networkConfig.idleTimeout()
                : networkConfig.partialFrameTimeout());
  }

  void closeIfTimedOut(long nowNanos, NetworkConfig networkConfig) {
    if (closing) {
      return;
    }
    if (hasHalfCloseTimedOut(nowNanos, networkConfig)) {
      connection.generation().metrics().recordLimitReached(LimitType.PARTIAL_FRAME_TIMEOUT);
      close(DisconnectCause.CLIENT_CLOSED, null);
      return;
    }
    switch (idleStatus(nowNanos, networkConfig, isAwaitingResponse())) {
      case ACTIVE -> closeIfStalled(nowNanos, networkConfig);
      case IDLE -> {
        connection.generation().metrics().recordLimitReached(LimitType.IDLE_TIMEOUT);
        close(DisconnectCause.IDLE, null);
      }
      case NEVER_SERVED -> {
        connection
            .generation()
            .metrics()
            .recordLimitReached(LimitType.UNAUTHENTICATED_IDLE_TIMEOUT);
        close(
            DisconnectCause.IDLE,
            "no request was answered within unauthenticatedIdleTimeout of "
                + networkConfig.unauthenticatedIdleTimeout().toMillis()
                + " ms");
      }
    }
  }

  /** Applies the partial frame timeout, but only to a channel whose reads are enabled. */
  private void closeIfStalled(long nowNanos, NetworkConfig networkConfig) {
    long timeoutNanos = networkConfig.partialFrameTimeout().toNanos();
    if (clientChannel.config().isAutoRead()
        && connection.requestProgress().isStalled(nowNanos, timeoutNanos)) {
      closeStalled("a request of the client", networkConfig);
    } else if (connection.brokerConnection().isReading()
        && connection.responseProgress().isStalled(nowNanos, timeoutNanos)) {
      closeStalled("a response of the broker", networkConfig);
    }
  }

  private void closeStalled(String frameDescription, NetworkConfig networkConfig) {
    connection.generation().metrics().recordLimitReached(LimitType.PARTIAL_FRAME_TIMEOUT);
    close(
        DisconnectCause.STALLED,
        "%s had begun and did not go on within partialFrameTimeout of %d ms"
            .formatted(frameDescription, networkConfig.partialFrameTimeout().toMillis()));
  }
}
