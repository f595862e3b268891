package dev.sluice.audit;

import java.util.function.Supplier;

/** A client that has not been created yet, with its ledger. */
record PendingClient(ClientLedger book, Supplier<AuditedClient> client) {}
