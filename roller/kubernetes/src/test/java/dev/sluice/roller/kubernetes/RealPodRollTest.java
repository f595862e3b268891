// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static dev.sluice.roller.kubernetes.RealKubernetesFixture.FIRST_NODE;
import static dev.sluice.roller.kubernetes.RealKubernetesFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.coordination.LeaseAcquirer;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.restart.PodEvictor;
import dev.sluice.roller.kubernetes.restart.RestartAnnotationCleaner;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.runtime.model.RollOutcome;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.rbac.RoleBuilder;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

/** Rolls pods on a real API server with the permissions granted by the manifests. */
@RequiresKubernetes
@ResourceLock(Resources.SYSTEM_PROPERTIES)
class RealPodRollTest {

  @TempDir private Path dir;

  @AutoClose private RealKubernetesFixture cluster;

  @BeforeEach
  void setUp() throws Exception {
    cluster = new RealKubernetesFixture();
    cluster.startTwoBrokers();
  }

  @Test
  void shouldReplacePodWithDesiredRevisionOnEviction() throws Exception {
    cluster.updateRevision();
    var before = cluster.platform(RestartMethod.EVICT).status(FIRST_NODE);

    cluster.platform(RestartMethod.EVICT).restart(FIRST_NODE, Optional.of(before.since()));

    var after = cluster.awaitStatus(FIRST_NODE, PlatformStatus::ready);
    assertThat(after.runningRevision())
        .isEqualTo(before.desiredRevision())
        .isNotEqualTo(before.runningRevision());
    assertThat(cluster.creationCount("kafka-0")).isEqualTo(2);
    assertThat(cluster.creationCount("kafka-1")).isEqualTo(1);
  }

  @Test
  void shouldNotEvictWhenBudgetIsExhausted() throws Exception {
    cluster.createExhaustedBudget();

    assertThat(
            cluster.platform(RestartMethod.EVICT).status(FIRST_NODE).forbiddenReason().orElse(""))
        .contains("PodDisruptionBudget kafka allows no evictions");
    var pod = cluster.reader(RestartMethod.EVICT).read().podOf(0).orElseThrow();
    var retryPolicy = new PodEvictor.RetryPolicy(Duration.ofSeconds(1), Duration.ofMillis(100));
    assertThatThrownBy(
            () -> new PodEvictor(cluster.api(), () -> true, retryPolicy).evict(pod, "token"))
        .hasMessageContaining("Eviction of pod kafka-0 was still rejected after 1s");
    assertThat(cluster.creationCount("kafka-0")).isEqualTo(1);
  }

  @Test
  void shouldSeeThatCordonStrandsOnlyPodWithHostPathAndSayWhenItMayNotLook() throws Exception {
    var kubernetes = cluster.kubernetes();
    kubernetes.kubectl(
        "patch",
        "statefulset",
        "kafka",
        "-p",
        "spec: { template: { spec: { volumes: [ { name: data, hostPath: { path: /var/lib } } ], containers: [ { name: kafka, volumeMounts: [ { name: data, mountPath: /data } ] } ] } } }");
    cluster.awaitStatus(FIRST_NODE, PlatformStatus::isOutdated);
    kubernetes.kubectl("delete", "pod", "kafka-0");
    cluster.awaitStatus(FIRST_NODE, status -> status.ready() && !status.isOutdated());
    String worker = kubernetes.workerOf("kafka-0");
    kubernetes.kubectl("cordon", worker, kubernetes.workerOf("kafka-1"));

    assertThat(podStatus(0).noAvailableNode().orElseThrow()).contains("kubectl uncordon " + worker);
    assertThat(podStatus(1).noAvailableNode()).isEmpty();
    assertThat(podStatus(0).blindSpot()).isEmpty();

    kubernetes.kubectl("delete", "clusterrolebinding", "sluice-roll.kafka");
    cluster.awaitStatus(FIRST_NODE, status -> status.pod().orElseThrow().blindSpot().isPresent());
  }

