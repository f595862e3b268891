// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.EvictionReviewer.Decision;
import dev.sluice.roller.kubernetes.EvictionReviewer.KafkaObserver;
import dev.sluice.roller.kubernetes.EvictionReviewer.Request;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.coordination.EvictionApprovalStore;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.restart.RestartApprover;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.pod.EvictionApprovals.Approval;
import dev.sluice.roller.planner.pod.EvictionPlanner;
import dev.sluice.roller.planner.pod.RevisionHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.runtime.model.RollNode;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reviews evictions of three brokers that share one partition with a min ISR of two. */
@Tag("integration")
class EvictionReviewerTest {

  private static final String CLUSTER_ID = "c";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  /** The only controller has no pod. */
  private static final RollPolicy POLICY = RollPolicy.DEFAULT.withSkippedNodes(Set.of(100));

  private static final PodRollSettings SETTINGS =
      settings(
          new PodNodeMapping(
              new TreeMap<>(Map.of("app", "kafka")),
              Set.of(NodeRole.BROKER),
              new PodNodeMapping.NodeIdSource.Ordinal(0)));

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final NamespacedApi api = new NamespacedApi(client, SimKubelet.NAMESPACE);
  private final SimKubelet kubelet = new SimKubelet(client);
  private final EvictionApprovalStore store = new EvictionApprovalStore(api, CLUSTER_ID);
  private final AtomicLong nanoTime = new AtomicLong();
  private final List<EvictionReviewer> reviewers = new ArrayList<>();

  private volatile ClusterSnapshot kafka = snapshot(NOW, Set.of(0, 1, 2), 0, 1, 2);

  @BeforeEach
  void setUp() {
    kubelet.createStatefulSet("kafka", 3, "broker");
    awaitPodsReady();
  }

  @AfterEach
  void tearDown() {
    reviewers.forEach(EvictionReviewer::close);
    kubelet.close();
    client.close();
    apiServer.close();
  }

  @Test
  void shouldCountEvictedNodeAsDownUntilItsReplacementIsInSync() throws Exception {
    var reviewer = connect();
    assertThat(evict(reviewer, "kafka-0").allowed()).isTrue();
    assertThat(evict(reviewer, "kafka-0").allowed()).as("a retry").isTrue();
    assertDenied(evict(connect(), "kafka-1"), "min ISR", "the eviction of pod kafka-0 (node 0)");

    kafka = snapshot(NOW, Set.of(1, 2), 0, 1, 2);
    replacePod("kafka-0");
    reviewer.releaseApprovals();
    assertThat(approvedPods()).containsExactly("kafka-0");

    kafka = snapshot(NOW, Set.of(0, 1, 2), 1, 2);
    reviewer.releaseApprovals();
    assertThat(approvedPods()).isEmpty();
    assertDenied(evict(reviewer, "kafka-1"), "min ISR");

    kafka = snapshot(NOW, Set.of(0, 1, 2), 0, 1, 2);
    assertThat(evict(reviewer, "kafka-1").allowed()).isTrue();
  }

  @Test
  void shouldKeepApprovalsOfClustersInOneNamespaceApart() throws Exception {
    assertThat(evict(connect(), "kafka-0").allowed()).isTrue();
    var other = new EvictionApprovalStore(api, "other");

    new RestartApprover(other).approve(2, pod("kafka-2"));

    assertThat(approvedPods()).containsExactly("kafka-0");
    assertThat(other.read().approvals().approvals())
        .extracting(Approval::podName)
        .containsExactly("kafka-2");
  }

  @Test
  void shouldCheckAgainIfAnotherReplicaApprovesDuringObservation() throws Exception {
    var other = connect();
    var first = new AtomicBoolean(true);
    var reviewer =
        connect(
            () -> {
              if (first.getAndSet(false)) {
                assertThat(evict(other, "kafka-0").allowed()).isTrue();
              }
              return kafka;
            });
    new RestartApprover(store).approve(7, pod("kafka-2")); // Creates the ConfigMap.

    assertDenied(evict(reviewer, "kafka-1"), "the eviction of pod kafka-0");
  }

  @Test
  void shouldExpireApprovalThatWasNotUsed() throws Exception {
    var reviewer = connect();
    assertThat(evict(reviewer, "kafka-0").allowed()).isTrue();
    reviewer.releaseApprovals();

    nanoTime.addAndGet(EvictionPlanner.APPROVAL_TIMEOUT.toNanos() - 1);
    assertDenied(evict(reviewer, "kafka-1"), "kafka-0");
    nanoTime.incrementAndGet();
    assertThat(evict(reviewer, "kafka-1").allowed()).isTrue();
    assertThat(approvedPods()).containsExactly("kafka-1");
  }

