// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.jvm;

import dev.sluice.audit.ledger.ConsumerLedger;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;

/** A share consumer that implicitly acknowledges records on the next poll. */
final class SharePoller implements Poller {

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  private final ConsumerLedger ledger;
  private final KafkaShareConsumer<byte[], byte[]> consumer;

  SharePoller(ConsumerLedger ledger, Map<String, Object> configs) {
    this.ledger = ledger;
    consumer = new KafkaShareConsumer<>(configs);
  }

  @Override
  public void subscribe() {
    consumer.setAcknowledgementCommitCallback(
        (_, failure) -> ledger.incidents().maybeRecordException(failure));
    consumer.subscribe(List.of(ledger.source().topic()));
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
