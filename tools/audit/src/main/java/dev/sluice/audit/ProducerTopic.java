package dev.sluice.audit;

import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.ClientIncidents;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.ConsumedSequences;
import dev.sluice.audit.ledger.ProducedSequences;

/**
 * A topic with a single producer, and that producer's ledger.
 *
 * @param written the records sent and acknowledged
 * @param witness the records found in the topic after the run
 * @param noticed the producer's incidents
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
