// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.HeadlessBrowser;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows a roll in the dashboard, and saves screenshots in {@code target/screenshots}. To refresh
 * the manual's screenshot, copy {@code roll-blocked.png} to {@code docs/roller/dashboard.png}.
 */
@Tag("acceptance")
class RollDashboardIT {

  private static final Path SCREENSHOT_DIR = Path.of("target", "screenshots");
  private static final String MOVING_TOPIC = "moving";

  /** A throttled follower still fetches one such record about every ten seconds. */
  private static final String LARGE_VALUE = "x".repeat(900_000);

  private static final int LARGE_RECORDS = 25;

  @Test
  void shouldShowRunningBlockedAndFinishedRoll(@TempDir Path dir) throws Exception {
    var cluster =
        LocalClusterConfig.combined(3)
            .withNodeProperty(1, "broker.rack", "east")
            .withNodeProperty(2, "broker.rack", "west")
            .withNodeProperty(3, "broker.rack", "west");
    try (var browser = HeadlessBrowser.start(dir);
        var harness = RollTestHarness.start(cluster, dir);
        var admin = new JavaClients(harness.kafka().bootstrapServers()).admin()) {
      int activeController = harness.activeController();
      int reassignmentTarget = activeController % 3 + 1;
      int firstNodeId = reassignmentTarget % 3 + 1;
      var clients = new JavaClients(harness.kafka().bootstrapServers());
      startThrottledReassignment(admin, clients, activeController, reassignmentTarget);

      try (var roll = harness.startRoll("--reason", "a test", "--management-port", "0")) {
        verifyFirstBatch(browser, roll, firstNodeId);
        verifyBlockedBatch(browser, roll, reassignmentTarget);
        JavaClients.getResult(admin.deleteTopics(List.of(MOVING_TOPIC)).all());
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        verifyFinishedRoll(browser);
      }
    }
  }

  /** Blocks the restart of two brokers until {@link #MOVING_TOPIC} is deleted. */
  private static void startThrottledReassignment(
      Admin admin, JavaClients clients, int source, int target) throws Exception {
    var topic =
        new NewTopic(MOVING_TOPIC, Map.of(0, List.of(source)))
            .configs(
                Map.of("min.insync.replicas", "1", "leader.replication.throttled.replicas", "*"));
    var throttle =
        new AlterConfigOp(
            new ConfigEntry("leader.replication.throttled.rate", "1"), AlterConfigOp.OpType.SET);
    var broker = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(source));
    JavaClients.getResult(admin.incrementalAlterConfigs(Map.of(broker, List.of(throttle))).all());
    JavaClients.getResult(admin.createTopics(List.of(topic)).all());
    try (var producer = clients.producer(Map.of())) {
      for (int i = 0; i < LARGE_RECORDS; i++) {
        producer.send(new ProducerRecord<>(MOVING_TOPIC, LARGE_VALUE)).get();
      }
    }
    var replicas = Optional.of(new NewPartitionReassignment(List.of(source, target)));
    JavaClients.getResult(
        admin
            .alterPartitionReassignments(Map.of(new TopicPartition(MOVING_TOPIC, 0), replicas))
            .all());
  }

  private static void verifyFirstBatch(HeadlessBrowser browser, SluiceProcess roll, int nodeId)
      throws Exception {
    roll.awaitAnyOutput("(status API: ");
    browser.resize(1440, 900);
    browser.awaitPage(roll.output().replaceFirst("(?s).*Dashboard: (\\S+) .*", "$1"));
    browser.awaitText(".roll-batch", "Node " + nodeId);
    assertThat(browser.texts("[aria-label='Rack east'] b")).containsExactly("Node 1");
    assertThat(browser.texts("[aria-label='Rack west'] b")).containsExactly("Node 2", "Node 3");
    browser.screenshot(SCREENSHOT_DIR.resolve("roll-first-batch.png"));
  }

  private static void verifyBlockedBatch(HeadlessBrowser browser, SluiceProcess roll, int nodeId)
      throws Exception {
    roll.awaitOutput("  OK");
    browser.awaitText(".roll-next", "Blocked by a safety check");
    browser.awaitText(".roll-batch[data-status=done]", "Batch 1");
    browser.awaitText(".roll-next", "Node " + nodeId + " takes part in the reassignment");
    browser.awaitText(".roll-node[data-key='" + nodeId + "']", "blocked");
    browser.awaitText("[data-key=time-left]", "about");
    browser.screenshot(SCREENSHOT_DIR.resolve("roll-blocked.png"));
  }

  /** The page keeps the result although the process has exited. */
  private static void verifyFinishedRoll(HeadlessBrowser browser) throws Exception {
    browser.awaitText("[data-roll]", "finished");
    assertThat(browser.text("[data-key=nodes]")).contains("3 of 3");
    assertThat(browser.texts(".roll-batch[data-status=done]")).hasSize(3);
    browser.screenshot(SCREENSHOT_DIR.resolve("roll-finished.png"));
  }
}
