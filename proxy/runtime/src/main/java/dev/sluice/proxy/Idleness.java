package dev.sluice.proxy;

/** The result of checking a connection against the idle timeouts. */
enum Idleness {
  NONE,
  /** There was no activity within the idle timeout. */
  IDLE,
  /** No request completed within the unauthenticated idle timeout. */
  NEVER_SERVED;

  /**
   * Classifies a connection.
   *
   * @param served whether any request has completed
   * @param waiting whether a response is outstanding, in which case timeouts are left to the client
   *     and the broker
   */
  static Idleness of(boolean served, boolean waiting, long age, long still, NetworkConfig network) {
    if (waiting) {
      return NONE;
    }
    if (!served && age > network.unauthenticatedIdleTimeout().toNanos()) {
      return NEVER_SERVED;
    }
    return still > network.idleTimeout().toNanos() ? IDLE : NONE;
  }
}
