// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.docs.GuideShell;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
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

  /** Without a flag for the emptyDir, kubectl refuses the drain before it asks the webhook. */
  private static final String BROKER =
      """
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: broker }
      spec:
        selector: { matchLabels: { app: kafka } }
        template:
          metadata: { labels: { app: kafka, drain: "true" } }
          spec:
            nodeName: node-1
            containers: [ { name: kafka, image: "%s" } ]
            volumes: [ { name: tmp, emptyDir: {} } ]
      """
          .formatted(TestKubernetes.PAUSE_IMAGE);

  @TempDir private Path dir;

  @Test
  void shouldHoldOnlyKafkaPodWhileKafkaIsUnreachableUntilItIsAnnotated() throws Exception {
    try (var kubernetes = new TestKubernetes()) {
      String image = "--image=" + TestKubernetes.PAUSE_IMAGE;
      kubernetes.apply(BROKER);
      kubernetes.kubectl(
          "run",
          "broker-1",
          image,
          "--labels=app=other,drain=true",
          "--overrides={\"spec\":{\"nodeName\":\"node-1\"}}");
      var roller = new RollerRelease(kubernetes, dir);
      roller.apply(VALUES);
      var pods = kubernetes.podNames();
      roller.apply(VALUES);
      assertThat(kubernetes.podNames()).as("an upgrade keeps the secret").isEqualTo(pods);
      kubernetes.awaitReadyPods("app=kafka", 1);
      assertGuideRevealsWrongBootstrapServer();

      try (var drain = Drain.ofPods(kubernetes, "node-1", "drain=true")) {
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

  private void assertGuideRevealsWrongBootstrapServer() throws Exception {
    var shell = GuideShell.create(dir).withEnv("HOME", dir.toString());
    var examples = GuidePage.read("docs/roller/node-drains.md").examples();
    String dryRun = examples.get(0).command();
    String readLog = examples.get(1).command();

    // The first call to a webhook that has just started can time out.
    await()
        .atMost(Duration.ofMinutes(5))
        .untilAsserted(
            () -> {
              assertThat(shell.run(dryRun)).contains("Sluice has not connected to Kafka");
              assertThat(shell.runSuccessfully(readLog)).contains("kafka.invalid:9092");
            });
  }
}
