// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static java.util.Objects.requireNonNullElse;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.LabelSelector;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodPlacement;
import dev.sluice.roller.kubernetes.model.SchedulingConstraints.AntiAffinity;
import dev.sluice.roller.kubernetes.model.SchedulingConstraints.Spread;
import dev.sluice.roller.kubernetes.model.UnavailableNode;
import dev.sluice.roller.kubernetes.model.VolumeMountInfo.Source;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeCondition;
import io.fabric8.kubernetes.api.model.NodeList;
import io.fabric8.kubernetes.api.model.NodeSpec;
import io.fabric8.kubernetes.api.model.NodeStatus;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Taint;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the cordons and node failures that stand in the way of the Kafka pods.
 *
 * <p>A cluster can have thousands of nodes. So while all pods are ready, only the cordoned nodes
 * are listed, and the API server filters any further listing. Not thread-safe.
 */
final class PodPlacementReader {
  /** Outlasts the scheduler's longest backoff ({@code podMaxBackoffSeconds}, 10 by default). */
  private static final Duration SCHEDULER_DELAY = Duration.ofSeconds(30);

  private static final long PAGE_SIZE = 50;

  /** The taints that go away when a node becomes available. */
  private static final Set<String> UNAVAILABILITY_TAINTS =
      Set.of(
          "node.kubernetes.io/unschedulable",
          "node.kubernetes.io/not-ready",
          "node.kubernetes.io/unreachable",
          UnavailableNode.OUT_OF_SERVICE_TAINT);

  private final NamespacedApi api;

  /**
   * By pod UID, the alternative selectors of the nodes that can attach all of the pod's volumes.
   */
  private final Map<String, List<LabelSelector>> volumeAffinities = new HashMap<>();

  /** By pod UID, the labels of the pod's node, whose zone and host name do not change. */
  private final Map<String, Map<String, String>> nodeLabels = new HashMap<>();

  /** By pod UID, when an unscheduled pod was last seen to wait for a node. */
  private final Map<String, Long> awaitedNodeNanos = new HashMap<>();

  private final Duration cordonCheckInterval;
  private long noCordonUntilNanos = System.nanoTime();

  PodPlacementReader(NamespacedApi api, Duration cordonCheckInterval) {
    this.api = api;
    this.cordonCheckInterval = cordonCheckInterval;
  }

  /** Returns the placements by pod UID. */
  Map<String, PodPlacement> read(List<PodInfo> pods) throws KubernetesApiException {
    Set<String> uids = pods.stream().map(PodInfo::uid).collect(Collectors.toSet());
    volumeAffinities.keySet().retainAll(uids);
    nodeLabels.keySet().retainAll(uids);
    awaitedNodeNanos.keySet().retainAll(uids);
    Map<String, PodPlacement> placements = new HashMap<>();
    try {
      List<Node> cordoned = listCordoned(pods);
      if (!pods.isEmpty()) {
        var _ = volumeAffinity(pods.getFirst()); // Reveals a missing permission before it matters.
      }
      for (PodInfo pod : pods) {
        PodPlacement placement =
            pod.nodeName().isEmpty()
                ? placeUnscheduled(pod, pods, cordoned)
                : placeScheduled(pod, pods, cordoned);
        placements.put(pod.uid(), placement);
      }
    } catch (KubernetesApiException e) {
      if (e.statusCode() != KubernetesApiException.FORBIDDEN) {
        throw e;
      }
      uids.forEach(uid -> placements.putIfAbsent(uid, new PodPlacement.Hidden()));
    }
    return placements;
  }

  /** Makes the next read list the nodes. */
  void invalidate() {
    noCordonUntilNanos = System.nanoTime();
  }

