// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.jvm;

import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Adapts a Java consumer for use by one polling thread. Client exceptions propagate to the caller.
 */
interface Poller extends AutoCloseable {

  /** Subscribes to the topic or assigns its partitions. */
  void subscribe();

  /** Waits briefly for records. */
  Iterable<ConsumerRecord<byte[], byte[]>> poll();

  /** Commits offsets before closing, if the consumer has a group. */
  default void commitFinalOffsets() {}

  @Override
  void close();
}
