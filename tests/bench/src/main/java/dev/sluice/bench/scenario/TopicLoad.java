// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.scenario;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** A producer and a consumer of one partition, which stay connected between rounds. */
final class TopicLoad implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final TopicPartition partition;
  private final byte[] value;
  private final KafkaProducer<byte[], byte[]> producer;
  private final KafkaConsumer<byte[], byte[]> consumer;

  /**
   * Creates the clients. The consumer starts at the first record.
   *
   * @param batchBytes the producer's {@code batch.size}
   * @param fetchBytes the size of a Fetch response, which has at least one batch
   */
  TopicLoad(
      Map<String, Object> connection,
      String topic,
      int recordBytes,
      int batchBytes,
      int fetchBytes) {
    partition = new TopicPartition(topic, 0);
    value = new byte[recordBytes];
    new Random(0).nextBytes(value);
    var producerConfig = new HashMap<>(connection);
    producerConfig.put(ProducerConfig.BATCH_SIZE_CONFIG, batchBytes);
    producerConfig.put(ProducerConfig.ACKS_CONFIG, "1");
    producerConfig.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, false);
    producer =
        new KafkaProducer<>(producerConfig, new ByteArraySerializer(), new ByteArraySerializer());
    var consumerConfig = new HashMap<>(connection);
    consumerConfig.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    consumerConfig.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, fetchBytes);
    // The fetch that follows the last record of a round must not wait for the next round.
    consumerConfig.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 1);
    consumer =
        new KafkaConsumer<>(
            consumerConfig, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    consumer.assign(List.of(partition));
  }

  /** Produces a multiple of the record size in bytes, and waits until they are acknowledged. */
  void produce(int bytes) {
    var failure = new AtomicReference<@Nullable Exception>();
    for (int sent = 0; sent < bytes && failure.get() == null; sent += value.length) {
      var _ =
          producer.send(
              new ProducerRecord<>(partition.topic(), 0, null, value),
              (_, exception) -> failure.compareAndSet(null, exception));
    }
    producer.flush();
    if (failure.get() != null) {
      throw new IllegalStateException("Cannot produce to " + partition, failure.get());
    }
  }

  /** Consumes what a call of {@link #produce} with the same argument has written. */
  void consume(int bytes) {
    long received = 0;
    while (received < bytes) {
      var records = consumer.poll(TIMEOUT);
      if (records.isEmpty()) {
        break;
      }
      for (var record : records) {
        received += record.value().length;
      }
    }
    if (received != bytes) {
      throw new IllegalStateException(
          "Consumed %d bytes of %s instead of %d".formatted(received, partition, bytes));
    }
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
    consumer.close(CloseOptions.timeout(Duration.ZERO));
  }
}
