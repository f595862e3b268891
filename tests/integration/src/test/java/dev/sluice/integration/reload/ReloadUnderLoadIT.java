package dev.sluice.integration.reload;

import static dev.sluice.proxy.ConfigOverrides.withFilters;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.audit.Audit;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.IntervalIncidents;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.AuditPair;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.ReloadFixtures;
import dev.sluice.integration.fixture.ReloadTestHarness;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import dev.sluice.protocol.Endpoint;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Reloads a virtual cluster under load and checks its clients, a neighboring virtual cluster and
 * resource usage.
 */
@ExtendWith(SharedClusterExtension.class)
@Tag("integration")
class ReloadUnderLoadIT {

  private static final ClientSelection ALL_CLIENTS =
      ClientSelection.parse(
          "java-plain,java-idempotent,java-transactional,java-classic,java-consumer,java-streams");
  private static final ClientSelection BASIC_CLIENTS =
      ClientSelection.parse("java-plain,java-classic");

  /** Exceptions are checked separately by type. */
  private static final AuditThresholds THRESHOLDS =
      AuditThresholds.DEFAULT.withMaxCount(AuditMetric.EXCEPTIONS, Long.MAX_VALUE);

  /** Reported to the callback of an asynchronous commit when its connection closes. */
  private static final String RETRIABLE_COMMIT_FAILURE =
      "exceptions: RetriableCommitFailedException.*";

  /**
   * A race in the KIP-848 consumer of Kafka 4.4.0. One thread updates the position while another
   * starts validating it because the leader's address changed. The next poll resumes at the correct
   * offset.
   */
  private static final String POSITION_RACE =
      "exceptions: IllegalStateException: Cannot set a new position without a valid .*";

  private static final String CONNECTION_REFUSED = "could not be established";

  /** The neighboring virtual cluster must not lose any connection or request. */
  private static final AuditThresholds NO_DISRUPTION =
      AuditThresholds.DEFAULT
          .withMaxCount(AuditMetric.REBOOTSTRAPS, 0)
          .withMaxCount(AuditMetric.CANCELLED, 0)
          .withMaxCount(AuditMetric.DISCONNECTS, 0)
          .withMaxCount(AuditMetric.ERRORS, 0);

  /** Counted per producer. */
  private static final int RECORDS_BETWEEN_RELOADS = LoadProfile.DEFAULT.recordsPerSecond() / 2;

  private static final int RECORDS_BETWEEN_MIGRATIONS = 150;

  @Test
  void shouldPreserveDeliveryAcrossInPlaceHandoverAndRejectedReloads(LocalCluster kafka)
      throws Exception {
    verifyReloads(kafka, 5, BASIC_CLIENTS, _ -> () -> {});
  }

  @Test
  @Tag("acceptance")
  void shouldPreserveDeliveryAcrossHundredReloads(LocalCluster kafka) throws Exception {
    verifyReloads(kafka, 50, ALL_CLIENTS, _ -> () -> {});
  }

  @Test
  @Tag("acceptance")
  void shouldPreserveDeliveryAcrossHundredReloadsInAllSwitchModes(LocalCluster kafka)
      throws Exception {
    try (var otherKafka = LocalCluster.start(LocalClusterConfig.combined(1))) {
      ClusterMigrationWorkload.createTopic(kafka, 3);
      ClusterMigrationWorkload.createTopic(otherKafka, 1);
      verifyReloads(
          kafka, 34, BASIC_CLIENTS, harness -> new MigrationStep(harness, kafka, otherKafka));
    } finally {
      ClusterMigrationWorkload.deleteTopic(kafka);
    }
  }

  /** Runs after each pair of reloads. */
  private interface ExtraStep extends AutoCloseable {
    void run() throws Exception;

    default void verify() throws InterruptedException {}

    @Override
    default void close() {}
  }

  /** Moves a third virtual cluster between two Kafka clusters under load. */
  private static final class MigrationStep implements ExtraStep {
    private final ReloadTestHarness stage;
    private final LocalCluster kafka;
    private final LocalCluster otherKafka;
    private final ClusterMigrationWorkload workload;
    private int migrations;