  @Test
  void shouldSeeThatCordonStrandsPodThatTopologySpreadKeepsFromOtherNodes() throws Exception {
    var kubernetes = cluster.kubernetes();
    kubernetes.kubectl(
        "patch",
        "statefulset",
        "kafka",
        "-p",
        """
        spec: { template: { spec: {
          affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [
            { matchExpressions: [ { key: kubernetes.io/hostname, operator: In, values: [node-1, node-2] } ] } ] } } },
          topologySpreadConstraints: [ { maxSkew: 1, topologyKey: kubernetes.io/hostname,
            whenUnsatisfiable: DoNotSchedule, labelSelector: { matchLabels: { app: kafka } } } ] } } }
        """);
    cluster.awaitStatus(FIRST_NODE, PlatformStatus::isOutdated);
    kubernetes.kubectl("delete", "pod", "kafka-0", "kafka-1");
    for (int id : List.of(0, 1)) {
      cluster.awaitStatus(
          RealKubernetesFixture.node(id), status -> status.ready() && !status.isOutdated());
    }
    String worker = kubernetes.workerOf("kafka-0");
    kubernetes.kubectl("cordon", worker);

    assertThat(podStatus(0).noAvailableNode().orElseThrow()).contains("kubectl uncordon " + worker);

    kubernetes.kubectl("delete", "pod", "kafka-0");
    cluster.awaitStatus(FIRST_NODE, status -> status.reason().contains("topology spread"));
  }

  @Test
  void shouldQuoteStatefulSetThatCreatesNoPodWhileLowerOneLacksClaim() throws Exception {
    var kubernetes = cluster.kubernetes();
    kubernetes.provisionVolume("logs-kafka-0");
    kubernetes.provisionVolume("logs-kafka-1");
    kubernetes.kubectl("delete", "statefulset", "kafka", "--cascade=orphan");
    kubernetes.apply(
        RealKubernetesFixture.BROKERS
            + "  volumeClaimTemplates: [ { metadata: { name: logs }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } } ]");
    cluster.awaitStatus(FIRST_NODE, PlatformStatus::isOutdated);
    assertThat(podStatus(0).claimOrder()).isEmpty();
    assertThat(podStatus(1).claimOrder().orElseThrow().lowerIds()).containsExactly(0);

    kubernetes.kubectl("delete", "pod", "kafka-1");
    cluster.awaitStatus(
        RealKubernetesFixture.node(1),
        status ->
            status
                .pod()
                .orElseThrow()
                .latestWarning()
                .orElse("")
                .contains("StatefulSet kafka (FailedUpdate)"));
    assertThat(podStatus(1).findObstacle().orElseThrow())
        .contains("kafka-0 lacks the claim logs-kafka-0");

    kubernetes.kubectl("delete", "pod", "kafka-0");
    cluster.awaitStatus(
        RealKubernetesFixture.node(1), status -> status.ready() && !status.isOutdated());
  }

