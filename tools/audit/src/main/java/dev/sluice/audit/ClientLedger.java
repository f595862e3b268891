package dev.sluice.audit;

import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.ClientIncidents;

/** Tracks the records and incidents of one client. */
sealed interface ClientLedger permits ProducerTopic, ConsumerLedger {

  /** Returns the client name. */
  String client();

  ClientIncidents noticed();

  /** Returns the number of records sent after the last acknowledged or consumed record. */
  long behind();

  /** Attributes subsequent records and incidents to the given phase. */
  void enter(AuditPhase window);
}