  @Test
  void shouldNotObserveKafkaWhileReplacementIsUnready() throws Exception {
    var observations = new AtomicInteger();
    var reviewer =
        connect(
            () -> {
              observations.incrementAndGet();
              return kafka;
            });
    assertThat(evict(reviewer, "kafka-0").allowed()).isTrue();
    kubelet.setNextBehavior("kafka-0", new SimKubelet.PodBehavior.NeverReady());
    client.pods().withName("kafka-0").delete();
    await().atMost(TIMEOUT).ignoreExceptions().until(() -> !pod("kafka-0").ready());

    reviewer.releaseApprovals();

    assertThat(observations).hasValue(1);
    assertThat(approvedPods()).containsExactly("kafka-0");
  }

  @Test
  void shouldMovePodToRevisionOnlyOnceJournalHasItsProof() throws Exception {
    kubelet.setUpdateRevision("kafka", "two");
    var reviewer = connect();
    assertDenied(evict(reviewer, "kafka-0"), "revision kafka-two, which has not proved itself");
    assertThat(approvedPods()).isEmpty();

    ConfigMapJournal.open(api, CLUSTER_ID)
        .saveRevisions(new RevisionHistory(List.of("kafka-two"), new TreeMap<>()));

    assertThat(evict(reviewer, "kafka-0").allowed()).isTrue();
  }

  @Test
  void shouldNotRecordDryRun() throws Exception {
    var request = new Request(SimKubelet.NAMESPACE, "kafka-0", Map.of(), true);

    assertThat(connect().review(request).allowed()).isTrue();
    assertThat(approvedPods()).isEmpty();
  }

  @Test
  void shouldDenyStaleObservation() throws Exception {
    kafka = snapshot(NOW.minusSeconds(31), Set.of(0, 1, 2), 0, 1, 2);

    assertDenied(evict(connect(), "kafka-0"), "too old to rely on");
  }

  @Test
  void shouldUseSlowObservationForNextAttempt() throws Exception {
    var finish = new Semaphore(0);
    var observations = new AtomicInteger();
    var reviewer = newReviewer(SETTINGS, Duration.ofMillis(500));
    reviewer.onConnected(
        CLUSTER_ID,
        () -> {
          observations.incrementAndGet();
          finish.acquire();
          nanoTime.addAndGet(Duration.ofSeconds(20).toNanos());
          return kafka;
        },
        POLICY,
        true);

    assertDenied(evict(reviewer, "kafka-0"), "still checking");
    finish.release();

    await().atMost(TIMEOUT).until(() -> evict(reviewer, "kafka-1").allowed());
    assertThat(observations).hasValue(1);
    assertThat(approvedPods()).containsExactly("kafka-1");
  }

  @Test
  void shouldDenyOnlyKafkaPodsUntilConnected() throws Exception {
    var reviewer = newReviewer(SETTINGS, TIMEOUT);
    createUnselectedPod("kafka-ui-0");
    annotate("kafka-1");

    assertDenied(evict(reviewer, "kafka-0"), "not connected");
    assertThat(evict(reviewer, "kafka-1").allowed()).as("annotated").isTrue();
    assertThat(evict(reviewer, "kafka-ui-0").allowed()).isTrue();
    assertThat(evict(reviewer, "missing").allowed()).isTrue();
    assertThat(reviewer.review(new Request("other", "kafka-0", Map.of(), false)).allowed())
        .isTrue();
  }

  @Test
  void shouldDenyUnselectedPodIfSelectorsMatchNoPod() throws Exception {
    var misspelled =
        new PodNodeMapping(
            new TreeMap<>(Map.of("app", "kafak")),
            Set.of(NodeRole.BROKER),
            new PodNodeMapping.NodeIdSource.Ordinal(0));

    assertDenied(evict(newReviewer(settings(misspelled), TIMEOUT), "kafka-0"), "selects no pod");
  }

