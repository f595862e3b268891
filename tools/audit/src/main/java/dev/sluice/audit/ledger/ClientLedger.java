// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

/** Tracks the records and incidents of one client. */
public sealed interface ClientLedger permits ProducerLedger, ConsumerLedger {

  /** Returns the client name. */
  String client();

  ClientIncidents incidents();

  /** Returns the number of records sent after the last acknowledged or consumed record. */
  long lag();

  /** Attributes subsequent records and incidents to the given phase. */
  void enterPhase(AuditPhase phase);
}
