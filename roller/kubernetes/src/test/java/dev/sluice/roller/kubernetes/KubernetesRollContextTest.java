// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.ConfigLocation;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.restart.RollEventPublisher;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.model.RollOutcome;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests event publishing, annotation cleanup and desired config lookup. */
@Tag("integration")
class KubernetesRollContextTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final RollNode FIRST_NODE =
      new RollNode(0, Set.of(NodeRole.BROKER), Optional.empty());

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final SimKubelet kubelet = new SimKubelet(client);
  private final KubernetesRollContext cluster =
      new KubernetesRollContext(apiServer.client(), settings());

  @BeforeEach
  void setUp() {
    kubelet.createStatefulSet("kafka", 2, "broker");
    await("all pods are ready")
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> isReady(0) && isReady(1));
  }

  @AfterEach
  void tearDown() {
    kubelet.close();
    cluster.close();
    client.close();
    apiServer.close();
  }

  @Test
  void shouldPublishRestartEventsOnPodAndOwner() {
    cluster.eventPublisher().onBatchStarted(restartBatch("€".repeat(1_000)));

    await("two events").atMost(TIMEOUT).until(() -> events().size() == 2);
    assertThat(events())
        .extracting(event -> event.getInvolvedObject().getKind())
        .containsExactlyInAnyOrder("Pod", "StatefulSet");
    assertThat(events())
        .allSatisfy(
            event -> {
              assertThat(event.getMessage())
                  .startsWith("Kafka node 0: restart: revision changed from 'a'");
              assertThat(event.getMessage().getBytes(StandardCharsets.UTF_8).length)
                  .isBetween(
                      RollEventPublisher.MAX_MESSAGE_BYTES - 8,
                      RollEventPublisher.MAX_MESSAGE_BYTES);
            });
  }

  @Test
  void shouldContinueWhenEventsAreForbidden() {
    apiServer.reject(
        "POST /api/v1/namespaces/kafka/events", KubernetesApiException.FORBIDDEN, "no");

    cluster.eventPublisher().onBatchStarted(restartBatch("b"));

    await("the event requests are sent")
        .atMost(TIMEOUT)
        .until(() -> apiServer.requests().stream().filter(e -> e.contains("/events")).count() == 2);
  }

  @Test
  void shouldRemoveAnnotationOnceAllPodsHaveRestarted() throws Exception {
    String future = Instant.now().plusSeconds(3_600).toString();
    annotate(Map.of(Annotations.RESTART, future));
    awaitRestartRequest(future);
    cluster.eventPublisher().onRollEnded(finished());
    assertThat(annotations()).containsKey(Annotations.RESTART);

    String past = Instant.now().minusSeconds(3_600).toString();
    annotate(Map.of(Annotations.RESTART, past, "other", "x"));
    awaitRestartRequest(past);
    cluster.eventPublisher().onRollEnded(finished());
    assertThat(annotations()).containsOnlyKeys("other");
  }

  @Test
  void shouldHaveNoDesiredConfigByDefault() throws Exception {
    assertThat(cluster.desiredConfigSource(Set.of()).load(FIRST_NODE)).isEmpty();
  }

  @Test
  void shouldReadConfigLocationFromOwnerAnnotation() throws Exception {
    annotate(Map.of(Annotations.CONFIGURATION, "configmap/kafka-{role}/server.properties"));
    await("the annotation is observed")
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> cluster.desiredConfigSource(Set.of()).load(FIRST_NODE))
                    .hasMessageContaining(
                        "ConfigMap kafka/kafka-broker with the desired configuration does not exist"));

    createConfigMap();
    assertThat(cluster.desiredConfigSource(Set.of()).load(FIRST_NODE).orElseThrow().values())
        .containsExactly(Map.entry("num.partitions", "3"));
  }

  /** Waits for the annotation to become visible, because snapshots are cached. */
  private void awaitRestartRequest(String value) {
    await(value)
        .atMost(TIMEOUT)
        .until(
            () ->
                cluster.platform().status(FIRST_NODE).restartRequests().stream()
                    .anyMatch(request -> request.detail().contains(value)));
  }

  private void createConfigMap() {
    client
        .configMaps()
        .inNamespace(SimKubelet.NAMESPACE)
        .resource(
            new ConfigMapBuilder()
                .withNewMetadata()
                .withName("kafka-broker")
                .withNamespace(SimKubelet.NAMESPACE)
                .endMetadata()
                .addToData("server.properties", "num.partitions = 3\n")
                .build())
        .create();
  }

  private boolean isReady(int id) throws Exception {
    PlatformStatus status =
        cluster.platform().status(new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty()));
    return status.ready();
  }

  private List<Event> events() {
    return client.v1().events().inNamespace(SimKubelet.NAMESPACE).list().getItems();
  }

  private void annotate(Map<String, String> annotations) {
    client
        .apps()
        .statefulSets()
        .inNamespace(SimKubelet.NAMESPACE)
        .withName("kafka")
        .edit(
            set ->
                new StatefulSetBuilder(set)
                    .editMetadata()
                    .withAnnotations(annotations)
                    .endMetadata()
                    .build());
  }

  private Map<String, String> annotations() {
    return client
        .apps()
        .statefulSets()
        .inNamespace(SimKubelet.NAMESPACE)
        .withName("kafka")
        .get()
        .getMetadata()
        .getAnnotations();
  }

  private static RollOutcome finished() {
    return new RollOutcome.Finished(
        new RollDecision.Done(Instant.now(), List.of(), List.of(), List.of()));
  }

  private static RollDecision.Execute restartBatch(String desired) {
    var action =
        new RequiredAction.Restart(List.of(new RestartReason.RevisionChanged("a", desired)));
    return new RollDecision.Execute(
        Instant.now(),
        List.of(),
        RollStage.BROKER,
        new TreeMap<>(Map.of(0, action)),
        List.of(),
        List.of(),
        List.of());
  }

  static PodRollSettings settings() {
    var brokers =
        new PodNodeMapping(
            new TreeMap<>(Map.of("app", "kafka")),
            Set.of(NodeRole.BROKER),
            new PodNodeMapping.NodeIdSource.Ordinal(0));
    return new PodRollSettings(
        Optional.empty(),
        Optional.of(SimKubelet.NAMESPACE),
        List.of(brokers),
        "kafka",
        RestartMethod.EVICT,
        Optional.<ConfigLocation>empty());
  }
}
