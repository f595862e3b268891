package dev.sluice.audit;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;

/** A share consumer that implicitly acknowledges records on the next poll. */
final class SharePoller implements Poller {

  private static final Duration POLL = Duration.ofMillis(100);

  private final ConsumerLedger book;
  private final KafkaShareConsumer<byte[], byte[]> consumer;

  SharePoller(ConsumerLedger book, Map<String, Object> settings) {
    this.book = book;
    consumer = new KafkaShareConsumer<>(settings);
  }

  @Override
  public void begin() {
    consumer.setAcknowledgementCommitCallback((_, failure) -> book.noticed().outcome(failure));
    consumer.subscribe(List.of(book.from().topic()));
  }

  @Override
  public ConsumerRecords<byte[], byte[]> poll() {
    return consumer.poll(POLL);
  }

  @Override
  public void close() {
    consumer.close();
  }
}
