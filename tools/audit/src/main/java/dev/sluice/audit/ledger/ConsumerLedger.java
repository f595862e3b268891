// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import dev.sluice.audit.ledger.ClientReport.Consumption;
import dev.sluice.audit.ledger.ClientReport.Role;

/**
 * Tracks the records and incidents of one consumer.
 *
 * @param client the client name
 * @param source the topic being consumed
 */
public record ConsumerLedger(
    String client, ProducerLedger source, Consumption consumption, ClientIncidents incidents)
    implements ClientLedger {

  public static ConsumerLedger of(
      String client, ProducerLedger source, Role role, boolean ordered) {
    var consumption = new Consumption(new ConsumedSequences(source.produced()), role, ordered);
    return new ConsumerLedger(client, source, consumption, new ClientIncidents());
  }

  public void recordConsumed(int partition, byte[] value) {
    long nowNanos = System.nanoTime();
    consumption
        .consumed()
        .recordConsumed(partition, value)
        .ifPresent(
            sequence -> incidents.recordLatency(source.produced().ageNanos(sequence, nowNanos)));
    incidents.recordProgress(nowNanos);
  }

  @Override
  public void enterPhase(AuditPhase phase) {
    consumption.consumed().enterPhase(phase);
    incidents.enterPhase(phase);
  }

  @Override
  public long lag() {
    return consumption.consumed().lag();
  }

  public boolean hasCaughtUp() {
    return consumption.consumed().countMissing(source.verified()) == 0;
  }

  public ClientReport report() {
    return ClientReport.forConsumer(client, source.verified(), consumption, incidents);
  }
}
