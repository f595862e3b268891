// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.SimKubelet.PodBehavior;
import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.restart.PodEvictor;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.runtime.model.RollNode;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudgetBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the platform against a simulated API server and kubelet. */
@Tag("integration")
class KubernetesPlatformTest {

  private static final RollNode FIRST_NODE = node(0);
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** Far more than the number of cache periods that elapse during the checks. */
  private static final int STATUS_CHECKS = 300;

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final SimKubelet kubelet = new SimKubelet(client);
  private boolean held = true;

  @BeforeEach
  void setUp() throws Exception {
    kubelet.createStatefulSet("kafka", 3, "broker");
    for (int id = 0; id < 3; id++) {
      awaitStatus(node(id), PlatformStatus::ready);
    }
  }

  @AfterEach
  void tearDown() {
    kubelet.close();
    client.close();
    apiServer.close();
  }

  @Test
  void shouldListNodeWhosePodIsMissing() throws Exception {
    kubelet.setBehavior("kafka-1", new PodBehavior.NotCreated());
    client.pods().inNamespace(SimKubelet.NAMESPACE).withName("kafka-1").delete();

    assertThat(reader(RestartMethod.EVICT).read().nodes())
        .extracting(RollNode::id)
        .containsExactly(0, 1, 2);
    PlatformStatus status = platform(RestartMethod.EVICT).status(node(1));
    assertThat(status.processState()).isEqualTo(ProcessState.ABSENT);
    assertThat(status.reason()).isEqualTo("StatefulSet kafka has not created the pod");
  }

  @Test
  void shouldReplacePodWithDesiredRevisionOnEviction() throws Exception {
    kubelet.setUpdateRevision("kafka", "two");
    var before = awaitStatus(FIRST_NODE, Revisions::differ);

    platform(RestartMethod.EVICT).restart(FIRST_NODE, Optional.of(before.since()));

    var after = awaitStatus(FIRST_NODE, status -> status.ready() && !Revisions.differ(status));
    assertThat(after.runningRevision()).isEqualTo("kafka-two");
    assertThat(after.since()).isAfter(before.since());
    assertThat(kubelet.creationCount("kafka-0")).isEqualTo(2);
    assertThat(apiServer.requests())
        .anyMatch(request -> request.endsWith("/pods/kafka-0/eviction"));
  }

  @Test
  void shouldRestartOnceWhenRequestedTwice() throws Exception {
    var startedAt = Optional.of(platform(RestartMethod.DELETE).status(FIRST_NODE).since());

    platform(RestartMethod.DELETE).restart(FIRST_NODE, startedAt);
    awaitStatus(FIRST_NODE, status -> status.ready() && !status.since().equals(startedAt.get()));
    platform(RestartMethod.DELETE).restart(FIRST_NODE, startedAt);

    assertThat(kubelet.creationCount("kafka-0")).isEqualTo(2);
  }

  @Test
  void shouldEvictWithV1beta1OnOlderApiServer() throws Exception {
    apiServer.setEvictionVersion("v1beta1");

    platform(RestartMethod.EVICT).restart(FIRST_NODE, Optional.empty());

    assertThat(kubelet.creationCount("kafka-0")).isEqualTo(2);
  }

