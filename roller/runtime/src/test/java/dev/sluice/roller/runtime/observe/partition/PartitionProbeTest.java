// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.runtime.client.TestAdminClients;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the partition probe with a real Admin client and generated responses. */
class PartitionProbeTest {

  private static final int TIMEOUT_SECONDS = 120;

  @Test
  @Tag("integration")
  void shouldDescribe200000PartitionsIn64MbHeap() throws Exception {
    assertFitsIn64MbHeap(10_000, false);
  }

  @Tag("acceptance")
  @Test
  void shouldDescribeLargeTopicsOfKafka39In64MbHeap() throws Exception {
    assertFitsIn64MbHeap(20, true);
  }

  private static void assertFitsIn64MbHeap(int topicCount, boolean kafka39) throws Exception {
    try (var broker = new SyntheticClusterServer(topicCount, 200_000 / topicCount)) {
      broker.kafka39 = kafka39;
      var process =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xmx64m",
                  "-XX:+ExitOnOutOfMemoryError",
                  "-cp",
                  System.getProperty("java.class.path"),
                  PartitionProbeMain.class.getName(),
                  broker.address())
              .redirectErrorStream(true)
              .start();
      try {
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)).as(output).isTrue();
        assertThat(process.exitValue()).as(output).isZero();
        assertThat(output)
            .contains("probe 1: 200000 partitions, 2000000 bytes", "probe 2: 200000 partitions");
      } finally {
        process.destroyForcibly();
      }
    }
  }

  @Test
  void shouldSkipTopicDeletedAfterListing() throws Exception {
    try (var broker = new SyntheticClusterServer(100, 3)) {
      broker.deleteAfterListing(SyntheticClusterServer.topicName(42));

      assertThat(describe(broker, Set.of(), broker.asBroker(0)).count()).isEqualTo(99 * 3);
    }
  }

  @Test
  void shouldApplyStrictestDefaultMinIsrUnlessTopicHasItsOwn() throws Exception {
    try (var lenient = new SyntheticClusterServer(2, 1);
        var strict = new SyntheticClusterServer(2, 1)) {
      lenient.defaultMinIsr = 1;
      lenient.minIsrByTopic.put(SyntheticClusterServer.topicName(0), 1);
      strict.minIsrByTopic.putAll(lenient.minIsrByTopic);

      assertThat(minIsrs(describe(lenient, Set.of(), lenient.asBroker(0)))).containsExactly(1, 1);
      assertThat(minIsrs(describe(lenient, Set.of(), lenient.asBroker(0), strict.asBroker(1))))
          .containsExactly(1, 2);
      assertThat(minIsrs(describe(lenient, Set.of(2), lenient.asBroker(0))))
          .as("the value that a restart loads")
          .containsExactly(1, 2);
    }
  }

  @Test
  void shouldFailIfOneBrokerDoesNotReportItsMinIsr() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var other = new SyntheticClusterServer(1, 1)) {
      other.hiddenConfigs.add(SyntheticClusterServer.topicName(0));

      assertThatThrownBy(() -> describe(broker, Set.of(), broker.asBroker(0), other.asBroker(1)))
          .hasMessageContaining("broker 1 did not report the min ISR");
    }
  }

  /** The Admin client reaches only the bootstrap server. */
  private static PartitionTable describe(
      SyntheticClusterServer bootstrap, Set<Integer> desiredMinIsrs, Node... brokers)
      throws Exception {
    var scope =
        new PartitionProbe.Scope(
            List.of(brokers), Set.of(0, 1), desiredMinIsrs, Optional.empty(), Map.of());
    try (var clients = TestAdminClients.plaintext(bootstrap.address(), Optional.empty())) {
      return PartitionProbe.describe(clients, scope, Duration.ofSeconds(60));
    }
  }

  private static List<Integer> minIsrs(PartitionTable table) {
    var values = new ArrayList<Integer>();
    table.forEach(partition -> values.add(partition.minIsr()));
    return values;
  }

  @Test
  void shouldBoundChunksWhenLargeTopicsFollowSmallOnes() {
    var sizes = new TreeMap<>(Map.of("a", 1, "b", 1_999, "c", 1, "d", 9_000, "e", 1));

    assertThat(Stream.generate(() -> PartitionProbe.pollChunk(sizes)).limit(4))
        .containsExactly(List.of("a", "b"), List.of("c"), List.of("d"), List.of("e"));
    assertThat(sizes).isEmpty();
  }

  @Test
  void shouldListTopicSizesWhileAnyBrokerResponds() throws Exception {
    try (var server = new SyntheticClusterServer(2, 3);
        var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var clients = TestAdminClients.plaintext(server.address(), Optional.empty())) {
      Node live = clients.brokers().describeCluster().nodes().get().iterator().next();
      var refusing = new Node(98, "127.0.0.1", 0);
      var frozen = new Node(99, "127.0.0.1", silent.getLocalPort());
      var config = clients.brokerConfig();

      assertThat(
              TopicSizeProbe.describe(
                  List.of(refusing, refusing, live), config, Duration.ofSeconds(60)))
          .isEqualTo(Map.of("topic-000000", 3, "topic-000001", 3));
      assertThatThrownBy(
              () -> TopicSizeProbe.describe(List.of(frozen), config, Duration.ofMillis(1)))
          .hasMessageContaining("cannot list the topics on broker 99: no response");
    }
  }
}
