// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.jvm;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.ConsumerLedger;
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

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  /** Short enough that a commit is likely to overlap any disruption. */
  private static final Duration COMMIT_INTERVAL = Duration.ofMillis(500);

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  private final ConsumerLedger ledger;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private long lastCommitNanos = System.nanoTime();

  GroupPoller(ConsumerLedger ledger, Map<String, Object> configs) {
    this.ledger = ledger;
    consumer = new KafkaConsumer<>(configs);
  }

  @Override
  public void subscribe() {
    consumer.subscribe(List.of(ledger.source().topic()), new RebalanceCounter());
  }

  /** Commits before polling, when the previous records have been recorded. */
  @Override
  public ConsumerRecords<byte[], byte[]> poll() {
    if (System.nanoTime() - lastCommitNanos > COMMIT_INTERVAL.toNanos()) {
      lastCommitNanos = System.nanoTime();
      consumer.commitAsync((_, failure) -> ledger.incidents().maybeRecordException(failure));
    }
    return consumer.poll(POLL_TIMEOUT);
  }

  @Override
  public void commitFinalOffsets() {
    consumer.commitSync(CLOSE_TIMEOUT);
  }

  @Override
  public void close() {
    consumer.close();
  }

  /** Counts every assignment after the first as a rebalance. */
  private final class RebalanceCounter implements ConsumerRebalanceListener {

    private final AtomicBoolean assignedBefore = new AtomicBoolean();

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      if (assignedBefore.getAndSet(true)) {
        ledger.incidents().record(AuditMetric.REBALANCES, "partitions reassigned");
      }
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      // Counted by the next assignment, so that closing is not counted as a rebalance.
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
      ledger.incidents().record(AuditMetric.REBALANCES, "partitions lost");
    }
  }
}