  /** Skips the listing if a recent one found no pod on a cordoned node, and all are scheduled. */
  private List<Node> listCordoned(List<PodInfo> pods) throws KubernetesApiException {
    List<Node> cordoned = new ArrayList<>();
    long nowNanos = System.nanoTime();
    boolean allScheduled = pods.stream().noneMatch(pod -> pod.nodeName().isEmpty());
    if (allScheduled && nowNanos - noCordonUntilNanos < 0) {
      return cordoned;
    }
    var cordonedOnly = new ListOptionsBuilder().withFieldSelector("spec.unschedulable=true");
    boolean _ = listUntil(cordonedOnly, _ -> false, cordoned);
    Set<String> used = pods.stream().map(PodInfo::nodeName).collect(Collectors.toSet());
    boolean matters =
        cordoned.stream().anyMatch(node -> used.contains(node.getMetadata().getName()));
    noCordonUntilNanos = matters ? nowNanos : nowNanos + cordonCheckInterval.toNanos();
    return cordoned;
  }

  private PodPlacement placeScheduled(PodInfo pod, List<PodInfo> pods, List<Node> cordoned)
      throws KubernetesApiException {
    Optional<Node> own =
        cordoned.stream()
            .filter(node -> node.getMetadata().getName().equals(pod.nodeName()))
            .findFirst();
    // Kubernetes marks the pods of a node that is not ready as not ready (MarkPodsNotReady).
    if (own.isEmpty() && !pod.ready()) {
      own = api.getNode(pod.nodeName());
    }
    Optional<UnavailableNode> unavailable = own.flatMap(PodPlacementReader::toUnavailable);
    if (unavailable.isEmpty()) {
      return new PodPlacement.Unhindered(
          own.flatMap(PodPlacementReader::findReadyCondition)
              .map(PodPlacementReader::since)
              .orElse(Instant.EPOCH));
    }
    boolean hasHostPath =
        pod.kafkaMounts().stream().anyMatch(mount -> mount.source() instanceof Source.HostPath);
    List<LabelSelector> selectors = selectorsOf(pod, pods);
    List<Node> listed = new ArrayList<>();
    if (!hasHostPath && findAvailableNode(pod, selectors, listed)) {
      return new PodPlacement.OnUnavailableNode(unavailable.get(), false, Optional.empty());
    }
    listed.removeIf(node -> node.getMetadata().getName().equals(pod.nodeName()));
    Optional<UnavailableNode> alternative =
        findEasiestWayOut(pod, selectors, listed).filter(node -> node.notReadySince().isEmpty());
    return new PodPlacement.OnUnavailableNode(unavailable.get(), true, alternative);
  }

  private PodPlacement placeUnscheduled(PodInfo pod, List<PodInfo> pods, List<Node> cordoned)
      throws KubernetesApiException {
    List<LabelSelector> selectors = selectorsOf(pod, pods);
    List<Node> listed = new ArrayList<>();
    // The available nodes may lack what Sluice does not check, such as free memory.
    List<Node> candidates = findAvailableNode(pod, selectors, listed) ? cordoned : listed;
    Optional<UnavailableNode> awaited = findEasiestWayOut(pod, selectors, candidates);
    long nowNanos = System.nanoTime();
    if (awaited.isPresent()) {
      awaitedNodeNanos.put(pod.uid(), nowNanos);
      return new PodPlacement.AwaitsNode(awaited.get());
    }
    Long lastNanos = awaitedNodeNanos.get(pod.uid());
    if (lastNanos != null && nowNanos - lastNanos < SCHEDULER_DELAY.toNanos()) {
      return new PodPlacement.AwaitsScheduler();
    }
    return new PodPlacement.Unhindered(Instant.EPOCH);
  }

  /**
   * Returns the unavailable node that fits the pod and is easiest to make available. A ready node
   * that is out of service comes first, because its taint has only been forgotten.
   */
  private static Optional<UnavailableNode> findEasiestWayOut(
      PodInfo pod, List<LabelSelector> selectors, List<Node> nodes) {
    return nodes.stream()
        .filter(node -> fits(node, pod, selectors))
        .flatMap(node -> toUnavailable(node).stream())
        .min(
            Comparator.comparing((UnavailableNode node) -> node.notReadySince().isPresent())
                .thenComparing(node -> !node.outOfService()));
  }

