// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditThresholds;
import java.util.List;

/**
 * The audit clients of one virtual cluster in a demo scenario, and their thresholds.
 *
 * @param clients the selection, in the syntax of {@code sluice audit --clients}
 * @param description the explanation printed with their report
 */
record DemoClients(String cluster, String clients, AuditThresholds thresholds, String description) {

  /** Leaves exceptions to {@link DemoExceptions}, which judges them by their type. */
  private static final AuditThresholds DATA_INTEGRITY_ONLY =
      AuditThresholds.DEFAULT.withMaxCount(AuditMetric.EXCEPTIONS, Long.MAX_VALUE);

  /** Returns clients for the virtual cluster that serves while the other fails. */
  static List<DemoClients> forProxyScenario() {
    // This consumer reads from a non-idempotent producer with five requests in flight, which is the
    // most sensitive client.
    return List.of(
        new DemoClients(
            Playground.ORDERS,
            "java-classic",
            // Exceptions and cancellations are allowed: the Java client reports a retriable
            // failure for a commit during its reconnect backoff, and retries a cancelled fetch.
            DATA_INTEGRITY_ONLY
                .withMaxCount(AuditMetric.REBOOTSTRAPS, 0)
                .withMaxCount(AuditMetric.REBALANCES, 0),
            "served throughout; retries are reported but allowed"));
  }

  /** Returns clients for a rolling restart. They also prove that {@code payments} has recovered. */
  static List<DemoClients> forRollScenario() {
    // Without idempotence, Kafka itself may duplicate a record when the leader changes.
    return List.of(
        new DemoClients(
            Playground.PAYMENTS,
            "java-idempotent,java-consumer",
            DATA_INTEGRITY_ONLY,
            "drained, and brokers killed and restarted; only data integrity is checked"));
  }
}
