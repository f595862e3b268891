package dev.sluice.audit;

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

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(30);
  private static final int TRANSACTIONS_PER_SECOND = 5;

  private final ProducerTopic channel;
  private final LoadProfile load;
  private final Map<String, Object> settings;
  private final RateLimiter pace;
  private final ClientThread thread;
  private long next;

  TransactionalProducer(ProducerTopic channel, LoadProfile load, Map<String, Object> settings) {
    this.channel = channel;
    this.load = load;
    this.settings = settings;
    pace = new RateLimiter(load.firstRate());
    thread = new ClientThread("audit-load " + channel.client(), this::work);
  }

  @Override
  public void start() {
    thread.start();
  }

  @Override
  public void keepTo(int recordsPerSecond) {
    pace.change(recordsPerSecond);
  }

  @Override
  public void rest() throws InterruptedException {
    thread.end();
  }

  @Override
  public void leave() throws InterruptedException {
    thread.end(); // Still running if the audit was aborted.
  }

  /** Records fatal errors and replaces the producer, as an application would. */
  private void work() {
    while (thread.goesOn()) {
      var producer = new KafkaProducer<byte[], byte[]>(settings);
      try {
        producer.initTransactions();
        while (thread.goesOn()) {
          transact(producer);
        }
      } catch (KafkaException e) {
        channel.noticed().exception(e);
        pace.await();
      } finally {
        producer.close(CLOSE_LIMIT);
      }
    }
    channel.noticed().rested(System.nanoTime());
  }

  private void transact(KafkaProducer<byte[], byte[]> producer) {
    long first = next;
    int records = Math.max(1, pace.perSecond() / TRANSACTIONS_PER_SECOND);
    try {
      producer.beginTransaction();
      while (next < first + records && thread.goesOn()) {
        pace.await();
        send(producer, next++);
      }
      producer.commitTransaction();
    } catch (KafkaException e) {
      channel.noticed().exception(e);
      producer.abortTransaction();
      return;
    }
    for (long sequence = first; sequence < next; sequence++) {
      channel.acknowledged(sequence);
    }
  }

  private void send(KafkaProducer<byte[], byte[]> producer, long sequence) {
    var stamp = new RecordPayload(channel.client(), sequence);
    channel.written().sent(sequence);
    Future<?> _ =
        producer.send(
            new ProducerRecord<>(channel.topic(), stamp.key(), stamp.value(load.valueBytes())));
  }
}
