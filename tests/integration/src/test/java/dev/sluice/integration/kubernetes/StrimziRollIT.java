// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static dev.sluice.integration.fixture.StrimziShapedCluster.BROKERS;
import static dev.sluice.integration.fixture.StrimziShapedCluster.CONTROLLERS;
import static dev.sluice.integration.fixture.StrimziShapedCluster.PODS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.StrimziShapedCluster;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the Strimzi guide with the chart's presets. The Strimzi operator is not part of the test;
 * see {@link StrimziShapedCluster}.
 */
@RequiresKubernetes
class StrimziRollIT {

  @TempDir private Path dir;

  @Test
  void shouldProtectDrainsAndThenRollCluster() throws Exception {
    try (var kubernetes = new TestKubernetes();
        var cluster = StrimziShapedCluster.start(kubernetes, dir.resolve("kafka"))) {
      var guide = new ChartGuide(kubernetes, dir, "docs/roller/strimzi.md");
      verifyEvictionsWithKafkaUserNextToUnpausedOperator(kubernetes, cluster, guide);
      cluster.awaitReady();
      verifyRollWithOperatorIdentityWhileClusterCaIsReplaced(kubernetes, cluster, guide);
      assertThat(guide.remainingCommands()).isEmpty();
    }
  }

  private static void verifyEvictionsWithKafkaUserNextToUnpausedOperator(
      TestKubernetes kubernetes, StrimziShapedCluster cluster, ChartGuide guide) throws Exception {
    guide.runNext("kubectl apply");
    guide.runNext("kubectl wait kafkauser");
    guide.runNext("helm install");
    String first = CONTROLLERS.get(0);
    String second = CONTROLLERS.get(1);
    guide.eventually(() -> assertThat(evict(kubernetes, first, true)).isEmpty());

    setBrokerRevision(kubernetes, "two");
    guide.eventually(
        () -> assertThat(evict(kubernetes, first, true).orElse("")).contains("for a new revision"));
    assertThat(evict(kubernetes, first, false).orElse(""))
        .contains("evictions.sluice.dev", BROKERS.getFirst());
    setBrokerRevision(kubernetes, "one");

    // Without a worker for it, the evicted controller stays down.
    kubernetes.refuseNewPods(TestKubernetes.WORKERS);
    guide.eventually(() -> assertThat(evict(kubernetes, first, false)).isEmpty());
    assertThat(evict(kubernetes, second, false).orElse("")).contains("evictions.sluice.dev");
    guide.eventually(() -> assertThat(kubernetes.creationCount(first)).isEqualTo(2));
    assertThat(evict(kubernetes, second, false).orElse("")).contains("evictions.sluice.dev");

    kubernetes.restoreWorkers();
    guide.eventually(() -> assertThat(evict(kubernetes, second, false)).isEmpty());
    guide.eventually(
        () ->
            assertThat(ChartGuide.restartedPods(guide.kafkaPodEvents()))
                .containsExactly(first, second));
    assertThat(cluster.agentRequests()).isEmpty();
  }

  private static void verifyRollWithOperatorIdentityWhileClusterCaIsReplaced(
      TestKubernetes kubernetes, StrimziShapedCluster cluster, ChartGuide guide) throws Exception {
    int earlierEvents = guide.kafkaPodEvents().size();
    Supplier<List<String>> events =
        () -> guide.kafkaPodEvents().stream().skip(earlierEvents).toList();
    guide.runNext("helm upgrade --install");
    kubernetes.awaitReadyPods("app.kubernetes.io/name=sluice-roller", 1);
    assertThat(
            kubernetes
                .client()
                .apps()
                .deployments()
                .withName("sluice-roller")
                .get()
                .getSpec()
                .getTemplate()
                .getSpec()
                .getVolumes())
        .as("the KafkaUser's Secret is no longer needed")
        .noneMatch(
            volume ->
                volume.getSecret() != null && volume.getSecret().getSecretName().equals("sluice"));
    assertNetworkPolicyAdmitsRoller(kubernetes);
    // The upgrade has removed the webhook, perhaps before it released its last approval.
    kubernetes.kubectl("delete", "configmap", "sluice-evictions");
    cluster.denyEvictions();
    PODS.forEach(pod -> cluster.writeConfigMap(pod, "log.cleaner.backoff.ms=20000\n"));
    guide.runNext("kubectl annotate kafka");
    guide.runNext("kubectl wait kafka");

    guide.eventually(
        () -> assertThat(cluster.agentRequests()).containsAll(requestsBy("cluster-operator")));
    assertThat(ChartGuide.restartedPods(events.get())).isEmpty();

    // The first restart begins with the old certificates, and cannot complete with them.
    guide.runNext("kubectl annotate strimzipodset");
    guide.eventually(() -> assertThat(events.get()).anyMatch(event -> event.startsWith("stop ")));
    cluster.replaceClusterCa();

    String progress = guide.next("kubectl get strimzipodset");
    guide.eventually(
        () ->
            assertThat(guide.run(progress))
                .contains("my-cluster-broker")
                .doesNotContain("OS patch"));
    var restarted = ChartGuide.restartedPods(events.get());
    assertThat(restarted).as(guide::rollerLog).containsExactlyInAnyOrderElementsOf(PODS);
    assertThat(restarted.subList(0, CONTROLLERS.size())).hasSameElementsAs(CONTROLLERS);
    assertThat(cluster.agentRequests()).containsAll(requestsBy("renewed-cluster-operator"));
    assertThat(dynamicConfigs(cluster)).as("configuration is left to Strimzi").isEmpty();
    guide.assertRollEndsWithOnlyNote("super.users", "emptied", "TLS-9093");
    assertThat(guide.rollerLog()).doesNotContain("PRIVATE KEY");
    assertThat(kubernetes.client().pods().list().getItems())
        .allSatisfy(
            pod ->
                assertThat(pod.getStatus().getContainerStatuses().getFirst().getRestartCount())
                    .isZero());
    assertThat(guide.runNext("kubectl get event")).contains("RollRestart");
    guide.runNext("kubectl annotate kafka");
  }

