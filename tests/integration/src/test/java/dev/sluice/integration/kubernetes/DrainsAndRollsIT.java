// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.MinIsrMonitor;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drains and kills workers before and during rolls, under load. The tests share a cluster, and each
 * leaves it healthy and the roller idle.
 *
 * <p>The volumes of {@code combined-0} and {@code combined-1} are tied to {@code node-1} and {@code
 * node-2}. That of {@code combined-2} follows its pod between the other two workers.
 */
@RequiresKubernetes
class DrainsAndRollsIT {
  private static final String VALUES =
      """
      config:
        verify: { canaries: [ /etc/sluice/secrets/kafka/canary.properties ], soak: 10s }
        platform: { kubernetes: { configuration: { secret: kafka, key: combined.properties } } }
        configuration:
          # The pods override the first three, and Kafka does not report the others.
          ignored: [node.id, advertised.listeners, listener.security.protocol.map, listener.name., super.users]
      """;
  private static final String BAD_CHANGE =
      "env: [ { name: SERVER_PROPERTIES, value: '%s' } ]"
          .formatted(KafkaStatefulSets.BROKEN_CLIENT_LISTENER);
  private static final String UNPROVED = ".*revision combined-";

  @TempDir private static Path dir;
  private static TestKubernetes kubernetes;
  private static KafkaStatefulSets kafka;
  private static RollerRelease roller;

  private CheckedTraffic traffic;
  private List<Integer> initialCreations;
  private List<String> earlierHalts;

  @BeforeAll
  static void startCluster() throws Exception {
    kubernetes = new TestKubernetes();
    kafka = KafkaStatefulSets.withBothKindsOfVolume(kubernetes);
    roller = new RollerRelease(kubernetes, dir);
    roller.apply(kafka, VALUES);
    roller.awaitStatus("idle");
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
    assertThat(roller.get("/readyz"))
        .as("an earlier test has left the roller idle")
        .contains("idle");
    traffic =
        CheckedTraffic.start(KafkaStatefulSets.SECURE_SERVERS, kafka.clientConfig("orders-1"));
    initialCreations = kafka.creationCounts();
    earlierHalts = roller.haltMessages();
  }

  @AfterEach
  void checkTraffic() throws Exception {
    try (var _ = traffic) {
      kubernetes.restoreWorkers();
      traffic.assertNoWorseThanBrokerRestart();
    }
  }

  @Test
  void shouldStartNoRollWhileEveryWorkerIsDrainedInTurn() throws Exception {
    // The file is now newer than every process, but no pod would come back changed.
    long rollsBeforeEdit = countEndedRolls();
    kafka.addProperty("num.io.threads=10");
    roller.eventually(() -> assertThat(countEndedRolls()).isGreaterThan(rollsBeforeEdit));
    assertThat(replacements()).containsOnly(0);

    long earlierRolls = countEndedRolls();
    try (var monitor = new MinIsrMonitor(KafkaStatefulSets.PLAINTEXT_SERVERS)) {
      drain("node-1");
      String status = roller.awaitStatus("idle", "kubectl uncordon node-1");
      assertThat(roller.get("/metrics")).doesNotContainPattern("halted\"} 1");
      roller.runCommandIn(status, "uncordon");

      // Its budget refuses this drain, which must not hold up the others.
      kubernetes.kubectl(
          "create",
          "pdb",
          "frozen",
          "--max-unavailable=0",
          "--selector=statefulset.kubernetes.io/pod-name=combined-1");
      try (var refused = Drain.ofWorker(kubernetes, "node-2")) {
        refused.awaitDenial("combined-1", ".*PodDisruptionBudget frozen");
        drainAndUncordon("node-3");
        drainAndUncordon("node-4");
        kubernetes.kubectl("delete", "pdb", "frozen");
        refused.awaitSuccess();
      }
      kubernetes.kubectl("uncordon", "node-2");
      awaitIdle();
      assertThat(monitor.underMinIsrPartitions()).isEmpty();
    }
    assertThat(replacements()).doesNotContain(0);
    assertThat(countEndedRolls()).as(roller::logs).isEqualTo(earlierRolls);
    assertNoNewHalt();
  }

