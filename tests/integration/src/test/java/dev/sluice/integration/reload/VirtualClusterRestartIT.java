package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.cluster.RestartMode;
import dev.sluice.proxy.cluster.VirtualClusterStatus;
import dev.sluice.proxy.drain.DrainReport;
import io.micrometer.core.instrument.Counter;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Restarts a virtual cluster under load and checks its clients and those of a neighboring virtual
 * cluster.
 */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
class VirtualClusterRestartIT {

  private static final ClientSelection CLIENTS =
      ClientSelection.parse(
          "java-plain,java-idempotent,java-transactional,java-classic,java-consumer");
  private static final ClientSelection NEIGHBOR_CLIENTS =
      ClientSelection.parse("java-plain,java-classic");

  /** Exceptions are checked separately by type. */
  private static final AuditThresholds THRESHOLDS =
      AuditThresholds.DEFAULT
          .withMaxCount(AuditMetric.REBOOTSTRAPS, 0)
          .withMaxCount(AuditMetric.EXCEPTIONS, Long.MAX_VALUE);

  /** Logged by the client when the drain throttles it. */
  private static final String THROTTLE_WARNING =
      "warnings: NetworkClient: Connection to node .* is throttled .*";

  /**
   * The Java client fails an asynchronous commit locally during its 50 ms reconnect backoff. This
   * is unavoidable when the coordinator connection closes.
   */
  private static final String RETRIABLE_COMMIT_FAILURE =
      "exceptions: RetriableCommitFailedException.*";

  private static final String DISCONNECT = "disconnects: .*";

  /**
   * A Fetch request occasionally races with the close. The consumer retries it without reading
   * duplicates.
   */
  private static final String CANCELLED_FETCH = "cancelled: FETCH";

  /** An OffsetCommit request that had already been sent when the connection closed. */
  private static final String CANCELLED_COMMIT = "cancelled: OFFSET_COMMIT";

  private static final List<String> ALLOWED_INCIDENTS =
      List.of(
          THROTTLE_WARNING,
          RETRIABLE_COMMIT_FAILURE,
          CANCELLED_COMMIT,
          DISCONNECT,
          CANCELLED_FETCH);

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Counted per producer. */
  private static final long RECORDS_BETWEEN_RESTARTS = 2L * LoadProfile.DEFAULT.recordsPerSecond();

  @Test
  void shouldNotAffectClientsWhenRestartKeepsConnections(LocalCluster kafka) throws Exception {
    try (var proxy = EmbeddedProxy.startFor(kafka, "orders");
        var audit = startAudit(proxy, kafka, "orders", ClientSelection.JAVA)) {
      awaitLoad(audit, RECORDS_BETWEEN_RESTARTS);
      audit.enterPhase(AuditPhase.EVENT);
      for (int restart = 0; restart < 3; restart++) {
        var report = restart(proxy, RestartMode.KEEP_CONNECTIONS);
        System.out.println("RESTART " + (restart + 1) + ": " + report);
        assertThat(report.mode()).isEqualTo(SwitchMode.IN_PLACE);
        assertThat(report.connections()).as("connections under load").isPositive();
        assertThat(report.totals().count(QuiesceOutcome.SWITCHED)).as("%s", report).isPositive();
        assertThat(report.totals().outcomes().keySet())
            .as("%s", report)
            .isSubsetOf(QuiesceOutcome.SWITCHED, QuiesceOutcome.CLIENT_CLOSED);
        awaitLoad(audit, RECORDS_BETWEEN_RESTARTS);
      }
      ClientImpactAssertions.assertNoClientImpact(audit.finish());
    }
  }

  @Test
  @Tag("acceptance")
  void shouldPreserveDeliveryAcrossTwoRestartsThatCloseConnections(LocalCluster kafka)
      throws Exception {
    verifyRestartsWithClose(kafka, 2);
  }

  @Test
  @Tag("acceptance")
  void shouldPreserveDeliveryAcrossFiftyRestartsThatCloseConnections(LocalCluster kafka)
      throws Exception {
    verifyRestartsWithClose(kafka, 50);
  }

