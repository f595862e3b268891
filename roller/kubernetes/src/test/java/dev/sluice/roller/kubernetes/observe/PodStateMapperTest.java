// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.ContainerInfo;
import dev.sluice.roller.kubernetes.model.ContainerInfo.State;
import dev.sluice.roller.kubernetes.model.ContainerInfo.Termination;
import dev.sluice.roller.kubernetes.model.DisruptionBudgetInfo;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerKinds;
import dev.sluice.roller.kubernetes.model.PodPlacement;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.model.SchedulingConstraints;
import dev.sluice.roller.kubernetes.model.UnavailableNode;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the mapping from pod state to platform status. */
class PodStateMapperTest {

  private static final Instant CREATED = Instant.parse("2026-01-01T10:00:00Z");
  private static final Instant STARTED = Instant.parse("2026-01-01T10:00:20Z");
  private static final Instant LATER = Instant.parse("2026-01-01T11:00:00Z");
  private static final Instant FIRST_SEEN = Instant.parse("2026-01-01T12:00:00Z");
  private static final State RUNNING = new State.Running(STARTED);
  private static final Termination KILLED = new Termination(137, "OOMKilled", "", STARTED, LATER);

  @ParameterizedTest(name = "{0}")
  @MethodSource("phases")
  void shouldMapPodToProcessState(
      String description,
      PodInfo pod,
      ProcessState phase,
      Instant since,
      boolean ready,
      String reason) {
    PlatformStatus status = toStatus(pod, owner());

    assertThat(status.processState()).isEqualTo(phase);
    assertThat(status.since()).isEqualTo(since);
    assertThat(status.ready()).isEqualTo(ready);
    assertThat(status.reason()).contains(reason);
  }

  static Stream<Arguments> phases() {
    return Stream.of(
        row("runs and is ready", pod(), ProcessState.RUNNING, STARTED, true, ""),
        row(
            "runs and is not ready",
            pod().ready(false),
            ProcessState.RUNNING,
            STARTED,
            false,
            "not ready"),
        row(
            "has an unready sidecar",
            pod().unready("ContainersNotReady", "containers with unready status: [exporter]"),
            ProcessState.RUNNING,
            STARTED,
            false,
            "pod kafka-0 is not ready (ContainersNotReady): containers with unready status: [exporter]"),
        row(
            "was restarted in place",
            pod().ready(false).lastTermination(KILLED),
            ProcessState.RUNNING,
            STARTED,
            false,
            "exit code 137 (OOMKilled)"),
        row(
            "is being deleted",
            pod().deletion(LATER),
            ProcessState.PENDING,
            LATER,
            false,
            "is being deleted"),
        row(
            "waits for its container",
            pod().phase("Pending").state(new State.Waiting("ContainerCreating", "")),
            ProcessState.PENDING,
            CREATED,
            false,
            "ContainerCreating"),
        row(
            "was just created",
            pod().phase("Pending").state(new State.Unknown()),
            ProcessState.PENDING,
            CREATED,
            false,
            "is Pending"),
        row(
            "cannot be scheduled",
            pod()
                .phase("Pending")
                .state(new State.Unknown())
                .unscheduled("0/3 nodes are available: 3 Insufficient memory."),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "0/3 nodes are available"),
        row(
            "cannot pull its image",
            pod().phase("Pending").state(new State.Waiting("ImagePullBackOff", "no such image")),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "(ImagePullBackOff): no such image"),
        row(
            "has an invalid image name",
            pod().phase("Pending").state(new State.Waiting("InvalidImageName", "")),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "InvalidImageName"),
        row(
            "has an unrecognized waiting reason",
            pod().phase("Pending").state(new State.Waiting("SomethingOfALaterVersion", "")),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "SomethingOfALaterVersion"),
        row(
            "is in a crash loop",
            pod().state(new State.Waiting("CrashLoopBackOff", "back-off")).lastTermination(KILLED),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "last terminated at " + LATER + " with exit code 137"),
        row(
            "terminated and has not restarted yet",
            pod().state(new State.Terminated(KILLED)),
            ProcessState.PENDING,
            LATER,
            false,
            "exit code 137"),
        row(
            "was scheduled after an uncordon",
            pod()
                .phase("Pending")
                .scheduledAt(LATER)
                .state(new State.Waiting("ContainerCreating", "")),
            ProcessState.PENDING,
            LATER,
            false,
            "ContainerCreating"),
        row(
            "has an init container that fails",
            pod()
                .phase("Pending")
                .state(new State.Waiting("PodInitializing", ""))
                .init(new State.Waiting("CrashLoopBackOff", "")),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "container init is waiting (CrashLoopBackOff)"),
        row(
            "was evicted by its node",
            pod().phase("Failed").reason("Evicted").state(new State.Terminated(KILLED)),
            ProcessState.PENDING,
            LATER,
            false,
            "Failed (Evicted)"));
  }