  @Test
  void shouldDenyUnselectedPodIfKafkaHasNodeWithoutPod() throws Exception {
    createUnselectedPod("controller-0");
    var reviewer = newReviewer(SETTINGS, TIMEOUT);
    reviewer.onConnected(CLUSTER_ID, () -> kafka, RollPolicy.DEFAULT, true);

    assertThatThrownBy(reviewer::releaseApprovals)
        .hasMessageContaining("Kafka nodes [100] have no pod");
    assertDenied(evict(reviewer, "controller-0"), "Kafka nodes [100] have no pod");
  }

  @Test
  void shouldNotReuseObservationAfterPodWasReplaced() throws Exception {
    var reviewer =
        connect(
            () -> {
              nanoTime.addAndGet(Duration.ofSeconds(20).toNanos());
              return kafka;
            });
    reviewer.releaseApprovals();

    kafka = snapshot(NOW, Set.of(0, 1), 0, 1);
    replacePod("kafka-2");

    assertDenied(evict(reviewer, "kafka-0"), "min ISR");
  }

  @Test
  void shouldCountPodThatSkipsChecksAsDown() throws Exception {
    annotate("kafka-1");

    assertDenied(evict(connect(), "kafka-0"), "Pod kafka-1 counts as down");
  }

  @Test
  void shouldDenyIfApprovalCannotBeRecorded() throws Exception {
    apiServer.reject("POST /api/v1/namespaces/kafka/configmaps", 403, "forbidden");
    assertDenied(evict(connect(), "kafka-0"), "Missing permission to create configmaps");

    apiServer.allow("POST /api/v1/namespaces/kafka/configmaps");
    api.create(
        new ConfigMapBuilder()
            .withNewMetadata()
            .withName(EvictionApprovalStore.CONFIG_MAP)
            .endMetadata()
            .addToData(ResourceNames.forCluster(CLUSTER_ID) + ".json", "{}")
            .build());
    assertDenied(evict(connect(), "kafka-0"), "is corrupt");
  }

  @Test
  void shouldAllowOnlyRollsOwnEvictionWithoutChecks() throws Exception {
    var reviewer = connect();
    var token = Map.of(Annotations.APPROVAL, new RestartApprover(store).approve(0, pod("kafka-0")));

    assertDenied(
        reviewer.review(new Request(SimKubelet.NAMESPACE, "kafka-1", token, false)),
        "the restart of pod kafka-0");
    kafka = snapshot(NOW, Set.of(0, 1), 0, 1);
    assertDenied(evict(reviewer, "kafka-0"), "min ISR");
    assertThat(
            reviewer.review(new Request(SimKubelet.NAMESPACE, "kafka-0", token, false)).allowed())
        .isTrue();
  }

  @Test
  void shouldKeepRollFromRestartingOnObservationThatPredatesEviction() throws Exception {
    var reviewer = connect();
    var reader = new PodSnapshotReader(api, SETTINGS);
    var platform = new KubernetesPlatform(api, reader, SETTINGS, () -> true, Clock.systemUTC());
    platform.setApprover(new RestartApprover(store));
    assertThat(platform.status(node(1)).forbiddenReason()).isEmpty();

    assertThat(evict(reviewer, "kafka-0").allowed()).isTrue();
    reader.invalidate();
    assertThat(platform.status(node(2)).forbiddenReason())
        .hasValue("the eviction of pod kafka-0 (node 0) is in progress");
    assertThatThrownBy(() -> platform.restart(node(1), Optional.empty()))
        .hasMessageContaining("is in progress");

    replacePod("kafka-0");
    reviewer.releaseApprovals();
    assertThatThrownBy(() -> platform.restart(node(1), Optional.empty()))
        .hasMessageContaining("after the roll checked the cluster");
    assertThat(kubelet.creationCount("kafka-1")).isEqualTo(1);

    reader.invalidate();
    assertThat(platform.status(node(1)).forbiddenReason()).isEmpty();
    platform.restart(node(1), Optional.empty());
    assertThat(approvedPods()).containsExactly("kafka-1");
  }

  @Test
  void shouldDenyWhileUnpausedStrimziHasOutdatedPod() throws Exception {
    var strimzi = new SimStrimzi(client);
    strimzi.applyKafka(false);
    strimzi.createBrokerPodSet();
    var reviewer = newReviewer(settings(PodNodeMapping.strimzi(SimStrimzi.CLUSTER)), TIMEOUT);
    reviewer.onConnected(CLUSTER_ID, () -> kafka, POLICY, true);

    assertDenied(
        evict(reviewer, SimStrimzi.POD), "Strimzi has yet to restart pod " + SimStrimzi.POD);
    strimzi.applyKafka(true);
    assertDenied(evict(reviewer, SimStrimzi.POD), "node 7 has not been observed");
  }

