// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.coordination.JournalSummary;
import dev.sluice.roller.kubernetes.coordination.ServeStatus.State;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.DesiredState;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import dev.sluice.roller.kubernetes.status.StatusRecorder;
import dev.sluice.roller.kubernetes.status.WaitResult;
import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Obstacles;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.Pause;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.Reassignments;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import dev.sluice.roller.planner.snapshot.StartupConfig;
import dev.sluice.roller.planner.snapshot.StorageReport;
import dev.sluice.roller.runtime.Elections;
import dev.sluice.roller.runtime.RollActionExecutor;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.RollLoop;
import dev.sluice.roller.runtime.RollLoopConfig;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.session.ResumeRules;
import dev.sluice.roller.runtime.session.RollOptions;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reconciles three simulated brokers, of which the first fails verification after its restart. */
@Tag("integration")
class RollControllerHaltTest {

  private static final int[] BROKER_IDS = {0, 1, 2};
  private static final int CONTROLLER_ID = 100;
  private static final RollPolicy POLICY = RollPolicy.DEFAULT;
  private static final String DEFAULT_LIMIT = "1000000";
  private static final String TINY_LIMIT = "100";

  /** Defects with which a node looks ready to a planner that does not know of its restart. */
  enum Defect {
    OFFLINE_LOG_DIRECTORY,
    UNKNOWN_LOG_DIRECTORIES,
    DEAD_LISTENER,
    CANARY_ERRORS,
    FAILING_HOOK,
    UNREACHABLE
  }

  private record Pod(Instant startedAt, String revision, Optional<Defect> defect) {}

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final RollStatusTracker tracker = new RollStatusTracker();
  private final Map<Integer, Pod> pods = new HashMap<>();
  private final List<Integer> restartedIds = new ArrayList<>();

  /** The dynamic value of {@code message.max.bytes}, by node ID. */
  private final Map<Integer, String> limits = new HashMap<>();

  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final Reconciler reconciler =
      new Reconciler(tracker, new RollControllerHealth(() -> now));
  private String storageId = "disk";
  private int runs;
  private String desiredRevision = "b";
  private String desiredLimit = DEFAULT_LIMIT;
  private final Set<Integer> crashedIds = new HashSet<>();
  private boolean canaryDenied;
  private Runnable afterRun = () -> {};
  private Optional<Defect> defectOfNewPods = Optional.empty();

  @AfterEach
  void tearDown() {
    client.close();
    apiServer.close();
  }

  @ParameterizedTest
  @EnumSource
  void shouldRestartNothingUntilFailedPodIsReplaced(Defect defect) throws Exception {
    defectOfNewPods = Optional.of(defect);

    reconcileRepeatedly();
    now = now.plus(POLICY.timeouts().startupTimeout());
    reconcileRepeatedly();

    assertThat(restartedIds).containsExactly(0);
    assertThat(decision().message()).startsWith("halted: node 0 ");

    defectOfNewPods = Optional.empty();
    replacePod(0);
    reconcileRepeatedly();

    assertThat(restartedIds).containsExactly(0, 1, 2);
    assertThat(decision()).isInstanceOf(RollDecision.Done.class);
  }

  @ParameterizedTest
  @EnumSource
  void shouldRetryOnlyFailedPodOncePerDesiredRevision(Defect defect) throws Exception {
    defectOfNewPods = Optional.of(defect);
    reconcileRepeatedly();

    desiredRevision = "c";
    reconcileRepeatedly();

    assertThat(restartedIds).containsExactly(0, 0);

    desiredRevision = "d";
    defectOfNewPods = Optional.empty();
    reconcileRepeatedly();

    assertThat(restartedIds).containsExactly(0, 0, 0, 1, 2);
  }

  @ParameterizedTest
  @EnumSource
  void shouldRestartOnlyFailedPodWhenRolloutIsUndone(Defect defect) throws Exception {
    defectOfNewPods = Optional.of(defect);
    reconcileRepeatedly();

    desiredRevision = "a";
    defectOfNewPods = Optional.empty();
    reconcileRepeatedly();

    assertThat(restartedIds).containsExactly(0, 0);
    assertThat(decision()).isInstanceOf(RollDecision.Done.class);
  }

  @Test
  void shouldVerifyReplacedPodAlthoughNoOtherIsOutdated() throws Exception {
    defectOfNewPods = Optional.of(Defect.DEAD_LISTENER);
    reconcileRepeatedly();

    desiredRevision = "a";
    replacePod(0);
    reconcileRepeatedly();

    assertThat(decision().message()).startsWith("halted: node 0 ").contains("listener EXTERNAL");
    assertThat(restartedIds).as("one attempt at a repair").containsExactly(0, 0);
  }