  @Test
  void shouldCountStartupFromReturnOfKubernetesNode() {
    var pod = pod().phase("Pending").state(new State.Waiting("ContainerCreating", "")).build();
    var placements = Map.<String, PodPlacement>of(pod.uid(), new PodPlacement.Unhindered(LATER));
    var snapshot = new PodSetSnapshot(List.of(), List.of(pod), Map.of(), List.of(), placements);

    assertThat(PodStateMapper.toStatus(pod, snapshot, FIRST_SEEN_LOOKUP).since()).isEqualTo(LATER);
  }

  @Test
  void shouldReportNotReadyKubernetesNode() {
    var node = new UnavailableNode("n1", Optional.of(LATER), false);
    var pod = pod().ready(false).build();
    var placements =
        Map.<String, PodPlacement>of(
            pod.uid(), new PodPlacement.OnUnavailableNode(node, false, Optional.empty()));
    var snapshot = new PodSetSnapshot(List.of(), List.of(pod), Map.of(), List.of(), placements);

    assertThat(
            PodStateMapper.toStatus(pod, snapshot, FIRST_SEEN_LOOKUP)
                .pod()
                .orElseThrow()
                .unreadyNode()
                .orElseThrow())
        .startsWith("Kubernetes node n1 has not been ready since " + LATER)
        .contains("kubectl taint node n1 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute");
  }

  @Test
  void shouldReadStatefulSetRevisionFromLabel() {
    var status =
        toStatus(pod().label(Annotations.STATEFUL_SET_REVISION, "kafka-a").build(), owner());

    assertThat(status.runningRevision()).isEqualTo("kafka-a");
    assertThat(status.desiredRevision()).isEqualTo("kafka-b");
  }

  @Test
  void shouldReadStrimziRevisionFromAnnotation() {
    var owner = podSet(Map.of("kafka-0", "r2"));
    var status = toStatus(pod().annotation(Annotations.STRIMZI_REVISION, "r1").build(), owner);

    assertThat(status.runningRevision()).isEqualTo("r1");
    assertThat(status.desiredRevision()).isEqualTo("r2");
  }

  @Test
  void shouldReportEqualRevisionsWhenOwnerHasNone() {
    var status =
        toStatus(
            pod().label(Annotations.STATEFUL_SET_REVISION, "a").build(), ownerWithoutRevision());

    assertThat(status.runningRevision()).isEqualTo(status.desiredRevision());
  }

