// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import java.util.Map;
import java.util.Optional;

/**
 * Detects that Kubernetes or Strimzi is about to delete Kafka pods. Deletions bypass the eviction
 * webhook. Performs no I/O.
 */
public final class RolloutDetector {

  private RolloutDetector() {}

  /** Describes the rollout, or returns empty if there is none. */
  public static Optional<String> detect(PodSetSnapshot snapshot) {
    return snapshot.pods().stream()
        .flatMap(pod -> snapshot.ownerOf(pod).flatMap(owner -> detect(pod, owner)).stream())
        .findFirst();
  }

  private static Optional<String> detect(PodInfo pod, PodOwnerInfo owner) {
    if (owner.forbiddenReason().isEmpty()) {
      return Optional.empty(); // The owner leaves restarts to Sluice.
    }
    if (pod.isOwnedByStatefulSet()) {
      return Optional.of("StatefulSet " + owner.name() + " is rolling out a new revision");
    }
    String revision = pod.annotations().getOrDefault(Annotations.STRIMZI_REVISION, "");
    String desiredRevision = owner.desiredRevision(pod.name(), revision).orElse(revision);
    if (!desiredRevision.equals(revision)) {
      return Optional.of("Strimzi has yet to restart pod " + pod.name() + " for a new revision");
    }
    if (requestsRestart(pod.annotations()) || requestsRestart(owner.annotations())) {
      return Optional.of(
          "Strimzi has yet to restart pod %s for the annotation %s"
              .formatted(pod.name(), Annotations.MANUAL_ROLLING_UPDATE));
    }
    return Optional.empty();
  }

  private static boolean requestsRestart(Map<String, String> annotations) {
    return "true".equals(annotations.get(Annotations.MANUAL_ROLLING_UPDATE));
  }
}