    MigrationStep(ReloadTestHarness harness, LocalCluster kafka, LocalCluster otherKafka) {
      this.stage = harness;
      this.kafka = kafka;
      this.otherKafka = otherKafka;
      this.workload =
          new ClusterMigrationWorkload(
              new JavaClients(harness.proxy().bootstrapServers(ReloadTestHarness.MIGRATING)));
    }

    @Override
    public void run() throws Exception {
      workload.awaitAcknowledged(RECORDS_BETWEEN_MIGRATIONS);
      stage.migrateTo(migrations++ % 2 == 0 ? otherKafka : kafka);
      workload.awaitAcknowledged(RECORDS_BETWEEN_MIGRATIONS);
    }

    @Override
    public void verify() throws InterruptedException {
      workload.stopAndVerify(migrations, kafka, otherKafka);
    }

    @Override
    public void close() {
      workload.close();
    }
  }

  /**
   * Alternates in-place and handover reloads, then asserts that resource usage returns to its
   * baseline.
   */
  private static void verifyReloads(
      LocalCluster kafka,
      int rounds,
      ClientSelection neighborClients,
      Function<ReloadTestHarness, ExtraStep> extraStepFactory)
      throws Exception {
    try (var buffers = LiveBufferCounter.start();
        var harness = new ReloadTestHarness(kafka)) {
      harness.proxy().awaitServing();
      harness.reloadInPlace();
      var baseline =
          ResourceUsage.measureAfterWarmup(harness.proxy(), harness.bootstrap(), buffers);
      try (var audits = AuditPair.start(harness.proxy(), ALL_CLIENTS, neighborClients)) {
        audits.awaitLoad(RECORDS_BETWEEN_RELOADS);
        verifyRejectedReloads(harness, audits.orders());
        try (var extraStep = extraStepFactory.apply(harness)) {
          reloadUnderLoad(harness, audits, extraStep, rounds, buffers);
          extraStep.verify();
        }
        assertNoViolations(audits.orders().finish(), THRESHOLDS);
        assertNoViolations(audits.neighbor().finish(), NO_DISRUPTION);
      }
      baseline.awaitReturnToBaseline(harness.proxy(), buffers);
      System.out.println("Resource usage returned to the baseline: " + baseline);
    }
  }

  private static void reloadUnderLoad(
      ReloadTestHarness harness,
      AuditPair audits,
      ExtraStep extraStep,
      int rounds,
      LiveBufferCounter buffers)
      throws Exception {
    audits.orders().enterPhase(AuditPhase.EVENT);
    audits.neighbor().enterPhase(AuditPhase.EVENT);
    double disconnectsBefore = harness.disconnects(ReloadTestHarness.NEIGHBOR);
    var sockets = harness.neighborSockets();
    assertThat(sockets).isNotEmpty();
    try (var bootstrapProbe = new NewConnectionProbe(harness.bootstrap());
        var oldPortProbe = new NewConnectionProbe(harness.originalNodeEndpoint())) {
      runRounds(harness, audits, extraStep, rounds / 2);
      var midpointUsage = ResourceUsage.measure(harness.proxy(), buffers);
      runRounds(harness, audits, extraStep, rounds - rounds / 2);
      var finalUsage = ResourceUsage.measure(harness.proxy(), buffers);
      System.out.println(
          "Resource usage under load at the midpoint: "
              + midpointUsage
              + ", at the end: "
              + finalUsage);
      midpointUsage.assertNotExceededBy(finalUsage);
      bootstrapProbe.stopAndVerify();
      oldPortProbe.stopAndVerify();
    }
    assertThat(harness.neighborSockets()).as("neighbor's sockets").containsAll(sockets);
    assertThat(harness.disconnects(ReloadTestHarness.NEIGHBOR))
        .as("neighbor's")
        .isEqualTo(disconnectsBefore);
  }

