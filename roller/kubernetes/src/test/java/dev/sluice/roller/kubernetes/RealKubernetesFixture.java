// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import static org.awaitility.Awaitility.await;

import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.model.RollNode;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;

/** A test cluster with two broker pods that only sleep, and the roller's service account. */
final class RealKubernetesFixture implements AutoCloseable {

  static final Duration TIMEOUT = Duration.ofSeconds(90);
  static final RollNode FIRST_NODE = node(0);

  static final String BROKERS =
      """
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: kafka }
      spec:
        replicas: 2
        podManagementPolicy: Parallel
        updateStrategy: { type: OnDelete }
        selector: { matchLabels: { app: kafka } }
        template:
          metadata: { labels: { app: kafka } }
          spec: { containers: [ { name: kafka, image: "%s" } ] }
      """
          .formatted(TestKubernetes.PAUSE_IMAGE);

  private final TestKubernetes kubernetes;
  private final KubernetesClient admin;
  private final String token;
  private final KubernetesClient roller;
  private final KubernetesClient deletingRoller;

  RealKubernetesFixture() throws Exception {
    this.kubernetes = new TestKubernetes();
    this.admin = kubernetes.client();
    this.token = createAccount("sluice-roll", "evict");
    this.deletingRoller =
        kubernetes.createClient(createAccount("deleting", "delete"), kubernetes.apiServerPort());
    this.roller = rollerClient(kubernetes.apiServerPort());
  }

  /** Creates the service account that the chart renders for an action, and returns its token. */
  private String createAccount(String name, String action) {
    HelmChart.rollerAccount(name, action).forEach(object -> admin.resource(object).create());
    return kubernetes.createToken(name);
  }

  @Override
  public void close() throws IOException {
    deletingRoller.close();
    roller.close();
    kubernetes.close();
  }

  TestKubernetes kubernetes() {
    return kubernetes;
  }

  KubernetesClient admin() {
    return admin;
  }

  void startTwoBrokers() {
    admin.resource(BROKERS).create();
    awaitStatus(FIRST_NODE, PlatformStatus::ready);
    awaitStatus(node(1), PlatformStatus::ready);
  }

  int creationCount(String pod) {
    return kubernetes.creationCount(pod);
  }

  // Operations as the roller

  KubernetesClient rollerClient(int port) {
    return kubernetes.createClient(token, port);
  }

  NamespacedApi api() {
    return api(RestartMethod.EVICT);
  }

  /** Returns a client with the permissions that the chart grants for an action. */
  NamespacedApi api(RestartMethod action) {
    var client = action == RestartMethod.DELETE ? deletingRoller : roller;
    return new NamespacedApi(client, TestKubernetes.NAMESPACE);
  }

  PodSnapshotReader reader(RestartMethod action) {
    return new PodSnapshotReader(api(), settings(action));
  }

  KubernetesPlatform platform(RestartMethod action) {
    return new KubernetesPlatform(
        api(action), reader(action), settings(action), () -> true, Clock.systemUTC());
  }

  PlatformStatus awaitStatus(RollNode node, Predicate<PlatformStatus> condition) {
    return await("status of node " + node.id())
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> platform(RestartMethod.EVICT).status(node), condition);
  }

  static PodRollSettings settings(RestartMethod action) {
    var brokers =
        new PodNodeMapping(
            new TreeMap<>(Map.of("app", "kafka")),
            Set.of(NodeRole.BROKER),
            new PodNodeMapping.NodeIdSource.Ordinal(0));
    return new PodRollSettings(
        Optional.empty(), Optional.empty(), List.of(brokers), "kafka", action, Optional.empty());
  }

  static RollNode node(int id) {
    return new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty());
  }

  // Operations as the administrator

  /** Changes the pod template and waits until the controller has created the new revision. */
  void updateRevision() {
    admin
        .apps()
        .statefulSets()
        .withName("kafka")
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            "spec: { template: { metadata: { annotations: { revision: two } } } }");
    awaitStatus(FIRST_NODE, status -> !status.runningRevision().equals(status.desiredRevision()));
  }

  /** Makes a change to a pod that a watch reports. */
  void touch(String pod) {
    kubernetes.kubectl("annotate", "--overwrite", "pod", pod, "touched=" + UUID.randomUUID());
  }

  /** Creates a budget that requires both brokers, and waits for the disruption controller. */
  void createExhaustedBudget() {
    kubernetes.kubectl("create", "pdb", "kafka", "--selector=app=kafka", "--min-available=2");
    kubernetes.kubectl("wait", "pdb/kafka", "--for=jsonpath={.status.currentHealthy}=2");
  }

  void annotate(String key, String value) {
    kubernetes.kubectl("annotate", "--overwrite", "statefulset", "kafka", key + "=" + value);
  }

  Map<String, String> annotations() {
    var current =
        admin
            .apps()
            .statefulSets()
            .inNamespace(TestKubernetes.NAMESPACE)
            .withName("kafka")
            .get()
            .getMetadata()
            .getAnnotations();
    return current == null ? Map.of() : current;
  }
}