  @Test
  void shouldKeepRequestPendingWhilePodIsAnnotated() {
    var status =
        toStatus(pod().annotation(Annotations.MANUAL_ROLLING_UPDATE, "true").build(), owner());

    assertThat(status.restartRequests()).hasSize(1);
    assertThat(status.restartRequests().getFirst().trigger())
        .isEqualTo(PlatformStatus.RestartTrigger.POD_ANNOTATION);
    assertThat(status.restartRequests().getFirst().requestedAt())
        .as("a time that no restart of the container changes")
        .isEqualTo(CREATED);
    assertThat(status.restartRequests().getFirst().detail())
        .contains("manual-rolling-update on pod kafka-0");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("requests")
  void shouldUseBestAvailableTimeForOwnerAnnotation(
      String annotation, String value, Map<String, Instant> annotationTimes, Instant time) {
    var owner = owner(Map.of(annotation, value), annotationTimes);

    assertThat(toStatus(pod().build(), owner).restartRequests())
        .singleElement()
        .satisfies(request -> assertThat(request.requestedAt()).isEqualTo(time));
  }

  static Stream<Arguments> requests() {
    return Stream.of(
        Arguments.of(Annotations.RESTART, "2026-01-01T11:00:00Z", Map.of(), LATER),
        Arguments.of(Annotations.RESTART, "new disks", Map.of(Annotations.RESTART, LATER), LATER),
        Arguments.of(
            Annotations.MANUAL_ROLLING_UPDATE,
            "true",
            Map.of(Annotations.MANUAL_ROLLING_UPDATE, LATER),
            LATER),
        Arguments.of(Annotations.MANUAL_ROLLING_UPDATE, "true", Map.of(), FIRST_SEEN));
  }

  @Test
  void shouldIgnoreAnnotationsSetToFalse() {
    var owner =
        owner(
            Map.of(Annotations.MANUAL_ROLLING_UPDATE, "false", Annotations.RESTART, "false"),
            Map.of());

    assertThat(toStatus(pod().build(), owner).restartRequests()).isEmpty();
  }

  @Test
  void shouldForbidRestartOfReadyPodWhenBudgetIsExhausted() {
    var budgets = List.of(budget("selector: { matchLabels: { app: kafka } }", 2, 2));

    assertThat(forbiddenReason(pod().build(), budgets))
        .hasValue("PodDisruptionBudget kafka allows no evictions (healthy pods: 2, required: 2)");
    assertThat(forbiddenReason(pod().ready(false).build(), budgets))
        .as("a healthy budget does not block an unready pod")
        .isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"1, 2", "0, 0"})
  void shouldNamePolicyThatLetsUnreadyPodGo(int currentHealthy, int desiredHealthy) {
    var byDefault = List.of(budget("selector: {}", currentHealthy, desiredHealthy));
    var lenient =
        List.of(
            budget(
                "selector: {}, unhealthyPodEvictionPolicy: AlwaysAllow",
                currentHealthy,
                desiredHealthy));

    assertThat(forbiddenReason(pod().ready(false).build(), byDefault).orElseThrow())
        .contains("unhealthyPodEvictionPolicy: AlwaysAllow");
    assertThat(forbiddenReason(pod().ready(false).build(), lenient)).isEmpty();
    assertThat(forbiddenReason(pod().phase("Pending").build(), byDefault)).isEmpty();
  }