  /** Returns the reason if the eviction is denied, which must happen with status 429. */
  private static Optional<String> evict(TestKubernetes kubernetes, String pod, boolean dryRun) {
    try {
      kubernetes
          .client()
          .raw(
              "/api/v1/namespaces/kafka/pods/%s/eviction%s"
                  .formatted(pod, dryRun ? "?dryRun=All" : ""),
              "POST",
              Map.of(
                  "apiVersion", "policy/v1", "kind", "Eviction", "metadata", Map.of("name", pod)));
      return Optional.empty();
    } catch (KubernetesClientException e) {
      assertThat(e.getCode()).as(e.getMessage()).isEqualTo(429);
      return Optional.of(e.getStatus().getMessage());
    }
  }

  private static void setBrokerRevision(TestKubernetes kubernetes, String revision) {
    kubernetes.kubectl(
        "patch",
        "strimzipodset",
        "my-cluster-broker",
        "--type=json",
        "--patch=[ { op: replace, path: /spec/pods/0/metadata/annotations/strimzi.io~1revision, value: %s } ]"
            .formatted(revision));
  }

  /** Evaluates the selectors, because the test cluster does not enforce NetworkPolicies. */
  private static void assertNetworkPolicyAdmitsRoller(TestKubernetes kubernetes) throws Exception {
    JsonNode policy =
        new ObjectMapper()
            .readTree(kubernetes.kubectl("get", "networkpolicy", "sluice-roller", "-o", "json"));
    JsonNode peer = policy.at("/spec/ingress/0/from/0");

    assertThat(select(kubernetes, "pods", policy.at("/spec/podSelector"))).hasSameElementsAs(PODS);
    assertThat(select(kubernetes, "namespaces", peer.path("namespaceSelector")))
        .containsExactly(TestKubernetes.NAMESPACE);
    assertThat(select(kubernetes, "pods", peer.path("podSelector")))
        .singleElement()
        .asString()
        .startsWith("sluice-roller-");
    assertThat(policy.at("/spec/ingress/0/ports").findValuesAsText("port"))
        .containsExactlyInAnyOrder("9090", "9091", "8443");
  }

  private static List<String> select(TestKubernetes kubernetes, String type, JsonNode selector) {
    String labels =
        selector.path("matchLabels").properties().stream()
            .map(label -> label.getKey() + "=" + label.getValue().asText())
            .collect(Collectors.joining(","));
    return List.of(
        kubernetes
            .kubectl("get", type, "-l", labels, "-o", "jsonpath={.items[*].metadata.name}")
            .split(" ", -1));
  }

  private static List<String> requestsBy(String commonName) {
    return PODS.stream().map(pod -> pod + " CN=" + commonName).toList();
  }

  /** Returns the per-broker dynamic configs of the last broker. */
  private static Map<String, String> dynamicConfigs(StrimziShapedCluster cluster) throws Exception {
    var broker = new ConfigResource(ConfigResource.Type.BROKER, "4");
    return JavaClients.getResult(cluster.admin().describeConfigs(List.of(broker)).all())
        .values()
        .stream()
        .flatMap(config -> config.entries().stream())
        .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_BROKER_CONFIG)
        .collect(Collectors.toMap(ConfigEntry::name, entry -> String.valueOf(entry.value())));
  }
}
