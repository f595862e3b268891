package dev.sluice.proxy.connection;

import dev.sluice.proxy.config.NetworkConfig;
import java.time.Duration;

/**
 * Tracks a connection's activity for the idle and partial frame timeouts. All times are values of
 * {@link System#nanoTime}.
 *
 * <p>Use only on the connection's event loop, except for {@link #mayHaveTimedOut}.
 */
final class ConnectionTimeouts {

  private final ConnectionState state;
  private final PartialFrameTracker requestProgress = new PartialFrameTracker();
  private final PartialFrameTracker responseProgress = new PartialFrameTracker();
  private volatile long lastActivityNanos = System.nanoTime();

  /**
   * When the authentication timeout starts. During a TLS handshake, this is the handshake's
   * deadline.
   */
  private volatile long authenticationStartNanos = lastActivityNanos;

  ConnectionTimeouts(ConnectionState state) {
    this.state = state;
  }

  void onTlsHandshakeStarted(Duration handshakeTimeout) {
    authenticationStartNanos = System.nanoTime() + handshakeTimeout.toNanos();
  }

  void onTlsHandshakeCompleted() {
    authenticationStartNanos = System.nanoTime();
  }

  void recordActivity() {
    lastActivityNanos = System.nanoTime();
  }

  long lastActivityNanos() {
    return lastActivityNanos;
  }

  void onRequestBytes(boolean partialHeader, boolean partialBody) {
    requestProgress.onBytesRead(lastActivityNanos, partialHeader, partialBody);
  }

  void onResponseBytes(boolean partialHeader, boolean partialBody) {
    responseProgress.onBytesRead(lastActivityNanos, partialHeader, partialBody);
  }

  void onClientReadResumed() {
    requestProgress.onReadResumed(System.nanoTime());
  }

  void onBrokerReadResumed() {
    responseProgress.onReadResumed(System.nanoTime());
  }

  void onBrokerReplaced() {
    responseProgress.reset();
  }

  boolean isRequestStalled(long nowNanos, long timeoutNanos) {
    return requestProgress.isStalled(nowNanos, timeoutNanos);
  }

  boolean isResponseStalled(long nowNanos, long timeoutNanos) {
    return responseProgress.isStalled(nowNanos, timeoutNanos);
  }

  /** Returns whether a full timeout check on the event loop is needed. Thread-safe. */
  boolean mayHaveTimedOut(long nowNanos, NetworkConfig networkConfig) {
    long timeoutNanos = networkConfig.partialFrameTimeout().toNanos();
    return isRequestStalled(nowNanos, timeoutNanos)
        || isResponseStalled(nowNanos, timeoutNanos)
        || (state.isClientInputClosed()
            && isInactiveFor(nowNanos, networkConfig.partialFrameTimeout()))
        || isAuthenticationOverdue(nowNanos, networkConfig)
        || isInactiveFor(nowNanos, networkConfig.idleTimeout());
  }

  boolean isAuthenticationOverdue(long nowNanos, NetworkConfig networkConfig) {
    return !state.isAuthenticated()
        && nowNanos - authenticationStartNanos > networkConfig.authenticationTimeout().toNanos()
        && !state.context().upstream().allowsAnonymousClients();
  }

  boolean isInactiveFor(long nowNanos, Duration timeout) {
    return nowNanos - lastActivityNanos > timeout.toNanos();
  }
}
