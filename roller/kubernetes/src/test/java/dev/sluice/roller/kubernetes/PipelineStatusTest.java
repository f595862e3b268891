// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.coordination.LeaseAcquirer;
import dev.sluice.roller.kubernetes.coordination.RollLease;
import dev.sluice.roller.kubernetes.coordination.ServeStatus.State;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.ConfigLocation;
import dev.sluice.roller.kubernetes.observe.DesiredStateReader;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.status.OutdatedPods;
import dev.sluice.roller.kubernetes.status.ServeStatusReader;
import dev.sluice.roller.kubernetes.status.StatusRecorder;
import dev.sluice.roller.kubernetes.status.WaitResult;
import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what a pipeline and an operator read after {@code roll serve} has found nothing to do. */
@Tag("integration")
class PipelineStatusTest {
  private static final RollDecision.Done DONE =
      new RollDecision.Done(Instant.EPOCH, List.of(), List.of(), List.of());
  private static final Duration NEVER = Duration.ofHours(1);

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final SimKubelet kubelet = new SimKubelet(client);
  private final NamespacedApi api = new NamespacedApi(client, SimKubelet.NAMESPACE);
  private final ServeStatusReader reader =
      new ServeStatusReader(api, Optional.empty(), () -> Instant.EPOCH);
  private RollLease lease;
  private Optional<ConfigLocation> configuration = Optional.empty();

  @BeforeEach
  void setUp() throws IOException {
    kubelet.createStatefulSet("kafka", 1, "broker");
    awaitNewPod(1);
    lease = acquireLease("roller");
  }

  @AfterEach
  void tearDown() throws IOException {
    lease.close();
    kubelet.close();
    client.close();
    apiServer.close();
  }

  @Test
  void shouldNotTakeSuccessForThatOfLaterTemplate() throws Exception {
    recordDone("c");
    assertThat(reader.poll().state()).isEqualTo(State.DONE);
    assertThat(reader.poll().notes()).singleElement().asString().contains("not compared");

    client
        .apps()
        .statefulSets()
        .withName("kafka")
        .edit(
            set -> new StatefulSetBuilder(set).editSpec().withMinReadySeconds(1).endSpec().build());
    assertThat(reader.poll().state()).isEqualTo(State.PENDING);

    recordDone("c");
    assertThat(reader.poll().state()).as("Kubernetes has not observed it").isEqualTo(State.PENDING);
    kubelet.setUpdateRevision("kafka", "one");
    recordDone("c");
    assertThat(reader.poll().state()).isEqualTo(State.DONE);
  }

  @Test
  void shouldNotTakeSuccessForThatOfRequestThatVanishedWithItsPod() throws Exception {
    recordDone("c");

    client
        .pods()
        .withName("kafka-0")
        .edit(
            pod ->
                new PodBuilder(pod)
                    .editMetadata()
                    .addToAnnotations(Annotations.RESTART, "now")
                    .endMetadata()
                    .build());
    assertThat(reader.poll().state()).isEqualTo(State.PENDING);

    client.pods().withName("kafka-0").delete();
    awaitNewPod(2);
    assertThat(reader.poll().state()).isEqualTo(State.PENDING);
  }

  @Test
  void shouldNotTakeSuccessForThatOfLaterConfiguration() throws Exception {
    configuration = Optional.of(new ConfigLocation(false, "kafka-{role}", "server.properties"));
    var config = new ConfigMapBuilder().withNewMetadata().withName("kafka-broker").endMetadata();
    api.create(config.build());
    recordDone("c");
    assertThat(reader.poll()).isEqualTo(new WaitResult(State.DONE, "done", List.of()));

    client.resource(config.addToData("server.properties", "num.io.threads=9").build()).update();

    assertThat(reader.poll().state()).isEqualTo(State.PENDING);
  }

  @Test
  void shouldSayWhetherRollerIsActiveAndIgnoreOutcomeOfItsPredecessor() throws Exception {
    assertThat(reader.poll().message()).contains("no roller is active", "has no journal");

    recordDone("c");
    lease.close();
    assertThat(reader.poll().message())
        .isEqualTo("waiting: no roller is active; the last one reported: done");

    lease = acquireLease("next");
    assertThat(reader.poll().message()).isEqualTo("waiting: the roller next has not reported yet");

    apiServer.reject("GET /apis/coordination.k8s.io", 403, "forbidden");
    assertThat(reader.poll().state()).isEqualTo(State.DONE);
    assertThat(reader.poll().notes()).anyMatch(note -> note.contains("leases"));
  }

  @Test
  void shouldRefuseToChooseBetweenClusters() throws Exception {
    recordDone("first");
    newRecorder("second").recordPending("rolling");

    assertThatThrownBy(reader::poll).hasMessageContainingAll("first", "second", "--cluster-id");
    assertThat(
            new ServeStatusReader(api, Optional.of("second"), Clock.systemUTC()).poll().message())
        .contains("rolling");
  }

  @Test
  void shouldNotShowPodAsUpToDateOnceItsTemplateHasChanged() throws Exception {
    var platform =
        new KubernetesPlatform(
            api, new PodSnapshotReader(api, settings()), settings(), () -> true, Clock.systemUTC());
    var kafka = new PodBackedKafka(platform, List.of(RealKubernetesFixture.node(0)));
    Observation observation = kafka.observe(RollHistory.EMPTY, RollPolicy.DEFAULT);
    var tracker = new RollStatusTracker();
    tracker.onDecision(
        observation, Planner.decide(observation.snapshot(), RollHistory.EMPTY, RollPolicy.DEFAULT));
    var idle = tracker.status().orElseThrow();
    var outdatedPods = new OutdatedPods(new PodSnapshotReader(api, settings()));
    assertThat(outdatedPods.correct(idle).decision().nodes()).allMatch(NodeAssessment::isUpToDate);

    kubelet.setUpdateRevision("kafka", "two");

    RollDecision shown = outdatedPods.correct(idle).decision();
    assertThat(shown).isInstanceOf(RollDecision.Wait.class);
    assertThat(shown.nodes().getFirst().actionMessage())
        .contains("template of pod kafka-0 has changed");
  }

  private RollLease acquireLease(String identity) throws IOException {
    return new LeaseAcquirer(api, "c", identity, NEVER, NEVER).tryAcquire(_ -> {}).orElseThrow();
  }

  private void awaitNewPod(int creationCount) {
    await()
        .atMost(Duration.ofSeconds(90))
        .until(
            () ->
                kubelet.creationCount("kafka-0") == creationCount
                    && client.pods().withName("kafka-0").isReady());
  }

  private void recordDone(String clusterId) throws IOException {
    newRecorder(clusterId).recordIdle(DONE, Optional.empty());
  }

  private StatusRecorder newRecorder(String clusterId) throws IOException {
    var source =
        new StatusRecorder.Source(
            clusterId,
            "roller",
            settings().selections(),
            new DesiredStateReader(api, settings())::read);
    return new StatusRecorder(ConfigMapJournal.open(api, clusterId), source);
  }

  private PodRollSettings settings() {
    PodRollSettings plain = RealKubernetesFixture.settings(PodRollSettings.RestartMethod.EVICT);
    return new PodRollSettings(
        plain.context(),
        plain.namespace(),
        plain.selections(),
        plain.container(),
        plain.action(),
        configuration);
  }
}
