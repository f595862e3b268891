// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static java.util.Objects.requireNonNullElse;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.LabelSelector;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodPlacement;
import dev.sluice.roller.kubernetes.model.UnavailableNode;
import dev.sluice.roller.kubernetes.model.VolumeMountInfo.Source;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeCondition;
import io.fabric8.kubernetes.api.model.NodeList;
import io.fabric8.kubernetes.api.model.NodeSpec;
import io.fabric8.kubernetes.api.model.NodeStatus;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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

  private final NamespacedApi api;

  /**
   * By pod UID, the alternative selectors of the nodes that can attach all of the pod's volumes.
   */
  private final Map<String, List<LabelSelector>> volumeAffinities = new HashMap<>();

  /** By pod UID, when an unscheduled pod was last seen to wait for a node. */
  private final Map<String, Long> awaitedNodeNanos = new HashMap<>();

  PodPlacementReader(NamespacedApi api) {
    this.api = api;
  }

  /** Returns the placements by pod UID. */
  Map<String, PodPlacement> read(List<PodInfo> pods) throws KubernetesApiException {
    Set<String> uids = pods.stream().map(PodInfo::uid).collect(Collectors.toSet());
    volumeAffinities.keySet().retainAll(uids);
    awaitedNodeNanos.keySet().retainAll(uids);
    Map<String, PodPlacement> placements = new HashMap<>();
    try {
      var cordonedOnly = new ListOptionsBuilder().withFieldSelector("spec.unschedulable=true");
      List<UnavailableNode> cordoned = listUnavailable(cordonedOnly).nodes();
      if (!pods.isEmpty()) {
        var _ = volumeAffinity(pods.getFirst()); // Reveals a missing permission before it matters.
      }
      for (PodInfo pod : pods) {
        placements.put(pod.uid(), place(pod, cordoned));
      }
    } catch (KubernetesApiException e) {
      if (e.statusCode() != KubernetesApiException.FORBIDDEN) {
        throw e;
      }
      uids.forEach(uid -> placements.putIfAbsent(uid, new PodPlacement.Hidden()));
    }
    return placements;
  }

  private PodPlacement place(PodInfo pod, List<UnavailableNode> cordoned)
      throws KubernetesApiException {
    if (pod.nodeName().isEmpty()) {
      return placeUnscheduled(pod, volumeAffinity(pod), cordoned);
    }
    Optional<UnavailableNode> own =
        cordoned.stream().filter(node -> node.name().equals(pod.nodeName())).findFirst();
    // Kubernetes marks the pods of a node that is not ready as not ready (MarkPodsNotReady).
    if (own.isEmpty() && !pod.ready()) {
      own = api.getNode(pod.nodeName()).flatMap(PodPlacementReader::toUnavailable);
    }
    if (own.isEmpty()) {
      return new PodPlacement.Unhindered();
    }
    boolean hasHostPath =
        pod.kafkaMounts().stream().anyMatch(mount -> mount.source() instanceof Source.HostPath);
    return new PodPlacement.OnUnavailableNode(
        own.get(), hasHostPath || findIfNoneIsAvailable(volumeAffinity(pod)).isPresent());
  }

  private PodPlacement placeUnscheduled(
      PodInfo pod, List<LabelSelector> affinity, List<UnavailableNode> cordoned)
      throws KubernetesApiException {
    // The pod's other constraints, such as an anti-affinity, may rule out all but a cordoned node.
    Optional<UnavailableNode> awaited =
        findIfNoneIsAvailable(affinity)
            .or(() -> cordoned.stream().filter(node -> fits(node, affinity)).findFirst());
    long nowNanos = System.nanoTime();
    if (awaited.isPresent()) {
      awaitedNodeNanos.put(pod.uid(), nowNanos);
      return new PodPlacement.AwaitsNode(awaited.get());
    }
    Long lastNanos = awaitedNodeNanos.get(pod.uid());
    if (lastNanos != null && nowNanos - lastNanos < SCHEDULER_DELAY.toNanos()) {
      return new PodPlacement.AwaitsScheduler();
    }
    return new PodPlacement.Unhindered();
  }

  private static boolean fits(UnavailableNode node, List<LabelSelector> affinity) {
    return affinity.stream().anyMatch(selector -> selector.matches(node.labels()));
  }

  /** Returns one of the nodes that fit, unless any of them is available. */
  private Optional<UnavailableNode> findIfNoneIsAvailable(List<LabelSelector> affinity)
      throws KubernetesApiException {
    List<UnavailableNode> unavailable = new ArrayList<>();
    for (LabelSelector selector : affinity) {
      Listing listing =
          listUnavailable(new ListOptionsBuilder().withLabelSelector(selector.toQuery()));
      if (listing.endedAtAvailableNode()) {
        return Optional.empty();
      }
      unavailable.addAll(listing.nodes());
    }
    // An uncordon is the easiest way out.
    return unavailable.stream().min(Comparator.comparing(node -> node.notReadySince().isPresent()));
  }

  private record Listing(List<UnavailableNode> nodes, boolean endedAtAvailableNode) {}

  /** Lists nodes up to the first that is available. */
  private Listing listUnavailable(ListOptionsBuilder options) throws KubernetesApiException {
    List<UnavailableNode> nodes = new ArrayList<>();
    while (true) {
      NodeList page = api.listNodes(options.withLimit(PAGE_SIZE).build());
      for (Node node : page.getItems()) {
        Optional<UnavailableNode> unavailable = toUnavailable(node);
        if (unavailable.isEmpty()) {
          return new Listing(nodes, true);
        }
        nodes.add(unavailable.get());
      }
      String continueToken =
          page.getMetadata() == null
              ? ""
              : ResourceMapper.nullToEmpty(page.getMetadata().getContinue());
      if (continueToken.isEmpty()) {
        return new Listing(nodes, false);
      }
      options.withContinue(continueToken);
    }
  }

  private static Optional<UnavailableNode> toUnavailable(Node node) {
    Optional<Instant> notReadySince = Optional.empty();
    for (NodeCondition condition :
        requireNonNullElse(node.getStatus(), new NodeStatus()).getConditions()) {
      if ("Ready".equals(condition.getType()) && !"True".equals(condition.getStatus())) {
        notReadySince =
            Optional.of(
                ResourceMapper.parseInstant(condition.getLastTransitionTime())
                    .orElse(Instant.EPOCH));
      }
    }
    NodeSpec spec = requireNonNullElse(node.getSpec(), new NodeSpec());
    boolean outOfService =
        spec.getTaints().stream()
            .anyMatch(taint -> UnavailableNode.OUT_OF_SERVICE_TAINT.equals(taint.getKey()));
    if (notReadySince.isEmpty() && !outOfService && !Boolean.TRUE.equals(spec.getUnschedulable())) {
      return Optional.empty();
    }
    ObjectMeta metadata = node.getMetadata();
    return Optional.of(
        new UnavailableNode(metadata.getName(), metadata.getLabels(), notReadySince, outOfService));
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
        affinity = intersect(affinity, nodeAffinityOf(volume.get()));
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

  /** The scheduler compares only a node's labels with a volume's terms (CheckNodeAffinity). */
  private static List<LabelSelector> nodeAffinityOf(PersistentVolume volume) {
    var affinity = volume.getSpec().getNodeAffinity();
    if (affinity == null || affinity.getRequired() == null) {
      return List.of(LabelSelector.ALL);
    }
    List<LabelSelector> selectors = new ArrayList<>();
    for (var term : affinity.getRequired().getNodeSelectorTerms()) {
      selectors.add(
          new LabelSelector(
              term.getMatchExpressions().stream()
                  .map(
                      it ->
                          new LabelSelector.Expression(
                              it.getKey(), it.getOperator(), it.getValues()))
                  .toList()));
    }
    return selectors;
  }

  private static List<LabelSelector> intersect(
      List<LabelSelector> first, List<LabelSelector> second) {
    return first.stream().flatMap(one -> second.stream().map(one::and)).toList();
  }
}
