// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.localcluster.ProcessStatus;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the promises of a roll on real Kafka, one seeded {@link Round} after another. It judges
 * only by the clients, the processes, the injected faults and the exit status. {@code
 * tools/build/campaign} runs any seeds.
 */
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(3)
class CampaignIT {

  /** A cut-off leader, a wrong remote store, and a good change amid a freeze. */
  private static final List<Integer> FIXED_SEEDS = List.of(1, 2, 10);

  private static final int HALTED = 3;

  /** An undo can take a repair, an exemption, a waiver and a run that finishes. */
  private static final int MAX_RUNS_AFTER_HALT = 6;

  private static final Path RESULTS_DIR = Path.of("target", "campaign");

  private CampaignCluster cluster;

  static Stream<Round> rounds() {
    Integer count = Integer.getInteger("rounds");
    if (count == null) {
      return FIXED_SEEDS.stream().map(Round::of);
    }
    int first = Integer.getInteger("seed", 0);
    return IntStream.range(first, first + count).mapToObj(Round::of);
  }

  @BeforeAll
  void startCluster(@TempDir Path dir) throws Exception {
    Files.writeString(Files.createDirectories(RESULTS_DIR).resolve("rounds.txt"), "");
    cluster = new CampaignCluster(dir);
    cluster.createTopics();
  }

  @AfterAll
  void stopCluster() {
    cluster.close();
  }

  @ParameterizedTest
  @MethodSource("rounds")
  void shouldKeepPromises(Round round, @TempDir Path dir) throws Exception {
    cluster.restore();
    var operator = new CampaignOperator(cluster.kafka(), round, dir);
    round.rolledIds().forEach(id -> cluster.deploy(round, id, dir));
    List<Integer> statuses = new ArrayList<>();
    String verdict = "FAILED";
    try (var clients =
            new CampaignClients(cluster.kafka(), round.change() == Round.Change.SMALL_FETCHES);
        var processes = new ProcessWatcher(cluster, round.rolledIds(), dir);
        var faults = new FaultInjector(cluster, round, processes, operator::killRoller)) {
      statuses.add(operator.roll());
      faults.end();
      judgeFirstRun(round, statuses.getFirst(), processes, clients);
      while (statuses.getLast() == HALTED && statuses.size() <= MAX_RUNS_AFTER_HALT) {
        operator.undo();
        operator.followRemedies(
            id -> round.change() != Round.Change.GOOD && processes.runsChange(id));
        statuses.add(operator.roll());
      }
      assertThat(statuses).as("dead end: the exit statuses").endsWith(0);
      judgeEnd(round, processes, clients, operator);
      verdict = "passed, with " + clients.failedWrites() + " failed writes";
    } catch (AssertionError e) {
      throw new AssertionError(
          "%s%n%s%n%s".formatted(round, e.getMessage(), operator.transcript()), e);
    } finally {
      // The next round begins with the files that a finished roll of a good change has left.
      if (round.change() != Round.Change.GOOD || !statuses.equals(List.of(0))) {
        operator.undo();
      }
      var line =
          "seed %d: %s, fault %s, exit statuses %s, %s%n"
              .formatted(round.seed(), round.change(), round.fault(), statuses, verdict);
      Files.writeString(RESULTS_DIR.resolve("rounds.txt"), line, StandardOpenOption.APPEND);
      Files.writeString(
          RESULTS_DIR.resolve(round.seed() + ".txt"), round + "\n" + operator.transcript());
    }
  }

  private static void judgeFirstRun(
      Round round, int status, ProcessWatcher processes, CampaignClients clients)
      throws InterruptedException {
    if (round.isHealthy()) {
      assertThat(status).as("the exit status of a healthy roll").isZero();
    }
    if (round.change() == Round.Change.GOOD) {
      return;
    }
    if (status == 0) {
      String failure = clients.findFailure().orElse("no failure now");
      throw new AssertionError(
          "false success: %d writes failed, and clients see: %s"
              .formatted(clients.failedWrites(), failure));
    }
    assertThat(processes.everChangedIds())
        .as("the brokers that got the bad change")
        .hasSizeLessThan(2);
  }

  private void judgeEnd(
      Round round, ProcessWatcher processes, CampaignClients clients, CampaignOperator operator) {
    for (int id : round.rolledIds()) {
      ProcessStatus status = cluster.kafka().node(id).status();
      assertThat(status.alive() && !status.isOutdated()).as("false success: %s", status).isTrue();
    }
    if (round.change() != Round.Change.GOOD) {
      assertThat(processes.everChangedIds())
          .as("the brokers that got the bad change")
          .hasSizeLessThan(2);
    }
    assertThat(processes.unsafelyStoppedIds()).as("unsafe stops").isSubsetOf(operator.exemptIds());
    // The victim of the unrelated fault may still be starting.
    await()
        .atMost(JavaClients.TIMEOUT)
        .pollInSameThread()
        .untilAsserted(() -> assertThat(clients.findFailure()).as("false success").isEmpty());
    assertThat(clients.findLostRecords()).as("lost records").isEmpty();
  }
}
