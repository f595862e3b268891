// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static java.util.Objects.requireNonNullElse;

import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerKinds;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Maps a StatefulSet to a {@link PodOwnerInfo}. */
final class StatefulSetMapper {

  private final StatefulSet statefulSet;
  private final List<PodInfo> pods;
  private final String name;
  private final Optional<StatefulSetStatus> status;

  /** Whether the controller has observed the latest generation. */
  private final boolean statusUpToDate;

  private final int replicas;
  private final boolean onDelete;

  /** The number of leading pods excluded from a rolling update; 0 if unset. */
  private final int partition;

  private StatefulSetMapper(StatefulSet statefulSet, List<PodInfo> pods) {
    this.pods = pods;
    this.statefulSet = statefulSet;
    this.name = statefulSet.getMetadata().getName();
    this.status = Optional.ofNullable(statefulSet.getStatus());
    long observedGeneration = status.map(StatefulSetStatus::getObservedGeneration).orElse(0L);
    this.statusUpToDate =
        observedGeneration >= requireNonNullElse(statefulSet.getMetadata().getGeneration(), 0L);
    this.replicas = requireNonNullElse(statefulSet.getSpec().getReplicas(), 1);
    var strategy = statefulSet.getSpec().getUpdateStrategy();
    this.onDelete = strategy != null && "OnDelete".equals(strategy.getType());
    var rollingUpdate = strategy == null ? null : strategy.getRollingUpdate();
    this.partition =
        rollingUpdate == null ? 0 : requireNonNullElse(rollingUpdate.getPartition(), 0);
  }

  static PodOwnerInfo toOwnerInfo(StatefulSet statefulSet, List<PodInfo> pods) {
    return new StatefulSetMapper(statefulSet, pods).toOwnerInfo();
  }

  private PodOwnerInfo toOwnerInfo() {
    var metadata = statefulSet.getMetadata();
    return new PodOwnerInfo(
        "apps/v1",
        PodOwnerKinds.STATEFUL_SET,
        name,
        ResourceMapper.nullToEmpty(metadata.getUid()),
        requireNonNullElse(metadata.getGeneration(), 0L),
        statefulSet.getSpec().getVolumeClaimTemplates().stream()
            .map(claim -> claim.getMetadata().getName())
            .toList(),
        podLabels(),
        partitionedRevisions(),
        statusUpToDate ? revision(StatefulSetStatus::getUpdateRevision) : Optional.empty(),
        creationOrder(),
        forbiddenReason(),
        requireNonNullElse(metadata.getAnnotations(), Map.of()),
        ResourceMapper.annotationTimes(metadata));
  }

  private SortedMap<String, Map<String, String>> podLabels() {
    var template = statefulSet.getSpec().getTemplate();
    Map<String, String> labels =
        template == null || template.getMetadata() == null
            ? Map.of()
            : requireNonNullElse(template.getMetadata().getLabels(), Map.of());
    SortedMap<String, Map<String, String>> podLabels = new TreeMap<>();
    for (int i = 0; i < replicas; i++) {
      podLabels.put(podName(i), labels);
    }
    return podLabels;
  }

  private List<String> creationOrder() {
    boolean parallel = "Parallel".equals(statefulSet.getSpec().getPodManagementPolicy());
    return parallel ? List.of() : podNamesFrom(0);
  }

  private List<String> podNamesFrom(int index) {
    return IntStream.range(index, replicas).mapToObj(this::podName).toList();
  }

  private String podName(int index) {
    var ordinals = statefulSet.getSpec().getOrdinals();
    int startOrdinal = ordinals == null ? 0 : requireNonNullElse(ordinals.getStart(), 0);
    return name + "-" + (startOrdinal + index);
  }

  /**
   * Returns the desired revisions of pods below the partition. The controller recreates these from
   * the current revision, not the update revision.
   */
  private SortedMap<String, String> partitionedRevisions() {
    SortedMap<String, String> revisions = new TreeMap<>();
    Optional<String> currentRevision = revision(StatefulSetStatus::getCurrentRevision);
    if (!statusUpToDate || onDelete || currentRevision.isEmpty()) {
      return revisions;
    }
    for (int i = 0; i < Math.min(partition, replicas); i++) {
      revisions.put(podName(i), currentRevision.get());
    }
    return revisions;
  }

  private Optional<String> revision(Function<StatefulSetStatus, String> getter) {
    return status.flatMap(value -> ResourceMapper.nonEmpty(getter.apply(value)));
  }

  /** Forbids restarts while the controller is behind or is running its own rolling update. */
  private Optional<String> forbiddenReason() {
    if (!statusUpToDate) {
      return Optional.of(
          "Kubernetes has not yet observed the latest generation of StatefulSet " + name);
    }
    if (!onDelete && hasPodToUpdate()) {
      return Optional.of(
          "StatefulSet %s is running its own rolling update; switch it to OnDelete: kubectl patch statefulset %s -n %s -p '{\"spec\":{\"updateStrategy\":{\"type\":\"OnDelete\",\"rollingUpdate\":null}}}'"
              .formatted(name, name, statefulSet.getMetadata().getNamespace()));
    }
    return Optional.empty();
  }

  /**
   * Looks at the pods, as the controller does (updateStatefulSet). After an undo, the StatefulSet's
   * own two revisions are equal while the controller still replaces pods.
   */
  private boolean hasPodToUpdate() {
    Optional<String> updateRevision = revision(StatefulSetStatus::getUpdateRevision);
    if (updateRevision.isEmpty()) {
      return false;
    }
    Set<String> updatedNames = Set.copyOf(podNamesFrom(partition));
    return pods.stream()
        .filter(pod -> updatedNames.contains(pod.name()))
        .anyMatch(
            pod ->
                !updateRevision.get().equals(pod.labels().get(Annotations.STATEFUL_SET_REVISION)));
  }
}
