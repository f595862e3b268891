package dev.sluice.proxy;

/**
 * Detects a stalled partial frame in one direction of a connection. Further bytes of an incomplete
 * header do not count as progress, so the entire header must arrive within the timeout.
 *
 * <p>Updated on the connection's event loop; {@link #isStuck} is thread-safe.
 */
final class HalfFrame {

  private volatile boolean begun;
  private volatile long progressedAt;
  private boolean inHeader;

  /**
   * Records a read.
   *
   * @param withinHeader whether the bytes end in an incomplete header
   * @param withinBody whether the bytes end in an incomplete body
   */
  void came(long now, boolean withinHeader, boolean withinBody) {
    boolean half = withinHeader || withinBody;
    if (half && !(withinHeader && inHeader)) {
      progressedAt = now;
    }
    inHeader = withinHeader;
    if (begun != half) {
      begun = half;
    }
  }

  /** Restarts the timeout, because the peer could make no progress while reads were paused. */
  void isReadAgain(long now) {
    if (begun) {
      progressedAt = now;
    }
  }

  void forget() {
    inHeader = false;
    begun = false;
  }

  boolean isStuck(long now, long limitNanos) {
    return begun && now - progressedAt > limitNanos;
  }
}
