package dev.sluice.roller.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
            .contains("probe 1: 200000 partitions, 1800000 bytes", "probe 2: 200000 partitions");
      } finally {
        process.destroyForcibly();
      }
    }
  }

  @Test
  void shouldSkipTopicDeletedAfterListing() throws Exception {
    try (var broker = new SyntheticClusterServer(100, 3);
        var adminClients = AdminClients.open(broker.address(), Optional.empty(), Map.of())) {
      broker.deleteAfterListing(SyntheticClusterServer.topicName(42));

      var result =
          PartitionProbe.describe(
              adminClients,
              adminClients.brokers().describeCluster().nodes().get(),
              Duration.ofSeconds(60));

      assertThat(result.partitions().count()).isEqualTo(99 * 3);
      assertThat(result.underMinIsr()).isEmpty();
      assertThat(result.nonPreferredLeaders()).isEmpty();
    }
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
        var clients = AdminClients.open(server.address(), Optional.empty(), Map.of())) {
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
