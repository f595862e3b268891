package dev.sluice.integration.reload;

import static dev.sluice.integration.fixture.DeliveryAudits.CLIENTS_DIR;
import static dev.sluice.proxy.ConfigOverrides.withStrategy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.proxy.cluster.RestartMode;
import dev.sluice.proxy.cluster.VirtualClusterStatus;
import dev.sluice.proxy.config.DrainConfig;
import dev.sluice.proxy.config.DrainStrategy;
import dev.sluice.proxy.drain.DrainReport;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Measures how virtual cluster restarts and drains affect clients, and prints the figures used in
 * the guide.
 *
 * <p>{@link VirtualClusterRestartIT} runs a shorter check in the default build.
 */
@ExtendWith(SharedClusterExtension.class)
class ClientImpactIT {

  private static final String NAME = "orders";
  private static final int LONG_RUN_EVENTS = 50;
  private static final int SHORT_RUN_EVENTS = 5;
  private static final int DRAINS = 10;

  /** Allows two outliers in fifty events and none in five. */
  private static final int EVENTS_PER_ALLOWED_OUTLIER = 25;

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration MAX_EXTRA_PAUSE = Duration.ofMillis(500);
  private static final Duration DOWNTIME = Duration.ofSeconds(5);

  /** Control case: the same load without any event. */
  @Test
  @Tag("acceptance")
  void shouldMeasureNoImpactWithoutRestarts(LocalCluster kafka) throws Exception {
    try (var proxy = EmbeddedProxy.startFor(kafka, NAME)) {
      var impact =
          ClientImpact.measure(plan(proxy, kafka, ClientSelection.JAVA), LONG_RUN_EVENTS, _ -> {});
      System.out.println(impact.formatReport("control run"));
      System.out.println(impact.formatRow("control run"));
      assertThat(impact.violations()).isEmpty();
      assertMinimalImpact(impact, LONG_RUN_EVENTS);
    }
  }

  @Test
  @Tag("acceptance")
  void shouldNotAffectJavaClientsWhenRestartsKeepConnections(LocalCluster kafka) throws Exception {
    var impact =
        measureRestarts(kafka, ClientSelection.JAVA, LONG_RUN_EVENTS, RestartMode.KEEP_CONNECTIONS);

    assertThat(impact.violations()).isEmpty();
    assertThat(impact.count(AuditMetric.CANCELLED)).as("cancelled requests").isZero();
    assertThat(impact.count(AuditMetric.DISCONNECTS)).as("disconnects").isZero();
    assertThat(impact.count(AuditMetric.REBALANCES)).as("rebalances").isZero();
    assertMinimalImpact(impact, LONG_RUN_EVENTS);
  }

  @Test
  @Tag("acceptance")
  void shouldLimitImpactOnJavaClientsWhenRestartsCloseConnections(LocalCluster kafka)
      throws Exception {
    var impact =
        measureRestarts(
            kafka, ClientSelection.JAVA, LONG_RUN_EVENTS, RestartMode.CLOSE_CONNECTIONS);

    assertThat(impact.javaViolationsAfterClose()).isEmpty();
    assertMinimalImpact(impact, LONG_RUN_EVENTS);
  }

  @Test
  @Tag("acceptance")
  void shouldNotAffectExternalClientsWhenRestartsKeepConnections(LocalCluster kafka)
      throws Exception {
    var impact = measureExternalClientRestarts(kafka, RestartMode.KEEP_CONNECTIONS);

    assertThat(impact.violations()).isEmpty();
    assertThat(impact.count(AuditMetric.DISCONNECTS)).as("disconnects").isZero();
    assertThat(impact.count(AuditMetric.REBALANCES)).as("rebalances").isZero();
  }

  @Test
  @Tag("acceptance")
  void shouldNotLoseExternalClientRecordsWhenRestartsCloseConnections(LocalCluster kafka)
      throws Exception {
    var impact = measureExternalClientRestarts(kafka, RestartMode.CLOSE_CONNECTIONS);

    assertThat(impact.externalViolationsAfterClose()).isEmpty();
  }