  @Test
  void shouldForbidRestartWhenMultipleBudgetsMatch() {
    var budgets =
        List.of(
            budget("selector: {}", 3, 2),
            budget("selector: { matchExpressions: [ { key: app, operator: Exists } ] }", 3, 2));

    assertThat(forbiddenReason(pod().build(), budgets).orElse("")).contains("remove the overlap");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "selector: { matchExpressions: [ { key: app, operator: NotIn, values: [ kafka ] } ] }",
        "minAvailable: 1"
      })
  void shouldIgnoreBudgetOfOtherPodsOrOfNone(String spec) {
    assertThat(forbiddenReason(pod().build(), List.of(budget(spec, 0, 1)))).isEmpty();
  }

  private static DisruptionBudgetInfo budget(String spec, int currentHealthy, int desiredHealthy) {
    String yaml =
        """
        metadata: { name: kafka }
        spec: { %s }
        status: { currentHealthy: %d, desiredHealthy: %d, disruptionsAllowed: %d }
        """
            .formatted(
                spec, currentHealthy, desiredHealthy, Math.max(0, currentHealthy - desiredHealthy));
    return ResourceMapper.toBudgetInfo(
        Serialization.unmarshal(yaml, GenericKubernetesResource.class));
  }

  @Test
  void shouldWatchFirstContainerOfSpecIfNoneHasConfiguredName() {
    String yaml =
        """
        metadata: { name: kafka-0 }
        spec: { containers: [ { name: kafka-broker }, { name: jmx-exporter } ] }
        status: { containerStatuses: [ { name: jmx-exporter }, { name: kafka-broker, restartCount: 3 } ] }
        """;

    var container =
        ResourceMapper.toPodInfo(Serialization.unmarshal(yaml, Pod.class), "kafka")
            .kafkaContainer();

    assertThat(container.name()).isEqualTo("kafka-broker");
    assertThat(container.restartCount()).isEqualTo(3);
  }

  @Test
  void shouldForbidAnotherRestartOfPodThatIsBeingDeleted() {
    assertThat(toStatus(pod().deletion(LATER).build(), owner()).forbiddenReason())
        .hasValue("pod kafka-0 is still being deleted");
  }

  @Test
  void shouldForbidRestartOfPodWithoutOwner() {
    assertThat(
            toStatus(pod().orphan().build(), ownerWithoutRevision()).forbiddenReason().orElse(""))
        .contains("no owner to recreate it");
  }

  @Test
  void shouldForbidRestartWhenOwnerIsMissing() {
    assertThat(
            forbiddenReasonWithoutOwnerInfo(
                new PodInfo.Owner("apps/v1", PodOwnerKinds.STATEFUL_SET, "kafka", "old")))
        .hasValueSatisfying(reason -> assertThat(reason).contains("was deleted or recreated"));
    assertThat(
            forbiddenReasonWithoutOwnerInfo(
                new PodInfo.Owner("core.strimzi.io/v1", PodOwnerKinds.STRIMZI_POD_SET, "k", "o")))
        .hasValueSatisfying(reason -> assertThat(reason).contains("cannot find the StrimziPodSet"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"CloneSet", PodOwnerKinds.STATEFUL_SET})
  void shouldAllowRestartForOtherOwnerKinds(String kind) {
    assertThat(
            forbiddenReasonWithoutOwnerInfo(
                new PodInfo.Owner("apps.kruise.io/v1beta1", kind, "kafka", "c-1")))
        .isEmpty();
  }

  private static Optional<String> forbiddenReasonWithoutOwnerInfo(PodInfo.Owner owner) {
    var pod = pod().owner(owner).build();
    return toStatus(pod, Map.of(), List.of()).forbiddenReason();
  }

  @Test
  void shouldForbidRestartWhenOwnerForbidsIt() {
    var owner = owner().withForbiddenReason(Optional.of("pause it"));

    assertThat(toStatus(pod().build(), owner).forbiddenReason()).hasValue("pause it");
  }

  @Test
  void shouldForbidRestartWithoutKafkaResourceOrStatus() {
    var kafka =
        new GenericKubernetesResourceBuilder()
            .withNewMetadata()
            .addToAnnotations(Annotations.PAUSE_RECONCILIATION, "true")
            .endMetadata()
            .build();

    assertThat(StrimziGuard.forbiddenReason("blue", "ns", Optional.empty())).isPresent();
    assertThat(StrimziGuard.forbiddenReason("blue", "ns", Optional.of(kafka)).orElse(""))
        .contains("kubectl wait kafka blue -n ns --for=condition=ReconciliationPaused");
  }

  private static final PodStateMapper.FirstSeenLookup FIRST_SEEN_LOOKUP = (_, _, _) -> FIRST_SEEN;

  private static PlatformStatus toStatus(PodInfo pod, PodOwnerInfo owner) {
    return toStatus(pod, Map.of(owner.uid(), owner), List.of());
  }

  private static PlatformStatus toStatus(
      PodInfo pod, Map<String, PodOwnerInfo> owners, List<DisruptionBudgetInfo> budgets) {
    var snapshot = new PodSetSnapshot(List.of(), List.of(pod), owners, budgets, Map.of());
    return PodStateMapper.toStatus(pod, snapshot, FIRST_SEEN_LOOKUP);
  }

  private static Optional<String> forbiddenReason(PodInfo pod, List<DisruptionBudgetInfo> budgets) {
    return toStatus(pod, Map.of(owner().uid(), owner()), budgets).forbiddenReason();
  }

  private static Arguments row(
      String description,
      PodInfoBuilder pod,
      ProcessState phase,
      Instant since,
      boolean ready,
      String reason) {
    return Arguments.of(description, pod.build(), phase, since, ready, reason);
  }

  private static PodInfoBuilder pod() {
    return new PodInfoBuilder();
  }

  private static PodOwnerInfo owner() {
    return owner(Map.of(), Map.of());
  }

  private static PodOwnerInfo owner(
      Map<String, String> annotations, Map<String, Instant> annotationTimes) {
    return new PodOwnerInfo(
        "apps/v1",
        PodOwnerKinds.STATEFUL_SET,
        "kafka",
        "owner-1",
        1,
        List.of(),
        new TreeMap<>(),
        new TreeMap<>(),
        Optional.of("kafka-b"),
        List.of(),
        Optional.empty(),
        annotations,
        annotationTimes);
  }

  private static PodOwnerInfo podSet(Map<String, String> revisions) {
    return new PodOwnerInfo(
        "core.strimzi.io/v1beta2",
        PodOwnerKinds.STRIMZI_POD_SET,
        "kafka",
        "owner-1",
        1,
        List.of(),
        new TreeMap<>(),
        new TreeMap<>(revisions),
        Optional.empty(),
        List.of(),
        Optional.empty(),
        Map.of(),
        Map.of());
  }

  private static PodOwnerInfo ownerWithoutRevision() {
    return podSet(Map.of());
  }

  /** Builds a pod that is running and ready by default. */
  private static final class PodInfoBuilder {
    private Optional<Instant> deletion = Optional.empty();
    private String phase = "Running";
    private String reason = "";
    private Optional<PodInfo.Cause> unscheduled = Optional.empty();
    private Optional<Instant> scheduledAt = Optional.of(CREATED);
    private boolean ready = true;
    private Optional<PodInfo.Cause> unready = Optional.empty();
    private List<ContainerInfo> init = List.of();
    private State state = RUNNING;
    private Optional<Termination> lastTermination = Optional.empty();
    private Optional<PodInfo.Owner> owner =
        Optional.of(new PodInfo.Owner("apps/v1", PodOwnerKinds.STATEFUL_SET, "kafka", "owner-1"));
    private final Map<String, String> labels = new TreeMap<>(Map.of("app", "kafka"));
    private final Map<String, String> annotations = new TreeMap<>();

    PodInfoBuilder deletion(Instant time) {
      deletion = Optional.of(time);
      return this;
    }

    PodInfoBuilder phase(String name) {
      phase = name;
      ready = name.equals("Running");
      return this;
    }

    PodInfoBuilder reason(String value) {
      reason = value;
      return this;
    }

    PodInfoBuilder unscheduled(String message) {
      unscheduled = Optional.of(new PodInfo.Cause("Unschedulable", message));
      return this;
    }

    PodInfoBuilder scheduledAt(Instant time) {
      scheduledAt = Optional.of(time);
      return this;
    }

    PodInfoBuilder ready(boolean value) {
      ready = value;
      return this;
    }

    PodInfoBuilder unready(String reason, String message) {
      unready = Optional.of(new PodInfo.Cause(reason, message));
      return ready(false);
    }

    PodInfoBuilder init(State value) {
      init = List.of(new ContainerInfo("init", value, Optional.empty(), 0));
      return this;
    }

    PodInfoBuilder state(State value) {
      state = value;
      ready = false;
      return this;
    }

    PodInfoBuilder lastTermination(Termination termination) {
      lastTermination = Optional.of(termination);
      return this;
    }

    PodInfoBuilder owner(PodInfo.Owner value) {
      owner = Optional.of(value);
      return this;
    }

    PodInfoBuilder orphan() {
      owner = Optional.empty();
      return this;
    }

    PodInfoBuilder label(String key, String value) {
      labels.put(key, value);
      return this;
    }

    PodInfoBuilder annotation(String key, String value) {
      annotations.put(key, value);
      return this;
    }

    PodInfo build() {
      return new PodInfo(
          "kafka-0",
          "pod-1",
          CREATED,
          deletion,
          phase,
          reason,
          "",
          "n1",
          scheduledAt,
          SchedulingConstraints.NONE,
          unscheduled,
          ready,
          unready,
          init,
          new ContainerInfo("kafka", state, lastTermination, lastTermination.isPresent() ? 1 : 0),
          List.of(),
          List.of(),
          owner,
          labels,
          annotations,
          Map.of());
    }
  }
}