  @Test
  void shouldRetryRejectedEvictionUntilTimeout() throws Exception {
    apiServer.forbidEvictions("Cannot evict pod as it would violate the pod's disruption budget.");
    var pod = reader(RestartMethod.EVICT).read().podOf(0).orElseThrow();
    var retryPolicy = new PodEvictor.RetryPolicy(Duration.ofSeconds(1), Duration.ofMillis(100));
    var evictor = new PodEvictor(api(), () -> held, retryPolicy);

    // On a busy machine, the first request can use up the timeout.
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> {
              int before = apiServer.requests().size();
              assertThatThrownBy(() -> evictor.evict(pod, "token"))
                  .hasMessageContaining("Eviction of pod kafka-0 was still rejected after 1s")
                  .hasMessageContaining("disruption budget");
              assertThat(apiServer.requests().stream().skip(before))
                  .filteredOn(request -> request.endsWith("/eviction"))
                  .hasSizeGreaterThan(1);
            });
    assertThat(kubelet.creationCount("kafka-0")).isEqualTo(1);
  }

  @Test
  void shouldCheckLeaseBeforeEveryEvictionAttempt() throws Exception {
    apiServer.forbidEvictions("Cannot evict pod as it would violate the pod's disruption budget.");
    var pod = reader(RestartMethod.EVICT).read().podOf(0).orElseThrow();
    var retryPolicy = new PodEvictor.RetryPolicy(Duration.ofMinutes(1), Duration.ofMillis(1));
    var leaseHeld = new AtomicBoolean(true);
    var evictor = new PodEvictor(api(), () -> leaseHeld.getAndSet(false), retryPolicy);

    var failure = assertThatThrownBy(() -> evictor.evict(pod, "token"));

    assertThat(apiServer.requests())
        .filteredOn(request -> request.endsWith("/eviction"))
        .hasSize(1);
    failure.hasMessageContaining("lease");
  }

  @Test
  void shouldForbidEvictionWhenBudgetIsExhausted() throws Exception {
    client
        .policy()
        .v1()
        .podDisruptionBudget()
        .inNamespace(SimKubelet.NAMESPACE)
        .resource(
            new PodDisruptionBudgetBuilder()
                .withNewMetadata()
                .withName("kafka-budget")
                .withNamespace(SimKubelet.NAMESPACE)
                .endMetadata()
                .withNewSpec()
                .withNewSelector()
                .addToMatchLabels("app", "kafka")
                .endSelector()
                .endSpec()
                .withNewStatus()
                .withDisruptionsAllowed(0)
                .withCurrentHealthy(3)
                .withDesiredHealthy(3)
                .withExpectedPods(3)
                .endStatus()
                .build())
        .create();

    assertThat(platform(RestartMethod.EVICT).status(FIRST_NODE).forbiddenReason().orElse(""))
        .contains("kafka-budget allows no evictions");
    assertThat(platform(RestartMethod.DELETE).status(FIRST_NODE).forbiddenReason()).isEmpty();
  }

  @Test
  void shouldNotDeletePodWithoutLease() {
    held = false;

    assertThatThrownBy(() -> platform(RestartMethod.DELETE).restart(FIRST_NODE, Optional.empty()))
        .hasMessageContaining("Did not restart pod kafka-0 because the lease was lost");
    assertThat(kubelet.creationCount("kafka-0")).isEqualTo(1);
  }

  @Test
  void shouldReportMissingPermission() {
    apiServer.reject(
        "GET /api/v1/namespaces/kafka/pods", KubernetesApiException.FORBIDDEN, "pods is forbidden");

    assertThatThrownBy(() -> platform(RestartMethod.EVICT).status(FIRST_NODE))
        .hasMessage(
            "Missing permission to list pods in namespace kafka; grant it in a Role (pods is forbidden)");
  }

  @Test
  void shouldFailStatusCheckWhenThrottled() {
    apiServer.reject(
        "GET /api/v1/namespaces/kafka/pods",
        KubernetesApiException.TOO_MANY_REQUESTS,
        "too many requests");

    assertThatThrownBy(() -> platform(RestartMethod.EVICT).status(FIRST_NODE))
        .hasMessageContaining("Failed to list pods in namespace kafka: too many requests");
  }

  @Test
  void shouldReportSchedulerMessageForUnschedulablePod() throws Exception {
    kubelet.setBehavior(
        "kafka-0", new PodBehavior.Unschedulable("0/3 nodes are available: 3 too small."));
    client.pods().inNamespace(SimKubelet.NAMESPACE).withName("kafka-0").delete();

    assertThat(
            awaitStatus(FIRST_NODE, status -> status.processState() == ProcessState.CANNOT_START)
                .reason())
        .contains("0/3 nodes are available: 3 too small.");
  }

  @Test
  void shouldReadPreviousLogOfCrashedContainer() throws Exception {
    kubelet.setBehavior("kafka-0", new PodBehavior.CrashLooping(1, "log.dirs is not writable"));
    apiServer.setLog("kafka-0", "one\ntwo\n");
    awaitStatus(FIRST_NODE, status -> status.processState() == ProcessState.CANNOT_START);

    assertThat(platform(RestartMethod.EVICT).logTail(FIRST_NODE, 10))
        .anyMatch(line -> line.contains("exit code 1 (Error): log.dirs is not writable"))
        .endsWith("one", "two");
    assertThat(apiServer.requests()).anyMatch(request -> request.contains("previous=true"));
  }

  @Test
  void shouldRecreatePodAfterFailedStatusUpdate() throws Exception {
    apiServer.reject(
        "GET /api/v1/namespaces/kafka/pods/kafka-0", KubernetesApiException.NOT_FOUND, "not found");
    kubelet.setBehavior("kafka-0", new PodBehavior.NeverReady());
    await("the status update fails").atMost(TIMEOUT).until(() -> kubelet.lastFailure().isPresent());
    apiServer.allow("GET /api/v1/namespaces/kafka/pods/kafka-0");

    platform(RestartMethod.DELETE).restart(FIRST_NODE, Optional.empty());

    assertThat(kubelet.creationCount("kafka-0"))
        .as(String.valueOf(kubelet.lastFailure()))
        .isEqualTo(2);
  }

  @Test
  void shouldShareSnapshotBetweenConcurrentStatusChecks() throws Exception {
    var platform = platform(RestartMethod.EVICT);
    int before = apiServer.requests().size();
    long startNanos = System.nanoTime();
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < STATUS_CHECKS; i++) {
        var node = node(i % 3);
        var _ = executor.submit(() -> platform.status(node));
      }
    }

    long cachePeriods =
        Duration.ofNanos(System.nanoTime() - startNanos).dividedBy(PodSnapshotReader.CACHE_TTL);
    assertThat(
            apiServer.requests().subList(before, apiServer.requests().size()).stream()
                .filter(request -> request.contains("labelSelector")))
        .as("pod list requests in %d cache periods", cachePeriods)
        .hasSizeBetween(1, Math.toIntExact(cachePeriods) + 1);
  }

  @Test
  void shouldListNodesAgainOnlyBeforeBatch() throws Exception {
    var settings = settings(RestartMethod.EVICT);
    var reader = new PodSnapshotReader(api(), settings, Duration.ofHours(1));
    var platform = new KubernetesPlatform(api(), reader, settings, () -> held, Clock.systemUTC());
    PodSetSnapshot first = reader.read();
    long listings = countNodeListings();

    kubelet.setUpdateRevision("kafka", "two");
    await().atMost(TIMEOUT).until(() -> !reader.read().equals(first));
    assertThat(countNodeListings()).isEqualTo(listings);

    platform.discardCachedStatus();
    platform.status(FIRST_NODE);
    assertThat(countNodeListings()).isEqualTo(listings + 1);
  }

  private long countNodeListings() {
    return apiServer.requests().stream()
        .filter(line -> line.startsWith("GET /api/v1/nodes?"))
        .count();
  }

  private static final class Revisions {
    static boolean differ(PlatformStatus status) {
      return !status.runningRevision().equals(status.desiredRevision());
    }
  }

  private PlatformStatus awaitStatus(RollNode node, Predicate<PlatformStatus> condition) {
    return await("status of node " + node.id())
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> platform(RestartMethod.EVICT).status(node), condition);
  }

  private KubernetesPlatform platform(RestartMethod action) {
    return new KubernetesPlatform(
        api(), reader(action), settings(action), () -> held, Clock.systemUTC());
  }

  private PodSnapshotReader reader(RestartMethod action) {
    return new PodSnapshotReader(api(), settings(action));
  }

  private NamespacedApi api() {
    return new NamespacedApi(client, SimKubelet.NAMESPACE);
  }

  private static PodRollSettings settings(RestartMethod action) {
    var brokers =
        new PodNodeMapping(
            new TreeMap<>(Map.of("app", "kafka", "role", "broker")),
            Set.of(NodeRole.BROKER),
            new PodNodeMapping.NodeIdSource.Ordinal(0));
    return new PodRollSettings(
        Optional.empty(), Optional.empty(), List.of(brokers), "kafka", action, Optional.empty());
  }

  private static RollNode node(int id) {
    return new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty());
  }
}
