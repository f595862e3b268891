// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rolls Kafka's pods with the roller's chart. The tests share a cluster, and each leaves it healthy
 * and the roller idle.
 */
@RequiresKubernetes
class PodRollIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final String CRASH =
      "env: [ { name: SERVER_PROPERTIES, value: num.io.threads=many } ]";
  private static final Path EARLIER_CHART =
      Path.of("../stored-formats/chart-bdf86dfc5").toAbsolutePath();

  private static final String VALUES =
      """
      extraArgs: [ --poll-interval=5 ]
      config:
        verify: { canaries: [ /etc/sluice/secrets/kafka/canary.properties ], soak: 2s }
      """;

  /** A pod that does not start halts the roll only at this timeout. */
  private static final String IMPATIENT_VALUES =
      VALUES + "  policy: { restartProgressTimeout: 40s }";

  @TempDir private static Path dir;

  private static TestKubernetes kubernetes;
  private static KafkaStatefulSets kafka;
  private static RollerRelease roller;
  private static Pipeline pipeline;

  private CheckedTraffic traffic;
  private List<Integer> initialCreations;

  @BeforeAll
  static void startCluster() throws Exception {
    kubernetes = new TestKubernetes();
    kafka = KafkaStatefulSets.combined(kubernetes, 3);
    roller = new RollerRelease(kubernetes, dir);
    pipeline = new Pipeline(kubernetes, kafka, dir);
    roller.apply(kafka, VALUES);
  }

  @AfterAll
  static void deleteCluster() throws IOException {
    try (var _ = kubernetes;
        var _ = kafka) {
      System.out.println(kubernetes.kubectl("get", "event", "--field-selector=source=sluice"));
    }
  }

  @BeforeEach
  void startTraffic() throws Exception {
    assertThat(kubernetes.client().pods().withLabel("app", "kafka").list().getItems())
        .as("an earlier test has left the cluster healthy")
        .allMatch(TestKubernetes::isReady);
    traffic =
        CheckedTraffic.start(KafkaStatefulSets.SECURE_SERVERS, kafka.clientConfig("orders-1"));
    initialCreations = kafka.creationCounts();
  }

  @AfterEach
  void checkTraffic() throws Exception {
    try (var _ = traffic) {
      kubernetes.restoreWorkers();
      traffic.assertNoWorseThanBrokerRestart();
    }
  }

  @Test
  void shouldAddVolumeFromLowestPodUpWhenBudgetAllows() throws Exception {
    kubernetes.helm(ProxyRelease.upgrade());
    var addresses = addresses();
    long earlierDenials = countMissingPermissions();
    int earlierFinishes = roller.eventMessages("RollFinished").size();
    int earlierEvents = kubernetes.podEvents().size();
    try (var proxied = CheckedTraffic.start(ProxyRelease.BOOTSTRAP_SERVERS, Map.of());
        var monitor = new MinIsrMonitor(KafkaStatefulSets.PLAINTEXT_SERVERS)) {
      setDisruptionBudget(0);
      kafka.names().forEach(pod -> kubernetes.provisionVolume("archive-" + pod));
      kubernetes.kubectl("delete", "statefulset", "combined", "--cascade=orphan");
      pipeline.upgrade(yaml -> withArchiveVolume(yaml).replace("revision: one", "revision: two"));
      assertThat(roller.get("/api/v1/rolls/current")).doesNotContain("no action required");
      try (var wait = pipeline.startWait("--wait")) {
        wait.awaitOutput("PodDisruptionBudget kafka allows no evictions");
        try (var impatient = pipeline.startWait("--wait=1s")) {
          assertThat(Pipeline.awaitExit(impatient, 1)).contains("Timed out", "PodDisruptionBudget");
        }
        assertThat(replacements()).containsOnly(0);
        setDisruptionBudget(1);

        // The standby must continue in the middle of the restart of the second pod.
        roller.eventually(() -> assertThat(replacements()).containsExactly(1, 1, 0));
        kubernetes.kubectl(
            "delete", "pod", roller.awaitLeader().getMetadata().getName(), "--grace-period=1");
        assertThat(Pipeline.awaitExit(wait, 0)).contains("[1/3 done]", "are not compared");
      }

      assertThat(kafka.names()).allMatch(pod -> kafka.isReadyAtRevision(pod, "two"));
      assertThat(roller.get("/readyz")).contains("idle");
      roller.eventually(
          () -> assertThat(roller.eventMessages("RollFinished")).hasSize(earlierFinishes + 1));
      assertThat(monitor.underMinIsrPartitions()).as("partitions below min ISR").isEmpty();
      proxied.assertNoWorseThanBrokerRestart();
    } finally {
      kubernetes.kubectl("delete", "pdb", "kafka");
      kubernetes.helm("uninstall", ProxyRelease.NAME);
    }
    assertThat(replacements()).containsOnly(1);
    assertThat(addresses()).doesNotContainAnyElementsOf(addresses);
    var podEvents =
        kubernetes.podEvents().stream()
            .skip(earlierEvents)
            .filter(event -> event.contains("combined"));
    assertThat(ChartGuide.restartedPods(podEvents.toList())).isEqualTo(kafka.names());
    assertThat(kubernetes.kubectl("get", "event", "--field-selector=source=sluice"))
        .contains(kafka.names())
        .contains("revision changed from");
    assertThat(countMissingPermissions()).as(roller::logs).isEqualTo(earlierDenials);
    assertThat(PodHttp.get(roller.awaitLeader(), RollerRelease.PORT, "/metrics", "").statusCode())
        .isEqualTo(401);
  }

  private static String withArchiveVolume(String statefulSet) {
    return statefulSet.replace(
            "volumeMounts: [", "volumeMounts: [ { name: archive, mountPath: /archive },")
        + "    - { metadata: { name: archive }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }\n";
  }

  @Test
  void shouldReplacePodThatFailsToStartWhenRevisionIsUndoneBeforeHalt() {
    var halts = roller.haltMessages();
    long earlierAdvice = countAdviceToUndoCrash();

    assertUndoRepairsOnlyBrokenPod(
        CRASH,
        () ->
            roller.eventually(
                () -> assertThat(countAdviceToUndoCrash()).isGreaterThan(earlierAdvice)));

    assertThat(roller.haltMessages()).isEqualTo(halts);
  }

  /** The logs include those of earlier tests, in which a liveness probe has crashed a pod too. */
  private static long countAdviceToUndoCrash() {
    return Pattern.compile("CrashLoopBackOff.*you can undo it")
        .matcher(roller.logs())
        .results()
        .count();
  }

  @Test
  void shouldFailPipelineForBadImageOrProbeAndKeepHaltThroughUpgradeOfChart() throws Exception {
    roller.reinstall(EARLIER_CHART, kafka, IMPATIENT_VALUES);
    pipeline.upgrade(yaml -> yaml.replace(TestKubernetes.KAFKA_IMAGE, "localhost/kafka:tset"));
    assertThat(pipeline.awaitRoll(3)).contains("halted", "localhost/kafka:tset");

    roller.apply(kafka, IMPATIENT_VALUES + "\npodLabels: { chart: upgraded }");
    roller.awaitStatus("halted");
    assertThat(pipeline.awaitRoll(3)).contains("Kubernetes warns about pod combined-");
    assertThat(replacements()).containsExactlyInAnyOrder(1, 0, 0);

    pipeline.rollBack();
    pipeline.upgradeContainer(
        "livenessProbe: { tcpSocket: { port: 9092 }, periodSeconds: 1, failureThreshold: 1 }");
    assertThat(pipeline.awaitRoll(3)).contains("Liveness probe failed");
    roller.eventually(
        () ->
            assertThat(roller.haltMessages()).anyMatch(it -> it.contains("Liveness probe failed")));

    roller.apply(kafka, VALUES);
    pipeline.rollBack();
    pipeline.awaitRoll(0);
    assertThat(replacements()).filteredOn(count -> count > 0).hasSize(1);
  }

  @Test
  void shouldBreakNoSecondPodAfterDeletedOneHasGotBadRevision() throws Exception {
    String goodRevision = currentRevisionNumber();
    Path hold = Files.createFile(kafka.volume("combined-0").resolve("hold"));
    kubernetes.kubectl("delete", "pod", "combined-0", "--wait=false");
    kafka.patchContainer(
        "env: [ { name: SERVER_PROPERTIES, value: '%s' } ]"
            .formatted(KafkaStatefulSets.BROKEN_CLIENT_LISTENER));
    Files.delete(hold);

    assertThat(pipeline.awaitRoll(3))
        .contains("pod combined-0 (node 0) got its revision unchecked", "listener CLIENT");
    assertThat(replacements()).containsExactly(1, 0, 0);

    kafka.updateRevision("unrelated");
    assertThat(pipeline.awaitRoll(3)).contains("node 0 failed verification", "listener CLIENT");
    assertThat(replacements()).containsExactly(2, 0, 0);

    kubernetes.kubectl("rollout", "undo", "statefulset/combined", "--to-revision=" + goodRevision);
    pipeline.awaitRoll(0);
    assertThat(replacements()).containsExactly(3, 0, 0);
  }

  private static String currentRevisionNumber() {
    String name =
        kubernetes.kubectl("get", "statefulset/combined", "-o=jsonpath={.status.updateRevision}");
    return kubernetes.kubectl("get", "controllerrevision", name, "-o=jsonpath={.revision}");
  }

  /** The pod stays ready and in sync, but Sluice can no longer observe it. */
  @Test
  void shouldReplacePodThatRejectsRollersLoginWhenRevisionIsUndone() throws Exception {
    assertUndoRepairsOnlyBrokenPod(
        "env: [ { name: SERVER_PROPERTIES, value: '%s' } ]"
            .formatted(KafkaStatefulSets.loginsProperty("another-secret")),
        () -> assertThat(roller.awaitHalt("does not serve Sluice")).contains("If you undo"));
  }

  private void assertUndoRepairsOnlyBrokenPod(String badChange, Runnable awaitFailure) {
    initialCreations = kafka.creationCounts();
    kafka.patchContainer(badChange);
    awaitFailure.run();
    assertThat(replacements()).as(roller::logs).containsExactlyInAnyOrder(1, 0, 0);

    kubernetes.kubectl("rollout", "undo", "statefulset/combined");

    roller.eventually(() -> assertThat(replacements()).containsExactlyInAnyOrder(2, 0, 0));
    awaitIdle();
    assertThat(replacements()).as(roller::logs).containsExactlyInAnyOrder(2, 0, 0);
  }

  @Test
  void shouldHaltWhenVolumeIsEmptiedUntilLossIsAcceptedAsEventSays() throws Exception {
    var topic =
        new NewTopic("ledger", Map.of(0, List.of(0))).configs(Map.of("min.insync.replicas", "1"));
    JavaClients.getResult(kafka.admin().createTopics(List.of(topic)).all());
    try (var producer = new JavaClients(KafkaStatefulSets.PLAINTEXT_SERVERS).producer(Map.of())) {
      JavaClients.produce(producer, "ledger", 30);
    }
    kubernetes.refuseNewPods(TestKubernetes.WORKERS);
    kubernetes.kubectl("annotate", "pod", "combined-0", "sluice.dev/restart=new disk");
    roller.eventually(() -> assertThat(replacements()).containsExactly(1, 0, 0));
    kafka.emptyVolume("combined-0");
    kubernetes.kubectl("annotate", "pod", "combined-1", "sluice.dev/restart=new disk");
    kubernetes.restoreWorkers();

    String message = roller.awaitHalt("lost its storage");
    assertThat(replacements()).containsExactly(1, 0, 0);
    roller.runCommandIn(message, "annotate configmap [^']*waive=");
    roller.eventually(() -> assertThat(replacements()).containsExactly(1, 1, 0));
    awaitIdle();
    JavaClients.getResult(kafka.admin().deleteTopics(List.of("ledger")).all());
  }

  @Test
  void shouldNeitherEvictNorRestartPodWhileRollerOnHostHoldsLockOrMark() throws Exception {
    var gate = dir.resolve("gate");

    try (var exec = startBlockingExec(gate)) {
      await("the command has started")
          .atMost(TIMEOUT)
          .until(() -> Files.exists(gate) || exec.exitsWithin(Duration.ZERO));
      assertThat(gate).as(exec.output()).exists();

      // Every node serves, so nothing but the lock stands in the way.
      try (var drain = Drain.ofPod(kubernetes, "combined-1")) {
        drain.awaitDenial("combined-1", ".*\\block\\b");
      }
      kubernetes.restoreWorkers();

      String leader = roller.awaitLeader().getMetadata().getName();
      int earlierLog = kubernetes.logs(leader).length();
      kubernetes.kubectl("annotate", "pod", "combined-1", "sluice.dev/restart=new disk");
      roller.eventually(
          () ->
              assertThat(kubernetes.logs(leader).substring(earlierLog)).contains("holds the lock"));
      assertThat(replacements()).containsOnly(0);

      Files.delete(gate);
      assertThat(exec.awaitExit(TIMEOUT)).as(exec.output()).isEqualTo(3);
    }

    // The failed command has left a mark, and an alert watches the metric.
    String refusal = roller.awaitStatus("waiting", "may have left node 0 failed");
    roller.eventually(
        () ->
            assertThat(roller.get("/metrics")).contains("sluice_roll_state{state=\"waiting\"} 1"));
    assertThat(replacements()).containsOnly(0);
    roller.runCommandIn(refusal, "annotate configmap [^']*waive=");

    roller.eventually(() -> assertThat(replacements()).containsExactly(0, 1, 0));
    awaitIdle();
  }

  /**
   * Starts {@code sluice roll exec} without a platform. Its command creates the gate, and fails
   * without touching the node once the gate is deleted.
   */
  private static SluiceProcess startBlockingExec(Path gate) throws IOException {
    return SluiceProcess.start(
        "roll",
        "exec",
        "--bootstrap-server=" + KafkaStatefulSets.PLAINTEXT_SERVERS,
        "--bootstrap-controller=" + KafkaStatefulSets.CONTROLLER_SERVERS,
        "--state-dir=" + dir.resolve("state"),
        "--node=0",
        "--",
        "sh",
        "-c",
        "touch \"$0\"; while [ -e \"$0\" ]; do sleep 0.1; done; exit 7",
        gate.toString());
  }

  /** Returns how often each pod has been replaced in this test. */
  private List<Integer> replacements() {
    var counts = kafka.creationCounts();
    return IntStream.range(0, counts.size())
        .mapToObj(i -> counts.get(i) - initialCreations.get(i))
        .toList();
  }

  /** The pods of a release that another test has uninstalled have outlived their role. */
  private static long countMissingPermissions() {
    return roller.logs().lines().filter(line -> line.contains("Missing permission")).count();
  }

  private static List<String> addresses() {
    return kafka.awaitReady().stream().map(pod -> pod.getStatus().getPodIP()).toList();
  }

  private static void awaitIdle() {
    kafka.awaitReady();
    roller.awaitStatus("idle");
  }

  private static void setDisruptionBudget(int maxUnavailable) {
    kubernetes.apply(
        """
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata: { name: kafka }
        spec: { maxUnavailable: %d, selector: { matchLabels: { app: kafka } } }
        """
            .formatted(maxUnavailable));
  }
}
