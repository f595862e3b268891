// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client;

import dev.sluice.audit.ledger.LogLine;
import java.util.function.Consumer;

/**
 * Provides the log output of the Kafka clients in this JVM, independently of the logging backend.
 */
@FunctionalInterface
public interface ClientLogSource {

  /**
   * Redirects {@code org.apache.kafka} messages at INFO and above to the listener, which may be
   * called on any thread.
   *
   * @return a subscription that restores the logging configuration when closed
   */
  Subscription subscribe(Consumer<LogLine> listener);

  /** An active log subscription. */
  @FunctionalInterface
  interface Subscription extends AutoCloseable {

    @Override
    void close();
  }
}
