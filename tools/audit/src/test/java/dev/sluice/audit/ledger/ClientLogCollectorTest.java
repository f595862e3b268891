// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.ledger.LogLine.Level;
import org.junit.jupiter.api.Test;

class ClientLogCollectorTest {

  private final ClientLogCollector collector = new ClientLogCollector("audit-");
  private final ClientIncidents plain = new ClientIncidents();
  private final ClientIncidents plainAll = new ClientIncidents();

  ClientLogCollectorTest() {
    collector.register("plain", plain);
    collector.register("plain-all", plainAll);
  }

  @Test
  void shouldCountCancelledRequestsByApi() {
    logFromNetworkClient(
        Level.INFO,
        "[Producer clientId=plain-all] Cancelled in-flight PRODUCE request with correlation id 73 due to node 2 being disconnected (elapsed time since creation: 3ms, elapsed time since send: 3ms, throttle time: 0ms, request timeout: 30000ms)");

    assertThat(count(plainAll, AuditMetric.CANCELLED)).isEqualTo(1);
    assertThat(plainAll.incidentsByMessage(AuditPhase.WARM_UP))
        .containsOnlyKeys("cancelled: PRODUCE");
    assertThat(count(plain, AuditMetric.CANCELLED)).isZero();
  }

  @Test
  void shouldCountDisconnectsExceptIdleCloses() {
    logFromNetworkClient(Level.INFO, "[Producer clientId=plain] Node 3 disconnected.");
    logFromNetworkClient(
        Level.INFO, "[Producer clientId=plain] Idle connection to node 3 disconnected.");

    assertThat(count(plain, AuditMetric.DISCONNECTS)).isEqualTo(1);
  }

  @Test
  void shouldCountRebootstraps() {
    logFromNetworkClient(
        Level.INFO, "[Consumer clientId=plain, groupId=g] Rebootstrapping with Cluster(id)");

    assertThat(count(plain, AuditMetric.REBOOTSTRAPS)).isEqualTo(1);
  }

  @Test
  void shouldGroupMessagesThatDifferOnlyInNumbers() {
    logFromNetworkClient(
        Level.WARN, "[Producer clientId=plain] Got error produce response with id 17 on t-0");
    logFromNetworkClient(
        Level.WARN, "[Producer clientId=plain] Got error produce response with id 18 on t-1");

    assertThat(plain.incidentsByMessage(AuditPhase.WARM_UP))
        .containsEntry("warnings: NetworkClient: Got error produce response with id # on t-#", 2L);
  }

  @Test
  void shouldAttributeByThreadNameWhenClientIdIsMissing() {
    collector.accept(
        new LogLine(Level.ERROR, "Sender", "kafka-producer-network-thread | plain-all", "broken"));
    collector.accept(new LogLine(Level.WARN, "StreamThread", "plain-StreamThread-1", "restarts"));

    assertThat(count(plainAll, AuditMetric.ERRORS)).isEqualTo(1);
    assertThat(count(plain, AuditMetric.WARNINGS)).isEqualTo(1);
  }

  @Test
  void shouldIgnoreVerifierButKeepUnattributedMessages() {
    logFromNetworkClient(Level.WARN, "[Consumer clientId=audit-witness-1, groupId=null] slow");
    logFromNetworkClient(Level.WARN, "[Consumer clientId=stranger, groupId=null] slow");

    assertThat(count(collector.unattributed(), AuditMetric.WARNINGS)).isEqualTo(1);
  }

  private void logFromNetworkClient(Level level, String text) {
    collector.accept(new LogLine(level, "NetworkClient", "some thread", text));
  }

  private static long count(ClientIncidents incidents, AuditMetric metric) {
    return incidents.count(metric, AuditPhase.WARM_UP);
  }
}
