package dev.sluice.integration.roller;

import static org.assertj.core.api.Assertions.assertThat;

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
import dev.sluice.localcluster.LocalClusterConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rolls real clusters under load and verifies that no record is lost, duplicated or rejected. */
@Tag("integration")
class RollUnderLoadIT {

  private static final Duration ROLL_TIMEOUT = Duration.ofMinutes(8);

  /** The width of the window in which each roller process is killed at random. */
  private static final int KILL_WINDOW_SECONDS = 7;

  private static final int MIN_ISR_POLLS = 20;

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
  void shouldRollControllersBeforeBrokersWithoutLoss() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.isolated(3, 3), dir);
        var proxy = EmbeddedProxy.startFor(harness.kafka(), "orders")) {
      int activeController = harness.activeController();

      runUnderLoad(
          harness,
          proxiedAndDirectPlans(harness, proxy),
          () -> {
            var batches = rollOnce(harness, 6);

            assertThat(batches.subList(0, 3)).last().isEqualTo(List.of(activeController));
            assertThat(batches.subList(3, 6))
                .containsExactlyInAnyOrder(List.of(1), List.of(2), List.of(3));
          });
    }
  }

  @Test
  @Tag("acceptance")
  void shouldRollCombinedNodesWithoutLoss() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir);
        var proxy = EmbeddedProxy.startFor(harness.kafka(), "orders")) {
      int activeController = harness.activeController();

      runUnderLoad(
          harness,
          proxiedAndDirectPlans(harness, proxy),
          () -> assertThat(rollOnce(harness, 3)).last().isEqualTo(List.of(activeController)));
    }
  }

  private static List<AuditConfig> proxiedAndDirectPlans(
      RollTestHarness harness, EmbeddedProxy proxy) {
    var direct = AuditConfig.of(harness.kafka().bootstrapServers());
    return List.of(
        AuditConfig.of(proxy.bootstrapServers("orders"))
            .withDirectBootstrapServers(direct.directBootstrapServers()),
        direct);
  }

  private static List<List<Integer>> rollOnce(RollTestHarness harness, int nodeCount)
      throws Exception {
    try (var roll = harness.startRoll("--reason", "a full roll")) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
      var batches = RollTestHarness.batches(RollTestHarness.result(roll));

      assertThat(batches)
          .as("one at a time, each once")
          .hasSize(nodeCount)
          .allMatch(batch -> batch.size() == 1);
      assertThat(RollTestHarness.result(roll).path("report").path("underMinIsr")).isEmpty();
      assertThat(roll.output().lines().filter(line -> line.startsWith("NODE ")))
          .as("one node table per batch")
          .hasSize(nodeCount);
      assertThat(roll.output()).contains("[####################] " + nodeCount + "/" + nodeCount);
      assertThat(harness.startCounts().values()).as("starts").containsOnly(2);
      return batches;
    }
  }

  @Test
  @Tag("acceptance")
  void shouldRestartEachNodeOnceWhenRollerIsKilledThreeTimes() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir);
        var proxy = EmbeddedProxy.startFor(harness.kafka(), "orders")) {
      runUnderLoad(harness, proxiedAndDirectPlans(harness, proxy), () -> rollWithKills(harness, 3));
    }
  }

  @Test
  @Tag("acceptance")
  void shouldRestartEachNodeOncePerRollWhenRollerIsKilledTwentyTimes() throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.isolated(3, 3), dir)) {
      for (int roll = 0; roll < 4; roll++) {
        rollWithKills(harness, 5);
      }
    }
  }

  private static void rollWithKills(RollTestHarness harness, int kills) throws Exception {
    long seed = System.nanoTime();
    System.out.println("Kill timing seed: " + seed);
    var random = new Random(seed);
    var before = harness.startCounts();
    for (int kill = 0; kill < kills; kill++) {
      try (var roll = harness.startRoll("--reason", "a roll that is killed")) {
        var killDelay = Duration.ofMillis(1_000 + random.nextInt(KILL_WINDOW_SECONDS * 1_000));
        assertThat(roll.exitsWithin(killDelay))
            .as("the roll exited before it was killed")
            .isFalse();
        roll.signal("KILL");
        roll.awaitExit(ROLL_TIMEOUT);
      }
    }
    try (var roll = harness.startRoll("--reason", "a roll that is killed")) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
    }
    assertThat(harness.startCounts())
        .as("starts, by seed " + seed + "; journal: " + harness.readJournal())
        .allSatisfy((id, starts) -> assertThat(starts).isEqualTo(before.getOrDefault(id, 0) + 1));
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
        assertThat(isrMonitor.pollCount()).isGreaterThan(MIN_ISR_POLLS);
        System.out.println("ISR monitor polls: " + isrMonitor.pollCount());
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
                  && !line.text().contains(TRANSACTION_VERIFICATION_ERROR)) {
                notEnoughReplicasErrors.add(line.text());
              }
              listener.accept(line);
            });
  }
}
