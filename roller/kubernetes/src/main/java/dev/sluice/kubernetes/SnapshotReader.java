package dev.sluice.kubernetes;

import dev.sluice.kubernetes.KubernetesSettings.Action;
import dev.sluice.kubernetes.NamespacedApi.Kind;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.PodList;
import io.fabric8.kubernetes.api.model.apps.StatefulSetList;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads snapshots of the Kafka pods from the API server.
 *
 * <p>A snapshot is cached briefly so that all nodes in one observation share it. Thread-safe.
 */
final class SnapshotReader {

  /** The maximum age of a cached snapshot, measured from the start of its fetch. */
  static final Duration SHARED = Duration.ofMillis(200);

  /** The maximum number of Kubernetes nodes fetched per snapshot. */
  private static final int NODES_MAX = 20;

  private static final String STRIMZI_VERSION = "v1beta2";
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotReader.class);

  private final NamespacedApi api;
  private final KubernetesSettings settings;
  private final StrimziGuard strimzi;
  private final RestartRequestTracker requests = new RestartRequestTracker();
  private final ReentrantLock lock = new ReentrantLock();
  private @Nullable PodSetSnapshot last;
  private long lastBegan;
  private long actions;
  private @Nullable Kind budgets;
  private boolean nodesForbidden;

  SnapshotReader(NamespacedApi api, KubernetesSettings settings) {
    this.api = api;
    this.settings = settings;
    this.strimzi = new StrimziGuard(api);
  }

  /** Returns the cached snapshot, or fetches a new one if it has expired. */
  PodSetSnapshot read() throws ApiException, InterruptedException {
    long now = System.nanoTime();
    lock.lockInterruptibly();
    try {
      PodSetSnapshot shared = last;
      if (shared != null && lastBegan - now > -SHARED.toNanos()) {
        return shared;
      }
      long before = actions;
      long began = System.nanoTime();
      PodSetSnapshot fresh = fetch();
      if (before == actions) {
        last = fresh;
        lastBegan = began;
      }
      return fresh;
    } finally {
      lock.unlock();
    }
  }

  /** Returns when a restart annotation without a timestamp was first observed. */
  Instant firstSeen(String uid, String annotation, String value) {
    return requests.first(uid, annotation, value, Clock.systemUTC());
  }

  /** Discards the cached snapshot. Must be called after evicting or deleting a pod. */
  void changed() throws InterruptedException {
    lock.lockInterruptibly();
    try {
      actions++;
      last = null;
    } finally {
      lock.unlock();
    }
  }

  private PodSetSnapshot fetch() throws ApiException {
    Map<String, PodInfo> pods = new LinkedHashMap<>();
    for (PodSelection selection : settings.selections()) {
      for (var pod : api.list(Kind.PODS, selection.selector(), PodList.class)) {
        PodInfo facts = ResourceMapper.pod(pod, settings.container());
        if (selection.matches(facts.labels())) {
          pods.putIfAbsent(facts.uid(), facts);
        }
      }
    }
    List<PodInfo> all = List.copyOf(pods.values());
    return new PodSetSnapshot(settings.selections(), all, owners(all), budgets(), unwell(all));
  }

  private Map<String, OwnerInfo> owners(List<PodInfo> pods) throws ApiException {
    Map<String, OwnerInfo> owners = new TreeMap<>();
    for (String cluster : strimziClusters(pods)) {
      Optional<String> forbidden = strimzi.forbids(cluster);
      Kind sets = api.preferred(OwnerKinds.STRIMZI_GROUP, "strimzipodsets", STRIMZI_VERSION);
      String selector = PodSelection.strimzi(cluster).selector();
      for (GenericKubernetesResource set : api.listGeneric(sets, selector)) {
        OwnerInfo facts = ResourceMapper.podSet(set).withForbidden(forbidden);
        owners.put(facts.uid(), facts);
      }
    }
    if (settings.selections().stream().anyMatch(each -> each.strimziCluster().isEmpty())
        || pods.stream().anyMatch(pod -> pod.ofStatefulSet())) {
      for (var set : api.list(Kind.STATEFUL_SETS, "", StatefulSetList.class)) {
        OwnerInfo facts = StatefulSets.facts(set);
        owners.put(facts.uid(), facts);
      }
    }
    return owners;
  }

  /** Returns the Strimzi clusters that are selected by name or own a selected pod. */
  private Set<String> strimziClusters(List<PodInfo> pods) {
    Set<String> clusters = new TreeSet<>();
    settings.selections().forEach(each -> each.strimziCluster().ifPresent(clusters::add));
    pods.stream()
        .filter(PodInfo::ofStrimzi)
        .flatMap(pod -> PodSelection.strimziCluster(pod.labels()).stream())
        .forEach(clusters::add);
    return clusters;
  }

  private List<BudgetInfo> budgets() throws ApiException {
    if (settings.action() == Action.DELETE) {
      return List.of();
    }
    Kind kind = budgets;
    if (kind == null) {
      kind = api.preferred("policy", "poddisruptionbudgets", "v1");
      budgets = kind;
    }
    List<BudgetInfo> found = new ArrayList<>();
    for (GenericKubernetesResource budget : api.listGeneric(kind, "")) {
      found.add(ResourceMapper.budget(budget));
    }
    return found;
  }

  /**
   * Checks the Kubernetes nodes of unready or terminating pods. The result is only diagnostic, so
   * failures are tolerated.
   */
  private Map<String, KubernetesNodeInfo> unwell(List<PodInfo> pods) {
    List<String> names =
        pods.stream()
            .filter(pod -> !pod.ready() || pod.deletion().isPresent())
            .map(PodInfo::node)
            .filter(name -> !name.isEmpty())
            .distinct()
            .limit(NODES_MAX)
            .toList();
    Map<String, KubernetesNodeInfo> unwell = new TreeMap<>();
    for (String name : names) {
      if (nodesForbidden) {
        break;
      }
      try {
        api.getAt("nodes", "/api/v1/nodes/" + name, Node.class)
            .flatMap(ResourceMapper::unwell)
            .ifPresent(node -> unwell.put(name, node));
      } catch (ApiException e) {
        nodesForbidden = e.code() == ApiException.FORBIDDEN;
        LOG.atInfo()
            .addKeyValue("node", name)
            .addKeyValue("why", e.getMessage())
            .log("Node not looked at");
      }
    }
    return unwell;
  }
}
