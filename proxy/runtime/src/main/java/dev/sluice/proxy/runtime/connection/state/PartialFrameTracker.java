// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.state;

/**
 * Detects a stalled partial frame in one direction of a connection. Further bytes of an incomplete
 * header do not count as progress, so the entire header must arrive within the timeout.
 *
 * <p>Updated on the connection's event loop; {@link #isStalled} is thread-safe.
 */
final class PartialFrameTracker {

  private volatile boolean inFrame;
  private volatile long lastProgressNanos;
  private boolean inHeader;

  /**
   * Records a read.
   *
   * @param partialHeader whether the bytes end in an incomplete header
   * @param partialBody whether the bytes end in an incomplete body
   */
  void onBytesRead(long nowNanos, boolean partialHeader, boolean partialBody) {
    boolean partial = partialHeader || partialBody;
    if (partial && !(partialHeader && inHeader)) {
      lastProgressNanos = nowNanos;
    }
    inHeader = partialHeader;
    if (inFrame != partial) {
      inFrame = partial;
    }
  }

  /** Restarts the timeout, because the peer could make no progress while reads were paused. */
  void onReadResumed(long nowNanos) {
    if (inFrame) {
      lastProgressNanos = nowNanos;
    }
  }

  void reset() {
    inHeader = false;
    inFrame = false;
  }

  boolean isStalled(long nowNanos, long timeoutNanos) {
    return inFrame && nowNanos - lastProgressNanos > timeoutNanos;
  }
}
