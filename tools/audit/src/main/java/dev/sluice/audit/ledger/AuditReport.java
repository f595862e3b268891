// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.util.List;

/**
 * The results of an audit.
 *
 * @param clients a report for each client that ran
 * @param skipped the selected clients that could not run, each with the reason
 * @param verificationErrors failures of the audit itself, which make it inconclusive
 */
public record AuditReport(
    List<ClientReport> clients, List<String> skipped, List<String> verificationErrors) {

  public AuditReport {
    clients = List.copyOf(clients);
    skipped = List.copyOf(skipped);
    verificationErrors = List.copyOf(verificationErrors);
  }

  /** Returns the total over all clients and phases. */
  public long total(AuditMetric metric) {
    return clients.stream().mapToLong(client -> client.total(metric)).sum();
  }
}
