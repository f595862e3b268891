package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.ClientLogSource;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.localcluster.ProcessStatus;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rolls a cluster under load and verifies that no record is lost, duplicated or rejected. */
@Tag("acceptance")
class RollUnderLoadIT {

  private static final String[] REQUEST = {"--reason", "a roll that is killed"};
  private static final String BATCH_STARTED = "  restart: on request";
  private static final int KILLED_STATUS = 137;

  /** Tells this test's topics from those of other tests, whose clients use the same logger. */
  private static final String NAMESPACE = "rolled-";

  /** Commits fail while the group coordinator moves, and the consumer retries them. */
  private static final String COMMIT_RETRY_VIOLATION = "java-consumer: exceptions";

  /**
   * Brokers also return NOT_ENOUGH_REPLICAS, with this message, while a transaction coordinator
   * moves.
   */
  private static final String TRANSACTION_VERIFICATION_ERROR = "Unable to verify the partition";

  private final Queue<String> notEnoughReplicasErrors = new ConcurrentLinkedQueue<>();

  @TempDir private Path dir;

  @Test
  void shouldRestartEachNodeOnceWhenRollerIsKilledThreeTimes() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir);
        var proxy = EmbeddedProxy.startFor(harness.kafka(), "orders")) {
      var servers = harness.kafka().bootstrapServers();
      var proxied =
          AuditConfig.of(proxy.bootstrapServers("orders"))
              .withDirectBootstrapServers(servers)
              .withNamespace(NAMESPACE + "proxied");
      var direct = AuditConfig.of(servers).withNamespace(NAMESPACE + "direct");

      runUnderLoad(harness, List.of(proxied, direct), () -> rollWithKills(harness));
    }
  }

  private static void rollWithKills(RollTestHarness harness) throws Exception {
    // A restart that was journaled but not begun is repeated after a fifth of this timeout.
    harness.configure(RollTestHarness.policyWith("startupTimeout: 1m"));
    int activeController = harness.activeController();
    var before = harness.startCounts();

    // As the first batch begins, as the second node starts, and between the last two batches.
    killRollerWhen(harness, output -> output.contains(BATCH_STARTED));
    killRollerWhen(harness, _ -> harness.startsSince(before).size() >= 2);
    killRollerWhen(harness, output -> output.contains("  OK") || output.contains(BATCH_STARTED));
    harness.roll(REQUEST);

    assertThat(harness.startsSince(before))
        .as("starts; journal: " + harness.readJournal())
        .isEqualTo(Map.of(1, 1, 2, 1, 3, 1));
    var lastStarted =
        Collections.max(harness.kafka().statuses(), Comparator.comparing(ProcessStatus::startedAt));
    assertThat(lastStarted.id()).isEqualTo(activeController);
  }

  private static void killRollerWhen(RollTestHarness harness, Predicate<String> condition)
      throws Exception {
    try (var roll = harness.startRoll(REQUEST)) {
      await()
          .atMost(ROLL_TIMEOUT)
          .until(() -> condition.test(roll.output()) || roll.exitsWithin(Duration.ZERO));
      roll.signal("KILL");
      assertThat(roll.awaitExit()).as(roll.output()).isEqualTo(KILLED_STATUS);
    }
  }

  private interface RollAction {
    void run() throws Exception;
  }

  /** Runs an action while the audits generate load and the ISR of every partition is monitored. */
  private void runUnderLoad(RollTestHarness harness, List<AuditConfig> plans, RollAction action)
      throws Exception {
    var clients = ClientSelection.parse("java-idempotent,java-consumer");
    var load = new LoadProfile(50, 200);
    var audits = new ArrayList<Audit>();
    try {
      for (var plan : plans) {
        audits.add(Audit.start(plan.withClients(clients).withLoad(load), recordingLogSource()));
      }
      for (var audit : audits) {
        assertThat(audit.warmUp(System.out::println)).as("clients without progress").isEmpty();
      }
      audits.forEach(audit -> audit.enterPhase(AuditPhase.EVENT));
      try (var isrMonitor = new MinIsrMonitor(harness.kafka())) {
        action.run();
        assertThat(isrMonitor.underMinIsrPartitions()).as("partitions below min ISR").isEmpty();
        assertThat(isrMonitor.pollCount()).isPositive();
      }
      for (var audit : audits) {
        assertNoViolations(audit);
      }
      assertThat(notEnoughReplicasErrors).as("NOT_ENOUGH_REPLICAS errors").isEmpty();
    } finally {
      audits.forEach(Audit::close);
    }
  }

  private static void assertNoViolations(Audit audit) throws Exception {
    var report = audit.finish();
    var verdict = AuditThresholds.DEFAULT.evaluate(report);
    var table = String.join("\n", ReportTable.format(report, verdict));
    System.out.println(table);
    assertThat(verdict.violations())
        .as(table)
        .filteredOn(violation -> !violation.startsWith(COMMIT_RETRY_VIOLATION))
        .isEmpty();
  }

  /** Returns a log source that also records NOT_ENOUGH_REPLICAS errors. */
  private ClientLogSource recordingLogSource() {
    var logs = new LogbackSource();
    var errorNames = Set.of("NOT_ENOUGH_REPLICAS", "NotEnoughReplicas");
    return listener ->
        logs.subscribe(
            line -> {
              if (errorNames.stream().anyMatch(line.text()::contains)
                  && line.text().contains(NAMESPACE)
                  && !line.text().contains(TRANSACTION_VERIFICATION_ERROR)) {
                notEnoughReplicasErrors.add(line.text());
              }
              listener.accept(line);
            });
  }
}
