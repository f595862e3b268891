// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.CoordinatorLogs.OFFSETS;
import static dev.sluice.integration.fixture.CoordinatorLogs.SHARE_STATE;
import static dev.sluice.integration.fixture.CoordinatorLogs.TRANSACTION_STATE;
import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.CoordinatorLogs;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Restarts node 1 after one byte of its copy of each coordinator's log was damaged. */
@Tag("acceptance")
@Execution(ExecutionMode.CONCURRENT)
class CoordinatorLoadIT {
  private static final String ID = "billing";
  private static final String[] RESTART = {"--node", "1", "--reason", "test"};

  @TempDir private Path directory;

  @Test
  void shouldHaltUntilDamagedLogsAreReplaced() throws Exception {
    try (var harness = start(KafkaVersion.V4_4);
        var logs = new CoordinatorLogs(harness.kafka())) {
      logs.commitOffset(ID);
      logs.initTransactions(ID);
      logs.consumeAsShareGroup(ID + "-share");
      var topics = List.of(OFFSETS, TRANSACTION_STATE, SHARE_STATE);
      damageAfterHealthyRoll(harness, logs, topics);

      assertThat(halt(harness))
          .contains(
              "node 1 failed verification",
              "failed to load __consumer_offsets-0",
              "failed to load __share_group_state-0",
              "lost the transactions in __transaction_state-0");

      // For a roll with another journal, the partitions were broken before it began.
      var laterRoll = harness.withDirectory(Files.createDirectory(directory.resolve("later")));
      String markId;
      try (var refused = laterRoll.startRoll(RESTART)) {
        assertThat(refused.awaitExit(RollTestHarness.ROLL_TIMEOUT)).as(refused.output()).isOne();
        assertThat(refused.output())
            .contains("node 1 failed or unchecked", directory.resolve("state").toString());
        markId = refused.output().replaceFirst("(?s).*--waive (\\S+).*", "$1");
      }
      assertThat(laterRoll.withoutLock().roll("--node=1", "--reason=test", "--waive=" + markId))
          .contains("__consumer_offsets-0, __share_group_state-0 did not work before the roll");

      logs.replaceCopies(1, topics, 0);
      assertThat(harness.roll(RESTART)).contains("the coordinators check of node 1", "resumed");
      assertThat(logs.hasOffset(ID)).isTrue();
    }
  }

  /**
   * Before Kafka 4, a coordinator that fails to load its partition serves it without its groups.
   */
  @Test
  void shouldHaltWhenKafka39LosesCommittedOffsets() throws Exception {
    try (var harness = start(KafkaVersion.V3_9);
        var logs = new CoordinatorLogs(harness.kafka())) {
      logs.commitOffset(ID);
      logs.initTransactions(ID);
      logs.moveToNode1(List.of(TRANSACTION_STATE), 0);

      damageAfterHealthyRoll(harness, logs, List.of(OFFSETS));
      assertThat(halt(harness))
          .contains("node 1 failed verification", "lost the offsets in __consumer_offsets-0");
      assertThat(halt(harness)).contains("has not been repaired");

      logs.replaceCopies(1, List.of(OFFSETS), 0);
      harness.roll(RESTART);
      assertThat(logs.hasOffset(ID)).isTrue();
    }
  }

  private RollTestHarness start(KafkaVersion version) throws Exception {
    var config =
        LocalClusterConfig.combined(3)
            .withClasspath(version.classpath())
            .withProperty("offsets.topic.num.partitions", "1")
            .withProperty("transaction.state.log.num.partitions", "1")
            .withProperty("share.coordinator.state.topic.num.partitions", "1");
    return RollTestHarness.start(config, directory).withoutLock();
  }

  /**
   * The roll also waits until node 1 has loaded the logs, so only its next start sees the damage.
   */
  private static void damageAfterHealthyRoll(
      RollTestHarness harness, CoordinatorLogs logs, List<String> topics) throws Exception {
    logs.moveToNode1(topics, 0);
    assertThat(harness.roll(RESTART)).doesNotContain("coordinators check");
    for (String topic : topics) {
      logs.damageKey(1, topic, 0, ID);
    }
  }

  private static String halt(RollTestHarness harness) throws Exception {
    try (var roll = harness.startRoll(RESTART)) {
      assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isNotZero();
      return roll.output();
    }
  }
}