  private static void runRounds(
      ReloadTestHarness harness, AuditPair audits, ExtraStep extraStep, int rounds)
      throws Exception {
    for (int i = 0; i < rounds; i++) {
      harness.reloadInPlace();
      audits.awaitLoad(RECORDS_BETWEEN_RELOADS);
      harness.reloadByHandover();
      audits.awaitLoad(RECORDS_BETWEEN_RELOADS);
      extraStep.run();
    }
  }

  /** Asserts that a configuration that fails to initialize does not affect clients. */
  private static void verifyRejectedReloads(ReloadTestHarness harness, Audit audit)
      throws Exception {
    var orders = harness.orders();
    var baseline = audit.takeIntervalStats();
    double disconnectsBefore = harness.disconnects(ReloadTestHarness.ORDERS);
    int basePort = FreePorts.allocateRange(3);
    var portConflict = ReloadFixtures.withNodeStartPort(orders, basePort);
    try (var _ = new ServerSocket(basePort + 1, 1, InetAddress.getLoopbackAddress())) {
      harness.assertRejected(portConflict, "port " + (basePort + 1));
    }
    var failingFilter = withFilters(orders, List.of(new FailingFilterFactory().config()));
    harness.assertRejected(failingFilter, FailingFilterFactory.FAILURE_MESSAGE);
    var unresolvable = List.of(new Endpoint("nowhere.invalid", 9092));
    harness.assertRejected(
        ReloadFixtures.withBootstrapServers(orders, unresolvable), "nowhere.invalid");
    AuditPair.awaitLoad(audit, RECORDS_BETWEEN_RELOADS);
    assertThat(harness.disconnects(ReloadTestHarness.ORDERS))
        .as("disconnects")
        .isEqualTo(disconnectsBefore);
    assertThat(newIncidents(baseline, audit.takeIntervalStats()))
        .as("client incidents during rejected reloads")
        .isEmpty();
    harness.handOverTo(portConflict);
    AuditPair.awaitLoad(audit, RECORDS_BETWEEN_RELOADS);
  }

  /**
   * Returns the incidents, except baseline warnings and those that transactions cause routinely.
   */
  private static List<String> newIncidents(
      Map<String, IntervalIncidents> baseline, Map<String, IntervalIncidents> current) {
    return current.entrySet().stream()
        .flatMap(
            entry ->
                entry.getValue().incidentsByMessage().keySet().stream()
                    .filter(
                        kind ->
                            !kind.startsWith(AuditMetric.WARNINGS.label())
                                || (!clientStats(baseline, entry.getKey())
                                        .incidentsByMessage()
                                        .containsKey(kind)
                                    && !ClientImpactAssertions.isRoutineWarning(
                                        entry.getKey(), kind)))
                    .map(kind -> entry.getKey() + ": " + kind))
        .toList();
  }

  private static IntervalIncidents clientStats(
      Map<String, IntervalIncidents> statsByClient, String client) {
    return statsByClient.getOrDefault(
        client, new IntervalIncidents(Collections.emptySortedMap(), Duration.ZERO));
  }

  private static void assertNoViolations(AuditReport report, AuditThresholds thresholds) {
    var verdict = thresholds.evaluate(report);
    var table = String.join("\n", ReportTable.format(report, verdict));
    System.out.println(table);
    assertThat(verdict.violations()).as(table).isEmpty();
    for (var client : report.clients()) {
      var eventPhase = client.phases().get(AuditPhase.EVENT);
      assertThat(eventPhase == null ? Set.<String>of() : eventPhase.incidentsByMessage().keySet())
          .as("incidents of %s", client.client())
          .noneMatch("cancelled: PRODUCE"::equals)
          .noneMatch(kind -> kind.contains(CONNECTION_REFUSED))
          .allMatch(
              kind ->
                  !kind.startsWith("exceptions") || isKnownClientException(client.client(), kind));
    }
  }

  private static boolean isKnownClientException(String client, String kind) {
    return kind.matches(RETRIABLE_COMMIT_FAILURE)
        || (client.equals("java-consumer") && kind.matches(POSITION_RACE));
  }
}
