package dev.sluice.kubernetes;

import dev.sluice.planner.snapshot.Role;
import dev.sluice.roller.NodeConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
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
 * @param budgets the disruption budgets; empty if pods are deleted instead of evicted
 * @param unwell the Kubernetes nodes that host Kafka pods and are not ready, by name
 */
record PodSetSnapshot(
    List<PodSelection> selections,
    List<PodInfo> pods,
    Map<String, OwnerInfo> owners,
    List<BudgetInfo> budgets,
    Map<String, KubernetesNodeInfo> unwell) {

  PodSetSnapshot {
    pods = List.copyOf(pods);
    owners = Collections.unmodifiableMap(new TreeMap<>(owners));
    budgets = List.copyOf(budgets);
    unwell = Map.copyOf(unwell);
  }

  Optional<OwnerInfo> ownerOf(PodInfo pod) {
    return pod.owner().map(PodInfo.Owner::uid).map(owners::get);
  }

  /**
   * Returns the pod of a Kafka node.
   *
   * @throws IOException if several pods that are not terminating have this node ID
   */
  Optional<PodInfo> podOf(int server) throws IOException {
    List<PodInfo> all = new ArrayList<>();
    for (PodInfo pod : pods) {
      if (idOf(pod).filter(id -> id == server).isPresent()) {
        all.add(pod);
      }
    }
    List<PodInfo> staying = all.stream().filter(pod -> pod.deletion().isEmpty()).toList();
    if (staying.size() > 1) {
      throw new IOException(
          "expected one pod of server %d, found %s; narrow the selection"
              .formatted(server, staying.stream().map(PodInfo::name).toList()));
    }
    return staying.stream()
        .findFirst()
        .or(() -> all.stream().max(Comparator.comparing(PodInfo::created)));
  }

  private Optional<Integer> idOf(PodInfo pod) {
    return selections.stream()
        .filter(selection -> selection.matches(pod.labels()))
        .findFirst()
        .flatMap(selection -> selection.id(pod.name(), pod.labels(), pod.annotations()));
  }

  /** Returns the owner that declares a node's pod, even if the pod does not exist. */
  Optional<OwnerInfo> ownerOf(int server) {
    return owners.values().stream()
        .filter(
            owner ->
                owner.members().entrySet().stream()
                    .anyMatch(
                        each ->
                            member(each.getKey(), each.getValue())
                                .filter(spec -> spec.id() == server)
                                .isPresent()))
        .findFirst();
  }

  /** Returns all Kafka nodes whose pod exists or is declared by an owner. */
  List<NodeConfig> servers() {
    SortedMap<Integer, NodeConfig> servers = new TreeMap<>();
    owners
        .values()
        .forEach(
            owner ->
                owner
                    .members()
                    .forEach(
                        (name, labels) ->
                            member(name, labels).ifPresent(each -> servers.put(each.id(), each))));
    for (PodInfo pod : pods) {
      member(pod.name(), pod.labels(), pod.annotations())
          .ifPresent(each -> servers.put(each.id(), each));
    }
    return List.copyOf(servers.values());
  }

  private Optional<NodeConfig> member(String name, Map<String, String> labels) {
    return member(name, labels, Map.of());
  }

  private Optional<NodeConfig> member(
      String name, Map<String, String> labels, Map<String, String> annotations) {
    for (PodSelection selection : selections) {
      if (selection.matches(labels)) {
        Set<Role> roles = selection.rolesOf(labels);
        return selection
            .id(name, labels, annotations)
            .map(id -> new NodeConfig(id, roles, Optional.empty()));
      }
    }
    return Optional.empty();
  }
}