  @Test
  void shouldSeeThatCordonStrandsPodThatSelectorTaintAndAntiAffinityKeepFromOtherNodes()
      throws Exception {
    var kubernetes = cluster.kubernetes();
    kubernetes.kubectl(
        "patch",
        "statefulset",
        "kafka",
        "-p",
        """
        spec: { template: { spec: { affinity: {
          nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [
            { matchExpressions: [ { key: kubernetes.io/hostname, operator: NotIn, values: [node-4] } ] } ] } },
          podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [
            { topologyKey: kubernetes.io/hostname, labelSelector: {} } ] } } } } }
        """);
    kubernetes.kubectl("taint", "node", "node-3", "other-team:NoSchedule");
    try {
      cluster.awaitStatus(FIRST_NODE, PlatformStatus::isOutdated);
      kubernetes.kubectl("delete", "pod", "kafka-0", "kafka-1");
      for (int id : List.of(0, 1)) {
        cluster.awaitStatus(
            RealKubernetesFixture.node(id), status -> status.ready() && !status.isOutdated());
      }
      String worker = kubernetes.workerOf("kafka-0");
      kubernetes.kubectl("cordon", worker);
      assertThat(podStatus(0).noAvailableNode().orElseThrow())
          .contains("kubectl uncordon " + worker);

      kubernetes.kubectl("delete", "pod", "kafka-0");
      var pending =
          cluster.awaitStatus(FIRST_NODE, status -> status.reason().contains("0/4 nodes"));
      assertThat(pending.reason())
          .contains("kubectl uncordon " + worker)
          .doesNotContain("preemption");
    } finally {
      kubernetes.kubectl("taint", "node", "node-3", "other-team-");
    }

    cluster.awaitStatus(FIRST_NODE, PlatformStatus::ready);
    kubernetes.kubectl("uncordon", "node-1", "node-2");
    kubernetes.kubectl("cordon", "node-3");
    assertThat(podStatus(0).noAvailableNode()).as("its old node is free again").isEmpty();

    String freeWorker = kubernetes.workerOf("kafka-1").equals("node-1") ? "node-2" : "node-1";
    String outOfService = "node.kubernetes.io/out-of-service";
    kubernetes.kubectl("taint", "node", freeWorker, outOfService + "=nodeshutdown:NoExecute");
    assertThat(podStatus(0).noAvailableNode().orElseThrow())
        .contains(
            "kubectl uncordon node-3",
            "kubectl taint node " + freeWorker + " " + outOfService + "-");
  }

  private PodStatus podStatus(int nodeId) throws Exception {
    return cluster
        .platform(RestartMethod.EVICT)
        .status(RealKubernetesFixture.node(nodeId))
        .pod()
        .orElseThrow();
  }

  @Test
  void shouldNotDeleteReplacementPodWithSameName() throws Exception {
    var first = cluster.reader(RestartMethod.DELETE).read().podOf(0).orElseThrow();
    cluster.platform(RestartMethod.DELETE).restart(FIRST_NODE, Optional.empty());
    cluster.awaitStatus(FIRST_NODE, PlatformStatus::ready);

    assertThatThrownBy(() -> cluster.api(RestartMethod.DELETE).deletePod(first))
        .isInstanceOfSatisfying(
            KubernetesApiException.class,
            e -> assertThat(e.statusCode()).isEqualTo(KubernetesApiException.CONFLICT));
    assertThat(cluster.creationCount("kafka-0")).isEqualTo(2);
  }

  @Test
  void shouldDateAnnotationByManagedFieldsAndRemoveItWhenCompleted() throws Exception {
    var before = Instant.now().minusSeconds(2);
    cluster.annotate(Annotations.RESTART, "new disks");

    assertThat(cluster.platform(RestartMethod.EVICT).status(FIRST_NODE).restartRequests())
        .singleElement()
        .satisfies(
            request -> {
              assertThat(request.requestedAt()).isBetween(before, Instant.now().plusSeconds(1));
              assertThat(request.detail()).contains("new disks");
            });
    new RestartAnnotationCleaner(cluster.api(), cluster.reader(RestartMethod.EVICT))
        .removeCompleted();
    assertThat(cluster.annotations())
        .as("the restart is still pending")
        .containsKey(Annotations.RESTART);
    cluster.annotate(Annotations.RESTART, "2020-01-01T00:00:00Z");
    new RestartAnnotationCleaner(cluster.api(), cluster.reader(RestartMethod.EVICT))
        .removeCompleted();
    assertThat(cluster.annotations())
        .as("the restart is complete")
        .doesNotContainKey(Annotations.RESTART);
  }