  @Test
  void shouldUpdateOnlyFailedNodeWhenConfigIsReverted() throws Exception {
    desiredRevision = "a";
    desiredLimit = TINY_LIMIT;
    reconcileRepeatedly();

    assertThat(limits).isEqualTo(Map.of(0, TINY_LIMIT));
    assertThat(decision().message()).startsWith("halted: node 0 ").contains("canary");

    desiredLimit = DEFAULT_LIMIT;
    reconcileRepeatedly();

    assertThat(limits).isEqualTo(Map.of(0, DEFAULT_LIMIT));
    assertThat(restartedIds).isEmpty();
    assertThat(decision()).isInstanceOf(RollDecision.Done.class);
  }

  @Test
  void shouldRetryFailingCanaryAndRollOnceItWorks() throws Exception {
    canaryDenied = true;
    reconcileRepeatedly();

    assertThat(restartedIds).isEmpty();
    assertThat(decision().message()).startsWith("halted: the canary ");

    canaryDenied = false;
    reconcileRepeatedly();

    assertThat(restartedIds).containsExactly(0, 1, 2);
  }

  @Test
  void shouldReportHaltOnceAndRetryOnceForEachAnnotation() throws Exception {
    defectOfNewPods = Optional.of(Defect.DEAD_LISTENER);
    reconcileRepeatedly();
    assertThat(runs).isOne();

    runRemedy(Annotations.RETRY);
    reconcileRepeatedly();

    assertThat(restartedIds).containsExactly(0, 0);
    assertThat(decision()).isInstanceOf(RollDecision.Halt.class);
  }

  @Test
  void shouldAcceptLostStorageOnlyByAnnotationThatHaltNames() throws Exception {
    storageId = "empty";
    reconcileRepeatedly();
    assertThat(haltMessage())
        .contains("node 0 lost its storage", "kubectl delete pod kafka-0 -n ns");
    annotateJournal(Annotations.RETRY, "true");
    reconcileRepeatedly();
    annotateJournal(Annotations.WAIVE, "storage-0-000000");
    reconcileRepeatedly();
    assertThat(restartedIds).containsExactly(0);

    runRemedy(Annotations.WAIVE);
    reconcileRepeatedly();

    assertThat(restartedIds).containsExactly(0, 1, 2);
    assertThat(openJournal().entries().getLast().toString())
        .contains("waiver: node 0 lost its storage");
  }

