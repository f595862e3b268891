// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.jvm;

import dev.sluice.audit.client.AuditedClient;
import dev.sluice.audit.client.ClientThread;
import dev.sluice.audit.ledger.ConsumerLedger;
import java.util.function.Function;
import org.apache.kafka.common.KafkaException;

/** Polls on a dedicated thread and adds each record to a ledger. */
final class PollingConsumer implements AuditedClient {

  private final ConsumerLedger ledger;
  private final Poller poller;
  private final ClientThread thread;

  PollingConsumer(ConsumerLedger ledger, Function<ConsumerLedger, Poller> pollerFactory) {
    this.ledger = ledger;
    this.poller = pollerFactory.apply(ledger);
    thread = new ClientThread("audit-read " + ledger.client(), this::run);
  }

  @Override
  public void start() {
    thread.start();
  }

  @Override
  public void stopProducing() {
    ledger.incidents().stopTrackingPauses(System.nanoTime());
  }

  @Override
  public void close() throws InterruptedException {
    thread.stop();
  }

  private void run() {
    try (poller) {
      poller.subscribe();
      while (thread.isRunning()) {
        poll();
      }
      poller.commitFinalOffsets();
    } catch (KafkaException e) {
      ledger.incidents().recordException(e);
    }
  }

  /** Records exceptions and keeps polling, as a robust application would. */
  private void poll() {
    try {
      poller.poll().forEach(record -> ledger.recordConsumed(record.partition(), record.value()));
    } catch (KafkaException | IllegalStateException e) {
      ledger.incidents().recordException(e);
    }
  }
}
