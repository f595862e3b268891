// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import static dev.sluice.integration.fixture.ClientImpactAssertions.assertNoClientImpact;
import static dev.sluice.integration.fixture.ClientImpactAssertions.assertNoWorseThanBrokerRestart;
import static dev.sluice.integration.fixture.DeliveryAudits.awaitProgress;
import static dev.sluice.integration.fixture.ReloadTestHarness.NEIGHBOR;
import static dev.sluice.integration.fixture.ReloadTestHarness.ORDERS;
import static dev.sluice.proxy.runtime.ConfigOverrides.withFilters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.ReloadTestHarness;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.drain.DrainReport;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Takes audited clients through reloads, restarts and drains of their virtual cluster. */
@ExtendWith(SharedClusterExtension.class)
@Execution(ExecutionMode.CONCURRENT)
@Tag("integration")
class ClientImpactIT {

  private static final String NEIGHBOR_CLIENTS = "java-plain,java-classic";

  @ParameterizedTest
  @ValueSource(strings = {"java", "others"})
  void shouldNotAffectClientsWhenConnectionsAreKept(String clients, LocalCluster kafka)
      throws Exception {
    try (var harness = new ReloadTestHarness(kafka);
        var audit = startAudit(harness, ORDERS, kafka, clients)) {
      harness.assertRejectedWhilePortIsInUse();
      harness.assertRejectedWithUnresolvableUpstream();
      harness.assertRejected(
          withFilters(harness.orders(), List.of(new FailingFilterFactory().config())),
          FailingFilterFactory.FAILURE_MESSAGE);
      awaitProgress(audit);

      for (int round = 0; round < 2; round++) {
        assertKept(harness.reloadInPlace(), audit);
        if (!clients.equals("java")) { // Its share consumer would have to reconnect.
          assertKept(harness.rotateBootstrapServers(), audit);
        }
        assertKept(harness.restart(RestartMode.KEEP_CONNECTIONS), audit);
      }

      assertNoClientImpact(audit.finish());
    }
  }

  @Test
  void shouldPreserveDeliveryOfJavaClientsWhenConnectionsAreClosed(LocalCluster kafka)
      throws Exception {
    try (var harness = new ReloadTestHarness(kafka);
        var neighbor = startAudit(harness, NEIGHBOR, kafka, NEIGHBOR_CLIENTS);
        var audit = startAudit(harness, ORDERS, kafka, "java")) {
      harness.assertRejectedWhilePortIsInUse();
      handOverAndRestart(harness, audit);

      assertNoWorseThanBrokerRestart(audit.finish());
      assertNoClientImpact(neighbor.finish());
    }
  }

  /**
   * Leaves out the share consumer. Without records to read, it can keep several long polls in
   * flight, and so hold up the drain until its timeout.
   */
  @Test
  @Tag("acceptance")
  void shouldPreserveDeliveryOfJavaClientsAcrossClosesAndOutage(LocalCluster kafka)
      throws Exception {
    var clients = "java-acks0,java-acks1,java-classic,java-consumer,java-streams";
    try (var harness = new ReloadTestHarness(kafka);
        var neighbor = startAudit(harness, NEIGHBOR, kafka, NEIGHBOR_CLIENTS);
        var audit = startAudit(harness, ORDERS, kafka, clients)) {
      for (int round = 0; round < 3; round++) {
        handOverAndRestart(harness, audit);
      }
      var drain = harness.drain();
      awaitRefusedConnection(audit);
      harness.start();
      assertClosed(drain, audit);

      assertNoWorseThanBrokerRestart(audit.finish());
      assertNoClientImpact(neighbor.finish());
    }
  }

  /** Closes the connections twice, and asserts that new ones are accepted all the time. */
  private static void handOverAndRestart(ReloadTestHarness harness, Audit audit) throws Exception {
    var incidents = new TreeSet<String>();
    try (var bootstrapProbe = new NewConnectionProbe(harness.bootstrap());
        var oldPortProbe = new NewConnectionProbe(harness.originalNodeEndpoint())) {
      incidents.addAll(assertClosed(harness.reloadByHandover(), audit));
      harness.reloadInPlace();
      incidents.addAll(assertClosed(harness.restart(RestartMode.CLOSE_CONNECTIONS), audit));
      bootstrapProbe.stopAndVerify();
      oldPortProbe.stopAndVerify();
    }
    assertThat(incidents)
        .anyMatch(incident -> incident.contains(" is throttled for "))
        .noneMatch(incident -> incident.contains("could not be established"))
        .noneMatch(incident -> incident.startsWith("java-consumer: rebalances"));
  }

  @Test
  @Tag("acceptance")
  void shouldPreserveDeliveryOfOtherClientsWhenConnectionsAreClosed(LocalCluster kafka)
      throws Exception {
    try (var harness = new ReloadTestHarness(kafka);
        var audit = startAudit(harness, ORDERS, kafka, "others")) {
      for (int round = 0; round < 3; round++) {
        assertClosed(harness.restart(RestartMode.CLOSE_CONNECTIONS), audit);
      }

      assertNoWorseThanBrokerRestart(audit.finish());
    }
  }

  /** Returns an audit that is in its event phase. */
  private static Audit startAudit(
      ReloadTestHarness harness, String name, LocalCluster kafka, String clients)
      throws InterruptedException {
    var audit =
        DeliveryAudits.start(
            DeliveryAudits.lightConfig(
                harness.proxy().bootstrapServers(name),
                kafka.bootstrapServers(),
                ClientSelection.parse(clients)));
    audit.takeIntervalStats();
    audit.enterPhase(AuditPhase.EVENT);
    return audit;
  }

  private static void assertKept(DrainReport report, Audit audit) {
    assertThat(report.counts().kept()).as("%s", report).isGreaterThan(report.counts().closed());
    awaitProgress(audit);
  }

  /** Returns the clients' incidents once they have resumed. */
  private static Set<String> assertClosed(DrainReport report, Audit audit) {
    assertThat(report.counts().closed()).as("%s", report).isPositive();
    return awaitProgress(audit);
  }

  private static void awaitRefusedConnection(Audit audit) {
    await("a client notices the outage")
        .atMost(JavaClients.TIMEOUT)
        .until(
            () ->
                audit.takeIntervalStats().values().stream()
                    .flatMap(stats -> stats.incidentsByMessage().keySet().stream())
                    .anyMatch(incident -> incident.contains("could not be established")));
  }
}
