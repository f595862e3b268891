// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import io.fabric8.kubernetes.api.model.ConfigMap;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * What a pipeline needs from a journal's ConfigMap. The roll's entries are not parsed.
 *
 * @param name the name of the ConfigMap, and of the cluster's Lease
 * @param status empty if no {@code roll serve} has written one
 * @param retryRequested whether the operator has answered a halt, and the roller has yet to react
 */
public record JournalSummary(String name, Optional<ServeStatus> status, boolean retryRequested) {
  /** Returns the names of the journals in the namespace. */
  public static List<String> listNames(NamespacedApi api) throws KubernetesApiException {
    return api.list(ConfigMap.class, ConfigMapJournal.LABEL + "=sluice").stream()
        .map(configMap -> configMap.getMetadata().getName())
        .filter(name -> name.startsWith(ResourceNames.PREFIX))
        .toList();
  }

  /** Returns empty if the journal does not exist. */
  public static Optional<JournalSummary> read(NamespacedApi api, String name) throws IOException {
    Optional<ConfigMap> configMap = api.get(ConfigMap.class, name);
    if (configMap.isEmpty()) {
      return Optional.empty();
    }
    String json = ConfigMapJournal.dataOf(configMap.get()).get(ServeStatus.KEY);
    Optional<ServeStatus> status =
        json == null ? Optional.empty() : Optional.of(ServeStatus.decode(json, name));
    boolean retryRequested = ConfigMapJournal.resolutionOf(configMap.get()).retry();
    return Optional.of(new JournalSummary(name, status, retryRequested));
  }
}
