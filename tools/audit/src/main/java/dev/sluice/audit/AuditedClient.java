package dev.sluice.audit;

/**
 * A client under audit. The owner calls {@link #start}, {@link #rest} and {@link #leave} once each,
 * in that order and never concurrently.
 */
interface AuditedClient {

  /** Starts the client without blocking. */
  void start();

  /** Sets the produce rate. Consumers ignore it. */
  default void keepTo(int recordsPerSecond) {}

  /**
   * Stops sending and waits, with a timeout, for outstanding acknowledgements. Consumers keep
   * polling.
   */
  void rest() throws InterruptedException;

  /** Closes the client gracefully, with a timeout. */
  void leave() throws InterruptedException;
}
