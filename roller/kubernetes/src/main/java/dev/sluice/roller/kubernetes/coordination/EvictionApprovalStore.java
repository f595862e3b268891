// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import dev.sluice.roller.planner.pod.EvictionApprovals;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Stores the {@link EvictionApprovals} of one Kafka cluster. Thread-safe.
 *
 * <p>The clusters of a namespace share one ConfigMap, with a key for each. Its name is fixed so
 * that a Role can grant access to it alone.
 */
public final class EvictionApprovalStore {

  public static final String CONFIG_MAP = "sluice-evictions";

  private static final ObjectMapper MAPPER = new ObjectMapper();

  private final NamespacedApi api;
  private final String key;

  /**
   * The approvals as they were read or written.
   *
   * @param resourceVersion empty if the ConfigMap does not exist
   * @param data all entries of the ConfigMap
   */
  public record Versioned(
      EvictionApprovals approvals, Optional<String> resourceVersion, Map<String, String> data) {}

  public EvictionApprovalStore(NamespacedApi api, String clusterId) {
    this.api = api;
    this.key = ResourceNames.forCluster(clusterId) + ".json";
  }

  /**
   * Reads the current approvals.
   *
   * @throws IOException if the request fails or the ConfigMap is corrupt
   */
  public Versioned read() throws IOException {
    Optional<ConfigMap> configMap = api.get(ConfigMap.class, CONFIG_MAP);
    if (configMap.isEmpty()) {
      return new Versioned(EvictionApprovals.NONE, Optional.empty(), Map.of());
    }
    String json = data(configMap.get()).get(key);
    try {
      return versioned(
          json == null ? EvictionApprovals.NONE : MAPPER.readValue(json, EvictionApprovals.class),
          configMap.get());
    } catch (JsonProcessingException e) {
      throw new IOException(
          "ConfigMap %s/%s is corrupt. Delete it while no Kafka pod is being evicted."
              .formatted(api.namespace(), CONFIG_MAP),
          e);
    }
  }

  /**
   * Replaces the approvals unless the ConfigMap has changed since they were read.
   *
   * @return the new version, or empty if the ConfigMap has changed
   * @throws IOException if the request fails, in which case the approvals may or may not be
   *     replaced
   */
  public Optional<Versioned> compareAndSet(Versioned expected, EvictionApprovals updated)
      throws IOException {
    var configMap =
        new ConfigMapBuilder()
            .withNewMetadata()
            .withName(CONFIG_MAP)
            .withResourceVersion(expected.resourceVersion().orElse(null))
            .endMetadata()
            .addToData(expected.data())
            .addToData(key, MAPPER.writeValueAsString(updated))
            .build();
    boolean existed = expected.resourceVersion().isPresent();
    try {
      ConfigMap written = existed ? api.update(configMap) : api.create(configMap);
      return Optional.of(versioned(updated, written));
    } catch (KubernetesApiException e) {
      boolean changed = e.statusCode() == KubernetesApiException.CONFLICT;
      boolean deleted = existed && e.statusCode() == KubernetesApiException.NOT_FOUND;
      if (changed || deleted) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private static Versioned versioned(EvictionApprovals approvals, ConfigMap configMap) {
    return new Versioned(
        approvals, Optional.of(configMap.getMetadata().getResourceVersion()), data(configMap));
  }

  private static Map<String, String> data(ConfigMap configMap) {
    return Objects.requireNonNullElse(configMap.getData(), Map.of());
  }
}