  /** Returns the alternative selectors of the nodes that could take the pod, apart from taints. */
  private List<LabelSelector> selectorsOf(PodInfo pod, List<PodInfo> pods)
      throws KubernetesApiException {
    List<LabelSelector.Expression> avoided = new ArrayList<>();
    for (AntiAffinity term : pod.constraints().antiAffinities()) {
      Set<String> taken = countOthers(pod, pods, term.pods(), term.topologyKey()).keySet();
      avoided.addAll(excluding(term.topologyKey(), taken));
    }
    List<PodInfo> remaining =
        pods.stream().filter(it -> it.deletionRequestedAt().isEmpty()).toList();
    for (Spread spread : pod.constraints().spreads()) {
      String key = spread.topologyKey();
      Map<String, Integer> counts = countOthers(pod, remaining, spread.pods(), key);
      boolean hasEmptyDomain = hasDomainBesides(counts.keySet(), pod, spread);
      List<String> full =
          spread.findFullDomains(counts, hasEmptyDomain, spread.pods().matches(pod.labels()));
      avoided.add(new LabelSelector.Expression(key, "Exists", List.of()));
      avoided.addAll(excluding(key, full));
    }
    return LabelSelector.intersect(
        LabelSelector.intersect(volumeAffinity(pod), pod.constraints().nodeSelectors()),
        List.of(new LabelSelector(avoided)));
  }

  /** Counts the other selected pods in each domain. Sluice sees only the Kafka pods. */
  private Map<String, Integer> countOthers(
      PodInfo pod, List<PodInfo> pods, LabelSelector selector, String topologyKey)
      throws KubernetesApiException {
    Map<String, Integer> counts = new TreeMap<>();
    for (PodInfo other : pods) {
      boolean isSelected = !other.uid().equals(pod.uid()) && selector.matches(other.labels());
      if (isSelected && !other.nodeName().isEmpty()) {
        String domain = nodeLabelsOf(other).get(topologyKey);
        if (domain != null) {
          counts.merge(domain, 1, Integer::sum);
        }
      }
    }
    return counts;
  }

  private static List<LabelSelector.Expression> excluding(String key, Collection<String> domains) {
    if (domains.isEmpty()) {
      return List.of();
    }
    return List.of(new LabelSelector.Expression(key, "NotIn", List.copyOf(domains)));
  }

  /** Returns whether the constraint counts a node outside the given domains, available or not. */
  private boolean hasDomainBesides(Set<String> domains, PodInfo pod, Spread spread)
      throws KubernetesApiException {
    List<LabelSelector.Expression> elsewhere =
        new ArrayList<>(excluding(spread.topologyKey(), domains));
    elsewhere.add(new LabelSelector.Expression(spread.topologyKey(), "Exists", List.of()));
    List<LabelSelector> eligible =
        spread.honorsAffinity() ? pod.constraints().nodeSelectors() : List.of(LabelSelector.ALL);
    for (LabelSelector selector :
        LabelSelector.intersect(eligible, List.of(new LabelSelector(elsewhere)))) {
      var options = new ListOptionsBuilder().withLabelSelector(selector.toQuery());
      if (listUntil(
          options, node -> selector.matches(node.getMetadata().getLabels()), new ArrayList<>())) {
        return true;
      }
    }
    return false;
  }

  private Map<String, String> nodeLabelsOf(PodInfo pod) throws KubernetesApiException {
    Map<String, String> labels = nodeLabels.get(pod.uid());
    if (labels == null) {
      labels =
          api.getNode(pod.nodeName()).map(node -> node.getMetadata().getLabels()).orElse(Map.of());
      nodeLabels.put(pod.uid(), labels);
    }
    return labels;
  }

  /** Returns whether the node could take the pod, once it is available. */
  private static boolean fits(Node node, PodInfo pod, List<LabelSelector> selectors) {
    for (Taint taint : requireNonNullElse(node.getSpec(), new NodeSpec()).getTaints()) {
      String value = ResourceMapper.nullToEmpty(taint.getValue());
      if (!UNAVAILABILITY_TAINTS.contains(taint.getKey())
          && !pod.constraints().tolerates(taint.getKey(), value, taint.getEffect())) {
        return false;
      }
    }
    return selectors.stream()
        .anyMatch(selector -> selector.matches(node.getMetadata().getLabels()));
  }

