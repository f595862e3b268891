// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.DisruptionBudgetInfo;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerKinds;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Reads snapshots of the Kafka pods from the API server.
 *
 * <p>A snapshot is cached briefly so that all nodes in one observation share it. Thread-safe.
 */
public final class PodSnapshotReader {

  /** The maximum age of a cached snapshot, measured from the start of its fetch. */
  public static final Duration CACHE_TTL = Duration.ofMillis(200);

  private static final String STRIMZI_VERSION = "v1beta2";

  private final NamespacedApi api;
  private final PodRollSettings settings;
  private final StrimziGuard strimziGuard;
  private final PodPlacementReader placementReader;
  private final RestartRequestTracker requestTracker = new RestartRequestTracker();
  private final ReentrantLock lock = new ReentrantLock();
  private @Nullable PodSetSnapshot cachedSnapshot;
  private long cachedAtNanos;
  private long cacheEpoch;

  /** Creates a reader that looks for cordons in every snapshot. */
  public PodSnapshotReader(NamespacedApi api, PodRollSettings settings) {
    this(api, settings, Duration.ZERO);
  }

  /**
   * Creates a reader for frequent observations.
   *
   * @param cordonCheckInterval how long a new cordon may go unseen, unless {@link #invalidate} is
   *     called
   */
  public PodSnapshotReader(
      NamespacedApi api, PodRollSettings settings, Duration cordonCheckInterval) {
    this.api = api;
    this.settings = settings;
    this.strimziGuard = new StrimziGuard(api);
    this.placementReader = new PodPlacementReader(api, cordonCheckInterval);
  }

  /** Returns the cached snapshot, or fetches a new one if it has expired. */
  public PodSetSnapshot read() throws KubernetesApiException, InterruptedException {
    long nowNanos = System.nanoTime();
    lock.lockInterruptibly();
    try {
      PodSetSnapshot cached = cachedSnapshot;
      if (cached != null && nowNanos - cachedAtNanos < CACHE_TTL.toNanos()) {
        return cached;
      }
      long epoch = cacheEpoch;
      long startNanos = System.nanoTime();
      PodSetSnapshot fresh = fetch();
      if (epoch == cacheEpoch) {
        cachedSnapshot = fresh;
        cachedAtNanos = startNanos;
      }
      return fresh;
    } finally {
      lock.unlock();
    }
  }

  /** Fetches one pod, whether or not it is selected. */
  public Optional<PodInfo> readPod(String name) throws KubernetesApiException {
    return api.get(Pod.class, name).map(pod -> ResourceMapper.toPodInfo(pod, settings.container()));
  }

  /** Returns whether the pod runs a node of the Kafka cluster, according to its labels. */
  public boolean isSelected(PodInfo pod) {
    return settings.selections().stream().anyMatch(selection -> selection.matches(pod.labels()));
  }

  /** Returns when a restart annotation without a timestamp was first observed. */
  public Instant firstSeen(String uid, String annotation, String value) {
    return requestTracker.firstSeen(uid, annotation, value, Clock.systemUTC());
  }

  /** Discards the cached snapshot. Must be called after evicting or deleting a pod. */
  public void invalidate() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      cacheEpoch++;
      cachedSnapshot = null;
      placementReader.invalidate();
    } finally {
      lock.unlock();
    }
  }

  /** Rises with each {@link #invalidate}, so that other caches can follow. */
  long cacheEpoch() {
    lock.lock();
    try {
      return cacheEpoch;
    } finally {
      lock.unlock();
    }
  }

  private PodSetSnapshot fetch() throws KubernetesApiException {
    PodSetSnapshot partial = readPodsAndOwners();
    return new PodSetSnapshot(
        partial.selections(),
        partial.pods(),
        partial.owners(),
        fetchBudgets(),
        placementReader.read(partial.pods()));
  }

  /** Fetches a new snapshot that has neither disruption budgets nor placements. */
  public PodSetSnapshot readPodsAndOwners() throws KubernetesApiException {
    Map<String, PodInfo> pods = new LinkedHashMap<>();
    for (PodNodeMapping selection : settings.selections()) {
      for (var pod : api.list(Pod.class, selection.labelSelector())) {
        PodInfo podInfo = ResourceMapper.toPodInfo(pod, settings.container());
        if (selection.matches(podInfo.labels())) {
          pods.putIfAbsent(podInfo.uid(), podInfo);
        }
      }
    }
    List<PodInfo> selectedPods = List.copyOf(pods.values());
    return new PodSetSnapshot(
        settings.selections(), selectedPods, fetchOwners(selectedPods), List.of(), Map.of());
  }

  private Map<String, PodOwnerInfo> fetchOwners(List<PodInfo> pods) throws KubernetesApiException {
    Map<String, PodOwnerInfo> owners = new TreeMap<>();
    for (String cluster : strimziClusters(pods)) {
      Optional<String> forbiddenReason = strimziGuard.forbiddenReason(cluster);
      var podSetType =
          api.preferredType(
              PodOwnerKinds.STRIMZI_GROUP, PodOwnerKinds.STRIMZI_POD_SET, STRIMZI_VERSION);
      String selector = PodNodeMapping.strimzi(cluster).labelSelector();
      for (GenericKubernetesResource set : api.list(podSetType, selector)) {
        PodOwnerInfo owner = ResourceMapper.toOwnerInfo(set).withForbiddenReason(forbiddenReason);
        owners.put(owner.uid(), owner);
      }
    }
    boolean selectsOnlyStrimzi =
        settings.selections().stream()
            .allMatch(selection -> selection.strimziCluster().isPresent());
    if (!selectsOnlyStrimzi || pods.stream().anyMatch(PodInfo::isOwnedByStatefulSet)) {
      for (var set : api.list(StatefulSet.class, "")) {
        PodOwnerInfo owner = StatefulSetMapper.toOwnerInfo(set, pods);
        owners.put(owner.uid(), owner);
      }
    }
    return owners;
  }

  /** Returns the Strimzi clusters that are selected by name or own a selected pod. */
  private Set<String> strimziClusters(List<PodInfo> pods) {
    Set<String> clusters = new TreeSet<>();
    settings.selections().forEach(selection -> selection.strimziCluster().ifPresent(clusters::add));
    pods.stream()
        .filter(PodInfo::isOwnedByStrimzi)
        .flatMap(pod -> PodNodeMapping.strimziCluster(pod.labels()).stream())
        .forEach(clusters::add);
    return clusters;
  }

  private List<DisruptionBudgetInfo> fetchBudgets() throws KubernetesApiException {
    if (settings.action() == RestartMethod.DELETE) {
      return List.of();
    }
    var budgetType = api.preferredType("policy", "PodDisruptionBudget", "v1");
    List<DisruptionBudgetInfo> result = new ArrayList<>();
    for (GenericKubernetesResource budget : api.list(budgetType, "")) {
      result.add(ResourceMapper.toBudgetInfo(budget));
    }
    return result;
  }
}
