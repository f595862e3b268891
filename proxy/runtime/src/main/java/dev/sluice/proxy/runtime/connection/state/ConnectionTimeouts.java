// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

import dev.sluice.proxy.runtime.config.NetworkConfig;
import java.time.Duration;

/**
 * Tracks a connection's activity for the idle and partial frame timeouts. All times are values of
 * {@link System#nanoTime}.
 *
 * <p>Use only on the connection's event loop, except for {@link #mayHaveTimedOut}.
 */
public final class ConnectionTimeouts {

  private final ConnectionState state;
  private final PartialFrameTracker requestProgress = new PartialFrameTracker();
  private final PartialFrameTracker responseProgress = new PartialFrameTracker();
  private final long connectedNanos = System.nanoTime();
  private volatile long lastActivityNanos = connectedNanos;

  /**
   * When the authentication timeout starts. During a TLS handshake, this is the handshake's
   * deadline.
   */
  private volatile long authenticationStartNanos = lastActivityNanos;

  public ConnectionTimeouts(ConnectionState state) {
    this.state = state;
  }

  public void onTlsHandshakeStarted(Duration handshakeTimeout) {
    authenticationStartNanos = System.nanoTime() + handshakeTimeout.toNanos();
  }

  public void onTlsHandshakeCompleted() {
    authenticationStartNanos = System.nanoTime();
  }

  public void recordActivity() {
    lastActivityNanos = System.nanoTime();
  }

  public long connectedNanos() {
    return connectedNanos;
  }

  public long lastActivityNanos() {
    return lastActivityNanos;
  }

  public void onRequestBytes(boolean partialHeader, boolean partialBody) {
    requestProgress.onBytesRead(lastActivityNanos, partialHeader, partialBody);
  }

  public void onResponseBytes(boolean partialHeader, boolean partialBody) {
    responseProgress.onBytesRead(lastActivityNanos, partialHeader, partialBody);
  }

  public void onClientReadResumed() {
    requestProgress.onReadResumed(System.nanoTime());
  }

  public void onBrokerReadResumed() {
    responseProgress.onReadResumed(System.nanoTime());
  }

  public void onBrokerReplaced() {
    responseProgress.reset();
  }

  public boolean isRequestStalled(long nowNanos, long timeoutNanos) {
    return requestProgress.isStalled(nowNanos, timeoutNanos);
  }

  public boolean isResponseStalled(long nowNanos, long timeoutNanos) {
    return responseProgress.isStalled(nowNanos, timeoutNanos);
  }

  /** Returns whether a full timeout check on the event loop is needed. Thread-safe. */
  public boolean mayHaveTimedOut(long nowNanos, NetworkConfig networkConfig) {
    long timeoutNanos = networkConfig.partialFrameTimeout().toNanos();
    return isRequestStalled(nowNanos, timeoutNanos)
        || isResponseStalled(nowNanos, timeoutNanos)
        || (state.isClientInputClosed()
            && isInactiveFor(nowNanos, networkConfig.partialFrameTimeout()))
        || isAuthenticationOverdue(nowNanos, networkConfig)
        || isInactiveFor(nowNanos, networkConfig.idleTimeout());
  }

  public boolean isAuthenticationOverdue(long nowNanos, NetworkConfig networkConfig) {
    return !state.isAuthenticated()
        && nowNanos - authenticationStartNanos > networkConfig.authenticationTimeout().toNanos()
        && state.requiresSasl();
  }

  public boolean isInactiveFor(long nowNanos, Duration timeout) {
    return nowNanos - lastActivityNanos > timeout.toNanos();
  }
}