  @Test
  void shouldBringGoodRevisionToEveryPodWhileWorkersAreDrained() throws Exception {
    // With every worker cordoned, the roll and the drain wait for each other.
    TestKubernetes.WORKERS.forEach(worker -> kubernetes.kubectl("cordon", worker));
    kafka.updateRevision("good");
    try (var monitor = new MinIsrMonitor(KafkaStatefulSets.PLAINTEXT_SERVERS);
        var first = Drain.ofPod(kubernetes, "combined-0")) {
      first.awaitDenial("combined-0", UNPROVED + ".*kubectl uncordon node-");
      roller.awaitStatus("waiting", "kubectl uncordon node-");
      assertThat(replacements()).containsOnly(0);

      kubernetes.kubectl("uncordon", "node-3", "node-4");
      first.awaitSuccess();
      assertThat(replacements()).as("the roll has proved the revision first").endsWith(0, 1);
      roller.awaitStatus("waiting", "combined-0", "kubectl uncordon node-1");
      kubernetes.kubectl("uncordon", "node-1");

      drainAndUncordon("node-2");
      roller.eventually(
          () -> assertThat(kafka.names()).allMatch(pod -> kafka.isReadyAtRevision(pod, "good")));
      awaitIdle();
      assertThat(monitor.underMinIsrPartitions()).isEmpty();
    }
    assertThat(replacements()).containsOnly(1);
    assertThat(roller.logs()).contains("Not verified: node 0 ", "Not verified: node 1 ");
    assertNoNewHalt();
  }

  @Test
  void shouldKeepBadRevisionOnOnePodWhileRollIsHalted() throws Exception {
    kafka.patchContainer(BAD_CHANGE);
    roller.awaitHalt("listener CLIENT");
    List<String> untouched =
        kafka.names().stream().filter(pod -> replacementsOf(pod) == 0).toList();
    assertThat(untouched).hasSize(2);

    for (String pod : untouched) {
      String worker = kubernetes.workerOf(pod);
      try (var drain = Drain.ofWorker(kubernetes, worker)) {
        drain.awaitDenial(pod, UNPROVED + ".*halted");
      }
      kubernetes.kubectl("uncordon", worker);
    }
    assertThat(replacements()).containsExactlyInAnyOrder(1, 0, 0);

    kubernetes.kubectl("rollout", "undo", "statefulset/combined");

    roller.eventually(() -> assertThat(replacements()).containsExactlyInAnyOrder(2, 0, 0));
    awaitIdle();
    assertThat(replacements()).containsExactlyInAnyOrder(2, 0, 0);
    for (String pod : kafka.names()) {
      try (var admin = new JavaClients(pod + ".nodes.kafka.svc:9095").admin()) {
        assertThat(JavaClients.getResult(admin.describeCluster().nodes())).hasSize(3);
      }
    }
  }

  /** Sluice is told to ignore the broken key, so only the roll's verdict shows the change. */
  @Test
  void shouldKeepBadFileOnOnePodWhileRollIsHalted() throws Exception {
    String broken = KafkaStatefulSets.BROKEN_CLIENT_LISTENER;
    kafka.addProperty(broken);
    kubernetes.kubectl("annotate", "pod", "combined-2", "sluice.dev/restart=test");
    String halt = roller.awaitHalt("listener CLIENT");

    try {
      for (String pod : List.of("combined-0", "combined-1")) {
        String worker = kubernetes.workerOf(pod);
        try (var drain = Drain.ofWorker(kubernetes, worker)) {
          drain.awaitDenial(pod, ".*pod combined-2 .*has failed.*halted");
        }
        kubernetes.kubectl("uncordon", worker);
      }
      assertThat(replacements()).containsExactly(0, 0, 1);
    } finally {
      kafka.addProperty(broken.replace("CLIENT:SASL_PLAINTEXT", "CLIENT:PLAINTEXT"));
      roller.runCommandIn(halt, "annotate configmap [^']*retry=");
    }
    awaitIdle();
    drainAndUncordon("node-1");
    awaitIdle();
  }

