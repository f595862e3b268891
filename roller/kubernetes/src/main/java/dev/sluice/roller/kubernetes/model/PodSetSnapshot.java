// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A snapshot of the Kafka pods and their related resources.
 *
 * @param owners the pod owners, by UID
 * @param budgets the disruption budgets; empty if the reader evicts no pod
 * @param placements the placement of each pod, by the pod's UID
 */
public record PodSetSnapshot(
    List<PodNodeMapping> selections,
    List<PodInfo> pods,
    Map<String, PodOwnerInfo> owners,
    List<DisruptionBudgetInfo> budgets,
    Map<String, PodPlacement> placements) {

  public PodSetSnapshot {
    pods = List.copyOf(pods);
    owners = Collections.unmodifiableMap(new TreeMap<>(owners));
    budgets = List.copyOf(budgets);
    placements = Map.copyOf(placements);
  }

  public Optional<PodOwnerInfo> ownerOf(PodInfo pod) {
    return pod.owner().map(PodInfo.Owner::uid).map(owners::get);
  }

  /** Returns the owners that have or declare a Kafka pod, unlike others in the namespace. */
  public List<PodOwnerInfo> ownersOfKafkaPods() {
    Set<PodOwnerInfo> withPods = new HashSet<>();
    pods.forEach(pod -> ownerOf(pod).ifPresent(withPods::add));
    return owners.values().stream()
        .filter(owner -> withPods.contains(owner) || declaresKafkaPod(owner))
        .toList();
  }

  private boolean declaresKafkaPod(PodOwnerInfo owner) {
    return owner.podLabels().values().stream()
        .anyMatch(labels -> selections.stream().anyMatch(selection -> selection.matches(labels)));
  }

  /**
   * Returns the pod of a Kafka node.
   *
   * @throws IOException if several pods that are not terminating have this node ID
   */
  public Optional<PodInfo> podOf(int nodeId) throws IOException {
    List<PodInfo> matching = new ArrayList<>();
    for (PodInfo pod : pods) {
      if (nodeIdOf(pod).equals(Optional.of(nodeId))) {
        matching.add(pod);
      }
    }
    List<PodInfo> active =
        matching.stream().filter(pod -> pod.deletionRequestedAt().isEmpty()).toList();
    if (active.size() > 1) {
      throw new IOException(
          "Multiple pods have node ID %d: %s. Use a narrower label selector."
              .formatted(nodeId, active.stream().map(PodInfo::name).toList()));
    }
    if (active.isEmpty()) {
      // Any remaining pods are terminating, so return the newest.
      return matching.stream().max(Comparator.comparing(PodInfo::createdAt));
    }
    return Optional.of(active.getFirst());
  }

  /** Returns the Kafka node ID of a pod, or empty if it is missing or not a number. */
  public Optional<Integer> nodeIdOf(PodInfo pod) {
    return nodeIdOf(selections, pod);
  }

  public static Optional<Integer> nodeIdOf(List<PodNodeMapping> selections, PodInfo pod) {
    return selections.stream()
        .filter(selection -> selection.matches(pod.labels()))
        .findFirst()
        .flatMap(selection -> selection.nodeIdOf(pod.name(), pod.labels(), pod.annotations()));
  }

  /** Returns the owner that declares a node's pod, even if the pod does not exist. */
  public Optional<PodOwnerInfo> ownerOf(int nodeId) {
    return owners.values().stream()
        .filter(owner -> declaredPodName(owner, nodeId).isPresent())
        .findFirst();
  }

  /** Returns the name of a node's pod, even if the pod is only declared by its owner. */
  public Optional<String> podNameOf(int nodeId) throws IOException {
    return podOf(nodeId)
        .map(PodInfo::name)
        .or(() -> ownerOf(nodeId).flatMap(owner -> declaredPodName(owner, nodeId)));
  }

  private Optional<String> declaredPodName(PodOwnerInfo owner, int nodeId) {
    for (var pod : owner.podLabels().entrySet()) {
      Optional<RollNode> node = toRollNode(pod.getKey(), pod.getValue());
      if (node.isPresent() && node.get().id() == nodeId) {
        return Optional.of(pod.getKey());
      }
    }
    return Optional.empty();
  }

  /** Returns all Kafka nodes whose pod exists or is declared by an owner. */
  public List<RollNode> nodes() {
    SortedMap<Integer, RollNode> nodes = new TreeMap<>();
    for (PodOwnerInfo owner : owners.values()) {
      for (var pod : owner.podLabels().entrySet()) {
        toRollNode(pod.getKey(), pod.getValue()).ifPresent(node -> nodes.put(node.id(), node));
      }
    }
    for (PodInfo pod : pods) {
      toRollNode(pod.name(), pod.labels(), pod.annotations())
          .ifPresent(node -> nodes.put(node.id(), node));
    }
    return List.copyOf(nodes.values());
  }

  private Optional<RollNode> toRollNode(String name, Map<String, String> labels) {
    return toRollNode(name, labels, Map.of());
  }

  private Optional<RollNode> toRollNode(
      String name, Map<String, String> labels, Map<String, String> annotations) {
    for (PodNodeMapping selection : selections) {
      if (selection.matches(labels)) {
        Set<NodeRole> roles = selection.rolesOf(labels);
        return selection
            .nodeIdOf(name, labels, annotations)
            .map(id -> new RollNode(id, roles, Optional.empty()));
      }
    }
    return Optional.empty();
  }
}
