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

/**
 * Checks that the API server, the chart and the webhook fit together. {@link NodeDrainIT} covers
 * the decisions that need a Kafka cluster.
 */
@RequiresKubernetes
@Tag("integration")
class EvictionWebhookIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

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
      WebhookRelease.install(kubernetes, dir, 1, VALUES);

      try (var drain =
          kubernetes.startKubectl("drain", "node-1", "--force", "--pod-selector=drain=true")) {
        await()
            .atMost(TIMEOUT)
            .untilAsserted(
                () ->
                    assertThat(drain.output())
                        .contains(WebhookRelease.DENIAL + "broker-0 yet: Sluice has not connected")
                        .contains("pod/broker-1 evicted"));
        assertThat(drain.output()).doesNotContain("pod/broker-0 evicted");

        kubernetes.kubectl("annotate", "pod", "broker-0", "sluice.dev/allow-eviction=true");

        assertThat(drain.awaitExit(TIMEOUT)).as(drain::output).isZero();
        assertThat(drain.output()).contains("pod/broker-0 evicted");
      }
    }
  }
}
