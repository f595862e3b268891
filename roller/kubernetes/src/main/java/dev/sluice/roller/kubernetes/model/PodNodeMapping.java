// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import dev.sluice.roller.planner.snapshot.NodeRole;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Selects the pods that run Kafka nodes.
 *
 * @param labels the labels that a pod must have
 * @param roles the nodes' roles; empty to derive them from Strimzi's labels
 * @param nodeIdSource where to read the Kafka node ID
 */
public record PodNodeMapping(
    SortedMap<String, String> labels, Set<NodeRole> roles, NodeIdSource nodeIdSource) {

  private static final String STRIMZI_CLUSTER = "strimzi.io/cluster";
  private static final String STRIMZI_BROKER = "strimzi.io/broker-role";
  private static final String STRIMZI_CONTROLLER = "strimzi.io/controller-role";

  public PodNodeMapping {
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    if (labels.isEmpty()) {
      throw new IllegalArgumentException(
          "A pod selector needs at least one label; an empty selector would match every pod");
    }
    roles = roles.isEmpty() ? Set.of() : Collections.unmodifiableSet(EnumSet.copyOf(roles));
  }

  /** The source of a pod's Kafka node ID. */
  public sealed interface NodeIdSource {
    /** Reads the ID from a pod label. */
    record Label(String key) implements NodeIdSource {}

    /** Reads the ID from a pod annotation. */
    record Annotation(String key) implements NodeIdSource {}

    /**
     * Derives the ID from the numeric suffix of the pod name.
     *
     * @param offset added to the suffix
     */
    record Ordinal(int offset) implements NodeIdSource {}
  }

  /** Selects the nodes of a Kafka cluster managed by Strimzi. */
  public static PodNodeMapping strimzi(String cluster) {
    return new PodNodeMapping(
        new TreeMap<>(Map.of(STRIMZI_CLUSTER, cluster)), Set.of(), new NodeIdSource.Ordinal(0));
  }

  /** Returns the name of the selected Strimzi cluster, or empty for other selections. */
  public Optional<String> strimziCluster() {
    return roles.isEmpty() ? strimziCluster(labels) : Optional.empty();
  }

  /** Returns the Strimzi cluster named in the given labels. */
  public static Optional<String> strimziCluster(Map<String, String> podLabels) {
    return Optional.ofNullable(podLabels.get(STRIMZI_CLUSTER));
  }

  /** Returns the labels in the API server's selector syntax. */
  public String labelSelector() {
    return labels.entrySet().stream()
        .map(label -> label.getKey() + "=" + label.getValue())
        .collect(Collectors.joining(","));
  }

  public boolean matches(Map<String, String> podLabels) {
    return labels.entrySet().stream()
            .allMatch(label -> label.getValue().equals(podLabels.get(label.getKey())))
        && !rolesOf(podLabels).isEmpty();
  }

  /** Returns the roles of a pod, or an empty set if it is not a Kafka node. */
  Set<NodeRole> rolesOf(Map<String, String> podLabels) {
    if (!roles.isEmpty()) {
      return roles;
    }
    Set<NodeRole> labeledRoles = EnumSet.noneOf(NodeRole.class);
    if ("true".equals(podLabels.get(STRIMZI_BROKER))) {
      labeledRoles.add(NodeRole.BROKER);
    }
    if ("true".equals(podLabels.get(STRIMZI_CONTROLLER))) {
      labeledRoles.add(NodeRole.CONTROLLER);
    }
    return labeledRoles;
  }

  /** Returns the node ID of a pod, or empty if it is missing or not a number. */
  Optional<Integer> nodeIdOf(
      String podName, Map<String, String> podLabels, Map<String, String> annotations) {
    return switch (nodeIdSource) {
      case NodeIdSource.Label(String key) -> parseId(podLabels.get(key), 0);
      case NodeIdSource.Annotation(String key) -> parseId(annotations.get(key), 0);
      case NodeIdSource.Ordinal(int offset) ->
          parseId(podName.substring(podName.lastIndexOf('-') + 1), offset);
    };
  }

  private static Optional<Integer> parseId(@Nullable String text, int offset) {
    try {
      return text == null ? Optional.empty() : Optional.of(Integer.parseInt(text) + offset);
    } catch (NumberFormatException _) {
      return Optional.empty();
    }
  }
}
