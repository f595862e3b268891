package dev.sluice.audit;

import dev.sluice.audit.ledger.RecordPayload;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/** A non-transactional Java producer that sends records at a fixed rate. */
final class PlainProducer implements AuditedClient {

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(30);

  private final ProducerTopic channel;
  private final LoadProfile load;
  private final KafkaProducer<byte[], byte[]> producer;
  private final RateLimiter pace;
  private final ClientThread thread;

  PlainProducer(ProducerTopic channel, LoadProfile load, Map<String, Object> settings) {
    this.channel = channel;
    this.load = load;
    pace = new RateLimiter(load.firstRate());
    producer = new KafkaProducer<>(settings);
    thread = new ClientThread("audit-load " + channel.client(), this::send);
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
    producer.close(CLOSE_LIMIT);
  }

  @Override
  public void leave() throws InterruptedException {
    thread.end(); // Still running if the audit was aborted.
    producer.close(Duration.ZERO);
  }

  private void send() {
    for (long sequence = 0; thread.goesOn(); sequence++) {
      pace.await();
      send(sequence);
    }
    producer.flush();
    channel.noticed().rested(System.nanoTime());
  }

  private void send(long sequence) {
    var stamp = new RecordPayload(channel.client(), sequence);
    var sent = new ProducerRecord<>(channel.topic(), stamp.key(), stamp.value(load.valueBytes()));
    channel.written().sent(sequence);
    try {
      Future<?> _ = producer.send(sent, (_, failure) -> answered(sequence, failure));
    } catch (KafkaException e) {
      channel.noticed().exception(e);
    }
  }

  private void answered(long sequence, @Nullable Exception failure) {
    if (failure == null) {
      channel.acknowledged(sequence);
    } else {
      channel.noticed().exception(failure);
    }
  }
}
