// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import dev.sluice.audit.client.AuditedClient;
import dev.sluice.audit.ledger.ClientLedger;
import java.util.function.Supplier;

/** A client that has not been created yet, with its ledger. */
record ClientDefinition(ClientLedger ledger, Supplier<AuditedClient> factory) {}
