package dev.sluice.audit;

import java.util.function.Function;
import org.apache.kafka.common.KafkaException;

/** Polls on a dedicated thread and adds each record to a ledger. */
final class PollingReader implements AuditedClient {

  private final ConsumerLedger book;
  private final Poller poller;
  private final ClientThread thread;

  PollingReader(ConsumerLedger book, Function<ConsumerLedger, Poller> poller) {
    this.book = book;
    this.poller = poller.apply(book);
    thread = new ClientThread("audit-read " + book.client(), this::read);
  }

  @Override
  public void start() {
    thread.start();
  }

  @Override
  public void rest() {
    book.noticed().rested(System.nanoTime());
  }

  @Override
  public void leave() throws InterruptedException {
    thread.end();
  }

  private void read() {
    try (poller) {
      poller.begin();
      while (thread.goesOn()) {
        poll();
      }
      poller.settle();
    } catch (KafkaException e) {
      book.noticed().exception(e);
    }
  }

  /** Records exceptions and keeps polling, as a robust application would. */
  private void poll() {
    try {
      poller.poll().forEach(found -> book.saw(found.partition(), found.value()));
    } catch (KafkaException | IllegalStateException e) {
      book.noticed().exception(e);
    }
  }
}
