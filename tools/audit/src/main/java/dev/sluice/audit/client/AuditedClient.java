// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client;

/**
 * A client under audit. The owner calls {@link #start}, {@link #stopProducing} and {@link #close}
 * once each, in that order and never concurrently.
 */
public interface AuditedClient {

  /** Starts the client without blocking. */
  void start();

  /** Sets the produce rate. Consumers ignore it. */
  default void setRate(int recordsPerSecond) {}

  /**
   * Stops sending and waits, with a timeout, for outstanding acknowledgements. Consumers keep
   * polling.
   */
  void stopProducing() throws InterruptedException;

  /** Closes the client gracefully, with a timeout. */
  void close() throws InterruptedException;
}
