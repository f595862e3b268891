package dev.sluice.audit;

import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.ClientIncidents;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.ClientReport.Reading;
import dev.sluice.audit.ledger.ClientReport.Role;
import dev.sluice.audit.ledger.ConsumedSequences;

/**
 * Tracks the records and incidents of one consumer.
 *
 * @param client the client name
 * @param from the topic being consumed
 */
record ConsumerLedger(String client, ProducerTopic from, Reading reading, ClientIncidents noticed)
    implements ClientLedger {

  static ConsumerLedger of(String client, ProducerTopic from, Role role, boolean ordered) {
    var reading = new Reading(new ConsumedSequences(from.written()), role, ordered);
    return new ConsumerLedger(client, from, reading, new ClientIncidents());
  }

  void saw(int partition, byte[] value) {
    reading.seen().saw(partition, value);
    noticed.progressed(System.nanoTime());
  }

  @Override
  public void enter(AuditPhase window) {
    reading.seen().enter(window);
    noticed.enter(window);
  }

  @Override
  public long behind() {
    return reading.seen().behind();
  }

  boolean hasCaughtUp() {
    return reading.seen().missing(from.witness()) == 0;
  }

  ClientReport report() {
    return ClientReport.reader(client, from.witness(), reading, noticed);
  }
}
