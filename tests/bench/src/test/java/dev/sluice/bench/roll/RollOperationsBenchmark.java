// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.roll;

import static dev.sluice.bench.OperationTimer.awaitPage;
import static dev.sluice.bench.OperationTimer.get;
import static dev.sluice.bench.OperationTimer.leavePage;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.HeadlessBrowser;
import dev.sluice.bench.OperationTimer;
import dev.sluice.bench.roll.StubCluster.ApiProfile;
import dev.sluice.localcluster.ports.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Times the commands, the API and the dashboard of the roller, and a roll of every broker of a
 * {@link StubCluster}. A stub restarts at once and the roll has no {@code minReadyTime}, so its
 * time is that of Sluice's observations and checks. The benchmark runs only when it is named, as by
 * {@code tests/bench/operations}, and asserts no time limit.
 */
class RollOperationsBenchmark {

  private static final int TOPICS_PER_BROKER = 25;
  private static final int PARTITIONS_PER_TOPIC = 12;

  /** Restarts a stub, by writing a new start time to the file in {@code $0}. */
  private static final String RESTART = "date -u +since=%FT%T.%NZ > \"$0\"";

  @TempDir private Path dir;

  /** A failure can leave the roller running. */
  @AfterEach
  void stopRoller() {
    ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 100})
  void shouldTimeOperations(int brokers) throws Exception {
    int topics = brokers * TOPICS_PER_BROKER;
    var timer =
        new OperationTimer(
            "%d brokers, %d partitions".formatted(brokers, topics * PARTITIONS_PER_TOPIC));
    try (var cluster =
        new StubCluster(
            ApiProfile.KAFKA_4_4, brokers, Collections.nCopies(topics, PARTITIONS_PER_TOPIC))) {
      String config = "--config=" + writeConfig(cluster);
      String firstNode = "--node=" + cluster.brokerIds().getFirst();
      String allNodes =
          cluster.brokerIds().stream()
              .map(String::valueOf)
              .collect(Collectors.joining(",", "--node=", ""));
      timer.time(
          "sluice roll plan",
          () -> timer.command("roll", "plan", config, allNodes, "--reason=benchmark"));
      timer.time("sluice roll check", () -> timer.command("roll", "check", config, firstNode));

      int port = FreePorts.allocate();
      var cli = new RollCli(timer.sluice(), "");
      String management = "--management-port=" + port;
      var roll =
          new FutureTask<>(
              () -> cli.run("run", config, allNodes, "--reason=benchmark", management));
      try (var browser = HeadlessBrowser.start(dir)) {
        Thread.ofPlatform().daemon().start(roll);
        await("the first restart")
            .atMost(Duration.ofMinutes(2))
            .until(() -> roll.isDone() || Files.exists(dir.resolve("restarted")));
        timeRunningRoll(timer, browser, "http://127.0.0.1:" + port, brokers);
      }
      var result = roll.get();
      assertThat(result.executedBatches()).hasSize(brokers);
      timer.print("sluice roll run, for each broker", result.seconds() / brokers);
      timer.time("sluice roll status", () -> timer.command("roll", "status", config));
      String stateFile = dir.resolve("{id}").toString();
      timer.time(
          "sluice roll exec",
          () ->
              timer.command(
                  "roll", "exec", config, firstNode, "--", "sh", "-c", RESTART, stateFile));
    }
  }

  private static void timeRunningRoll(
      OperationTimer timer, HeadlessBrowser browser, String url, int brokers) throws Exception {
    timer.time("GET rolls/current", () -> get(url + "/api/v1/rolls/current"));
    timer.time(
        "Dashboard: open the roll",
        () -> leavePage(browser),
        () -> {
          browser.open(url);
          awaitPage(browser, "document.querySelectorAll('.roll-node').length >= " + brokers);
        });
  }

  private Path writeConfig(StubCluster cluster) throws Exception {
    return Files.writeString(
        dir.resolve("roll.yaml"),
        """
        kafka: { bootstrapServers: '%1$s' }
        platform:
          command:
            status: [sh, -c, 'echo state=running; cat "$0" 2>/dev/null || echo since=1', '%2$s/{id}']
            restart: [sh, -c, '%3$s; touch "$1"', '%2$s/{id}', '%2$s/restarted']
        policy: { minReadyTime: 0s, blockedTimeout: 1m }
        stateDir: state
        """
            .formatted(cluster.bootstrapServer(), dir, RESTART));
  }
}
