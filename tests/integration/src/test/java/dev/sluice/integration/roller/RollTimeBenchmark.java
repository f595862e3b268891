// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollScript;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.RollTimer;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SecuredRoller;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.integration.fixture.SteadyWriter;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Times a healthy roll of secured brokers under writes, with {@code sluice roll run} and then with
 * the {@link RollScript}. It runs only when it is named, and asserts no time limit.
 */
@Isolated
class RollTimeBenchmark {

  private static final String APP = "app";
  private static final String ROLLER = "roller";
  private static final int RACKS = 3;

  /** Stands in for loading real data, and comes on top of the start of an empty broker. */
  private static final Duration SLOW_START_DELAY = Duration.ofMinutes(1);

  private static final double SLOW_START_MAX_RATIO = 0.75;

  private record Comparison(RollTimer.Result sluice, Duration script) {}

  @TempDir private Path dir;

  /** Tests start Kafka with JVM options that shorten its startup, which production does not use. */
  @BeforeAll
  static void disableFastStartup() {
    System.clearProperty("sluice.localcluster.fastStartup");
    System.clearProperty("sluice.localcluster.classDataDir");
  }

  @Test
  void shouldTimeThreeBrokers() throws Exception {
    var times = compare(List.of(1, 2, 3), 1, Duration.ZERO);

    RollTimer.printComparison(times.sluice(), times.script());
    assertThat(times.sluice().batches()).hasSize(3);
  }

  /** The first broker tries the change alone, which adds a batch to those of the racks. */
  @Test
  void shouldTimeSixBrokersInRacks() throws Exception {
    var times = compare(List.of(1, 2, 3, 4, 5, 6), 2, Duration.ZERO);

    RollTimer.printComparison(times.sluice(), times.script());
    assertThat(times.sluice().batches()).hasSize(RACKS + 1);
  }

  @Test
  void shouldTimeNineBrokersThatStartSlowly() throws Exception {
    var brokerIds = List.of(1, 2, 3, 4, 5, 6, 7, 8, 9);
    var times = compare(brokerIds, 3, SLOW_START_DELAY);

    RollTimer.printComparison(times.sluice(), times.script(), SLOW_START_MAX_RATIO);
    assertThat(times.sluice().batches()).hasSize(RACKS + 1);
    // The ratio means nothing unless both rolls had the delay.
    assertThat(times.sluice().total()).isGreaterThan(SLOW_START_DELAY.multipliedBy(RACKS + 1));
    assertThat(times.script()).isGreaterThan(SLOW_START_DELAY.multipliedBy(brokerIds.size()));
  }

  private Comparison compare(List<Integer> brokerIds, int maxParallel, Duration startDelay)
      throws Exception {
    try (var cluster =
        SecuredCluster.start(
            dir, brokerIds, 1, _ -> KafkaVersion.V4_4, config -> configure(config, brokerIds))) {
      cluster.allow(APP, SecuredCluster.topic(SteadyWriter.TOPIC), AclOperation.WRITE);
      new SecuredRoller(cluster, dir, ROLLER).grantRunAcls();
      for (int id : brokerIds) {
        cluster.kafka().node(id).delayStarts(startDelay);
      }
      try (var writer =
          new SteadyWriter(
              cluster.admin(), cluster.bootstrapServers(), cluster.clientConfig(APP))) {
        writer.awaitProgress();
        var sluice = rollWithSluice(cluster, brokerIds, maxParallel);
        var script = rollWithScript(cluster, sluice.restartOrder());
        writer.awaitProgress();
        return new Comparison(sluice, script);
      }
    }
  }

  private static LocalClusterConfig configure(LocalClusterConfig base, List<Integer> brokerIds) {
    var config = RollScript.withBenchmarkSettings(base);
    for (int id : brokerIds) {
      config = config.withNodeProperty(id, "broker.rack", "rack-" + id % RACKS);
    }
    return config;
  }

  private RollTimer.Result rollWithSluice(
      SecuredCluster cluster, List<Integer> brokerIds, int maxParallel) throws Exception {
    String[] arguments = {
      "roll",
      "run",
      "--config=" + writeConfig(cluster),
      "--reason=benchmark",
      "--node=" + brokerIds.stream().map(String::valueOf).collect(Collectors.joining(",")),
      "--max-parallel=" + maxParallel,
      "--verbose"
    };
    IntPredicate wasToldToStop = id -> Files.exists(dir.resolve("restart-" + id));
    IntPredicate wasReplaced = id -> cluster.kafka().node(id).status().startCount() > 1;
    var startedAt = Instant.now();
    try (var timer = new RollTimer(cluster.admin(), brokerIds, wasToldToStop, wasReplaced);
        var roll = SluiceProcess.start(Map.of("JAVA_OPTS", ""), arguments)) {
      roll.awaitOutput("Taking the lock");
      RollTimer.print(
          "Startup, until the lock is requested", Duration.between(startedAt, Instant.now()));
      assertThat(roll.awaitExit(RollTestHarness.ROLL_TIMEOUT)).as(roll::output).isZero();
      var result = timer.finish();
      System.out.println(roll.output());
      return result;
    }
  }

  /** The restart command first creates a file, which tells the timer that the stop has begun. */
  private Path writeConfig(SecuredCluster cluster) throws IOException {
    var restart =
        "restart: [sh, -c, 'touch \"$0\"; exec \"$@\"', '%s{id}', "
            .formatted(dir.resolve("restart-"));
    var platform = CommandPlatformConfig.yaml(cluster.kafka(), dir).replace("restart: [", restart);
    var properties = cluster.writeProperties(cluster.clientConfig(ROLLER));
    return Files.writeString(
        dir.resolve("roll.yaml"),
        """
        %s
        kafka: { bootstrapServers: '%s', propertiesFile: '%s' }
        stateDir: state
        """
            .formatted(platform, cluster.bootstrapServers(), properties));
  }

  private static Duration rollWithScript(SecuredCluster cluster, List<Integer> brokerIds) {
    var startedAt = Instant.now();
    for (int id : brokerIds) {
      var broker = cluster.kafka().node(id);
      broker.restart();
      RollScript.awaitPort(broker.brokerAddress().orElseThrow());
      RollScript.awaitFullIsr(cluster.admin());
    }
    return Duration.between(startedAt, Instant.now());
  }
}
