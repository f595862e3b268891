// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.observe.PodWatcher;
import dev.sluice.roller.planner.snapshot.NodeRole;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.net.ConnectException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests list and watch requests under disconnects, expiry, throttling and authorization failures.
 */
@Tag("integration")
class ListAndWatchTest {

  /** Exceeds the 35 seconds needed to detect a stalled watch. */
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private static final String PODS = "GET /api/v1/namespaces/kafka/pods?";
  private static final String WATCHES = "watch=true";
  private static final String LISTS = "pods?labelSelector=app%3Dkafka&limit=500";
  private static final PodWatcher.Timing FAST_CHECKS =
      new PodWatcher.Timing(Duration.ofMillis(200), Duration.ofMillis(200));

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient admin = apiServer.client();
  private final AtomicInteger notifications = new AtomicInteger();
  private FaultInjectingProxy proxy;
  private KubernetesClient client;
  private KubernetesRollContext cluster;

  @BeforeEach
  void setUp() throws Exception {
    proxy = new FaultInjectingProxy(URI.create(apiServer.url()).getPort());
    client =
        KubernetesRollContext.createClient(
            new ConfigBuilder(admin.getConfiguration())
                .withMasterUrl("http://127.0.0.1:" + proxy.port())
                .withWatchReconnectInterval(50)
                .build());
    cluster = new KubernetesRollContext(client, settings());
    createPod("kafka-0");
  }

  @AfterEach
  void tearDown() throws Exception {
    cluster.close();
    admin.close();
    apiServer.close();
    proxy.close();
  }

  @Test
  void shouldRestartWatchAfterDisconnect() throws Exception {
    try (var _ = cluster.watch(notifications::incrementAndGet)) {
      awaitNotifications(1);
      createPod("kafka-1");
      awaitNotifications(
          // Wait until the watch is established; closing it earlier hangs the mock for 30 seconds.
          2);
      int watches = watchCount();
      proxy.disconnectClients();
      await("another watch").atMost(TIMEOUT).until(() -> watchCount() > watches);

      createPod("kafka-2");

      awaitNotifications(3);
    }
  }

  @Test
  void shouldRestartStalledWatch() throws Exception {
    var shortTimeoutConfig =
        new ConfigBuilder(client.getConfiguration()).withRequestTimeout(1_000).build();
    try (var watchedCluster =
            new KubernetesRollContext(
                KubernetesRollContext.createClient(shortTimeoutConfig), settings());
        var _ = watchedCluster.watch(notifications::incrementAndGet, FAST_CHECKS)) {
      awaitNotifications(1);
      createPod("kafka-1");
      awaitNotifications(2);
      int before = watchCount();
      proxy.blackholeConnections();

      createPod("kafka-2");

      await("the watch is restarted").atMost(TIMEOUT).until(() -> watchCount() > before);
      awaitNotifications(3);
    }
  }

  @Test
  void shouldNameFailureThatHasNoMessage() {
    var failure = new KubernetesClientException(null, new ConnectException());

    assertThat(NamespacedApi.describeWatchFailure(failure, "kafka"))
        .isEqualTo("Failed to watch pods in namespace kafka: ConnectException");
  }

  @Test
  void shouldNotRestartHealthyWatch() throws Exception {
    var timing = new PodWatcher.Timing(FAST_CHECKS.checkInterval(), Duration.ofSeconds(10));
    try (var _ = cluster.watch(notifications::incrementAndGet, timing)) {
      awaitNotifications(1);
      await("the watch is established").atMost(TIMEOUT).until(() -> watchCount() == 1);
      int lists = requestCount(LISTS);
      await("the watch is compared with list results")
          .atMost(TIMEOUT)
          .until(() -> requestCount(LISTS) > lists + 3);

      assertThat(watchCount()).isEqualTo(1);
    }
  }

  @Test
  void shouldRelistWhenResourceVersionExpires() throws Exception {
    apiServer.enqueueResponse(
        WATCHES,
        KubernetesApiException.GONE,
        Map.of(),
        SimApiServer.failureBody(410, "too old resource version"));
    try (var _ = cluster.watch(notifications::incrementAndGet)) {
      awaitNotifications(1);
      await("the watch is restarted").atMost(TIMEOUT).until(() -> watchCount() > 1);

      createPod("kafka-1");

      awaitNotifications(2);
    }
  }

