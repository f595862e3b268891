// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state of a resource that owns pods, such as a StatefulSet.
 *
 * @param generation rises with each change of the spec
 * @param claimTemplates the names of a StatefulSet's volume claim templates
 * @param podLabels the labels of each desired pod, by pod name
 * @param podRevisions the desired revisions of individual pods, by pod name
 * @param updateRevision the desired revision of all other pods, if known
 * @param creationOrder the pods of an {@code OrderedReady} StatefulSet, lowest first; otherwise
 *     empty
 * @param forbiddenReason the reason why Sluice must not restart the pods, if any
 * @param annotationTimes the last write time of each annotation according to {@code managedFields}
 */
public record PodOwnerInfo(
    String apiVersion,
    String kind,
    String name,
    String uid,
    long generation,
    List<String> claimTemplates,
    SortedMap<String, Map<String, String>> podLabels,
    SortedMap<String, String> podRevisions,
    Optional<String> updateRevision,
    List<String> creationOrder,
    Optional<String> forbiddenReason,
    Map<String, String> annotations,
    Map<String, Instant> annotationTimes) {

  public PodOwnerInfo {
    podLabels = Collections.unmodifiableSortedMap(new TreeMap<>(podLabels));
    podRevisions = Collections.unmodifiableSortedMap(new TreeMap<>(podRevisions));
    annotations = Map.copyOf(annotations);
    annotationTimes = Map.copyOf(annotationTimes);
  }

  /**
   * Returns the desired revision of a pod. A pod that already has the update revision keeps it, so
   * raising a StatefulSet's partition does not cause a rollback.
   */
  public Optional<String> desiredRevision(String pod, String currentRevision) {
    boolean alreadyUpdated = updateRevision.equals(Optional.of(currentRevision));
    String podRevision = podRevisions.get(pod);
    if (alreadyUpdated || podRevision == null) {
      return updateRevision;
    }
    return Optional.of(podRevision);
  }

  /** Returns the claims that one of this owner's pods should have, but lacks (storageMatches). */
  public List<String> findMissingClaims(PodInfo pod) {
    if (!podLabels.containsKey(pod.name())) {
      return List.of();
    }
    return claimTemplates.stream()
        .map(template -> template + "-" + pod.name())
        .filter(claim -> !pod.claimNames().contains(claim))
        .toList();
  }

  /** Returns the pods that must be ready before this owner creates the given pod. */
  public List<String> predecessorsOf(String pod) {
    return creationOrder.subList(0, Math.max(0, creationOrder.indexOf(pod)));
  }

  public PodOwnerInfo withForbiddenReason(Optional<String> reason) {
    return new PodOwnerInfo(
        apiVersion,
        kind,
        name,
        uid,
        generation,
        claimTemplates,
        podLabels,
        podRevisions,
        updateRevision,
        creationOrder,
        reason,
        annotations,
        annotationTimes);
  }
}
