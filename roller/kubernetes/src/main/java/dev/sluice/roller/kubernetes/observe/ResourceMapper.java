// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static java.util.Objects.requireNonNullElse;

import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.ContainerInfo;
import dev.sluice.roller.kubernetes.model.ContainerInfo.State;
import dev.sluice.roller.kubernetes.model.ContainerInfo.Termination;
import dev.sluice.roller.kubernetes.model.DisruptionBudgetInfo;
import dev.sluice.roller.kubernetes.model.LabelSelector;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerKinds;
import dev.sluice.roller.kubernetes.model.VolumeMountInfo;
import dev.sluice.roller.kubernetes.model.VolumeMountInfo.Source;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStateTerminated;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ManagedFieldsEntry;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodCondition;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.Volume;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Maps Kubernetes API objects to model types, replacing missing fields with empty values. */
final class ResourceMapper {

  private static final String MANAGED_FIELD_PREFIX = "f:";

  private ResourceMapper() {}

  /**
   * Maps a pod.
   *
   * @param containerName the name of the Kafka container; the first container is used if none
   *     matches
   */
  static PodInfo toPodInfo(Pod pod, String containerName) {
    ObjectMeta metadata = pod.getMetadata();
    PodSpec spec = requireNonNullElse(pod.getSpec(), new PodSpec());
    PodStatus status = requireNonNullElse(pod.getStatus(), new PodStatus());
    List<PodCondition> conditions = requireNonNullElse(status.getConditions(), List.of());
    List<ContainerStatus> initContainers =
        requireNonNullElse(status.getInitContainerStatuses(), List.of());
    // The kubelet sorts the statuses by name, so only the spec shows which container is the first.
    Optional<Container> kafka = namedOrFirst(spec.getContainers(), containerName);
    boolean ready = conditions.stream().anyMatch(condition -> matches(condition, "Ready", "True"));
    return new PodInfo(
        metadata.getName(),
        nullToEmpty(metadata.getUid()),
        parseInstant(metadata.getCreationTimestamp()).orElse(Instant.EPOCH),
        deletionRequestedAt(metadata),
        nullToEmpty(status.getPhase()),
        nullToEmpty(status.getReason()),
        nullToEmpty(status.getMessage()),
        nullToEmpty(spec.getNodeName()),
        scheduledAt(conditions),
        SchedulingMapper.constraintsOf(spec),
        unschedulableCause(conditions),
        ready,
        notReadyCause(conditions),
        initContainers.stream().map(ResourceMapper::toContainerInfo).toList(),
        containerStatus(status, kafka.map(Container::getName).orElse(containerName)),
        kafka.map(container -> toMounts(spec, container)).orElse(List.of()),
        claimNames(spec),
        controllerOwner(metadata),
        requireNonNullElse(metadata.getLabels(), Map.of()),
        requireNonNullElse(metadata.getAnnotations(), Map.of()),
        annotationTimes(metadata));
  }

  private static ContainerInfo containerStatus(PodStatus status, String name) {
    for (ContainerStatus container :
        requireNonNullElse(status.getContainerStatuses(), List.<ContainerStatus>of())) {
      if (name.equals(container.getName())) {
        return toContainerInfo(container);
      }
    }
    return new ContainerInfo(name, new State.Unknown(), Optional.empty(), 0);
  }

  private static Optional<Container> namedOrFirst(List<Container> containers, String name) {
    return containers.stream()
        .filter(container -> name.equals(container.getName()))
        .findFirst()
        .or(() -> containers.stream().findFirst());
  }

  private static List<String> claimNames(PodSpec spec) {
    return spec.getVolumes().stream()
        .filter(volume -> volume.getPersistentVolumeClaim() != null)
        .map(volume -> volume.getPersistentVolumeClaim().getClaimName())
        .toList();
  }

  private static List<VolumeMountInfo> toMounts(PodSpec spec, Container container) {
    Map<String, Source> sources = new HashMap<>();
    spec.getVolumes().forEach(volume -> sources.put(volume.getName(), toSource(volume)));
    List<VolumeMountInfo> mounts = new ArrayList<>();
    for (var mount : container.getVolumeMounts()) {
      // Kubernetes allows at most one of these two fields.
      String subPath = nullToEmpty(mount.getSubPath()) + nullToEmpty(mount.getSubPathExpr());
      Source source = sources.getOrDefault(mount.getName(), new Source.Unknown());
      if (source instanceof Source.HostPath && Boolean.TRUE.equals(mount.getReadOnly())) {
        source = new Source.Unknown(); // Such as /etc/localtime, which every node has.
      }
      mounts.add(new VolumeMountInfo(mount.getMountPath(), subPath, source));
    }
    return mounts;
  }

