// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.localcluster.config.LocalClusterConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restarts one node of an idle cluster behind the proxy. This is the only cluster that {@code mvn
 * verify} starts. {@link RollUnderLoadIT} restarts every node, but is much slower.
 */
class RollSmokeIT {

  private static final int RECORDS = 100;

  @Test
  void shouldRestartSelectedNodeAndKeepRecords(@TempDir Path dir) throws Exception {
    try (var harness = RollTestHarness.start(LocalClusterConfig.combined(3), dir);
        var proxy = EmbeddedProxy.startFor(harness.kafka(), "orders")) {
      var clients = new JavaClients(proxy.bootstrapServers("orders"));
      var topic = clients.createTopic();
      try (var producer = clients.producer(Map.of())) {
        JavaClients.produce(producer, topic, RECORDS);
      }

      try (var roll = harness.startRoll("--reason", "smoke test", "--node", "1")) {
        assertThat(roll.awaitExit(ROLL_TIMEOUT)).as(roll.output()).isZero();
        var result = RollTestHarness.result(roll);
        assertThat(RollTestHarness.batches(result)).containsExactly(List.of(1));
        assertThat(result.required("report").required("underMinIsr")).isEmpty();
        assertThat(roll.output())
            .containsPattern(
                "\\d\\d:\\d\\d:\\d\\d \\[1/1] node 1  OK in \\w+ \\(stop \\w+, .*, watch \\w+\\)")
            .doesNotContain("NODE ");
      }

      assertThat(harness.startCounts()).isEqualTo(Map.of(1, 2, 2, 1, 3, 1));
      try (var consumer = clients.consumer(topic, Map.of())) {
        // Joining a group while its coordinator moves can take a whole session timeout.
        var partitions =
            consumer.partitionsFor(topic).stream()
                .map(partition -> new TopicPartition(topic, partition.partition()))
                .toList();
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
        assertThat(JavaClients.consume(consumer, RECORDS)).hasSize(RECORDS).doesNotHaveDuplicates();
      }
    }
  }
}