  /**
   * Returns whether an available node fits the pod.
   *
   * @param listed receives the unavailable nodes that the search has come across
   */
  private boolean findAvailableNode(PodInfo pod, List<LabelSelector> selectors, List<Node> listed)
      throws KubernetesApiException {
    Predicate<Node> takesPod = node -> toUnavailable(node).isEmpty() && fits(node, pod, selectors);
    for (LabelSelector selector : selectors) {
      var options = new ListOptionsBuilder().withLabelSelector(selector.toQuery());
      if (listUntil(options, takesPod, listed)) {
        return true;
      }
    }
    return false;
  }

  /** Collects the unavailable nodes until a node is wanted, and returns whether one was. */
  private boolean listUntil(ListOptionsBuilder options, Predicate<Node> wanted, List<Node> listed)
      throws KubernetesApiException {
    while (true) {
      NodeList page = api.listNodes(options.withLimit(PAGE_SIZE).build());
      for (Node node : page.getItems()) {
        if (wanted.test(node)) {
          return true;
        }
        if (toUnavailable(node).isPresent()) {
          listed.add(node);
        }
      }
      String continueToken =
          page.getMetadata() == null
              ? ""
              : ResourceMapper.nullToEmpty(page.getMetadata().getContinue());
      if (continueToken.isEmpty()) {
        return false;
      }
      options.withContinue(continueToken);
    }
  }

  private static Optional<UnavailableNode> toUnavailable(Node node) {
    Optional<Instant> notReadySince =
        findReadyCondition(node)
            .filter(ready -> !"True".equals(ready.getStatus()))
            .map(PodPlacementReader::since);
    NodeSpec spec = requireNonNullElse(node.getSpec(), new NodeSpec());
    boolean outOfService =
        spec.getTaints().stream()
            .anyMatch(taint -> UnavailableNode.OUT_OF_SERVICE_TAINT.equals(taint.getKey()));
    if (notReadySince.isEmpty() && !outOfService && !Boolean.TRUE.equals(spec.getUnschedulable())) {
      return Optional.empty();
    }
    return Optional.of(
        new UnavailableNode(node.getMetadata().getName(), notReadySince, outOfService));
  }

  private static Optional<NodeCondition> findReadyCondition(Node node) {
    return requireNonNullElse(node.getStatus(), new NodeStatus()).getConditions().stream()
        .filter(condition -> "Ready".equals(condition.getType()))
        .findFirst();
  }

  private static Instant since(NodeCondition condition) {
    return ResourceMapper.parseInstant(condition.getLastTransitionTime()).orElse(Instant.EPOCH);
  }

  /** A bound claim keeps its volume for as long as a pod uses it, so each pod is looked up once. */
  private List<LabelSelector> volumeAffinity(PodInfo pod) throws KubernetesApiException {
    List<LabelSelector> known = volumeAffinities.get(pod.uid());
    if (known != null) {
      return known;
    }
    List<LabelSelector> affinity = List.of(LabelSelector.ALL);
    boolean allBound = true;
    for (String claimName : pod.claimNames()) {
      Optional<PersistentVolume> volume = findVolume(claimName);
      allBound &= volume.isPresent();
      if (volume.isPresent()) {
        affinity = LabelSelector.intersect(affinity, SchedulingMapper.nodeAffinityOf(volume.get()));
      }
    }
    if (allBound) {
      volumeAffinities.put(pod.uid(), affinity);
    }
    return affinity;
  }

  private Optional<PersistentVolume> findVolume(String claimName) throws KubernetesApiException {
    Optional<String> name =
        api.get(PersistentVolumeClaim.class, claimName)
            .flatMap(claim -> ResourceMapper.nonEmpty(claim.getSpec().getVolumeName()));
    return name.isEmpty() ? Optional.empty() : api.getPersistentVolume(name.get());
  }
}
