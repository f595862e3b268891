// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.SimKubelet.PodBehavior;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.restart.RollEventPublisher;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests complete pod rolls with simulated Kafka nodes. {@code PodRollIT} uses real ones. */
@Tag("integration")
class PodRollTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final List<String> PODS = List.of("kafka-0", "kafka-1", "kafka-2");

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final SimKubelet kubelet = new SimKubelet(client);

  @BeforeEach
  void setUp() {
    kubelet.createStatefulSet("kafka", PODS.size(), "broker");
    await("all pods are ready")
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(readyPods()).containsExactlyElementsOf(PODS));
  }

  @AfterEach
  void tearDown() {
    kubelet.close();
    client.close();
    apiServer.close();
  }

  @Test
  void shouldRecreateEveryOutdatedPodOnce() throws Exception {
    kubelet.setUpdateRevision("kafka", "two");

    var outcome = PodRollHarness.run(api(), settings());

    assertThat(outcome).as(outcome.message()).isInstanceOf(RollOutcome.Finished.class);
    assertThat(PODS).allSatisfy(pod -> assertThat(kubelet.creationCount(pod)).isEqualTo(2));
    assertThat(readyPods()).containsExactlyElementsOf(PODS);
    assertThat(eventMessages("RollRestart"))
        .as("one event on the pod and one on its owner per restart")
        .hasSize(6);
    assertThat(eventMessages("RollFinished")).containsExactly("The roll is done.");
    assertThat(eventMessages("RollWaiting")).isEmpty();
  }

  @Test
  void shouldReportEachLongWaitOnce() {
    var blocked = new WaitReason.WaitsForKubernetes("a node is cordoned");
    var snapshot =
        new ClusterSnapshot(
            Instant.EPOCH,
            new TreeMap<>(),
            Observed.missing("unread"),
            Observed.missing("unread"),
            Observed.missing("unread"),
            Obstacles.NONE);
    var observation = new Observation(snapshot, List.of());
    try (var publisher =
        new RollEventPublisher(
            api(), new PodSnapshotReader(api(), settings()), Clock.systemUTC())) {
      for (int minute = 0; minute < 20; minute++) {
        Instant time = Instant.EPOCH.plus(Duration.ofMinutes(minute));
        publisher.onDecision(
            observation,
            minute == 1 || minute == 10
                ? new RollDecision.Done(time, List.of(), List.of(), List.of())
                : new RollDecision.Wait(time, List.of(), blocked));
      }
    }

    assertThat(eventMessages("RollWaiting"))
        .containsExactlyInAnyOrder(
            "Waiting since 1970-01-01T00:02:00Z: a node is cordoned",
            "Waiting since 1970-01-01T00:11:00Z: a node is cordoned");
  }

  @Test
  void shouldFinishBatchAndWaitUntilPauseIsRemoved() throws Exception {
    kubelet.setUpdateRevision("kafka", "two");
    var batches = new AtomicInteger();
    var batchesDuringPause = new AtomicInteger();

    var outcome =
        PodRollHarness.runWithLease(
            "a",
            api(),
            settings(),
            step -> {
              if (step == PodRollHarness.Step.BATCH_STARTED && batches.incrementAndGet() == 1) {
                setJournalAnnotations(Map.of(Annotations.PAUSE, "true"));
              } else if (step == PodRollHarness.Step.DECIDED
                  && !eventMessages("RollPaused").isEmpty()
                  && batchesDuringPause.compareAndSet(0, batches.get())) {
                setJournalAnnotations(Map.of());
              }
            });

    assertThat(outcome).as(outcome.message()).isInstanceOf(RollOutcome.Finished.class);
    assertThat(batchesDuringPause).hasValue(1);
    assertThat(eventMessages("RollPaused"))
        .singleElement()
        .asString()
        .contains(
            "kubectl annotate configmap %s -n %s sluice.dev/pause-"
                .formatted(ResourceNames.forCluster("c"), SimKubelet.NAMESPACE));
    assertThat(eventMessages("RollResumed")).hasSize(1);
  }

  private void setJournalAnnotations(Map<String, String> annotations) {
    var configMaps = client.configMaps().inNamespace(SimKubelet.NAMESPACE);
    ConfigMap journal = configMaps.withName(ResourceNames.forCluster("c")).get();
    journal.getMetadata().setAnnotations(annotations);
    configMaps.resource(journal).update();
  }

  @Test
  void shouldStopOnLeaseLossAndLetNewHolderFinish() throws Exception {
    assertNewHolderFinishesRoll(
        new LeaseTakeoverInjector(client, PodRollHarness.Step.BATCH_EXECUTED, 1));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void shouldEvictOnlyIfBothLeaseChecksPass(int occurrence) throws Exception {
    assertNewHolderFinishesRoll(
        new LeaseTakeoverInjector(client, PodRollHarness.Step.LEASE_CHECKED, occurrence));
  }

  /** Every roll of three nodes reaches these steps before its last restart. */
  @Tag("acceptance")
  @ParameterizedTest
  @CsvSource({
    "OBSERVED, 1",
    "OBSERVED, 3",
    "DECIDED, 1",
    "DECIDED, 3",
    "BATCH_STARTED, 3",
    "LEASE_CHECKED, 3",
    "LEASE_CHECKED, 4",
    "BATCH_EXECUTED, 2"
  })
  void shouldSurviveLeaseTakeoverAtEveryStep(PodRollHarness.Step step, int occurrence)
      throws Exception {
    assertNewHolderFinishesRoll(new LeaseTakeoverInjector(client, step, occurrence));
  }

  @ParameterizedTest
  @MethodSource
  void shouldHaltOnFailedPodAndRestartItFirstAfterFix(PodBehavior behavior, String expectedMessage)
      throws Exception {
    PODS.forEach(pod -> kubelet.setNextBehavior(pod, behavior));
    kubelet.setUpdateRevision("kafka", "two");

    var outcome = PodRollHarness.run(api(), settings());

    assertThat(outcome).as(outcome.message()).isInstanceOf(RollOutcome.Halted.class);
    assertThat(outcome.message()).contains(expectedMessage);
    assertThat(PODS.stream().filter(pod -> kubelet.creationCount(pod) > 1)).hasSize(1);
    assertThat(readyPods()).hasSize(2);
    assertThat(eventMessages("RollHalted")).singleElement().asString().contains(expectedMessage);

    String failedPod =
        PODS.stream().filter(pod -> kubelet.creationCount(pod) > 1).findFirst().orElseThrow();
    PODS.forEach(pod -> kubelet.setNextBehavior(pod, new PodBehavior.Running()));
    kubelet.setUpdateRevision("kafka", "three");

    var retryOutcome = PodRollHarness.run(api(), settings());

    assertThat(retryOutcome).as(retryOutcome.message()).isInstanceOf(RollOutcome.Finished.class);
    assertThat(readyPods()).containsExactlyElementsOf(PODS);
    assertThat(PODS)
        .allSatisfy(
            pod -> assertThat(kubelet.creationCount(pod)).isEqualTo(pod.equals(failedPod) ? 3 : 2));
    assertThat(restartedPods().subList(0, 2)).containsExactly(failedPod, failedPod);
  }

  static Stream<Arguments> shouldHaltOnFailedPodAndRestartItFirstAfterFix() {
    return Stream.of(
        Arguments.of(
            new PodBehavior.Unschedulable("0/3 nodes are available: 3 Insufficient memory."),
            "0/3 nodes are available: 3 Insufficient memory."),
        Arguments.of(
            new PodBehavior.Waiting("ImagePullBackOff", "Back-off pulling image"),
            "(ImagePullBackOff): Back-off pulling image"),
        Arguments.of(
            new PodBehavior.CrashLooping(1, "log.dirs is not writable"),
            "log.dirs is not writable"));
  }

  private List<String> readyPods() {
    return client.pods().inNamespace(SimKubelet.NAMESPACE).list().getItems().stream()
        .filter(
            pod ->
                pod.getStatus() != null
                    && pod.getStatus().getConditions().stream()
                        .anyMatch(
                            condition ->
                                condition.getType().equals("Ready")
                                    && condition.getStatus().equals("True")))
        .map(pod -> pod.getMetadata().getName())
        .sorted()
        .toList();
  }

  private void assertNewHolderFinishesRoll(LeaseTakeoverInjector takeover) throws Exception {
    kubelet.setUpdateRevision("kafka", "two");

    var outcome = PodRollHarness.runWithLease("first", api(), settings(), takeover);

    assertThat(outcome).as(outcome.message()).isInstanceOf(RollOutcome.Stopped.class);
    assertThat(outcome.message()).contains("lost the lease: taken over by thief");
    assertThat(PODS.stream().filter(pod -> kubelet.creationCount(pod) > 1))
        .as("%s", takeover)
        .hasSize(takeover.expectedRestarts());

    var resumedOutcome =
        PodRollHarness.runWithLease(LeaseTakeoverInjector.IDENTITY, api(), settings(), _ -> {});

    assertThat(resumedOutcome)
        .as("%s: %s", takeover, resumedOutcome.message())
        .isInstanceOf(RollOutcome.Finished.class);
    assertThat(PODS)
        .allSatisfy(pod -> assertThat(kubelet.creationCount(pod)).as("%s", takeover).isEqualTo(2));
  }

  /** Returns the pods named in restart events, in event order. */
  private List<String> restartedPods() {
    return client.v1().events().inNamespace(SimKubelet.NAMESPACE).list().getItems().stream()
        .filter(event -> event.getReason().equals("RollRestart"))
        .filter(event -> event.getInvolvedObject().getKind().equals("Pod"))
        .sorted(Comparator.comparingLong(PodRollTest::resourceVersion))
        .map(event -> event.getInvolvedObject().getName())
        .toList();
  }

  private static long resourceVersion(Event event) {
    return Long.parseLong(event.getMetadata().getResourceVersion());
  }

  private List<String> eventMessages(String reason) {
    return client.v1().events().inNamespace(SimKubelet.NAMESPACE).list().getItems().stream()
        .filter(event -> event.getReason().equals(reason))
        .map(Event::getMessage)
        .toList();
  }

  private NamespacedApi api() {
    return new NamespacedApi(client, SimKubelet.NAMESPACE);
  }

  private static PodRollSettings settings() {
    var brokers =
        new PodNodeMapping(
            new TreeMap<>(Map.of("app", "kafka", "role", "broker")),
            Set.of(NodeRole.BROKER),
            new PodNodeMapping.NodeIdSource.Ordinal(0));
    return new PodRollSettings(
        Optional.empty(),
        Optional.empty(),
        List.of(brokers),
        "kafka",
        RestartMethod.EVICT,
        Optional.empty());
  }
}