  @Test
  void shouldRecordOutcomeOnlyForStateThatWasAskedFor() throws Exception {
    desiredRevision = "a";
    reconcile(1);
    assertThat(pipelineState()).as("idle").isEqualTo(State.DONE);

    desiredRevision = "bad";
    defectOfNewPods = Optional.of(Defect.DEAD_LISTENER);
    assertThat(pipelineState()).as("an earlier success").isEqualTo(State.PENDING);
    reconcile(1);
    assertThat(pipelineState()).isEqualTo(State.HALTED);

    runRemedy(Annotations.RETRY);
    assertThat(pipelineState()).as("an answered halt").isEqualTo(State.PENDING);
    reconcileRepeatedly();
    assertThat(pipelineState()).isEqualTo(State.HALTED);

    desiredRevision = "a";
    defectOfNewPods = Optional.empty();
    assertThat(pipelineState()).as("an earlier halt").isEqualTo(State.PENDING);
    reconcile(2);
    assertThat(pipelineState()).isEqualTo(State.DONE);

    desiredLimit = "2000000";
    assertThat(pipelineState()).as("an edited config").isEqualTo(State.PENDING);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldNotApplyOutcomeToChangeThatArrivesAsRollEnds(boolean halts) throws Exception {
    defectOfNewPods = Optional.of(Defect.DEAD_LISTENER).filter(_ -> halts);
    afterRun = () -> desiredRevision = "later";

    reconcile(1);

    assertThat(pipelineState()).isEqualTo(State.PENDING);
  }

  @Test
  void shouldRunAgainForNewChangeAlthoughHaltLooksTheSame() throws Exception {
    storageId = "empty";
    reconcileRepeatedly();
    assertThat(runs).isOne();

    desiredRevision = "c";
    reconcileRepeatedly();

    assertThat(runs).isEqualTo(2);
  }

  @Test
  void shouldRecordNoSuccessWhileUpToDateNodeIsDown() throws Exception {
    desiredRevision = "a";
    crashedIds.add(1);

    reconcileRepeatedly();

    assertThat(pipelineState()).isEqualTo(State.PENDING);
  }

  @Test
  void shouldLetOperatorPauseBeforeFirstRoll() throws Exception {
    desiredRevision = "a";
    reconcileRepeatedly();

    annotateJournal(Annotations.PAUSE, "true");

    assertThat(openJournal().readPause()).isInstanceOf(Pause.Requested.class);
  }

  private String haltMessage() throws Exception {
    return openJournal().unfinishedRoll().flatMap(UnfinishedRoll::halt).orElseThrow();
  }

  /** Sets an annotation as the command in the halt's message does. */
  private void runRemedy(String annotation) throws Exception {
    var command =
        Pattern.compile(
                "kubectl annotate configmap journal -n ns --overwrite " + annotation + "=([^']+)'")
            .matcher(haltMessage());
    assertThat(command.find()).as(haltMessage()).isTrue();
    annotateJournal(annotation, command.group(1));
  }

  private void annotateJournal(String key, String value) throws Exception {
    var api = new NamespacedApi(client, SimKubelet.NAMESPACE);
    var journal = api.get(ConfigMap.class, ResourceNames.forCluster("c")).orElseThrow();
    api.update(journal.edit().editMetadata().addToAnnotations(key, value).endMetadata().build());
  }

  private RollDecision decision() {
    return tracker.status().orElseThrow().decision();
  }

  private ConfigMapJournal openJournal() throws Exception {
    return ConfigMapJournal.open(new NamespacedApi(client, SimKubelet.NAMESPACE), "c");
  }

  private void reconcileRepeatedly() throws Exception {
    reconcile(3);
  }

  private void reconcile(int times) throws Exception {
    for (int i = 0; i < times; i++) {
      var journal = openJournal();
      journal.createIfAbsent();
      var source =
          new StatusRecorder.Source(
              "c", "roller", List.of(PodNodeMapping.strimzi("c")), this::desiredState);
      reconciler.reconcile(journal, new SimRoller(journal), new StatusRecorder(journal, source));
    }
  }

  private DesiredState desiredState() {
    return new DesiredState(
        new TreeMap<>(Map.of("StatefulSet/kafka", desiredRevision)),
        new TreeSet<>(),
        new TreeMap<>(Map.of("ConfigMap/kafka", desiredLimit)),
        new TreeSet<>(),
        "");
  }

  /** Returns what a pipeline would find now. */
  private State pipelineState() throws Exception {
    var api = new NamespacedApi(client, SimKubelet.NAMESPACE);
    var journal = JournalSummary.read(api, ResourceNames.forCluster("c")).orElseThrow();
    var holder = new WaitResult.Holder.Active("roller");
    return WaitResult.of(
            journal.status().orElseThrow(), journal.retryRequested(), desiredState(), holder)
        .state();
  }

  private void replacePod(int id) {
    pods.put(id, new Pod(now.plusSeconds(1), desiredRevision, defectOfNewPods));
  }

  /** Advances the clock, so that the policy's timeouts expire without a wait. */
  private Observation observe(boolean rolling) {
    now = now.plusSeconds(20);
    var nodes = new TreeMap<Integer, NodeStatus>();
    for (int id : BROKER_IDS) {
      nodes.put(id, rolling ? nodeStatus(id).withChecks(clientChecks(id)) : nodeStatus(id));
    }
    var voter =
        new QuorumStatus.Replica(CONTROLLER_ID, QuorumStatus.NO_DIRECTORY_ID, now.toEpochMilli());
    var quorum =
        new QuorumStatus(
            OptionalInt.of(CONTROLLER_ID), List.of(voter), List.of(), Duration.ofSeconds(2));
    var partitions =
        PartitionTable.builder()
            .topic("t", 2)
            .partition(0, BROKER_IDS[0], BROKER_IDS, BROKER_IDS, new int[0])
            .build();
    return new Observation(
        new ClusterSnapshot(
            now,
            nodes,
            Observed.known(quorum, now),
            Observed.known(partitions, now),
            Observed.known(Reassignments.of(Map.of()), now),
            Obstacles.NONE),
        List.of());
  }

  private Pod pod(int id) {
    return pods.getOrDefault(id, new Pod(Instant.ofEpochSecond(1), "a", Optional.empty()));
  }

  private Optional<String> failure(int id, Defect defect) {
    return pod(id).defect().filter(defect::equals).map(Defect::name);
  }

  private NodeChecks clientChecks(int id) {
    var listener =
        new ListenerReport.Check(
            new ListenerProperty("EXTERNAL", ListenerProperty.Kind.CONNECTS, ""),
            "kafka:9094",
            failure(id, Defect.DEAD_LISTENER));
    var error =
        canaryDenied || TINY_LIMIT.equals(limits.get(id))
            ? Optional.of("rejected")
            : failure(id, Defect.CANARY_ERRORS);
    var since = error.isPresent() ? pod(id).startedAt() : now;
    var directory =
        new StorageReport.Directory(
            "/data", Optional.of(id == 0 && pods.containsKey(0) ? storageId : "disk"), true);
    var storage =
        Observed.known(new StorageReport(List.of(directory), List.of(), 0, Map.of()), now);
    return new NodeChecks(
        Observed.known(
            new ListenerReport(List.of(listener), Optional.empty(), Optional.empty()), now),
        List.of(
            new CanaryStatus(
                "client.properties",
                now,
                CanaryStatus.Route.OWN_BROKER,
                new CanaryStatus.Counts(canaryDenied ? 0 : 4 * now.getEpochSecond(), 0, false),
                error,
                since)),
        Optional.of(
            Observed.known(
                new NodeChecks.HookResult(failure(id, Defect.FAILING_HOOK), false), now)),
        storage,
        Optional.empty(),
        Optional.empty(),
        Map.of(),
        NodeChecks.NONE.coordinatorsLoaded());
  }

  private ConfigDiff configDiff(int id) {
    var update =
        new ConfigOperation.Set(
            "message.max.bytes", ConfigUpdateMode.PER_BROKER, desiredLimit, false);
    return limits.getOrDefault(id, DEFAULT_LIMIT).equals(desiredLimit)
        ? ConfigDiff.NONE
        : ConfigDiff.of(List.of(update), List.of());
  }

  private NodeStatus nodeStatus(int id) {
    var pod = pod(id);
    var process =
        new PlatformStatus(
            crashedIds.contains(id) ? ProcessState.CANNOT_START : ProcessState.RUNNING,
            pod.startedAt(),
            !crashedIds.contains(id),
            "",
            pod.revision(),
            desiredRevision,
            List.of());
    Observed<List<String>> offlineLogDirs =
        pod.defect().equals(Optional.of(Defect.UNKNOWN_LOG_DIRECTORIES))
            ? Observed.missing("timed out")
            : Observed.known(
                failure(id, Defect.OFFLINE_LOG_DIRECTORY).map(_ -> "/data").stream().toList(), now);
    return new NodeStatus(
        id,
        Set.of(NodeRole.BROKER),
        Observed.known(process, now),
        Observed.known(LogRecoveryStatus.NOT_RECOVERING, now),
        Observed.known(failure(id, Defect.UNREACHABLE).isEmpty() && !crashedIds.contains(id), now),
        Observed.known(false, now),
        Observed.known(configDiff(id), now),
        new ServerInfo(Optional.empty(), offlineLogDirs),
        new StartupConfig(Optional.empty(), List.of(), List.of(), Optional.of(desiredLimit)));
  }

  private final class SimRoller implements Reconciler.Roller, RollActionExecutor, StepExecutor {
    private final ConfigMapJournal journal;

    SimRoller(ConfigMapJournal journal) {
      this.journal = journal;
    }

    @Override
    public RollDecision nextDecision(RollOptions options, RollListener observer) {
      var observation = observe(false);
      var decision =
          Planner.decide(
              observation.snapshot(),
              ResumeRules.initialHistory(journal.replay(), options, POLICY),
              POLICY);
      observer.onDecision(observation, decision);
      return decision;
    }

    @Override
    public RollOutcome run(RollOptions options) throws InterruptedException {
      var unfinished = journal.unfinishedRoll();
      var history = ResumeRules.initialHistory(journal.replay(), options, POLICY);
      runs++;
      if (unfinished.isEmpty()) {
        journal.append(
            new JournalEntry.Request(
                now, options.reason(), options.nodeIds(), Optional.empty(), Optional.empty()));
      }
      var config =
          new RollLoopConfig(
              Duration.ZERO,
              Optional.empty(),
              new KubectlRemedies("ns", "journal", id -> "kafka-" + id));
      var loop = new RollLoop((_, _) -> observe(true), this, journal, tracker, config);
      RollOutcome outcome = loop.run(history, POLICY);
      afterRun.run();
      return outcome;
    }

    @Override
    public StepExecutor stepExecutor() {
      return this;
    }

    @Override
    public List<MaintenanceStep> steps() {
      return List.of(MaintenanceStep.REPLACE_POD);
    }

    @Override
    public void start(int nodeId, NodeChange state) {
      restartedIds.add(nodeId);
      replacePod(nodeId);
    }

    @Override
    public Optional<StepResult> poll(int nodeId, Steps steps) {
      return Optional.of(new StepResult.Succeeded());
    }

    @Override
    public UpdateResult update(int nodeId, List<ConfigOperation> operations) {
      limits.put(nodeId, desiredLimit);
      return new UpdateResult.Applied();
    }

    @Override
    public void electPreferredLeaders(Elections elections) {}

    @Override
    public List<String> logTail(int nodeId) {
      return List.of();
    }
  }
}
