package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.kubernetes.cluster.TestKubernetes;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the chart's webhook without Kafka. {@link NodeDrainIT} covers the other decisions. */
@RequiresKubernetes
class EvictionWebhookIT {

  private static final String VALUES =
      """
      replicaCount: 1
      roll: { enabled: false }
      config:
        platform: { kubernetes: { pods: [ { labels: { app: kafka }, roles: [broker] } ] } }
        kafka: { bootstrapServers: "kafka.invalid:9092" }
      """;

  @TempDir private Path dir;

  @Test
  void shouldHoldOnlyKafkaPodWhileKafkaIsUnreachableUntilItIsAnnotated() throws Exception {
    try (var kubernetes = new TestKubernetes()) {
      String image = "--image=" + TestKubernetes.PAUSE_IMAGE;
      kubernetes.kubectl("run", "broker-0", image, "--labels=app=kafka,drain=true");
      kubernetes.kubectl("run", "broker-1", image, "--labels=app=other,drain=true");
      new RollerRelease(kubernetes, dir).apply(VALUES);

      try (var drain = Drain.ofPods(kubernetes, "drain=true")) {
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