  /**
   * Runs each consumer with only the producer that it needs, so that other clients cannot influence
   * the restart.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "java-acks0",
        "java-acks1,java-share",
        "java-plain,java-classic",
        "java-idempotent,java-streams",
        "java-transactional,java-consumer"
      })
  @Tag("acceptance")
  void shouldNotAffectIndividualJavaClientOnRestart(String clients, LocalCluster kafka)
      throws Exception {
    var impact =
        measureRestarts(
            kafka, ClientSelection.parse(clients), SHORT_RUN_EVENTS, RestartMode.KEEP_CONNECTIONS);

    assertThat(impact.violations()).isEmpty();
    assertThat(impact.count(AuditMetric.CANCELLED)).as("cancelled requests").isZero();
    assertThat(impact.count(AuditMetric.DISCONNECTS)).as("disconnects").isZero();
    assertThat(impact.count(AuditMetric.REBALANCES)).as("rebalances").isZero();
    assertMinimalImpact(impact, SHORT_RUN_EVENTS);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "confluent-kafka",
        "kafka-python",
        "aiokafka",
        "kafkajs",
        "franz-go",
        "sarama",
        "kcat"
      })
  @Tag("acceptance")
  void shouldNotAffectIndividualExternalClientOnRestart(String client, LocalCluster kafka)
      throws Exception {
    assumeExternalClientsInstalled();
    var impact =
        measureRestarts(
            kafka, ClientSelection.parse(client), SHORT_RUN_EVENTS, RestartMode.KEEP_CONNECTIONS);

    assertThat(impact.violations()).isEmpty();
    assertThat(impact.count(AuditMetric.DISCONNECTS)).as("disconnects").isZero();
    assertThat(impact.count(AuditMetric.REBALANCES)).as("rebalances").isZero();
  }

  private static ClientImpact measureExternalClientRestarts(LocalCluster kafka, RestartMode mode)
      throws Exception {
    assumeExternalClientsInstalled();
    return measureRestarts(kafka, ClientSelection.EXTERNAL, LONG_RUN_EVENTS, mode);
  }

  private static void assumeExternalClientsInstalled() {
    boolean available = Files.isDirectory(CLIENTS_DIR.resolve("bin"));
    if (!available) {
      System.err.println("SKIPPED: non-Java clients: run tools/audit/clients/setup first");
    }
    assumeTrue(available, "non-Java clients are not installed");
  }

  @Test
  @Tag("acceptance")
  void shouldResumeJavaClientsWithoutLossAfterDrains(LocalCluster kafka) throws Exception {
    var impact = measureDrains(kafka, DrainStrategy.QUIESCE);

    // The outage starts when the ports close, so it lasts about ten seconds. A classic group then
    // resumes from its last commit and reads duplicates. The coordinator may also abort the Streams
    // transaction at its timeout, which fails the commit with a fatal error (KAFKA-20785).
    assertThat(impact.javaViolationsAfterClose())
        .allMatch(
            violation ->
                violation.startsWith("java-classic: duplicated")
                    || violation.startsWith(
                        "exceptions: StreamsException (InvalidTxnStateException)"));
    assertThat(impact.cancelledRequests("PRODUCE")).isZero();
  }

  /** Control case: connections are closed without quiescing. */
  @Test
  @Tag("acceptance")
  void shouldCancelProduceRequestsWhenDrainClosesImmediately(LocalCluster kafka) throws Exception {
    assertThat(measureDrains(kafka, DrainStrategy.FORCE_CLOSE).cancelledRequests("PRODUCE"))
        .isPositive();
  }

  /** Control case: the proxy stops reading, waits, and then closes. */
  @Test
  @Tag("acceptance")
  void shouldCancelProduceRequestsWhenDrainOnlyStopsReading(LocalCluster kafka) throws Exception {
    assertThat(measureDrains(kafka, DrainStrategy.SUSPEND_READS).cancelledRequests("PRODUCE"))
        .isPositive();
  }

  private static ClientImpact measureRestarts(
      LocalCluster kafka, ClientSelection clients, int events, RestartMode mode) throws Exception {
    try (var proxy = EmbeddedProxy.startFor(kafka, NAME)) {
      var impact =
          ClientImpact.measure(plan(proxy, kafka, clients), events, _ -> restart(proxy, mode));
      var title = "restarted, connections " + mode;
      System.out.println(impact.formatReport(title));
      System.out.println(impact.formatRow(title));
      return impact;
    }
  }

