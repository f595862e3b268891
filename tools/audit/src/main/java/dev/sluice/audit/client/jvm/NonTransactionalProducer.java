// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.jvm;

import dev.sluice.audit.client.AuditedClient;
import dev.sluice.audit.client.ClientThread;
import dev.sluice.audit.client.RateLimiter;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.ProducerLedger;
import dev.sluice.audit.ledger.RecordPayload;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/** A non-transactional Java producer that sends records at a fixed rate. */
final class NonTransactionalProducer implements AuditedClient {

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

  private final ProducerLedger producerTopic;
  private final LoadProfile load;
  private final KafkaProducer<byte[], byte[]> producer;
  private final RateLimiter rateLimiter;
  private final ClientThread thread;

  NonTransactionalProducer(
      ProducerLedger producerTopic, LoadProfile load, Map<String, Object> configs) {
    this.producerTopic = producerTopic;
    this.load = load;
    rateLimiter = new RateLimiter(load.initialRate());
    producer = new KafkaProducer<>(configs);
    thread = new ClientThread("audit-load " + producerTopic.client(), this::run);
  }

  @Override
  public void start() {
    thread.start();
  }

  @Override
  public void setRate(int recordsPerSecond) {
    rateLimiter.setRate(recordsPerSecond);
  }

  @Override
  public void stopProducing() throws InterruptedException {
    thread.stop();
    producer.close(CLOSE_TIMEOUT);
  }

  @Override
  public void close() throws InterruptedException {
    thread.abort(); // Still running if the audit was aborted.
    producer.close(Duration.ZERO);
  }

  private void run() {
    for (long sequence = 0; thread.isRunning(); sequence++) {
      rateLimiter.acquire();
      send(sequence);
    }
    producer.flush();
    producerTopic.incidents().stopTrackingPauses(System.nanoTime());
  }

  private void send(long sequence) {
    var payload = new RecordPayload(producerTopic.client(), sequence);
    var record =
        new ProducerRecord<>(
            producerTopic.topic(), payload.key(), payload.value(load.valueBytes()));
    producerTopic.produced().recordSent(sequence);
    try {
      Future<?> _ = producer.send(record, (_, failure) -> onCompletion(sequence, failure));
    } catch (KafkaException e) {
      producerTopic.incidents().recordException(e);
    }
  }

  private void onCompletion(long sequence, @Nullable Exception failure) {
    if (failure == null) {
      producerTopic.recordAcknowledged(sequence);
    } else {
      producerTopic.incidents().recordException(failure);
    }
  }
}
