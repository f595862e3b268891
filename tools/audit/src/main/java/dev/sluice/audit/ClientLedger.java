package dev.sluice.audit;

import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.ClientIncidents;

/** What is kept of one client. */
sealed interface ClientLedger permits ProducerTopic, ConsumerLedger {

  /** The name of the client. */
  String client();

  ClientIncidents noticed();

  /**
   * How many records were sent after the last one that is known to be written or, of a reader, that
   * it saw.
   */
  long behind();

  /** What comes from now on belongs to this window. */
  void enter(AuditPhase window);
}
