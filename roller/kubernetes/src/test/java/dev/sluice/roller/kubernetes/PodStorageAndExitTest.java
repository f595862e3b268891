// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.Platform;
import dev.sluice.roller.runtime.platform.Platform.ProcessExit;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the platform identifies a pod's storage and reports the exits of its container. */
@Tag("integration")
class PodStorageAndExitTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final RollNode NODE = new RollNode(0, Set.of(NodeRole.BROKER), Optional.empty());
  private static final Instant STARTED = Instant.parse("2026-01-01T00:00:00Z");
  private static final String GET_CLAIM = "GET /api/v1/namespaces/kafka/persistentvolumeclaims";

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final KubernetesRollContext cluster =
      new KubernetesRollContext(apiServer.client(), settings());
  private final Platform platform = cluster.platform();

  @BeforeEach
  void setUp() {
    createClaim(client, "data", "volume-1");
    createPod(client, "kafka-0");
  }

  @AfterEach
  void tearDown() {
    cluster.close();
    client.close();
    apiServer.close();
  }

  @Test
  void shouldChangeOnlyIdsOfEphemeralStorageWithPod() throws Exception {
    String[] ephemeral = {"/data/scratch/log", "/generic", "/database"};
    var before = storageIds(ephemeral);
    var claim = storageIds("/data/log");

    client.pods().withName("kafka-0").delete();
    createPod(client, "kafka-0");

    assertThat(storageIds(ephemeral))
        .containsOnlyKeys(ephemeral)
        .allSatisfy((dir, id) -> assertThat(id).isNotEqualTo(before.get(dir)));
    assertThat(storageIds("/data/log", "/host/log")).hasSize(1).isEqualTo(claim);
  }

  @Test
  void shouldChangeIdWithClaimOrPathInVolume() throws Exception {
    var before = storageIds("/data/log", "/data/sub/log", "/sub/log");
    assertThat(before.get("/sub/log"))
        .isEqualTo(before.get("/data/sub/log"))
        .isNotEqualTo(before.get("/data/log"));

    client.persistentVolumeClaims().withName("data").delete();
    assertThatThrownBy(() -> storageIds("/data/log")).hasMessageContaining("data is missing");
    createClaim(client, "data", "volume-1");

    assertThat(storageIds("/data/log")).hasSize(1).doesNotContainValue(before.get("/data/log"));
  }

  @Test
  void shouldLeaveOutClaimOnlyIfItMayNotBeRead() throws Exception {
    apiServer.reject(GET_CLAIM, KubernetesApiException.TOO_MANY_REQUESTS, "later");
    assertThatThrownBy(() -> storageIds("/data")).isInstanceOf(IOException.class);

    apiServer.reject(GET_CLAIM, KubernetesApiException.FORBIDDEN, "no");
    assertThat(storageIds("/data", "/generic")).containsOnlyKeys("/generic");
  }

  @ParameterizedTest
  @CsvSource({
    "state, 143, Error, false",
    "state, 137, Error, true",
    "lastState, 1, OOMKilled, true",
    "state, 137, ContainerStatusUnknown,"
  })
  void shouldTellWhetherContainerWasKilled(
      String field, int exitCode, String reason, Boolean killed) throws Exception {
    terminate(field, exitCode, reason);

    assertThat(platform.status(NODE).isRunning()).isFalse();

    assertThat(platform.exitOf(NODE, STARTED).map(ProcessExit::killed))
        .isEqualTo(Optional.ofNullable(killed));
    assertThat(platform.exitOf(NODE, STARTED.plusSeconds(1))).isEmpty();
  }

  @Test
  void shouldSeeExitOfDeletedPodWithoutPollingWhileLockIsHeld() throws Exception {
    try (var _ = new KubernetesRollStore(cluster, "c").lock(_ -> {})) {
      await("pods are watched")
          .atMost(TIMEOUT)
          .until(() -> apiServer.requests().stream().anyMatch(line -> line.contains("watch=true")));
      // The mock server does not replay the changes that happen while a watch starts.
      await("the watch has seen an exit")
          .atMost(TIMEOUT)
          .until(
              () -> {
                terminate("state", 137, "Error");
                client.pods().withName("kafka-0").delete();
                createPod(client, "kafka-0");
                return platform.exitOf(NODE, STARTED).isPresent();
              });
    }
  }

  private void terminate(String field, int exitCode, String reason) {
    PodStatus status =
        client
            .getKubernetesSerialization()
            .unmarshal(
                "containerStatuses: [ { name: kafka, %s: { terminated: { exitCode: %d, reason: %s, startedAt: '%s' } } } ]"
                    .formatted(field, exitCode, reason, STARTED),
                PodStatus.class);
    client
        .pods()
        .withName("kafka-0")
        .editStatus(pod -> new PodBuilder(pod).withStatus(status).build());
  }

  /** Uses a new context, which has no cached pods. */
  private Map<String, String> storageIds(String... logDirs) throws Exception {
    try (var context = new KubernetesRollContext(apiServer.client(), settings())) {
      return context.platform().storageIds(NODE, List.of(logDirs));
    }
  }

  static void createClaim(KubernetesClient client, String name, String volume) {
    client
        .resource(
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: { name: %s }
            spec: { volumeName: %s }
            """
                .formatted(name, volume))
        .create();
  }

  static void createPod(KubernetesClient client, String name) {
    client
        .resource(
            """
            apiVersion: v1
            kind: Pod
            metadata: { name: %s, labels: { app: kafka } }
            spec:
              containers:
                - { name: sidecar, volumeMounts: [ { name: data, mountPath: /database } ] }
                - name: kafka
                  volumeMounts:
                    - { name: scratch, mountPath: /data/scratch }
                    - { name: data, mountPath: /data/ }
                    - { name: data, mountPath: /sub, subPath: sub }
                    - { name: generic, mountPath: /generic }
                    - { name: host, mountPath: /host }
              volumes:
                - { name: data, persistentVolumeClaim: { claimName: data } }
                - { name: scratch, emptyDir: {} }
                - { name: generic, ephemeral: {} }
                - { name: host, hostPath: { path: /mnt } }
            """
                .formatted(name))
        .create();
  }

  private static PodRollSettings settings() {
    var pods =
        new PodNodeMapping(
            new TreeMap<>(Map.of("app", "kafka")),
            Set.of(NodeRole.BROKER),
            new PodNodeMapping.NodeIdSource.Ordinal(0));
    return new PodRollSettings(
        Optional.empty(),
        Optional.empty(),
        List.of(pods),
        "kafka",
        PodRollSettings.RestartMethod.DELETE,
        Optional.empty());
  }
}