  private static void assertDenied(Decision decision, String... reasons) {
    assertThat(decision.allowed()).as(decision.reason()).isFalse();
    assertThat(decision.reason()).contains(reasons);
  }

  private static Decision evict(EvictionReviewer reviewer, String pod) throws InterruptedException {
    return reviewer.review(new Request(SimKubelet.NAMESPACE, pod, Map.of(), false));
  }

  private EvictionReviewer connect() {
    return connect(() -> kafka);
  }

  private EvictionReviewer connect(KafkaObserver observer) {
    var reviewer = newReviewer(SETTINGS, TIMEOUT);
    reviewer.onConnected(CLUSTER_ID, observer, POLICY, true);
    return reviewer;
  }

  private EvictionReviewer newReviewer(PodRollSettings settings, Duration timeout) {
    var reviewer = new EvictionReviewer(api, settings, () -> NOW, nanoTime::get, timeout);
    reviewers.add(reviewer);
    return reviewer;
  }

  private List<String> approvedPods() throws IOException {
    return store.read().approvals().approvals().stream().map(Approval::podName).toList();
  }

  private PodInfo pod(String name) throws IOException {
    return new PodSnapshotReader(api, SETTINGS).readPod(name).orElseThrow();
  }

  private void createUnselectedPod(String name) throws IOException {
    api.create(
        new PodBuilder()
            .withNewMetadata()
            .withName(name)
            .endMetadata()
            .withNewSpec()
            .addNewContainer()
            .withName("ui")
            .endContainer()
            .endSpec()
            .build());
  }

  private void annotate(String pod) {
    client
        .pods()
        .withName(pod)
        .edit(
            current ->
                new PodBuilder(current)
                    .editMetadata()
                    .addToAnnotations(Annotations.ALLOW_EVICTION, "true")
                    .endMetadata()
                    .build());
  }

  private void replacePod(String name) throws IOException {
    String uid = pod(name).uid();
    client.pods().withName(name).delete();
    await().atMost(TIMEOUT).ignoreExceptions().until(() -> !pod(name).uid().equals(uid));
    awaitPodsReady();
  }

  private void awaitPodsReady() {
    IntStream.range(0, 3)
        .forEach(
            id ->
                await()
                    .atMost(TIMEOUT)
                    .pollDelay(Duration.ZERO)
                    .ignoreExceptions()
                    .until(() -> pod("kafka-" + id).ready()));
  }

  private static RollNode node(int id) {
    return new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty());
  }

  private static PodRollSettings settings(PodNodeMapping mapping) {
    return new PodRollSettings(
        Optional.empty(),
        Optional.empty(),
        List.of(mapping),
        "kafka",
        RestartMethod.EVICT,
        Optional.empty());
  }

  private static ClusterSnapshot snapshot(Instant at, Set<Integer> servingIds, int... isr) {
    var nodes = new TreeMap<Integer, NodeStatus>();
    for (int id = 0; id < 3; id++) {
      boolean serving = servingIds.contains(id);
      var process =
          new PlatformStatus(
              ProcessState.RUNNING, serving ? Instant.EPOCH : at, serving, "", "", "", List.of());
      nodes.put(
          id,
          new NodeStatus(
              id,
              Set.of(NodeRole.BROKER),
              Observed.known(process, at),
              Observed.known(LogRecoveryStatus.NOT_RECOVERING, at),
              Observed.known(serving, at),
              Observed.known(!serving, at),
              Observed.known(ConfigDiff.NONE, at),
              ServerInfo.UNKNOWN,
              StartupConfig.UNCHANGED));
    }
    var voter = new QuorumStatus.Replica(100, QuorumStatus.NO_DIRECTORY_ID, at.toEpochMilli());
    return new ClusterSnapshot(
        at,
        nodes,
        Observed.known(
            new QuorumStatus(OptionalInt.of(100), List.of(voter), List.of(), Duration.ofSeconds(2)),
            at),
        Observed.known(
            PartitionTable.builder()
                .topic("t", 2)
                .partition(
                    0, Arrays.stream(isr).min().orElse(-1), new int[] {0, 1, 2}, isr, new int[0])
                .build(),
            at),
        Observed.known(Reassignments.of(Map.of()), at),
        Obstacles.NONE);
  }
}
