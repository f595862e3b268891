package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.kubernetes.cluster.TestKubernetes;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the chart's webhook without Kafka. {@link NodeDrainIT} covers the other decisions. */
@RequiresKubernetes
@Tag("acceptance")
class EvictionWebhookIT {

  private static final String VALUES =
      """
      roll: { enabled: false }
      config:
        platform: { kubernetes: { pods: [ { labels: { app: kafka }, roles: [broker] } ] } }
        kafka: { bootstrapServers: "kafka.invalid:9092" }
      """;

  @TempDir private Path dir;

  @Test
  void shouldHoldOnlyKafkaPodWhileKafkaIsUnreachableUntilItIsAnnotated() throws Exception {
    try (var kubernetes = TestKubernetes.start(1)) {
      kubernetes.kubectl("run", "broker-0", "--image=pause", "--labels=app=kafka,drain=true");
      kubernetes.kubectl("run", "broker-1", "--image=pause", "--labels=app=other,drain=true");
      RollerRelease.install(kubernetes, dir, 1, VALUES);

      try (var drain = Drain.ofNode(kubernetes, "node-1", "drain=true")) {
        drain.awaitDenial("broker-0", "Sluice has not connected");
        await()
            .atMost(Duration.ofMinutes(2))
            .until(drain::output, output -> drain.poll() || output.contains("broker-1 evicted"));
        assertThat(drain.output())
            .contains("pod/broker-1 evicted")
            .doesNotContain("pod/broker-0 evicted");

        kubernetes.kubectl("annotate", "pod", "broker-0", "sluice.dev/allow-eviction=true");

        drain.awaitSuccess();
        assertThat(drain.output()).contains("pod/broker-0 evicted");
      }
    }
  }
}