  @Test
  void shouldNameWorkerThatDiesWhileIdleAndItsRemedy() throws Exception {
    long earlierRolls = countEndedRolls();
    String worker = kubernetes.workerOf("combined-2");

    kubernetes.worker("kill", worker);
    String status = roller.awaitStatus("idle", "Kubernetes node " + worker + " has not been ready");
    roller.runCommandIn(status, "taint");

    awaitIdle();
    assertThat(roller.eventMessages("RollNodeDead"))
        .filteredOn(message -> message.startsWith("Kubernetes node " + worker))
        .hasSize(1);
    assertThat(kubernetes.workerOf("combined-2")).isNotEqualTo(worker);
    assertThat(countEndedRolls()).as(roller::logs).isEqualTo(earlierRolls);
    assertNoNewHalt();
  }

  @Test
  void shouldFinishRollOnceWorkerThatDiedUnderItsPodIsBack() throws Exception {
    kubernetes.kubectl("annotate", "pod", "combined-0", "combined-1", "sluice.dev/restart=test");
    roller.eventually(() -> assertThat(replacements()).contains(1));
    String pod = kafka.names().get(replacements().indexOf(1));
    kafka.awaitReady();
    String worker = kubernetes.workerOf(pod);

    kubernetes.worker("kill", worker);
    roller.awaitStatus(
        "waiting: Kubernetes node " + worker + " has not been ready", "out-of-service");
    assertThat(replacements()).containsExactlyInAnyOrder(1, 0, 0);
    kubernetes.worker("start", worker);

    roller.eventually(() -> assertThat(replacements()).containsExactly(1, 1, 0));
    awaitIdle();
    assertNoNewHalt();
  }

  @Test
  void shouldHaltWhenKubeletKillsBrokerWhoseShutdownHangs() throws Exception {
    Path hold = Files.createFile(kafka.volume("combined-2").resolve("hold"));
    kubernetes.kubectl("annotate", "pod", "combined-2", "sluice.dev/restart=test");
    kubernetes.kubectl(
        "wait", "pod/combined-2", "--for=jsonpath={.metadata.deletionTimestamp}", "--timeout=4m");
    kubernetes.signalContainer("combined-2", "STOP");
    Files.delete(hold);

    roller.eventually(() -> assertThat(roller.get("/readyz")).containsAnyOf("halted", "idle"));
    assertThat(roller.get("/readyz")).as(roller::logs).contains("halted");
    String halt = roller.awaitHalt("node 2 was not shut down in a controlled way");

    roller.runCommandIn(halt, "annotate configmap [^']*waive=");
    awaitIdle();
    assertThat(replacements()).containsExactly(0, 0, 1);
  }

  private static void drain(String worker) {
    try (var drain = Drain.ofWorker(kubernetes, worker)) {
      drain.awaitSuccess();
      System.out.println(drain.output());
    }
  }

  private static void drainAndUncordon(String worker) {
    drain(worker);
    kubernetes.kubectl("uncordon", worker);
  }

  private static void awaitIdle() {
    kafka.awaitReady();
    roller.awaitStatus("idle: no action required");
  }

  private static long countEndedRolls() {
    return roller.logs().lines().filter(line -> line.contains("Roll ended")).count();
  }

  private void assertNoNewHalt() {
    assertThat(roller.haltMessages()).isEqualTo(earlierHalts);
  }

  /** Returns how often each pod has been replaced in this test. */
  private List<Integer> replacements() {
    return kafka.names().stream().map(this::replacementsOf).toList();
  }

  private int replacementsOf(String pod) {
    return kubernetes.creationCount(pod) - initialCreations.get(kafka.names().indexOf(pod));
  }
}
