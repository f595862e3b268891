// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.badchange;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.roller.badchange.BadChangeScenario.Mode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a bad change reaches one broker and is rolled back, on a cluster with SASL, TLS and
 * ACLs that is under client load. {@code tools/build/bad-changes} publishes the results.
 */
@Tag("integration")
@Order(1)
class BadChangeIT {

  private static final int CONCURRENT_CLUSTERS = 3;

  private static final boolean PUBLISHES = Boolean.getBoolean("generate");
  private static final int HEALTHY_ROLLS = PUBLISHES ? 5 : 1;
  private static final int HALTED = 3;

  /** Only a listener probe finds the first change, and only the canary finds the second. */
  private static final List<BadChangeScenario> CI_SCENARIOS =
      List.of(
          BadChangeScenario.CLIENT_ADDRESS_WITHOUT_CANARY,
          BadChangeScenario.SMALL_MESSAGES_DYNAMIC);

  /** The clients of a broken broker see errors, and their retries can duplicate records. */
  private static final AuditThresholds NO_LOSS =
      new AuditThresholds(
          Map.of(AuditMetric.LOST, 0L, AuditMetric.CORRUPTED, 0L), Optional.empty(), 0);

  @TempDir private Path dir;

  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

  @Test
  void shouldRollBackWrongClientAddressAndDynamicConfig() throws Exception {
    try (var cluster = BadChangeCluster.start(dir, KafkaVersion.V4_4)) {
      for (var scenario : CI_SCENARIOS) {
        assertRolledBack(cluster, scenario);
      }
    }
  }

  /**
   * The clusters run at the same time, which is the load under which healthy rolls must not halt.
   */
  @Test
  @Tag("acceptance")
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void shouldRollBackEveryBadChangeAndFinishHealthyRolls() throws Exception {

    try (var executor = Executors.newFixedThreadPool(CONCURRENT_CLUSTERS)) {
      var current = queue(KafkaVersion.V4_4);
      executor.execute(() -> runScenarios(current));
      executor.execute(() -> runScenarios(current));
      if (BadChangeScenario.selected().size() == BadChangeScenario.values().length) {
        executor.execute(() -> attempt("healthy rolls", this::assertHealthyRollsFinish));
      }
      executor.execute(() -> runScenarios(queue(KafkaVersion.V3_9)));
    }

    assertThat(failures).isEmpty();
  }

  /** Repeats the scenarios of the other test only to publish them, or if they are named. */
  private static Queue<BadChangeScenario> queue(KafkaVersion version) {
    boolean repeats = PUBLISHES || System.getProperty("scenarios") != null;
    return BadChangeScenario.selected().stream()
        .filter(scenario -> scenario.change().version() == version)
        .filter(scenario -> repeats || !CI_SCENARIOS.contains(scenario))
        .collect(Collectors.toCollection(ConcurrentLinkedQueue::new));
  }

  /**
   * A rollback restores the cluster, so only a scenario that fails makes the next start its own.
   */
  private void runScenarios(Queue<BadChangeScenario> queue) {
    for (var next = queue.poll(); next != null; next = queue.poll()) {
      var first = next;
      attempt(
          "the cluster that began with " + first,
          () -> {
            try (var cluster = BadChangeCluster.start(dir, first.change().version())) {
              assertPlanNamesOnlyControllerAsUnverified(cluster);
              for (var scenario = first; scenario != null; scenario = queue.poll()) {
                assertAndPublish(cluster, scenario);
              }
            }
          });
    }
  }

  private void attempt(String name, Executable task) {
    try {
      task.execute();
    } catch (Throwable t) {
      t.printStackTrace(System.out);
      failures.add(new AssertionError(name + ": " + t, t));
    }
  }

  private static void assertAndPublish(BadChangeCluster cluster, BadChangeScenario scenario)
      throws Exception {
    BadChangePage.update(scenario.title(), BadChangePage.RESULT, "**Failed**");
    int touched = assertRolledBack(cluster, scenario);
    BadChangePage.update(scenario.title(), BadChangePage.RESULT, "`" + scenario.cause() + "`");
    BadChangePage.update(scenario.title(), BadChangePage.TOUCHED, Integer.toString(touched));
  }

  private static void assertPlanNamesOnlyControllerAsUnverified(BadChangeCluster cluster)
      throws Exception {
    var yaml = cluster.platform() + RollTestHarness.PLAN_POLICY;
    try (var plan =
        cluster.sluice("plan", yaml, cluster.adminServers(), List.of("--reason=a test"))) {
      assertThat(plan.awaitExit()).as(plan.output()).isZero();
      assertThat(
              plan.stdout()
                  .lines()
                  .filter(line -> line.matches("(Not verified:|Cannot verify) (the )?listener.*")))
          .singleElement()
          .asString()
          .contains("the listeners and security settings of node 101", "--bootstrap-controller");
    }
  }

