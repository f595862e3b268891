// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.jvm;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** Consumes manually assigned partitions from the beginning. */
final class AssignedPartitionPoller implements Poller {

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  private final List<TopicPartition> partitions;
  private final KafkaConsumer<byte[], byte[]> consumer;

  AssignedPartitionPoller(List<TopicPartition> partitions, Map<String, Object> configs) {
    this.partitions = List.copyOf(partitions);
    consumer = new KafkaConsumer<>(configs);
  }

  @Override
  public void subscribe() {
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
  }

  @Override
  public ConsumerRecords<byte[], byte[]> poll() {
    return consumer.poll(POLL_TIMEOUT);
  }

  @Override
  public void close() {
    consumer.close();
  }
}
