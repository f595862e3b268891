// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

/**
 * A topic with a single producer, and that producer's ledger.
 *
 * @param produced the records sent and acknowledged
 * @param verified the records found in the topic after the run
 * @param incidents the producer's incidents
 */
public record ProducerLedger(
    String topic, ProducedSequences produced, ConsumedSequences verified, ClientIncidents incidents)
    implements ClientLedger {

  public static ProducerLedger of(String topic, String producer) {
    var produced = new ProducedSequences(producer);
    return new ProducerLedger(
        topic, produced, new ConsumedSequences(produced), new ClientIncidents());
  }

  @Override
  public String client() {
    return produced.producer();
  }

  public void recordAcknowledged(long sequence) {
    produced.recordAcknowledged(sequence);
    long nowNanos = System.nanoTime();
    incidents.recordProgress(nowNanos);
    incidents.recordLatency(produced.ageNanos(sequence, nowNanos));
  }

  @Override
  public void enterPhase(AuditPhase phase) {
    produced.enterPhase(phase);
    incidents.enterPhase(phase);
  }

  @Override
  public long lag() {
    return produced.lag();
  }

  public ClientReport report() {
    return ClientReport.forProducer(verified, incidents);
  }
}
