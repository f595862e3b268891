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

/**
 * A Java producer that commits several transactions per second. Records count as acknowledged only
 * after a successful commit.
 */
final class TransactionalProducer implements AuditedClient {

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
  private static final int TRANSACTIONS_PER_SECOND = 5;

  private final ProducerLedger producerTopic;
  private final LoadProfile load;
  private final Map<String, Object> configs;
  private final RateLimiter rateLimiter;
  private final ClientThread thread;
  private long nextSequence;

  TransactionalProducer(
      ProducerLedger producerTopic, LoadProfile load, Map<String, Object> configs) {
    this.producerTopic = producerTopic;
    this.load = load;
    this.configs = configs;
    rateLimiter = new RateLimiter(load.initialRate());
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
  }

  @Override
  public void close() throws InterruptedException {
    thread.abort(); // Still running if the audit was aborted.
  }

  /** Records fatal errors and replaces the producer, as an application would. */
  private void run() {
    while (thread.isRunning()) {
      var producer = new KafkaProducer<byte[], byte[]>(configs);
      try {
        producer.initTransactions();
        while (thread.isRunning()) {
          runTransaction(producer);
        }
      } catch (KafkaException e) {
        producerTopic.incidents().recordException(e);
        rateLimiter.acquire();
      } finally {
        producer.close(CLOSE_TIMEOUT);
      }
    }
    producerTopic.incidents().stopTrackingPauses(System.nanoTime());
  }

  private void runTransaction(KafkaProducer<byte[], byte[]> producer) {
    long firstSequence = nextSequence;
    int records = Math.max(1, rateLimiter.recordsPerSecond() / TRANSACTIONS_PER_SECOND);
    try {
      producer.beginTransaction();
      while (nextSequence < firstSequence + records && thread.isRunning()) {
        rateLimiter.acquire();
        send(producer, nextSequence++);
      }
      producer.commitTransaction();
    } catch (KafkaException e) {
      producerTopic.incidents().recordException(e);
      producer.abortTransaction();
      return;
    }
    for (long sequence = firstSequence; sequence < nextSequence; sequence++) {
      producerTopic.recordAcknowledged(sequence);
    }
  }

  private void send(KafkaProducer<byte[], byte[]> producer, long sequence) {
    var payload = new RecordPayload(producerTopic.client(), sequence);
    producerTopic.produced().recordSent(sequence);
    Future<?> _ =
        producer.send(
            new ProducerRecord<>(
                producerTopic.topic(), payload.key(), payload.value(load.valueBytes())));
  }
}
