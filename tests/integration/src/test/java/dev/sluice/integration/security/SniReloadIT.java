// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static dev.sluice.proxy.runtime.ConfigOverrides.withGateways;
import static dev.sluice.proxy.runtime.ConfigOverrides.withLimits;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.ReloadFixtures;
import dev.sluice.integration.fixture.TlsProxyConfigs;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ReloadSteps;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.drain.DrainReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Reloads one of two virtual clusters that share an SNI port while both are under load. */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("integration")
@Tag("tls")
class SniReloadIT {

  private static final ClientSelection CLIENTS =
      ClientSelection.parse("java-idempotent,java-consumer");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final LoadProfile LOAD = new LoadProfile(50, 200);

  /** Allows the side effects of reconnecting, but no lost, duplicated or reordered records. */
  private static final AuditThresholds RECONNECTS_ALLOWED =
      AuditThresholds.DEFAULT
          .withMaxCount(AuditMetric.EXCEPTIONS, Long.MAX_VALUE)
          .withMaxCount(AuditMetric.REBOOTSTRAPS, Long.MAX_VALUE);

  private final int port = FreePorts.allocateRange(1);

  @Test
  void shouldNotAffectNeighborOnSharedPortInAnySwitchMode(TlsTestBroker kafka) throws Exception {
    var orders = virtualClusterConfig("orders", kafka);
    var payments = virtualClusterConfig("payments", kafka);
    try (var proxy = TlsIT.startProxy(orders, payments)) {
      try (var ordersAudit = startAudit("orders", kafka);
          var paymentsAudit = startAudit("payments", kafka)) {
        awaitLoad(ordersAudit);
        ordersAudit.enterPhase(AuditPhase.EVENT);
        paymentsAudit.enterPhase(AuditPhase.EVENT);

        var limits = new LimitsConfig(1_000_000, 5_000, 1_000);
        var current = withLimits(orders, limits);
        assertSwitched(proxy, current, payments, SwitchMode.IN_PLACE);
        awaitLoad(ordersAudit);
        var gateway = current.gateways().getFirst();
        current =
            withGateways(
                current,
                List.of(gateway.withTls(Optional.of(kafka.gatewayTlsWithProtocol("TLSv1.3")))));
        assertSwitched(proxy, current, payments, SwitchMode.HANDOVER);
        awaitLoad(ordersAudit);
        current = withLimits(current, LimitsConfig.DEFAULT);
        // A change that requires a drain would also change the topics that the clients see.
        var drained = ReloadSteps.of(proxy.proxy()).replace(current, SwitchMode.DRAIN);
        assertGraceful(ProxyOperations.awaitResult(drained).drain());
        awaitLoad(ordersAudit);

        assertNoViolations(ordersAudit);
        ClientImpactAssertions.assertNoClientImpact(paymentsAudit.finish());
      }
    }
  }

  private static void assertSwitched(
      EmbeddedProxy proxy,
      VirtualClusterConfig next,
      VirtualClusterConfig payments,
      SwitchMode mode)
      throws Exception {
    var report = ReloadFixtures.reload(proxy.proxy(), next, payments);
    var cluster = ReloadFixtures.assertSwitched(report, "orders", mode);
    assertGraceful(cluster.drain());
  }

  private static void assertGraceful(Optional<DrainReport> report) {
    assertThat(report)
        .hasValueSatisfying(
            drain -> {
              assertThat(drain.counts().total()).as("connections under load").isPositive();
              assertThat(drain.counts().forceClosed()).as("cut").isZero();
            });
  }

  private VirtualClusterConfig virtualClusterConfig(String name, TlsTestBroker kafka) {
    return TlsProxyConfigs.withUpstreamTls(
        TlsProxyConfigs.sniRouted(
            name, kafka.endpoints(TlsTestBroker.TLS_LISTENER), port, kafka.gatewayTls()),
        kafka.upstreamTls());
  }

  private Audit startAudit(String name, TlsTestBroker kafka) throws InterruptedException {
    var plan =
        AuditConfig.of(name + ".sluice.test:" + port)
            .withDirectBootstrapServers(kafka.cluster().bootstrapServers())
            .withClients(CLIENTS)
            .withLoad(LOAD)
            .withClientConfigs(kafka.tlsClientConfig());
    var audit = Audit.start(plan, new LogbackSource());
    assertThat(audit.warmUp(System.out::println)).as("clients of %s", name).isEmpty();
    return audit;
  }

  private static void awaitLoad(Audit audit) {
    long target = audit.sentCount() + LOAD.recordsPerSecond();
    await().atMost(TIMEOUT).until(audit::sentCount, sent -> sent >= target);
  }

  private static void assertNoViolations(Audit audit) throws InterruptedException {
    var report = audit.finish();
    var verdict = RECONNECTS_ALLOWED.evaluate(report);
    var table = String.join("\n", ReportTable.format(report, verdict));
    System.out.println(table);
    assertThat(verdict.violations()).as(table).isEmpty();
  }
}
