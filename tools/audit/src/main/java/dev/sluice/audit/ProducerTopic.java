package dev.sluice.audit;

import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.ClientIncidents;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.ConsumedSequences;
import dev.sluice.audit.ledger.ProducedSequences;

/**
 * A topic that one producer alone writes, and its books.
 *
 * @param topic the topic
 * @param written what its producer wrote
 * @param witness what the audit finds in it at the end
 * @param noticed what the producer was made to notice
 */
record ProducerTopic(
    String topic, ProducedSequences written, ConsumedSequences witness, ClientIncidents noticed)
    implements ClientLedger {

  static ProducerTopic of(String topic, String producer) {
    var written = new ProducedSequences(producer);
    return new ProducerTopic(topic, written, new ConsumedSequences(written), new ClientIncidents());
  }

  @Override
  public String client() {
    return written.producer();
  }

  /** The record was acknowledged. */
  void acknowledged(long sequence) {
    written.acknowledged(sequence);
    noticed.progressed(System.nanoTime());
  }

  @Override
  public void enter(AuditPhase window) {
    written.enter(window);
    noticed.enter(window);
  }

  @Override
  public long behind() {
    return written.unanswered();
  }

  ClientReport report() {
    return ClientReport.producer(witness, noticed);
  }
}