  private static Source toSource(Volume volume) {
    if (volume.getPersistentVolumeClaim() != null) {
      return new Source.Claim(volume.getPersistentVolumeClaim().getClaimName());
    }
    if (volume.getHostPath() != null) {
      return new Source.HostPath();
    }
    return volume.getEmptyDir() != null || volume.getEphemeral() != null
        ? new Source.Ephemeral()
        : new Source.Unknown();
  }

  /** Maps a StrimziPodSet, which lists its desired pods and their revisions. */
  static PodOwnerInfo toOwnerInfo(GenericKubernetesResource podSet) {
    SortedMap<String, Map<String, String>> podLabels = new TreeMap<>();
    SortedMap<String, String> revisions = new TreeMap<>();
    List<Map<String, Object>> pods =
        requireNonNullElse(podSet.<List<Map<String, Object>>>get("spec", "pods"), List.of());
    for (Map<String, Object> pod : pods) {
      if (pod.get("metadata") instanceof Map<?, ?> metadata
          && metadata.get("name") instanceof String name) {
        podLabels.put(name, toStringMap(metadata.get("labels")));
        String revision =
            toStringMap(metadata.get("annotations")).get(Annotations.STRIMZI_REVISION);
        if (revision != null) {
          revisions.put(name, revision);
        }
      }
    }
    ObjectMeta metadata = podSet.getMetadata();
    return new PodOwnerInfo(
        podSet.getApiVersion(),
        PodOwnerKinds.STRIMZI_POD_SET,
        metadata.getName(),
        nullToEmpty(metadata.getUid()),
        requireNonNullElse(metadata.getGeneration(), 0L),
        List.of(),
        podLabels,
        revisions,
        Optional.empty(),
        List.of(),
        Optional.empty(),
        requireNonNullElse(metadata.getAnnotations(), Map.of()),
        annotationTimes(metadata));
  }

  /** Maps a {@code policy/v1} or {@code policy/v1beta1} PodDisruptionBudget. */
  static DisruptionBudgetInfo toBudgetInfo(GenericKubernetesResource budget) {
    return new DisruptionBudgetInfo(
        budget.getMetadata().getName(),
        toSelector(budget),
        "AlwaysAllow".equals(budget.<Object>get("spec", "unhealthyPodEvictionPolicy")),
        statusInt(budget, "disruptionsAllowed"),
        statusInt(budget, "currentHealthy"),
        statusInt(budget, "desiredHealthy"));
  }

  /** Without a selector, a budget covers no pod (metav1.LabelSelectorAsSelector). */
  private static Optional<LabelSelector> toSelector(GenericKubernetesResource budget) {
    if (budget.<Object>get("spec", "selector") == null) {
      return Optional.empty();
    }
    List<LabelSelector.Expression> expressions = new ArrayList<>();
    List<Map<String, Object>> matchExpressions =
        requireNonNullElse(
            budget.<List<Map<String, Object>>>get("spec", "selector", "matchExpressions"),
            List.of());
    for (Map<String, Object> expression : matchExpressions) {
      List<String> values = new ArrayList<>();
      if (expression.get("values") instanceof List<?> list) {
        list.forEach(value -> values.add(String.valueOf(value)));
      }
      expressions.add(
          new LabelSelector.Expression(
              String.valueOf(expression.get("key")),
              String.valueOf(expression.get("operator")),
              values));
    }
    toStringMap(budget.get("spec", "selector", "matchLabels"))
        .forEach(
            (key, value) ->
                expressions.add(new LabelSelector.Expression(key, "In", List.of(value))));
    return Optional.of(new LabelSelector(expressions));
  }

  private static int statusInt(GenericKubernetesResource budget, String key) {
    Object value = budget.get("status", key);
    return value instanceof Number number ? number.intValue() : 0;
  }

  private static Optional<Instant> deletionRequestedAt(ObjectMeta metadata) {
    long gracePeriodSeconds = requireNonNullElse(metadata.getDeletionGracePeriodSeconds(), 0L);
    return parseInstant(metadata.getDeletionTimestamp())
        .map(deadline -> deadline.minusSeconds(gracePeriodSeconds));
  }

  private static Optional<Instant> scheduledAt(List<PodCondition> conditions) {
    return conditions.stream()
        .filter(condition -> matches(condition, "PodScheduled", "True"))
        .findFirst()
        .flatMap(condition -> parseInstant(condition.getLastTransitionTime()));
  }

  private static Optional<PodInfo.Cause> unschedulableCause(List<PodCondition> conditions) {
    return conditions.stream()
        .filter(condition -> matches(condition, "PodScheduled", "False"))
        .filter(condition -> "Unschedulable".equals(condition.getReason()))
        .findFirst()
        .map(ResourceMapper::toCause);
  }

