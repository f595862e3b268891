package dev.sluice.audit;

import dev.sluice.audit.ledger.AuditMetric;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** A consumer group member, using either group protocol, that commits its offsets. */
final class GroupPoller implements Poller {

  private static final Duration POLL = Duration.ofMillis(100);

  /** Short enough that a commit is likely to overlap any disruption. */
  private static final Duration COMMIT = Duration.ofMillis(500);

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);

  private final ConsumerLedger book;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private long lastCommit = System.nanoTime();

  GroupPoller(ConsumerLedger book, Map<String, Object> settings) {
    this.book = book;
    consumer = new KafkaConsumer<>(settings);
  }

  @Override
  public void begin() {
    consumer.subscribe(List.of(book.from().topic()), new Rebalances());
  }

  /** Commits before polling, when the previous records have been recorded. */
  @Override
  public ConsumerRecords<byte[], byte[]> poll() {
    if (System.nanoTime() - lastCommit > COMMIT.toNanos()) {
      lastCommit = System.nanoTime();
      consumer.commitAsync((_, failure) -> book.noticed().outcome(failure));
    }
    return consumer.poll(POLL);
  }

  @Override
  public void settle() {
    consumer.commitSync(CLOSE_LIMIT);
  }

  @Override
  public void close() {
    consumer.close();
  }

  /** Counts every assignment after the first as a rebalance. */
  private final class Rebalances implements ConsumerRebalanceListener {

    private final AtomicBoolean begun = new AtomicBoolean();

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      if (begun.getAndSet(true)) {
        book.noticed().noticed(AuditMetric.REBALANCES, "assigned again");
      }
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      // Counted by the next assignment, so that closing is not counted as a rebalance.
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
      book.noticed().noticed(AuditMetric.REBALANCES, "partitions lost");
    }
  }
}
