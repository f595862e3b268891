// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.AuditVerdict;
import dev.sluice.audit.ledger.ClientPauseLimit;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Injects faults between real clients and a real broker and verifies that the audit identifies
 * them.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
class FaultDetectionTest {

  private static final int RECORDS = 400;

  /** Ensures that at least one fault starts within the event phase. */
  private static final int FAULTS = 2;

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /**
   * Excludes warnings (CONCURRENT_TRANSACTIONS retries) and rebalances (two-step assignments),
   * which also occur on a healthy cluster.
   */
  private static final EnumSet<AuditMetric> ZERO_WITHOUT_FAULTS =
      EnumSet.complementOf(
          EnumSet.of(
              AuditMetric.SENT,
              AuditMetric.ACKNOWLEDGED,
              AuditMetric.CONSUMED,
              AuditMetric.WARNINGS,
              AuditMetric.REBALANCES));

  private LocalCluster kafka;

  @BeforeAll
  void startCluster() throws InterruptedException {
    kafka = LocalCluster.start(LocalClusterConfig.combined(1));
  }

  @AfterAll
  void stopCluster() {
    kafka.close();
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void shouldPassWithoutFaults() throws InterruptedException {
    var report = runAudit("java", RelayFault.None::new, 0);

    assertThat(evaluate(report).violations()).isEmpty();
    assertThat(report.clients()).hasSize(9);
    for (AuditMetric metric : ZERO_WITHOUT_FAULTS) {
      assertThat(report.total(metric))
          .as(String.join("\n", ReportTable.format(report, evaluate(report))))
          .isZero();
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void shouldDeleteItsGroups() throws Exception {
    var config =
        AuditConfig.of(kafka.bootstrapServers())
            .withClients(ClientSelection.parse("java"))
            .withPartitions(1)
            .withNamespace("cleanup");
    try (var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
      try (var audit = Audit.start(config, new LogbackSource())) {
        audit.warmUp(_ -> {});
        assertThat(admin.listGroups().all().get())
            .anyMatch(group -> group.groupId().contains("cleanup"));
      }

      assertThat(admin.listGroups().all().get())
          .noneMatch(group -> group.groupId().contains("cleanup"));
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void shouldDetectLostRecords() throws InterruptedException {
    var report = runAudit("java-classic", RelayFault.Drop::new);

    assertThat(evaluate(report).violations())
        .singleElement()
        .asString()
        .startsWith("java-plain: lost ");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void shouldReportDuplicatesForProducerAndConsumer() throws InterruptedException {
    var report = runAudit("java-classic", RelayFault.Duplicate::new);

    assertThat(evaluate(report).violations())
        .satisfiesExactly(
            violation -> assertThat(violation).startsWith("java-plain: duplicated "),
            violation -> assertThat(violation).startsWith("java-classic: duplicated "));
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void shouldDetectReorderedRecords() throws InterruptedException {
    var report = runAudit("java-plain", RelayFault.Reorder::new);

    assertThat(evaluate(report).violations())
        .singleElement()
        .asString()
        .startsWith("java-plain: reordered ");
  }

  @Test
  @Tag("acceptance")
  @Execution(ExecutionMode.CONCURRENT)
  void shouldReportStallOnlyAsPause() throws InterruptedException {
    var thresholds = AuditThresholds.DEFAULT.withPause(ClientPauseLimit.parse("1s"));

    var report = runAudit("java-plain", RelayFault.Stall::new);

    assertThat(thresholds.evaluate(report).violations())
        .singleElement()
        .asString()
        .startsWith("java-plain: pause ");
    assertThat(AuditThresholds.DEFAULT.evaluate(report).passed()).isTrue();
    assertThat(client(report, "java-plain").longestPause(AuditPhase.EVENT))
        .isGreaterThanOrEqualTo(RelayFault.Stall.DURATION.minusMillis(100));
  }

  @Test
  @Tag("acceptance")
  @Execution(ExecutionMode.CONCURRENT)
  void shouldReportDisconnectsAndCancelledRequests() throws InterruptedException {
    var report = runAudit("java-idempotent", RelayFault.Disconnect::new);

    var clientReport = client(report, "java-idempotent");
    assertThat(clientReport.total(AuditMetric.DISCONNECTS)).isPositive();
    assertThat(clientReport.total(AuditMetric.CANCELLED)).isPositive();
    assertThat(clientReport.phases().get(AuditPhase.EVENT))
        .satisfies(
            stats -> assertThat(stats.incidentsByMessage()).containsKeys("cancelled: PRODUCE"));
    assertThat(clientReport.total(AuditMetric.LOST)).isZero();
    assertThat(clientReport.total(AuditMetric.DUPLICATED)).isZero();
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void shouldFailToStartWhenClusterIsUnreachable() {
    var relay = FaultInjectingRelay.start(kafka.bootstrapServers());
    relay.close();

    assertThat(
            org.assertj.core.api.Assertions.catchThrowable(
                () -> Audit.start(config(relay, "java-plain"), new LogbackSource())))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining(relay.bootstrapServers());
  }

  @Test
  @Tag("acceptance")
  @Execution(ExecutionMode.CONCURRENT)
  void shouldFailWarmUpWhenThereAreNotEnoughReplicas() throws Exception {
    RelayFault rejectProduce =
        (frame, connection) -> {
          if (FaultRelayConnection.isProduce(frame)) {
            RelayFault.Drop.respond(frame, connection, Errors.NOT_ENOUGH_REPLICAS);
          } else {
            connection.forward(frame);
          }
          return false;
        };
    try (var relay = FaultInjectingRelay.start(kafka.bootstrapServers());
        var audit =
            Audit.start(
                config(relay.withFault(() -> rejectProduce), "java-plain"), new LogbackSource())) {
      assertThatIllegalStateException()
          .isThrownBy(() -> audit.warmUp(_ -> {}))
          .withMessageContaining("not enough in-sync replicas");
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void shouldReportUnreachableBrokerPort() {
    int closedPort = FreePorts.allocate();
    var metadata = new MetadataResponseData();
    metadata
        .brokers()
        .add(new MetadataResponseBroker().setNodeId(7).setHost("127.0.0.1").setPort(closedPort));
    try (var relay = FaultInjectingRelay.start(kafka.bootstrapServers())) {
      var config = config(relay.withFault(() -> advertising(metadata)), "java-plain");

      assertThatIllegalStateException()
          .isThrownBy(() -> Audit.start(config, new LogbackSource()))
          .withMessageContaining("unreachable: broker 7 at 127.0.0.1:" + closedPort);
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void shouldReportBrokerThatIsNotAdvertised() {
    try (var relay = FaultInjectingRelay.start(kafka.bootstrapServers())) {
      var config =
          config(relay.withFault(() -> advertising(new MetadataResponseData())), "java-plain")
              .withDirectBootstrapServers(kafka.bootstrapServers());

      assertThatIllegalStateException()
          .isThrownBy(() -> Audit.start(config, new LogbackSource()))
          .withMessageContaining(relay.bootstrapServers() + " does not advertise");
    }
  }

  private static RelayFault advertising(MetadataResponseData metadata) {
    return (frame, connection) -> {
      var header = FaultRelayConnection.header(frame);
      if (header.apiKey() == ApiKeys.METADATA) {
        connection.respond(FaultRelayConnection.response(header, metadata));
      } else {
        connection.forward(frame);
      }
      return false;
    };
  }

  private AuditReport runAudit(String clients, Supplier<RelayFault> fault)
      throws InterruptedException {
    return runAudit(clients, fault, FAULTS);
  }

  /** Runs until the given number of faults has been injected, regardless of producer batching. */
  private AuditReport runAudit(String clients, Supplier<RelayFault> fault, int faults)
      throws InterruptedException {
    try (var relay = FaultInjectingRelay.start(kafka.bootstrapServers());
        var audit = Audit.start(config(relay.withFault(fault), clients), new LogbackSource())) {
      assertThat(audit.warmUp(_ -> {})).isEmpty();
      audit.enterPhase(AuditPhase.EVENT);
      long sentBefore = audit.sentCount();
      int faultsBefore = relay.faultCount();
      await("load").atMost(TIMEOUT).until(audit::sentCount, sent -> sent > sentBefore + RECORDS);
      await("faults")
          .atMost(TIMEOUT)
          .until(relay::faultCount, injected -> injected >= faultsBefore + faults);
      return audit.finish();
    }
  }

  /** Uses one partition, so that request order equals log order. */
  private static AuditConfig config(FaultInjectingRelay relay, String clients) {
    return AuditConfig.of(relay.bootstrapServers())
        .withClients(ClientSelection.parse(clients))
        .withPartitions(1);
  }

  private static ClientReport client(AuditReport report, String name) {
    return report.clients().stream()
        .filter(client -> client.client().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static AuditVerdict evaluate(AuditReport report) {
    return AuditThresholds.DEFAULT.evaluate(report);
  }
}
