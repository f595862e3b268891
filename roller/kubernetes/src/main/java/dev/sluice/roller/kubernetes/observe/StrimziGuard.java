// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.Annotations;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Prevents restarts of pods that the Strimzi operator might roll concurrently. */
final class StrimziGuard {

  private static final String GROUP = "kafka.strimzi.io";
  private static final String VERSION = "v1beta2";
  private static final String PAUSED_CONDITION = "ReconciliationPaused";

  private final NamespacedApi api;

  StrimziGuard(NamespacedApi api) {
    this.api = api;
  }

  /**
   * Returns why a cluster's pods must not be restarted, or empty if its reconciliation is paused.
   */
  Optional<String> forbiddenReason(String cluster) throws KubernetesApiException {
    return forbiddenReason(
        cluster, api.namespace(), api.get(api.preferredType(GROUP, "Kafka", VERSION), cluster));
  }

  /**
   * Requires both the annotation, which requests a pause, and the condition, which the operator
   * sets once its current reconciliation has finished.
   */
  static Optional<String> forbiddenReason(
      String cluster, String namespace, Optional<GenericKubernetesResource> kafka) {
    if (kafka.isEmpty()) {
      return Optional.of(
          "cannot verify that Strimzi is paused because Kafka resource %s was not found in namespace %s"
              .formatted(cluster, namespace));
    }
    Map<String, String> annotations = kafka.get().getMetadata().getAnnotations();
    if (annotations == null || !"true".equals(annotations.get(Annotations.PAUSE_RECONCILIATION))) {
      return Optional.of(
          "the Strimzi operator may restart the pods of Kafka %s concurrently; pause it: kubectl annotate kafka %s -n %s %s=true"
              .formatted(cluster, cluster, namespace, Annotations.PAUSE_RECONCILIATION));
    }
    if (!hasPausedCondition(kafka.get())) {
      return Optional.of(
          "Strimzi has not confirmed the pause of Kafka %s and may still restart pods; wait for it: kubectl wait kafka %s -n %s --for=condition=%s"
              .formatted(cluster, cluster, namespace, PAUSED_CONDITION));
    }
    return Optional.empty();
  }

  private static boolean hasPausedCondition(GenericKubernetesResource kafka) {
    if (!(kafka.<Object>get("status", "conditions") instanceof List<?> conditions)) {
      return false;
    }
    for (Object entry : conditions) {
      if (entry instanceof Map<?, ?> condition
          && PAUSED_CONDITION.equals(condition.get("type"))
          && "True".equals(condition.get("status"))) {
        return true;
      }
    }
    return false;
  }
}