  private static void restart(EmbeddedProxy proxy, RestartMode mode) throws Exception {
    var startTime = Instant.now();
    awaitResult(proxy.proxy().restart(NAME, mode));
    awaitServing(proxy);
    var drain = awaitDrainReport(proxy, startTime);
    System.out.println(drain);
    assertThat(drain.connections()).as("connections under load").isPositive();
  }

  private static ClientImpact measureDrains(LocalCluster kafka, DrainStrategy strategy)
      throws Exception {
    try (var proxy =
        EmbeddedProxy.startFor(kafka, withStrategy(DrainConfig.DEFAULT, strategy), NAME)) {
      var impact =
          ClientImpact.measure(
              plan(proxy, kafka, ClientSelection.JAVA), DRAINS, _ -> drainAndStart(proxy));
      var title = "drained " + strategy + ", started again 5 s later";
      System.out.println(impact.formatReport(title));
      System.out.println(impact.formatRow(title));
      return impact;
    }
  }

  private static void drainAndStart(EmbeddedProxy proxy) throws Exception {
    var startTime = Instant.now();
    awaitResult(proxy.proxy().drain(NAME));
    await()
        .atMost(TIMEOUT)
        .until(() -> status(proxy).lifecycle().state() instanceof VirtualClusterState.Stopped);
    System.out.println(awaitDrainReport(proxy, startTime));
    Thread.sleep(DOWNTIME); // The outage is part of the scenario.
    awaitResult(proxy.proxy().start(NAME));
    awaitServing(proxy);
  }

  private static void awaitResult(Optional<CompletionStage<TransitionResult>> future)
      throws Exception {
    var _ = future.orElseThrow().toCompletableFuture().get(10, TimeUnit.SECONDS);
  }

  private static AuditConfig plan(
      EmbeddedProxy proxy, LocalCluster kafka, ClientSelection clients) {
    return AuditConfig.of(proxy.bootstrapServers(NAME))
        .withDirectBootstrapServers(kafka.bootstrapServers())
        .withClients(clients)
        .withClientsDir(CLIENTS_DIR);
  }

  private static void awaitServing(EmbeddedProxy proxy) {
    await()
        .atMost(TIMEOUT)
        .until(
            () ->
                status(proxy).lifecycle().state() instanceof VirtualClusterState.Serving serving
                    && serving.change() instanceof GenerationChange.None);
  }

  private static DrainReport awaitDrainReport(EmbeddedProxy proxy, Instant startTime) {
    return await()
        .atMost(TIMEOUT)
        .until(
            () -> status(proxy).lastDrain(),
            drain -> drain.filter(report -> !report.startedAt().isBefore(startTime)).isPresent())
        .orElseThrow();
  }

  private static VirtualClusterStatus status(EmbeddedProxy proxy) {
    return proxy.proxy().virtualCluster(NAME).orElseThrow();
  }

  private static void assertMinimalImpact(ClientImpact impact, int events) {
    int allowedOutliers = events / EVENTS_PER_ALLOWED_OUTLIER;
    assertThat(impact.cancelledRequests("PRODUCE")).as("cancelled Produce requests").isZero();
    assertThat(impact.cancelledRequests("OFFSET_COMMIT"))
        .as("cancelled OffsetCommit requests")
        .isZero();
    assertThat(impact.count(AuditMetric.REBOOTSTRAPS)).as("re-bootstraps").isZero();
    assertThat(impact.count("java-consumer", AuditMetric.REBALANCES)).isZero();
    assertThat(impact.count("java-classic", AuditMetric.REBALANCES)).isLessThanOrEqualTo(1);
    assertThat(impact.eventsWithWarnings(ClientImpact.THROTTLE_WARNING))
        .as("restarts with warnings other than throttling")
        .isLessThanOrEqualTo(allowedOutliers);
    assertThat(impact.eventsWithPauses(MAX_EXTRA_PAUSE))
        .as("restarts with a pause of " + MAX_EXTRA_PAUSE.toMillis() + "ms above the baseline")
        .isLessThanOrEqualTo(allowedOutliers);
  }
}