  @Test
  void shouldAllowOnlyOneLeaseHolderAndJournalWriter() throws Exception {
    var lossReasons = new ArrayList<String>();
    var never = Duration.ofHours(1);
    var other = new LeaseAcquirer(cluster.api(), "c", "other", never, never);
    try (var lease =
        new LeaseAcquirer(cluster.api(), "c", "one", never, never)
            .tryAcquire(lossReasons::add)
            .orElseThrow()) {
      assertThat(lease.isHeld()).isTrue();
      assertThat(other.tryAcquire(lossReasons::add)).isEmpty();
    }
    other.tryAcquire(lossReasons::add).orElseThrow().close();

    var request =
        new JournalEntry.Request(
            Instant.EPOCH, Optional.empty(), Set.of(), Optional.empty(), Optional.empty());
    ConfigMapJournal.open(cluster.api(), "c").append(request);
    var firstJournal = ConfigMapJournal.open(cluster.api(), "c");
    var secondJournal = ConfigMapJournal.open(cluster.api(), "c");
    firstJournal.append(
        new JournalEntry.Request(
            Instant.EPOCH, Optional.of("another"), Set.of(), Optional.empty(), Optional.empty()));
    assertThatThrownBy(() -> secondJournal.append(request))
        .isInstanceOf(UncheckedIOException.class);
  }

  @Test
  void shouldReportMissingPermission() throws Exception {
    cluster
        .admin()
        .rbac()
        .roles()
        .withName("sluice-roll")
        .edit(role -> new RoleBuilder(role).editRule(0).withVerbs("get").endRule().build());
    await("the permission is revoked")
        .atMost(TIMEOUT)
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> cluster.platform(RestartMethod.EVICT).status(FIRST_NODE))
                    .hasMessageStartingWith("Missing permission to list pods in namespace kafka"));
  }

  @Test
  void shouldNotEvictAfterLosingLeaseAndLetNewHolderFinish() throws Exception {
    var takeover = new LeaseTakeoverInjector(cluster.admin(), PodRollHarness.Step.LEASE_CHECKED, 1);
    cluster.updateRevision();

    var outcome =
        PodRollHarness.runWithLease(
            "first", cluster.api(), RealKubernetesFixture.settings(RestartMethod.EVICT), takeover);

    assertThat(outcome).as(outcome.message()).isInstanceOf(RollOutcome.Stopped.class);
    assertThat(outcome.message()).contains("taken over by thief");
    assertThat(cluster.creationCount("kafka-0") + cluster.creationCount("kafka-1")).isEqualTo(2);
    var resumedOutcome =
        PodRollHarness.runWithLease(
            LeaseTakeoverInjector.IDENTITY,
            cluster.api(),
            RealKubernetesFixture.settings(RestartMethod.EVICT),
            _ -> {});
    assertThat(resumedOutcome)
        .as(resumedOutcome.message())
        .isInstanceOf(RollOutcome.Finished.class);
    assertThat(cluster.creationCount("kafka-0")).isEqualTo(2);
    assertThat(cluster.creationCount("kafka-1")).isEqualTo(2);
  }

  @Test
  void shouldRollWithServiceAccountThatCannotListSecrets() throws Exception {
    String token = cluster.kubernetes().createToken("sluice-roll");
    cluster.updateRevision();
    try (var _ =
            new InClusterEnvironment(dir, token, "127.0.0.1", cluster.kubernetes().apiServerPort())
                .withCaCertificate(cluster.kubernetes().caCertificate());
        var client =
            KubernetesRollContext.createClient(
                KubernetesRollContext.clientConfig(
                    RealKubernetesFixture.settings(RestartMethod.EVICT)))) {
      var inCluster = new NamespacedApi(client, cluster.api().namespace());
      var outcome =
          PodRollHarness.runWithLease(
              "inside", inCluster, RealKubernetesFixture.settings(RestartMethod.EVICT), _ -> {});

      assertThat(outcome).as(outcome.message()).isInstanceOf(RollOutcome.Finished.class);
      assertThat(cluster.creationCount("kafka-0")).isEqualTo(2);
      assertThat(cluster.creationCount("kafka-1")).isEqualTo(2);
      assertThatThrownBy(() -> inCluster.list(Secret.class, ""))
          .hasMessageContaining("Missing permission to list secrets in namespace kafka");
    }
  }
}
