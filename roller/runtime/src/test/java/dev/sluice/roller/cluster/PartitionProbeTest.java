package dev.sluice.roller.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the partition probe with a real Admin client and generated responses. */
class PartitionProbeTest {

  private static final int TIMEOUT_SECONDS = 120;

  @Test
  void shouldDescribe200000PartitionsIn64MbHeap() throws Exception {
    try (var broker = new SyntheticClusterServer(10_000, 20)) {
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
        System.out.print(output);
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
          PartitionProbe.describe(adminClients.brokers(), List.of(), Duration.ofSeconds(60));

      assertThat(result.partitions().count()).isEqualTo(99 * 3);
      assertThat(result.underMinIsr()).isEmpty();
      assertThat(result.nonPreferredLeaders()).isEmpty();
    }
  }
}
