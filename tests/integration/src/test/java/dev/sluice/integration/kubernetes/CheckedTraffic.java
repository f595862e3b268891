// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaStatefulSets;
import java.util.Map;
import java.util.Objects;

/**
 * An idempotent producer, a transactional producer and a consumer group that check every record.
 */
final class CheckedTraffic implements AutoCloseable {

  private final Audit audit;

  private CheckedTraffic(Audit audit) {
    this.audit = audit;
  }

  /** Starts the clients, and waits until records arrive. */
  static CheckedTraffic start(String bootstrapServers, Map<String, String> clientConfig) {
    var config =
        AuditConfig.of(bootstrapServers)
            .withClientConfigs(clientConfig)
            .withDirectBootstrapServers(KafkaStatefulSets.PLAINTEXT_SERVERS)
            .withClients(ClientSelection.parse("java-idempotent,java-consumer"))
            .withLoad(new LoadProfile(20, 200));
    // The JVM caches an address for 30 seconds, and an earlier test may just have replaced its pod.
    Audit audit =
        await("reachable brokers")
            .atMost(JavaClients.TIMEOUT.multipliedBy(3))
            .ignoreException(IllegalStateException.class)
            .until(() -> DeliveryAudits.start(config), Objects::nonNull);
    audit.enterPhase(AuditPhase.EVENT);
    return new CheckedTraffic(audit);
  }

  /** Stops the clients, which must still work and must not have lost or duplicated a record. */
  void assertNoWorseThanBrokerRestart() throws InterruptedException {
    ClientImpactAssertions.assertNoWorseThanBrokerRestart(finish());
  }

  /** Stops the clients, which must still work and must not have noticed anything. */
  void assertNoImpact() throws InterruptedException {
    ClientImpactAssertions.assertNoClientImpact(finish());
  }

  private AuditReport finish() throws InterruptedException {
    var _ = DeliveryAudits.awaitProgress(audit);
    return audit.finish();
  }

  @Override
  public void close() {
    audit.close();
  }
}
