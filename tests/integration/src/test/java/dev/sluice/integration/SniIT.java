package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.AuditPlan;
import dev.sluice.audit.ClientSelection;
import dev.sluice.audit.LoadProfile;
import dev.sluice.audit.LogbackSource;
import dev.sluice.audit.ReportTable;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.lifecycle.reload.ReloadStrategy;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.proxy.LimitsConfig;
import dev.sluice.proxy.VirtualClusterConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Reloads one of two virtual clusters that share an SNI port while both are under load. */
@ExtendWith(SecureKafka.Given.class)
class SniIT {

  private static final ClientSelection CLIENTS =
      ClientSelection.parse("java-idempotent,java-consumer");
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final AuditThresholds NOTHING =
      AuditThresholds.DEFAULT
          .with(AuditMetric.REBOOTSTRAPS, 0)
          .with(AuditMetric.CANCELLED, 0)
          .with(AuditMetric.DISCONNECTS, 0)
          .with(AuditMetric.WARNINGS, 0);

  /** Allows the side effects of reconnecting, but no lost, duplicated or reordered records. */
  private static final AuditThresholds NO_HARM =
      AuditThresholds.DEFAULT
          .with(AuditMetric.EXCEPTIONS, Long.MAX_VALUE)
          .with(AuditMetric.REBOOTSTRAPS, Long.MAX_VALUE);

  private final int port = FreePorts.inARow(1);

  @Test
  void one_of_two_on_a_port_is_reloaded_in_each_way_and_the_other_shows_nothing(SecureKafka kafka)
      throws Exception {
    var orders = spec("orders", kafka);
    var beside = spec("payments", kafka);
    try (var proxy = TlsIT.running(orders, beside)) {
      try (var changed = start("orders", kafka);
          var neighbour = start("payments", kafka)) {
        awaitLoad(changed);
        changed.enter(AuditPhase.EVENT);
        neighbour.enter(AuditPhase.EVENT);

        var limits = new LimitsConfig(1_000_000, 5_000, 1_000);
        var now = orders.withLimits(limits);
        assertSwitched(proxy, now, beside, Way.IN_PLACE, ReloadPolicy.DEFAULT);
        awaitLoad(changed);
        var gateway = now.gateways().getFirst();
        now = now.withGateways(List.of(gateway.withTls(Optional.of(kafka.shownWith("TLSv1.3")))));
        assertSwitched(proxy, now, beside, Way.HANDOVER, ReloadPolicy.DEFAULT);
        awaitLoad(changed);
        now = now.withLimits(LimitsConfig.DEFAULT);
        var byDrain =
            new ReloadPolicy(
                ReloadPolicy.DEFAULT.mode(),
                ReloadStrategy.DRAIN,
                ReloadPolicy.DEFAULT.onFailure());
        assertSwitched(proxy, now, beside, Way.DRAIN, byDrain);
        awaitLoad(changed);

        assertWithin(changed, NO_HARM);
        assertWithin(neighbour, NOTHING);
      }
    }
  }

  private static void assertSwitched(
      RunningProxy proxy,
      VirtualClusterConfig next,
      VirtualClusterConfig beside,
      Way way,
      ReloadPolicy policy)
      throws Exception {
    var report = Reloads.reload(proxy.proxy(), policy, next, beside);
    var cluster = Reloads.switched(report, "orders", way);
    assertThat(cluster.departure())
        .hasValueSatisfying(
            departure -> {
              assertThat(departure.connections()).as("under load").isPositive();
              assertThat(departure.counted().count(QuiesceOutcome.FORCED)).as("cut").isZero();
            });
  }

  private VirtualClusterConfig spec(String name, SecureKafka kafka) {
    return SecureProxy.speaking(
        SecureProxy.byHostName(name, kafka.at(SecureKafka.TLS), port, kafka.shown()),
        kafka.trusting());
  }

  private Audit start(String name, SecureKafka kafka) throws InterruptedException {
    var plan =
        AuditPlan.of(name + ".sluice.test:" + port)
            .withWitness(kafka.cluster().bootstrapServers())
            .withClients(CLIENTS)
            .withSettings(kafka.trustingClient());
    var audit = Audit.start(plan, new LogbackSource());
    assertThat(audit.awaitWarm(System.out::println)).as("clients of %s", name).isEmpty();
    return audit;
  }

  private static void awaitLoad(Audit audit) {
    long enough = audit.sent() + LoadProfile.DEFAULT.recordsPerSecond();
    await().atMost(PATIENCE).until(audit::sent, sent -> sent >= enough);
  }

  private static void assertWithin(Audit audit, AuditThresholds limits)
      throws InterruptedException {
    var report = audit.finish();
    var verdict = limits.judge(report);
    var table = String.join("\n", ReportTable.lines(report, verdict));
    System.out.println(table);
    assertThat(verdict.breaches()).as(table).isEmpty();
  }
}
