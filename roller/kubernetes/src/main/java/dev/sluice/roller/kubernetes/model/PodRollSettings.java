// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.util.List;
import java.util.Optional;

/**
 * Settings for rolling Kafka pods.
 *
 * @param context the kubeconfig context; empty for the current context or the in-cluster config
 * @param namespace the pods' namespace; empty for the context's namespace
 * @param selections the selections that together cover all Kafka pods
 * @param container the name of the Kafka container
 * @param action how pods are terminated
 * @param configuration the location of the desired configs; empty to use annotations only
 */
public record PodRollSettings(
    Optional<String> context,
    Optional<String> namespace,
    List<PodNodeMapping> selections,
    String container,
    RestartMethod action,
    Optional<ConfigLocation> configuration) {

  public PodRollSettings {
    selections = List.copyOf(selections);
    if (selections.isEmpty()) {
      throw new IllegalArgumentException("At least one pod selector is required");
    }
  }

  public PodRollSettings withAction(RestartMethod newAction) {
    return new PodRollSettings(context, namespace, selections, container, newAction, configuration);
  }

  /** The API used to terminate a pod. Both methods honor its grace period. */
  public enum RestartMethod {
    /** Uses the Eviction API, which respects disruption budgets. */
    EVICT,
    /** Deletes the pod regardless of disruption budgets. */
    DELETE
  }

  /**
   * The location of a node's desired config.
   *
   * @param secret true for a Secret, false for a ConfigMap
   * @param name the resource name; may contain {@code {id}}, {@code {pod}} and {@code {role}}
   * @param key the data key that holds the properties; supports the same placeholders
   */
  public record ConfigLocation(boolean secret, String name, String key) {

    /** The ConfigMap that Strimzi writes for each pod. */
    public static final ConfigLocation STRIMZI =
        new ConfigLocation(false, "{pod}", "server.config");
  }
}
