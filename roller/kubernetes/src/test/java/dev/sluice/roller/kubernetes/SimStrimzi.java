// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.model.PodOwnerKinds;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.Serialization;

/** Creates the resources of a single-broker Strimzi cluster, without an operator. */
public final class SimStrimzi {

  public static final String CLUSTER = "mine";
  public static final String POD = "mine-broker-7";
  static final int NODE_ID = 7;

  private final KubernetesClient admin;

  public SimStrimzi(KubernetesClient admin) {
    this.admin = admin;
  }

  /** Writes the Kafka resource as either paused or ready. */
  public void applyKafka(boolean paused) {
    applyKafka(paused, paused ? "ReconciliationPaused" : "Ready", "True");
  }

  /** Writes the Kafka resource with the pause annotation and one status condition. */
  void applyKafka(boolean annotated, String conditionType, String conditionStatus) {
    var kafka =
        parseResource(
            """
            apiVersion: kafka.strimzi.io/v1beta2
            kind: Kafka
            metadata:
              name: mine
              namespace: kafka
              annotations: { strimzi.io/pause-reconciliation: "%s" }
            status:
              conditions: [ { type: %s, status: "%s" } ]
            """
                .formatted(annotated, conditionType, conditionStatus));
    admin
        .genericKubernetesResources(kafka.getApiVersion(), kafka.getKind())
        .inNamespace(SimKubelet.NAMESPACE)
        .resource(kafka)
        .createOr(io.fabric8.kubernetes.client.dsl.NonDeletingOperation::update);
  }

  /** Creates a StrimziPodSet at revision {@code two} and its pod at revision {@code one}. */
  public void createBrokerPodSet() {
    var podSet =
        parseResource(
            """
            apiVersion: core.strimzi.io/v1beta2
            kind: StrimziPodSet
            metadata:
              name: mine-broker
              namespace: kafka
              labels: { strimzi.io/cluster: mine }
              annotations: { sluice.dev/restart: "2020-01-01T00:00:00Z" }
            spec:
              pods:
                - metadata:
                    name: mine-broker-7
                    labels: { strimzi.io/cluster: mine, strimzi.io/broker-role: "true" }
                    annotations: { strimzi.io/revision: two }
            """);
    var created =
        admin
            .genericKubernetesResources(podSet.getApiVersion(), podSet.getKind())
            .inNamespace(SimKubelet.NAMESPACE)
            .resource(podSet)
            .create();
    admin
        .pods()
        .inNamespace(SimKubelet.NAMESPACE)
        .resource(pod(created.getMetadata().getUid()))
        .create();
  }

  private static Pod pod(String ownerUid) {
    var pod =
        Serialization.unmarshal(
            """
            apiVersion: v1
            kind: Pod
            metadata:
              name: mine-broker-7
              namespace: kafka
              labels: { strimzi.io/cluster: mine, strimzi.io/broker-role: "true" }
              annotations: { strimzi.io/revision: one }
            status:
              phase: Running
              conditions: [ { type: Ready, status: "True" } ]
              containerStatuses:
                - name: kafka
                  image: example.invalid/kafka:1
                  imageID: ""
                  ready: true
                  restartCount: 0
                  state: { running: { startedAt: "2026-01-01T00:00:00Z" } }
            """,
            Pod.class);
    return new PodBuilder(pod)
        .editMetadata()
        .addNewOwnerReference()
        .withApiVersion("core.strimzi.io/v1beta2")
        .withKind(PodOwnerKinds.STRIMZI_POD_SET)
        .withName("mine-broker")
        .withUid(ownerUid)
        .withController(true)
        .endOwnerReference()
        .endMetadata()
        .build();
  }

  private static GenericKubernetesResource parseResource(String yaml) {
    return Serialization.unmarshal(yaml, GenericKubernetesResource.class);
  }
}