  @Test
  void shouldRecoverWhenWatchIsTemporarilyForbidden() throws Exception {
    apiServer.reject(PODS, KubernetesApiException.FORBIDDEN, "no");
    try (var _ = cluster.watch(notifications::incrementAndGet)) {
      await("a pod request is sent").atMost(TIMEOUT).until(() -> requestCount(PODS) > 0);
      assertThat(notifications).hasValue(0);
      apiServer.allow(PODS);

      awaitNotifications(1);
    }
  }

  @Test
  void shouldRestartListWhenContinueTokenExpires() throws Exception {
    apiServer.enqueueResponse(
        LISTS,
        200,
        Map.of(),
        "{\"kind\":\"PodList\",\"apiVersion\":\"v1\",\"metadata\":{\"continue\":\"next\"},\"items\":[]}");
    apiServer.enqueueResponse(
        "continue=next",
        KubernetesApiException.GONE,
        Map.of(),
        SimApiServer.failureBody(410, "the provided continue parameter is too old"));

    assertThat(api().list(Pod.class, "app=kafka")).hasSize(1);
    assertThat(requestCount("continue=next")).isEqualTo(1);
  }

  @Test
  void shouldHonorRetryAfterWhenThrottled() throws Exception {
    apiServer.enqueueResponse(
        PODS,
        KubernetesApiException.TOO_MANY_REQUESTS,
        Map.of("Retry-After", "1"),
        SimApiServer.failureBody(429, "too many requests"));
    long startNanos = System.nanoTime();

    assertThat(api().list(Pod.class, "app=kafka")).hasSize(1);
    assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
        .isGreaterThan(Duration.ofMillis(990));
    assertThat(requestCount(PODS)).isEqualTo(2);
  }

  private void createPod(String name) {
    admin
        .pods()
        .inNamespace(SimKubelet.NAMESPACE)
        .resource(
            new PodBuilder()
                .withNewMetadata()
                .withName(name)
                .withNamespace(SimKubelet.NAMESPACE)
                .addToLabels("app", "kafka")
                .endMetadata()
                .build())
        .create();
  }

  private void awaitNotifications(int atLeast) {
    await("wakings")
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(notifications.get()).isGreaterThanOrEqualTo(atLeast));
  }

  private int watchCount() {
    return requestCount(WATCHES);
  }

  private int requestCount(String substring) {
    return Math.toIntExact(
        apiServer.requests().stream().filter(request -> request.contains(substring)).count());
  }

  private NamespacedApi api() {
    return new NamespacedApi(client, SimKubelet.NAMESPACE);
  }

  private static PodRollSettings settings() {
    var brokers =
        new PodNodeMapping(
            new TreeMap<>(Map.of("app", "kafka")),
            Set.of(NodeRole.BROKER),
            new PodNodeMapping.NodeIdSource.Ordinal(0));
    return new PodRollSettings(
        Optional.of(SimKubelet.NAMESPACE),
        Optional.empty(),
        List.of(brokers),
        "kafka",
        RestartMethod.EVICT,
        Optional.empty());
  }

  @Test
  void shouldReadLogWithSingleRequest() throws Exception {
    api().readLog("kafka-9", "kafka", 7, 100, true);

    assertThat(apiServer.requests())
        .filteredOn(request -> request.contains("kafka-9"))
        .singleElement()
        .asString()
        .contains("/log?", "container=kafka", "tailLines=7", "limitBytes=100", "previous=true");
  }

  @Test
  void shouldNotRepeatPathOfWebhookThatApiServerFailedToCall() {
    apiServer.reject(
        PODS,
        400,
        "failed calling webhook: Post 'https://sluice.kafka.svc:443/validate-eviction/s3cret?timeout=15s' timed out");

    Throwable failure =
        catchThrowable(() -> new NamespacedApi(client, "kafka").list(Pod.class, "app=kafka"));

    assertThat(failure).hasMessageContaining("https://sluice.kafka.svc:443 timed out").hasNoCause();
  }
}
