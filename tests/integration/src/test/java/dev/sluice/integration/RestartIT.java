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
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.proxy.DrainReport;
import dev.sluice.proxy.RestartMode;
import dev.sluice.proxy.VirtualClusterStatus;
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
@ExtendWith(KafkaCluster.class)
class RestartIT {

  private static final ClientSelection CLIENTS =
      ClientSelection.parse(
          "java-plain,java-idempotent,java-transactional,java-classic,java-consumer");
  private static final ClientSelection NEIGHBOURS =
      ClientSelection.parse("java-plain,java-classic");

  /** Exceptions are checked separately by type. */
  private static final AuditThresholds LIMITS =
      AuditThresholds.DEFAULT
          .with(AuditMetric.REBOOTSTRAPS, 0)
          .with(AuditMetric.EXCEPTIONS, Long.MAX_VALUE);

  /** Logged by the client when the drain throttles it. */
  private static final String PAUSED =
      "warnings: NetworkClient: Connection to node .* is throttled .*";

  /**
   * The Java client fails an asynchronous commit locally during its 50 ms reconnect backoff. This
   * is unavoidable when the coordinator connection closes.
   */
  private static final String COMMITTED_LATER = "exceptions: RetriableCommitFailedException.*";

  private static final String ENDED = "disconnects: .*";

  /**
   * A Fetch request occasionally races with the close. The consumer retries it without reading
   * duplicates.
   */
  private static final String FETCHED_AGAIN = "cancelled: FETCH";

  /** An OffsetCommit request that had already been sent when the connection closed. */
  private static final String COMMIT_CUT = "cancelled: OFFSET_COMMIT";

  private static final List<String> ALLOWED =
      List.of(PAUSED, COMMITTED_LATER, COMMIT_CUT, ENDED, FETCHED_AGAIN);

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Counted per producer. */
  private static final long BETWEEN = 2L * LoadProfile.DEFAULT.recordsPerSecond();

  @Test
  void five_restarts_are_noticed_by_nobody(EmbeddedCluster kafka) throws Exception {
    try (var proxy = RunningProxy.inFrontOf(kafka, "orders");
        var audit = start(proxy, kafka, "orders", ClientSelection.JAVA)) {
      awaitLoad(audit, BETWEEN);
      audit.enter(AuditPhase.EVENT);
      for (int restart = 0; restart < 5; restart++) {
        var report = restart(proxy, RestartMode.KEPT);
        System.out.println("RESTART " + (restart + 1) + ": " + report);
        assertThat(report.way()).isEqualTo(Way.IN_PLACE);
        assertThat(report.connections()).as("connections under load").isPositive();
        assertThat(report.counted().count(QuiesceOutcome.SWITCHED)).as("%s", report).isPositive();
        assertThat(report.counted().outcomes().keySet())
            .as("%s", report)
            .isSubsetOf(QuiesceOutcome.SWITCHED, QuiesceOutcome.CLIENT_LEFT);
        awaitLoad(audit, BETWEEN);
      }
      Unnoticed.assertUnnoticed(audit.finish());
    }
  }

  @Test
  @Tag("acceptance")
  void two_restarts_that_close_connections_lose_repeat_and_reorder_nothing(EmbeddedCluster kafka)
      throws Exception {
    restartClosing(kafka, 2);
  }

  @Test
  @Tag("acceptance")
  void fifty_restarts_that_close_connections_lose_repeat_and_reorder_nothing(EmbeddedCluster kafka)
      throws Exception {
    restartClosing(kafka, 50);
  }

  private static void restartClosing(EmbeddedCluster kafka, int times) throws Exception {
    try (var proxy = RunningProxy.inFrontOf(kafka, "orders", "neighbour");
        var orders = start(proxy, kafka, "orders", CLIENTS);
        var neighbour = start(proxy, kafka, "neighbour", NEIGHBOURS)) {
      awaitLoad(orders, BETWEEN);
      double ended = disconnects(proxy, "neighbour");
      orders.enter(AuditPhase.EVENT);
      neighbour.enter(AuditPhase.EVENT);
      int quiesced = 0;
      for (int restart = 0; restart < times; restart++) {
        var report = restart(proxy, RestartMode.CLOSED);
        System.out.println("RESTART " + (restart + 1) + ": " + report);
        quiesced += report.counted().count(QuiesceOutcome.QUIESCED);
        assertThat(report.way()).isEqualTo(Way.HANDOVER);
        assertThat(report.counted().noticed()).as("%s", report).isZero();
        awaitLoad(orders, BETWEEN);
      }
      assertThat(disconnects(proxy, "neighbour")).as("neighbour's connections").isEqualTo(ended);
      assertThat(quiesced).as("connections quiesced").isPositive();
      assertClean(orders.finish(), ALLOWED);
      assertClean(neighbour.finish(), List.of());
    }
  }

  private static Audit start(
      RunningProxy proxy, EmbeddedCluster kafka, String name, ClientSelection clients)
      throws InterruptedException {
    var plan =
        AuditPlan.of(proxy.bootstrapServers(name))
            .withWitness(kafka.bootstrapServers())
            .withClients(clients);
    var audit = Audit.start(plan, new LogbackSource());
    assertThat(audit.awaitWarm(_ -> {})).as("clients of %s without progress", name).isEmpty();
    return audit;
  }

  private static DrainReport restart(RunningProxy proxy, RestartMode clients) throws Exception {
    var before = view(proxy).lastDrain();
    var step =
        proxy
            .proxy()
            .restart("orders", clients)
            .orElseThrow()
            .toCompletableFuture()
            .get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    assertThat(step).isInstanceOf(TransitionResult.Moved.class);
    await()
        .atMost(PATIENCE)
        .until(
            () -> view(proxy),
            view -> !view.life().state().isUnderReload() && !view.lastDrain().equals(before));
    return view(proxy).lastDrain().orElseThrow();
  }

  private static VirtualClusterStatus view(RunningProxy proxy) {
    return proxy.proxy().virtualCluster("orders").orElseThrow();
  }

  private static double disconnects(RunningProxy proxy, String name) {
    return proxy
        .registry()
        .get("sluice.disconnects")
        .tag("virtual_cluster", name)
        .counters()
        .stream()
        .mapToDouble(Counter::count)
        .sum();
  }

  private static void awaitLoad(Audit audit, long recordsOfEach) {
    int producers = 3;
    long enough = audit.sent() + recordsOfEach * producers;
    await().atMost(PATIENCE).until(audit::sent, sent -> sent >= enough);
  }

  private static void assertClean(AuditReport report, List<String> allowed) {
    var verdict = LIMITS.judge(report);
    var table = String.join("\n", ReportTable.lines(report, verdict));
    System.out.println(table);
    assertThat(verdict.breaches()).as(table).isEmpty();
    for (var client : report.clients()) {
      var before = new HashSet<String>();
      before.addAll(kinds(client, AuditPhase.WARMING));
      before.addAll(kinds(client, AuditPhase.BASELINE));
      assertThat(kinds(client, AuditPhase.EVENT))
          .as("what %s noticed that it had not before", client.client())
          .allMatch(kind -> before.contains(kind) || allowed.stream().anyMatch(kind::matches));
    }
  }

  private static Set<String> kinds(ClientReport client, AuditPhase window) {
    var page = client.windows().get(window);
    return page == null ? Set.of() : page.kinds().keySet();
  }
}