  private static void verifyRestartsWithClose(LocalCluster kafka, int times) throws Exception {
    try (var proxy = EmbeddedProxy.startFor(kafka, "orders", "neighbor");
        var orders = startAudit(proxy, kafka, "orders", CLIENTS);
        var neighbor = startAudit(proxy, kafka, "neighbor", NEIGHBOR_CLIENTS)) {
      awaitLoad(orders, RECORDS_BETWEEN_RESTARTS);
      double disconnectsBefore = disconnects(proxy, "neighbor");
      orders.enterPhase(AuditPhase.EVENT);
      neighbor.enterPhase(AuditPhase.EVENT);
      int quiesced = 0;
      for (int restart = 0; restart < times; restart++) {
        var report = restart(proxy, RestartMode.CLOSE_CONNECTIONS);
        System.out.println("RESTART " + (restart + 1) + ": " + report);
        quiesced += report.totals().count(QuiesceOutcome.QUIESCED);
        assertThat(report.mode()).isEqualTo(SwitchMode.HANDOVER);
        assertThat(report.totals().lostRequests()).as("%s", report).isZero();
        awaitLoad(orders, RECORDS_BETWEEN_RESTARTS);
      }
      assertThat(disconnects(proxy, "neighbor"))
          .as("neighbor's connections")
          .isEqualTo(disconnectsBefore);
      assertThat(quiesced).as("connections quiesced").isPositive();
      assertOnlyAllowedIncidents(orders.finish(), ALLOWED_INCIDENTS);
      assertOnlyAllowedIncidents(neighbor.finish(), List.of());
    }
  }

  private static Audit startAudit(
      EmbeddedProxy proxy, LocalCluster kafka, String name, ClientSelection clients)
      throws InterruptedException {
    var plan =
        AuditConfig.of(proxy.bootstrapServers(name))
            .withDirectBootstrapServers(kafka.bootstrapServers())
            .withClients(clients);
    var audit = Audit.start(plan, new LogbackSource());
    assertThat(audit.warmUp(_ -> {})).as("clients of %s without progress", name).isEmpty();
    return audit;
  }

  private static DrainReport restart(EmbeddedProxy proxy, RestartMode mode) throws Exception {
    var before = status(proxy).lastDrain();
    var result =
        proxy
            .proxy()
            .restart("orders", mode)
            .orElseThrow()
            .toCompletableFuture()
            .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertThat(result).isInstanceOf(TransitionResult.Transitioned.class);
    await()
        .atMost(TIMEOUT)
        .until(
            () -> status(proxy),
            status ->
                !status.lifecycle().state().isReloading() && !status.lastDrain().equals(before));
    return status(proxy).lastDrain().orElseThrow();
  }

  private static VirtualClusterStatus status(EmbeddedProxy proxy) {
    return proxy.proxy().virtualCluster("orders").orElseThrow();
  }

  private static double disconnects(EmbeddedProxy proxy, String name) {
    return proxy
        .registry()
        .get("sluice.disconnects")
        .tag("virtual_cluster", name)
        .counters()
        .stream()
        .mapToDouble(Counter::count)
        .sum();
  }

  private static void awaitLoad(Audit audit, long recordsPerProducer) {
    int producers = 3;
    long target = audit.sentCount() + recordsPerProducer * producers;
    await().atMost(TIMEOUT).until(audit::sentCount, sent -> sent >= target);
  }

  private static void assertOnlyAllowedIncidents(AuditReport report, List<String> allowed) {
    var verdict = THRESHOLDS.evaluate(report);
    var table = String.join("\n", ReportTable.format(report, verdict));
    System.out.println(table);
    assertThat(verdict.violations()).as(table).isEmpty();
    for (var client : report.clients()) {
      var before = new HashSet<String>();
      before.addAll(incidentKinds(client, AuditPhase.WARM_UP));
      before.addAll(incidentKinds(client, AuditPhase.BASELINE));
      assertThat(incidentKinds(client, AuditPhase.EVENT))
          .as("new incidents of %s", client.client())
          .filteredOn(kind -> !ClientImpactAssertions.isRoutineWarning(client, kind))
          .allMatch(kind -> before.contains(kind) || allowed.stream().anyMatch(kind::matches));
    }
  }

  private static Set<String> incidentKinds(ClientReport client, AuditPhase phase) {
    var phaseReport = client.phases().get(phase);
    return phaseReport == null ? Set.of() : phaseReport.incidentsByMessage().keySet();
  }
}
