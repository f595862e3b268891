package dev.sluice.kubernetes.coordination;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.kubernetes.client.KubernetesApiException;
import dev.sluice.kubernetes.client.NamespacedApi;
import dev.sluice.kubernetes.model.ResourceNames;
import dev.sluice.planner.history.EvictionApprovals;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/** Stores the {@link EvictionApprovals} of one Kafka cluster in a ConfigMap. Thread-safe. */
public final class EvictionApprovalStore {

  private static final String KEY = "approvals.json";
  private static final ObjectMapper MAPPER = new ObjectMapper();

  private final NamespacedApi api;
  private final String name;

  /**
   * The approvals as they were read or written.
   *
   * @param resourceVersion empty if the ConfigMap does not exist
   */
  public record Versioned(EvictionApprovals approvals, Optional<String> resourceVersion) {}

  public EvictionApprovalStore(NamespacedApi api, String clusterId) {
    this.api = api;
    this.name = ResourceNames.forCluster(clusterId) + "-evictions";
  }

  /**
   * Reads the current approvals.
   *
   * @throws IOException if the request fails or the ConfigMap is corrupt
   */
  public Versioned read() throws IOException {
    Optional<ConfigMap> configMap = api.get(ConfigMap.class, name);
    if (configMap.isEmpty()) {
      return new Versioned(EvictionApprovals.NONE, Optional.empty());
    }
    Map<String, String> data = configMap.get().getData();
    try {
      return versioned(
          MAPPER.readValue(data == null ? "" : data.getOrDefault(KEY, ""), EvictionApprovals.class),
          configMap.get());
    } catch (JsonProcessingException e) {
      throw new IOException(
          "ConfigMap %s/%s is corrupt. Delete it while no Kafka pod is being evicted."
              .formatted(api.namespace(), name),
          e);
    }
  }

  /**
   * Replaces the approvals unless they have changed since they were read.
   *
   * @return the new version, or empty if they have changed
   */
  public Optional<Versioned> compareAndSet(Versioned expected, EvictionApprovals updated)
      throws IOException {
    var configMap =
        new ConfigMapBuilder()
            .withNewMetadata()
            .withName(name)
            .withResourceVersion(expected.resourceVersion().orElse(null))
            .endMetadata()
            .addToData(KEY, MAPPER.writeValueAsString(updated))
            .build();
    try {
      return Optional.of(
          versioned(
              updated,
              expected.resourceVersion().isPresent()
                  ? api.update(configMap)
                  : api.create(configMap)));
    } catch (KubernetesApiException e) {
      if (e.statusCode() == KubernetesApiException.CONFLICT
          || (e.statusCode() == KubernetesApiException.NOT_FOUND
              && expected.resourceVersion().isPresent())) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private static Versioned versioned(EvictionApprovals approvals, ConfigMap configMap) {
    return new Versioned(approvals, Optional.of(configMap.getMetadata().getResourceVersion()));
  }
}
