package dev.sluice.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.kubernetes.ContainerInfo.State;
import dev.sluice.kubernetes.ContainerInfo.Termination;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import io.fabric8.kubernetes.api.model.GenericKubernetesResourceBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the mapping from pod state to platform status. */
class PodStateMapperTest {

  private static final Instant CREATED = Instant.parse("2026-01-01T10:00:00Z");
  private static final Instant STARTED = Instant.parse("2026-01-01T10:00:20Z");
  private static final Instant LATER = Instant.parse("2026-01-01T11:00:00Z");
  private static final Instant SEEN = Instant.parse("2026-01-01T12:00:00Z");
  private static final State RUNS = new State.Running(STARTED);
  private static final Termination KILLED = new Termination(137, "OOMKilled", "", LATER);

  @ParameterizedTest(name = "{0}")
  @MethodSource("phases")
  void a_pod_has_the_phase_that_its_parts_show(
      String what, PodInfo pod, ProcessState phase, Instant since, boolean ready, String why) {
    PlatformStatus reading = read(pod, owner());

    assertThat(reading.phase()).isEqualTo(phase);
    assertThat(reading.since()).isEqualTo(since);
    assertThat(reading.ready()).isEqualTo(ready);
    assertThat(reading.why()).contains(why);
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
            "runs beside a container that is not ready",
            pod().unready("ContainersNotReady", "containers with unready status: [exporter]"),
            ProcessState.RUNNING,
            STARTED,
            false,
            "pod kafka-0 is not ready (ContainersNotReady): containers with unready status: [exporter]"),
        row(
            "was restarted in place",
            pod().ready(false).last(KILLED),
            ProcessState.RUNNING,
            STARTED,
            false,
            "status 137 (OOMKilled)"),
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
            "was just made",
            pod().phase("Pending").state(new State.Untold()),
            ProcessState.PENDING,
            CREATED,
            false,
            "is Pending"),
        row(
            "cannot be scheduled",
            pod()
                .phase("Pending")
                .state(new State.Untold())
                .unscheduled("0/3 nodes are available: 3 Insufficient memory."),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "0/3 nodes are available"),
        row(
            "cannot fetch its image",
            pod().phase("Pending").state(new State.Waiting("ImagePullBackOff", "no such image")),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "(ImagePullBackOff): no such image"),
        row(
            "has a name of an image that is none",
            pod().phase("Pending").state(new State.Waiting("InvalidImageName", "")),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "InvalidImageName"),
        row(
            "waits for a reason that nobody has heard of",
            pod().phase("Pending").state(new State.Waiting("SomethingOfALaterVersion", "")),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "SomethingOfALaterVersion"),
        row(
            "crashes over and over",
            pod().state(new State.Waiting("CrashLoopBackOff", "back-off")).last(KILLED),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "before that it ended at " + LATER + " with status 137"),
        row(
            "ended and is not yet started again",
            pod().state(new State.Ended(KILLED)),
            ProcessState.PENDING,
            LATER,
            false,
            "status 137"),
        row(
            "has an init container that fails",
            pod()
                .phase("Pending")
                .state(new State.Waiting("PodInitializing", ""))
                .init(new State.Waiting("CrashLoopBackOff", "")),
            ProcessState.CANNOT_START,
            CREATED,
            false,
            "container init waits (CrashLoopBackOff)"),
        row(
            "was evicted by its node",
            pod().phase("Failed").reason("Evicted").state(new State.Ended(KILLED)),
            ProcessState.PENDING,
            LATER,
            false,
            "Failed (Evicted)"));
  }

  @Test
  void a_node_that_is_not_ready_is_told() {
    var node = new KubernetesNodeInfo("n1", LATER, "NodeStatusUnknown", "Kubelet stopped posting");
    var reading =
        PodStateMapper.of(
            pod().ready(false).facts(),
            Optional.of(owner()),
            List.of(),
            Optional.of(node),
            SEEN_AT);

    assertThat(reading.why()).contains("its node n1 is not ready since " + LATER);
  }

  @Test
  void a_revision_is_compared_with_what_the_owner_wants() {
    var reading = read(pod().label(Annotations.STATEFUL_SET_REVISION, "kafka-a").facts(), owner());

    assertThat(reading.revisionRunning()).isEqualTo("kafka-a");
    assertThat(reading.revisionDesired()).isEqualTo("kafka-b");
  }

  @Test
  void a_revision_of_strimzi_is_an_annotation_of_each_pod() {
    var owner = podSet(Map.of("kafka-0", "r2"));
    var reading = read(pod().annotation(Annotations.STRIMZI_REVISION, "r1").facts(), owner);

    assertThat(reading.revisionRunning()).isEqualTo("r1");
    assertThat(reading.revisionDesired()).isEqualTo("r2");
  }

  @Test
  void an_owner_that_tells_no_revision_is_no_reason() {
    var reading = read(pod().label(Annotations.STATEFUL_SET_REVISION, "a").facts(), silent());

    assertThat(reading.revisionRunning()).isEqualTo(reading.revisionDesired());
  }

  @Test
  void a_request_on_a_pod_lasts_as_long_as_the_pod() {
    var reading = read(pod().annotation(Annotations.MANUAL_ROLL, "true").facts(), owner());

    assertThat(reading.asked()).hasSize(1);
    assertThat(reading.asked().getFirst().at()).isEqualTo(STARTED);
    assertThat(reading.asked().getFirst().detail())
        .contains("manual-rolling-update of pod kafka-0");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("requests")
  void a_request_on_an_owner_has_the_time_that_is_known_best(
      String annotation, String value, Map<String, Instant> written, Instant at) {
    var owner = owner(Map.of(annotation, value), written);

    assertThat(read(pod().facts(), owner).asked())
        .singleElement()
        .satisfies(asked -> assertThat(asked.at()).isEqualTo(at));
  }

  static Stream<Arguments> requests() {
    return Stream.of(
        Arguments.of(Annotations.RESTART, "2026-01-01T11:00:00Z", Map.of(), LATER),
        Arguments.of(Annotations.RESTART, "new disks", Map.of(Annotations.RESTART, LATER), LATER),
        Arguments.of(
            Annotations.MANUAL_ROLL, "true", Map.of(Annotations.MANUAL_ROLL, LATER), LATER),
        Arguments.of(Annotations.MANUAL_ROLL, "true", Map.of(), SEEN));
  }

  @Test
  void what_asks_for_nothing_is_no_request() {
    var owner =
        owner(Map.of(Annotations.MANUAL_ROLL, "false", Annotations.RESTART, "false"), Map.of());

    assertThat(read(pod().facts(), owner).asked()).isEmpty();
  }

  @Test
  void a_budget_that_allows_nothing_forbids_and_says_so() {
    var budget =
        new BudgetInfo(
            "kafka", new BudgetInfo.Selector(Map.of("app", "kafka"), List.of()), 0, 2, 2);

    assertThat(forbidden(pod().facts(), List.of(budget)))
        .hasValue(
            "the disruption budget kafka allows no eviction now: 2 of its pods are well and 2 have to be");
    assertThat(forbidden(pod().ready(false).facts(), List.of(budget)))
        .as("a pod that is not ready disrupts nothing")
        .isEmpty();
  }

  @Test
  void two_budgets_for_one_pod_forbid_it() {
    var one =
        new BudgetInfo("a", new BudgetInfo.Selector(Map.of("app", "kafka"), List.of()), 1, 3, 2);
    var any = new BudgetInfo.Expression("app", "Exists", List.of());
    var other = new BudgetInfo("b", new BudgetInfo.Selector(Map.of(), List.of(any)), 1, 3, 2);

    assertThat(forbidden(pod().facts(), List.of(one, other)).orElse("")).contains("a, b");
  }

  @Test
  void a_budget_of_other_pods_does_not_matter() {
    var others = new BudgetInfo.Expression("app", "NotIn", List.of("kafka"));
    var budget = new BudgetInfo("a", new BudgetInfo.Selector(Map.of(), List.of(others)), 0, 0, 1);

    assertThat(forbidden(pod().facts(), List.of(budget))).isEmpty();
  }

  @Test
  void a_pod_that_nobody_would_make_again_is_not_ended() {
    assertThat(read(pod().orphan().facts(), silent()).forbidden().orElse(""))
        .contains("no controller that would make it again");
  }

  @Test
  void a_pod_whose_stateful_set_is_gone_is_not_ended() {
    assertThat(unowned(new PodInfo.Owner("apps/v1", OwnerKinds.STATEFUL_SET, "kafka", "old")))
        .hasValueSatisfying(why -> assertThat(why).contains("gone or was made anew"));
    assertThat(
            unowned(new PodInfo.Owner("core.strimzi.io/v1", OwnerKinds.STRIMZI_POD_SET, "k", "o")))
        .hasValueSatisfying(why -> assertThat(why).contains("expected the StrimziPodSet"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"CloneSet", OwnerKinds.STATEFUL_SET})
  void whatever_else_makes_pods_again_may_have_them_ended(String kind) {
    assertThat(unowned(new PodInfo.Owner("apps.kruise.io/v1beta1", kind, "kafka", "c-1")))
        .isEmpty();
  }

  private static Optional<String> unowned(PodInfo.Owner owner) {
    var pod = pod().owner(owner).facts();
    return PodStateMapper.of(pod, Optional.empty(), List.of(), Optional.empty(), SEEN_AT)
        .forbidden();
  }

  @Test
  void an_owner_that_is_not_ours_to_act_on_forbids() {
    var owner = owner().withForbidden(Optional.of("pause it"));

    assertThat(read(pod().facts(), owner).forbidden()).hasValue("pause it");
  }

  @Test
  void shouldForbidRestartWithoutKafkaResourceOrStatus() {
    var kafka =
        new GenericKubernetesResourceBuilder()
            .withNewMetadata()
            .addToAnnotations(Annotations.PAUSED, "true")
            .endMetadata()
            .build();

    assertThat(StrimziGuard.forbids("blue", "ns", Optional.empty())).isPresent();
    assertThat(StrimziGuard.forbids("blue", "ns", Optional.of(kafka)).orElse(""))
        .contains("kubectl wait kafka blue -n ns --for=condition=ReconciliationPaused");
  }

  private static final PodStateMapper.FirstSeen SEEN_AT = (_, _, _) -> SEEN;

  private static PlatformStatus read(PodInfo pod, OwnerInfo owner) {
    return PodStateMapper.of(pod, Optional.of(owner), List.of(), Optional.empty(), SEEN_AT);
  }

  private static Optional<String> forbidden(PodInfo pod, List<BudgetInfo> budgets) {
    return PodStateMapper.of(pod, Optional.of(owner()), budgets, Optional.empty(), SEEN_AT)
        .forbidden();
  }

  private static Arguments row(
      String what, PodBuilding pod, ProcessState phase, Instant since, boolean ready, String why) {
    return Arguments.of(what, pod.facts(), phase, since, ready, why);
  }

  private static PodBuilding pod() {
    return new PodBuilding();
  }

  private static OwnerInfo owner() {
    return owner(Map.of(), Map.of());
  }

  private static OwnerInfo owner(Map<String, String> annotations, Map<String, Instant> written) {
    return new OwnerInfo(
        "apps/v1",
        OwnerKinds.STATEFUL_SET,
        "kafka",
        "owner-1",
        new TreeMap<>(),
        new TreeMap<>(),
        Optional.of("kafka-b"),
        Optional.empty(),
        annotations,
        written);
  }

  private static OwnerInfo podSet(Map<String, String> revisions) {
    return new OwnerInfo(
        "core.strimzi.io/v1beta2",
        OwnerKinds.STRIMZI_POD_SET,
        "kafka",
        "owner-1",
        new TreeMap<>(),
        new TreeMap<>(revisions),
        Optional.empty(),
        Optional.empty(),
        Map.of(),
        Map.of());
  }

  private static OwnerInfo silent() {
    return podSet(Map.of());
  }

  /** Builds a pod that is running and ready by default. */
  private static final class PodBuilding {
    private Optional<Instant> deletion = Optional.empty();
    private String phase = "Running";
    private String reason = "";
    private Optional<PodInfo.Cause> unscheduled = Optional.empty();
    private boolean ready = true;
    private Optional<PodInfo.Cause> unready = Optional.empty();
    private List<ContainerInfo> init = List.of();
    private State state = RUNS;
    private Optional<Termination> last = Optional.empty();
    private Optional<PodInfo.Owner> owner =
        Optional.of(new PodInfo.Owner("apps/v1", OwnerKinds.STATEFUL_SET, "kafka", "owner-1"));
    private final Map<String, String> labels = new TreeMap<>(Map.of("app", "kafka"));
    private final Map<String, String> annotations = new TreeMap<>();

    PodBuilding deletion(Instant at) {
      deletion = Optional.of(at);
      return this;
    }

    PodBuilding phase(String name) {
      phase = name;
      ready = name.equals("Running");
      return this;
    }

    PodBuilding reason(String said) {
      reason = said;
      return this;
    }

    PodBuilding unscheduled(String message) {
      unscheduled = Optional.of(new PodInfo.Cause("Unschedulable", message));
      return this;
    }

    PodBuilding ready(boolean is) {
      ready = is;
      return this;
    }

    PodBuilding unready(String reason, String message) {
      unready = Optional.of(new PodInfo.Cause(reason, message));
      return ready(false);
    }

    PodBuilding init(State is) {
      init = List.of(new ContainerInfo("init", is, Optional.empty(), 0));
      return this;
    }

    PodBuilding state(State is) {
      state = is;
      ready = false;
      return this;
    }

    PodBuilding last(Termination how) {
      last = Optional.of(how);
      return this;
    }

    PodBuilding owner(PodInfo.Owner other) {
      owner = Optional.of(other);
      return this;
    }

    PodBuilding orphan() {
      owner = Optional.empty();
      return this;
    }

    PodBuilding label(String key, String value) {
      labels.put(key, value);
      return this;
    }

    PodBuilding annotation(String key, String value) {
      annotations.put(key, value);
      return this;
    }

    PodInfo facts() {
      return new PodInfo(
          "kafka-0",
          "pod-1",
          CREATED,
          deletion,
          phase,
          reason,
          "",
          "n1",
          unscheduled,
          ready,
          unready,
          init,
          new ContainerInfo("kafka", state, last, last.isPresent() ? 1 : 0),
          owner,
          labels,
          annotations,
          Map.of());
    }
  }
}
