package dev.sluice.proxy.connection;

/** The result of checking a connection against the idle timeouts. */
enum IdleStatus {
  ACTIVE,
  /** There was no activity within the idle timeout. */
  IDLE,
  /** The client did not authenticate within the authentication timeout. */
  UNAUTHENTICATED
}