  private void assertHealthyRollsFinish() throws Exception {
    int finished = 0;
    try (var cluster = BadChangeCluster.start(dir, KafkaVersion.V4_4);
        var load = cluster.startLoad()) {
      var options = new ArrayList<>(cluster.controllerOptions());
      options.addAll(List.of(cluster.canaryOption(), "--reason=a test"));
      for (; finished < HEALTHY_ROLLS; finished++) {
        // The first roll has the default policy, whose waits the other tests shorten.
        var yaml = cluster.platform() + (finished == 0 ? "" : RollTestHarness.POLICY);
        try (var roll = cluster.sluice("run", yaml, cluster.adminServers(), options)) {
          int status = roll.awaitExit(ROLL_TIMEOUT);
          System.out.println("Healthy roll:\n" + roll.output());
          assertThat(status).as(roll.output()).isZero();
          assertThat(roll.stdout())
              .containsPattern("baseline +[1-9]")
              .containsPattern("batch 4 \\(node \\d\\) +[1-9]");
        }
      }
      assertThat(startCounts(cluster).values()).containsOnly(1 + HEALTHY_ROLLS);
      assertThat(NO_LOSS.evaluate(load.finish()).violations()).isEmpty();
    } finally {
      BadChangePage.update(
          "Finished on a loaded machine", BadChangePage.RESULT, finished + " of " + HEALTHY_ROLLS);
    }
  }

  /** Returns the number of brokers that were touched, and leaves the cluster as it was. */
  private static int assertRolledBack(BadChangeCluster cluster, BadChangeScenario scenario)
      throws Exception {
    var configs = cluster.dynamicConfigs();
    var starts = startCounts(cluster);
    var rollbacks = Files.createTempFile(cluster.dir(), "rollbacks", ".log");
    try (var load = cluster.startLoad()) {
      cluster.apply(scenario.change());
      var report = roll(cluster, scenario, rollbacks);

      var touched = startCounts(cluster);
      touched.entrySet().removeAll(starts.entrySet());
      assertThat(touched).as("%s: %s", scenario, report).hasSize(1);
      int id = touched.keySet().iterator().next();
      assertThat(rollbacks).as("rollbacks of %s", scenario).hasContent("" + id);
      assertThat(report.replaceAll(" at 127\\.0\\.0\\.1:\\d+", ""))
          .contains(
              "rolled back: node " + id,
              scenario.cause(),
              "Rolled back node " + id,
              "No other node was restarted")
          .doesNotContain(SecuredCluster.PASSWORD);

      for (int other : BadChangeCluster.BROKER_IDS) {
        if (other != id) {
          cluster.restoreFile(other);
        }
      }
      assertThat(cluster.kafka().statuses())
          .as("after %s", scenario)
          .allMatch(node -> node.alive() && !node.isOutdated());
      assertThat(cluster.dynamicConfigs()).isEqualTo(configs);
      await("replicas after " + scenario)
          .atMost(JavaClients.TIMEOUT)
          .until(cluster::isFullyReplicated);
      assertThat(cluster.findClientFailure()).as("clients after %s", scenario).isEmpty();
      DeliveryAudits.awaitProgress(load);
      assertThat(NO_LOSS.evaluate(load.finish()).violations()).as("load of %s", scenario).isEmpty();
      return touched.size();
    }
  }

  /** Runs a roll that must halt, and returns its final report. */
  private static String roll(BadChangeCluster cluster, BadChangeScenario scenario, Path rollbacks)
      throws Exception {
    var gate = cluster.dir().resolve("gate");
    var options = new ArrayList<>(cluster.controllerOptions());
    options.add(
        "--rollback-command=echo {id} >>'%s'; while [ -e '%s' ]; do sleep 0.1; done; %s"
            .formatted(rollbacks, gate, cluster.restoreCommand()));
    if (scenario.mode() != Mode.WITHOUT_CANARY) {
      options.add(cluster.canaryOption());
    }
    if (scenario.mode() == Mode.WITHOUT_LISTENER_CHECK) {
      options.add("--ignore-listener=CLIENT");
    }
    if (scenario.mode() == Mode.UPGRADE) {
      options.addAll(List.of("--reason=upgrade", "--expect-version=4.4", "--node=1,2,3"));
    }
    var servers =
        scenario.mode() == Mode.THROUGH_CLIENT_LISTENER
            ? cluster.clientServers()
            : cluster.adminServers();
    var yaml = cluster.platform() + RollTestHarness.POLICY;
    if (scenario.mode() == Mode.DYNAMIC_WITH_CRASH) {
      // With a revision command, the edited file would also restart its node.
      yaml = yaml.replaceAll(" +revision:.*\n", "") + cluster.configurationSection();
    }
    if (scenario.mode() == Mode.DYNAMIC_WITH_CRASH) {
      Files.createFile(gate);
      try (var killed = cluster.sluice("run", yaml, servers, options)) {
        await()
            .atMost(ROLL_TIMEOUT)
            .until(() -> Files.size(rollbacks) > 0 || killed.exitsWithin(Duration.ZERO));
        System.out.println(scenario + ", until it is killed:\n" + killed.output());
        assertThat(cluster.dynamicConfigs().values())
            .as(killed.output())
            .filteredOn(config -> config.containsKey("message.max.bytes"))
            .hasSize(1);
        assertThat(cluster.dynamicConfigs().get("")).doesNotContainKey("message.max.bytes");
      }
      Files.delete(gate);
    }
    try (var roll = cluster.sluice("run", yaml, servers, options)) {
      int status = roll.awaitExit(ROLL_TIMEOUT);
      System.out.println(scenario + ":\n" + roll.output());
      assertThat(status).as("%s: %s", scenario, roll.output()).isEqualTo(HALTED);
      return roll.stdout();
    }
  }

  private static Map<Integer, Integer> startCounts(BadChangeCluster cluster) {
    var counts = new TreeMap<Integer, Integer>();
    cluster.kafka().statuses().forEach(node -> counts.put(node.id(), node.startCount()));
    return counts;
  }
}