  private static Optional<PodInfo.Cause> notReadyCause(List<PodCondition> conditions) {
    return conditions.stream()
        .filter(condition -> matches(condition, "Ready", "False"))
        .findFirst()
        .map(ResourceMapper::toCause);
  }

  private static PodInfo.Cause toCause(PodCondition condition) {
    return new PodInfo.Cause(
        nullToEmpty(condition.getReason()), nullToEmpty(condition.getMessage()));
  }

  private static boolean matches(PodCondition condition, String type, String status) {
    return type.equals(condition.getType()) && status.equals(condition.getStatus());
  }

  private static ContainerInfo toContainerInfo(ContainerStatus status) {
    ContainerState lastState = status.getLastState();
    Optional<Termination> lastTermination = Optional.empty();
    if (lastState != null && lastState.getTerminated() != null) {
      lastTermination = Optional.of(toTermination(lastState.getTerminated()));
    }
    int restartCount = requireNonNullElse(status.getRestartCount(), 0);
    return new ContainerInfo(
        status.getName(), toState(status.getState()), lastTermination, restartCount);
  }

  private static State toState(@Nullable ContainerState state) {
    if (state == null) {
      return new State.Unknown();
    }
    if (state.getRunning() != null) {
      return new State.Running(
          parseInstant(state.getRunning().getStartedAt()).orElse(Instant.EPOCH));
    }
    if (state.getTerminated() != null) {
      return new State.Terminated(toTermination(state.getTerminated()));
    }
    var waiting = state.getWaiting();
    if (waiting != null) {
      return new State.Waiting(nullToEmpty(waiting.getReason()), nullToEmpty(waiting.getMessage()));
    }
    return new State.Unknown();
  }

  private static Termination toTermination(ContainerStateTerminated terminated) {
    return new Termination(
        requireNonNullElse(terminated.getExitCode(), 0),
        nullToEmpty(terminated.getReason()),
        nullToEmpty(terminated.getMessage()),
        parseInstant(terminated.getStartedAt()).orElse(Instant.EPOCH),
        parseInstant(terminated.getFinishedAt()).orElse(Instant.EPOCH));
  }

  private static Optional<PodInfo.Owner> controllerOwner(ObjectMeta metadata) {
    List<OwnerReference> owners = requireNonNullElse(metadata.getOwnerReferences(), List.of());
    for (OwnerReference owner : owners) {
      if (Boolean.TRUE.equals(owner.getController())) {
        String uid = nullToEmpty(owner.getUid());
        return Optional.of(
            new PodInfo.Owner(owner.getApiVersion(), owner.getKind(), owner.getName(), uid));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the last write time of each annotation's field manager. This is an upper bound for when
   * the annotation was set, and is usually exact.
   */
  static Map<String, Instant> annotationTimes(ObjectMeta metadata) {
    Map<String, Instant> times = new HashMap<>();
    for (ManagedFieldsEntry entry :
        requireNonNullElse(metadata.getManagedFields(), List.<ManagedFieldsEntry>of())) {
      Optional<Instant> time = parseInstant(entry.getTime());
      if (time.isPresent()) {
        managedAnnotations(entry).forEach(annotation -> times.put(annotation, time.get()));
      }
    }
    return times;
  }

  /** Returns the keys of the annotations that one field manager has written. */
  private static List<String> managedAnnotations(ManagedFieldsEntry entry) {
    if (entry.getFieldsV1() == null) {
      return List.of();
    }
    Object metadata = entry.getFieldsV1().getAdditionalProperties().get("f:metadata");
    if (!(metadata instanceof Map<?, ?> fields)) {
      return List.of();
    }
    List<String> annotations = new ArrayList<>();
    for (String field : toStringMap(fields.get("f:annotations")).keySet()) {
      // The only other key is ".", which denotes the map itself.
      if (field.startsWith(MANAGED_FIELD_PREFIX)) {
        annotations.add(field.substring(MANAGED_FIELD_PREFIX.length()));
      }
    }
    return annotations;
  }

  private static Map<String, String> toStringMap(@Nullable Object value) {
    Map<String, String> strings = new HashMap<>();
    if (value instanceof Map<?, ?> map) {
      map.forEach(
          (key, entryValue) -> strings.put(String.valueOf(key), String.valueOf(entryValue)));
    }
    return strings;
  }

  static Optional<Instant> parseInstant(@Nullable String text) {
    return text == null ? Optional.empty() : Optional.of(OffsetDateTime.parse(text).toInstant());
  }

  static Optional<String> nonEmpty(@Nullable String text) {
    return Optional.ofNullable(text).filter(value -> !value.isEmpty());
  }

  static String nullToEmpty(@Nullable String text) {
    return text == null ? "" : text;
  }
}
