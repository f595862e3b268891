package dev.sluice.kubernetes;

import dev.sluice.planner.snapshot.Role;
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
 * @param nodeId where to read the Kafka node ID
 */
public record PodSelection(SortedMap<String, String> labels, Set<Role> roles, NodeId nodeId) {

  private static final String STRIMZI_CLUSTER = "strimzi.io/cluster";
  private static final String STRIMZI_BROKER = "strimzi.io/broker-role";
  private static final String STRIMZI_CONTROLLER = "strimzi.io/controller-role";

  public PodSelection {
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    if (labels.isEmpty()) {
      throw new IllegalArgumentException(
          "expected at least one label that a server's pod has, found none; never take every pod for a server");
    }
    roles = roles.isEmpty() ? Set.of() : Collections.unmodifiableSet(EnumSet.copyOf(roles));
  }

  /** The source of a pod's Kafka node ID. */
  public sealed interface NodeId {
    /** Reads the ID from a pod label. */
    record Label(String key) implements NodeId {}

    /** Reads the ID from a pod annotation. */
    record Annotation(String key) implements NodeId {}

    /**
     * Derives the ID from the numeric suffix of the pod name.
     *
     * @param offset added to the suffix
     */
    record Ordinal(int offset) implements NodeId {}
  }

  /** Selects the nodes of a Kafka cluster managed by Strimzi. */
  public static PodSelection strimzi(String cluster) {
    return new PodSelection(
        new TreeMap<>(Map.of(STRIMZI_CLUSTER, cluster)), Set.of(), new NodeId.Ordinal(0));
  }

  /** Returns the name of the selected Strimzi cluster, or empty for other selections. */
  Optional<String> strimziCluster() {
    return roles.isEmpty() ? strimziCluster(labels) : Optional.empty();
  }

  /** Returns the Strimzi cluster named in the given labels. */
  static Optional<String> strimziCluster(Map<String, String> found) {
    return Optional.ofNullable(found.get(STRIMZI_CLUSTER));
  }

  /** Returns the labels in the API server's selector syntax. */
  String selector() {
    return labels.entrySet().stream()
        .map(each -> each.getKey() + "=" + each.getValue())
        .collect(Collectors.joining(","));
  }

  boolean matches(Map<String, String> found) {
    return labels.entrySet().stream()
            .allMatch(each -> each.getValue().equals(found.get(each.getKey())))
        && !rolesOf(found).isEmpty();
  }

  /** Returns the roles of a pod, or an empty set if it is not a Kafka node. */
  Set<Role> rolesOf(Map<String, String> found) {
    if (!roles.isEmpty()) {
      return roles;
    }
    Set<Role> told = EnumSet.noneOf(Role.class);
    if ("true".equals(found.get(STRIMZI_BROKER))) {
      told.add(Role.BROKER);
    }
    if ("true".equals(found.get(STRIMZI_CONTROLLER))) {
      told.add(Role.CONTROLLER);
    }
    return told;
  }

  /** Returns the node ID of a pod, or empty if it is missing or not a number. */
  Optional<Integer> id(String pod, Map<String, String> podLabels, Map<String, String> annotations) {
    return switch (nodeId) {
      case NodeId.Label(String key) -> number(podLabels.get(key), 0);
      case NodeId.Annotation(String key) -> number(annotations.get(key), 0);
      case NodeId.Ordinal(int offset) -> number(pod.substring(pod.lastIndexOf('-') + 1), offset);
    };
  }

  private static Optional<Integer> number(@Nullable String text, int offset) {
    try {
      return text == null ? Optional.empty() : Optional.of(Integer.parseInt(text) + offset);
    } catch (NumberFormatException _) {
      return Optional.empty();
    }
  }
}
