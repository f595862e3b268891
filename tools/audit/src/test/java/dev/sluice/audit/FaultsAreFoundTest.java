package dev.sluice.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.PauseLimit;
import dev.sluice.audit.ledger.Verdict;
import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.LocalClusterConfig;
import java.time.Duration;
import java.util.EnumSet;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Injects faults between real clients and a real broker and verifies that the audit identifies
 * them.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FaultsAreFoundTest {

  private static final int RECORDS = 400;

  /** Ensures that at least one fault starts within the event phase. */
  private static final int FAULTS = 2;

  private static final Duration PATIENCE = Duration.ofSeconds(90);

  /**
   * Excludes warnings (CONCURRENT_TRANSACTIONS retries) and rebalances (two-step assignments),
   * which also occur on a healthy cluster.
   */
  private static final EnumSet<AuditMetric> NEVER_OF_KAFKA_ITSELF =
      EnumSet.complementOf(
          EnumSet.of(
              AuditMetric.SENT,
              AuditMetric.ACKNOWLEDGED,
              AuditMetric.SEEN,
              AuditMetric.WARNINGS,
              AuditMetric.REBALANCES));

  private EmbeddedCluster kafka;

  @BeforeAll
  void start() throws InterruptedException {
    kafka = EmbeddedCluster.start(LocalClusterConfig.combined(1));
  }

  @AfterAll
  void stop() {
    kafka.close();
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void a_clean_run_finds_nothing() throws InterruptedException {
    var report = audit("java", Fault.None::new, 0);

    assertThat(judged(report).breaches()).isEmpty();
    assertThat(report.clients()).hasSize(9);
    for (AuditMetric measure : NEVER_OF_KAFKA_ITSELF) {
      assertThat(report.total(measure))
          .as(String.join("\n", ReportTable.lines(report, judged(report))))
          .isZero();
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void records_that_were_acknowledged_and_dropped_are_lost() throws InterruptedException {
    var report = audit("java-classic", Fault.Loses::new);

    assertThat(judged(report).breaches())
        .singleElement()
        .asString()
        .startsWith("java-plain: lost ");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void records_that_were_written_twice_are_duplicated() throws InterruptedException {
    var report = audit("java-plain", Fault.Duplicates::new);

    assertThat(judged(report).breaches())
        .singleElement()
        .asString()
        .startsWith("java-plain: duplicated ");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void a_reader_is_given_what_was_written_twice_twice() throws InterruptedException {
    var report = audit("java-classic", Fault.Duplicates::new);

    assertThat(judged(report).breaches())
        .satisfiesExactly(
            breach -> assertThat(breach).startsWith("java-plain: duplicated "),
            breach -> assertThat(breach).startsWith("java-classic: duplicated "));
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void records_that_overtook_others_are_reordered() throws InterruptedException {
    var report = audit("java-plain", Fault.Reorders::new);

    assertThat(judged(report).breaches())
        .singleElement()
        .asString()
        .startsWith("java-plain: reordered ");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void a_stall_is_a_pause_and_nothing_else() throws InterruptedException {
    var limits = AuditThresholds.DEFAULT.withPause(PauseLimit.parse("1s"));

    var report = audit("java-plain", Fault.Stalls::new);

    assertThat(limits.judge(report).breaches())
        .singleElement()
        .asString()
        .startsWith("java-plain: pause ");
    assertThat(AuditThresholds.DEFAULT.judge(report).passed()).isTrue();
    assertThat(client(report, "java-plain").longestPause(AuditPhase.EVENT))
        .isGreaterThanOrEqualTo(Fault.Stalls.STALL.minusMillis(100));
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void a_broken_connection_is_a_disconnect_that_cancels_requests_by_api()
      throws InterruptedException {
    var report = audit("java-idempotent", Fault.Breaks::new);

    var found = client(report, "java-idempotent");
    assertThat(found.total(AuditMetric.DISCONNECTS)).isPositive();
    assertThat(found.total(AuditMetric.CANCELLED)).isPositive();
    assertThat(found.windows().get(AuditPhase.EVENT))
        .satisfies(page -> assertThat(page.kinds()).containsKeys("cancelled: PRODUCE"));
    assertThat(found.total(AuditMetric.LOST)).isZero();
    assertThat(found.total(AuditMetric.DUPLICATED)).isZero();
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void an_address_where_nothing_answers_is_an_error_and_no_proof() {
    var relay = Relay.inFrontOf(kafka.bootstrapServers());
    relay.close();

    assertThat(
            org.assertj.core.api.Assertions.catchThrowable(
                () -> Audit.start(plan(relay, "java-plain"), new LogbackSource())))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining(relay.bootstrapServers());
  }

  private AuditReport audit(String clients, Supplier<Fault> fault) throws InterruptedException {
    return audit(clients, fault, FAULTS);
  }

  /** Runs until the given number of faults has been injected, regardless of producer batching. */
  private AuditReport audit(String clients, Supplier<Fault> fault, int faults)
      throws InterruptedException {
    try (var relay = Relay.inFrontOf(kafka.bootstrapServers());
        var audit = Audit.start(plan(relay.doing(fault), clients), new LogbackSource())) {
      assertThat(audit.awaitWarm(_ -> {})).isEmpty();
      audit.enter(AuditPhase.EVENT);
      long before = audit.sent();
      int made = relay.wrongs();
      await("load").atMost(PATIENCE).until(audit::sent, sent -> sent > before + RECORDS);
      await("faults").atMost(PATIENCE).until(relay::wrongs, wrongs -> wrongs >= made + faults);
      return audit.finish();
    }
  }

  /** Uses one partition, so that request order equals log order. */
  private static AuditPlan plan(Relay relay, String clients) {
    return AuditPlan.of(relay.bootstrapServers())
        .withClients(ClientSelection.parse(clients))
        .withPartitions(1);
  }

  private static ClientReport client(AuditReport report, String name) {
    return report.clients().stream()
        .filter(client -> client.client().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static Verdict judged(AuditReport report) {
    return AuditThresholds.DEFAULT.judge(report);
  }
}
