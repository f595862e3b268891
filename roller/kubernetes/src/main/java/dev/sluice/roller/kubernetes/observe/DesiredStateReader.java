// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.DesiredState;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerKinds;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.ConfigLocation;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.model.TextExcerpts;
import dev.sluice.roller.runtime.model.RollNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Reads the {@link DesiredState}, without a cache and without asking Kafka. */
public final class DesiredStateReader {
  private static final String SECRET = "Secret/";
  private static final String CONFIG_MAP = "ConfigMap/";

  private final NamespacedApi api;
  private final PodRollSettings settings;
  private final PodSnapshotReader reader;

  public DesiredStateReader(NamespacedApi api, PodRollSettings settings) {
    this.api = api;
    this.settings = settings;
    this.reader = new PodSnapshotReader(api, settings);
  }

  /** Reads the state, with the configurations that the settings and the annotations name. */
  public DesiredState read() throws IOException {
    PodSetSnapshot snapshot = reader.readPodsAndOwners();
    return toState(snapshot, findConfigs(snapshot));
  }

  /** Reads the state, with the keys of another reader's {@link DesiredState#configs}. */
  public DesiredState read(Set<String> configs) throws KubernetesApiException {
    return toState(reader.readPodsAndOwners(), configs);
  }

  private Set<String> findConfigs(PodSetSnapshot snapshot) {
    Set<String> configs = new TreeSet<>();
    for (RollNode node : snapshot.nodes()) {
      try {
        Optional<ConfigLocation> location = ConfigLocator.find(node, snapshot, settings);
        location.ifPresent(it -> configs.add((it.secret() ? SECRET : CONFIG_MAP) + it.name()));
      } catch (IOException _) {
        // The observation of the node fails in the same way, so the node is never up to date.
      }
    }
    return configs;
  }

  private DesiredState toState(PodSetSnapshot snapshot, Set<String> configs)
      throws KubernetesApiException {
    SortedMap<String, String> generations = new TreeMap<>();
    SortedSet<String> requests = new TreeSet<>();
    SortedSet<String> podUids = new TreeSet<>();
    String unknownTemplate = "";
    for (PodOwnerInfo owner : snapshot.ownersOfKafkaPods()) {
      String name = owner.kind() + "/" + owner.name();
      generations.put(name, owner.uid() + "/" + owner.generation());
      requests.addAll(describeRequests(name, owner.annotations(), owner.annotationTimes()));
      if (owner.kind().equals(PodOwnerKinds.STATEFUL_SET) && owner.updateRevision().isEmpty()) {
        unknownTemplate = "Kubernetes has not yet observed the latest generation of " + name;
      }
    }
    for (PodInfo pod : snapshot.pods()) {
      podUids.add(pod.uid());
      requests.addAll(describeRequests("Pod/" + pod.name(), pod.annotations(), Map.of()));
      if (snapshot.ownerOf(pod).isEmpty()) {
        unknownTemplate =
            "pod %s has no StatefulSet or StrimziPodSet, so its template is unknown"
                .formatted(pod.name());
      }
    }
    SortedMap<String, String> versions = new TreeMap<>();
    for (String config : configs) {
      versions.put(config, readVersion(config));
    }
    return new DesiredState(generations, requests, versions, podUids, unknownTemplate);
  }

  /** The time tells a new request from an earlier one with the same text. */
  private static List<String> describeRequests(
      String resource, Map<String, String> annotations, Map<String, Instant> times) {
    List<String> requests = new ArrayList<>();
    for (RestartAnnotations.Request request : RestartAnnotations.parse(annotations)) {
      Instant time = times.get(request.annotation());
      requests.add(request.describe(resource) + (time == null ? "" : " at " + time));
    }
    String location = annotations.get(Annotations.CONFIGURATION);
    if (location != null) {
      requests.add("configuration of " + resource + TextExcerpts.afterColon(location));
    }
    return requests;
  }

  private String readVersion(String config) throws KubernetesApiException {
    String name = config.substring(config.indexOf('/') + 1);
    Optional<? extends HasMetadata> resource =
        config.startsWith(SECRET) ? api.get(Secret.class, name) : api.get(ConfigMap.class, name);
    return resource.map(found -> found.getMetadata().getResourceVersion()).orElse("missing");
  }
}
