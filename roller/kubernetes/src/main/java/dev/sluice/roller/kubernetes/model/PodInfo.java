// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The state of a pod as reported by the API server.
 *
 * @param deletionRequestedAt when deletion was requested, if it was
 * @param phase Pending, Running, Succeeded, Failed or Unknown
 * @param reason the reason for the phase, such as Evicted; may be empty
 * @param nodeName the Kubernetes node; empty until the pod is scheduled
 * @param unschedulableCause present if the scheduler failed to place the pod
 * @param ready whether the Ready condition is true
 * @param notReadyCause present if the Ready condition is false
 * @param claimNames the PersistentVolumeClaims of all its containers
 * @param owner the controller that would recreate the pod
 * @param annotationTimes the last write time of each annotation according to {@code managedFields}
 */
public record PodInfo(
    String name,
    String uid,
    Instant createdAt,
    Optional<Instant> deletionRequestedAt,
    String phase,
    String reason,
    String message,
    String nodeName,
    Optional<Instant> scheduledAt,
    SchedulingConstraints constraints,
    Optional<Cause> unschedulableCause,
    boolean ready,
    Optional<Cause> notReadyCause,
    List<ContainerInfo> initContainers,
    ContainerInfo kafkaContainer,
    List<VolumeMountInfo> kafkaMounts,
    List<String> claimNames,
    Optional<Owner> owner,
    Map<String, String> labels,
    Map<String, String> annotations,
    Map<String, Instant> annotationTimes) {

  public PodInfo {
    initContainers = List.copyOf(initContainers);
    kafkaMounts = List.copyOf(kafkaMounts);
    claimNames = List.copyOf(claimNames);
    labels = Map.copyOf(labels);
    annotations = Map.copyOf(annotations);
    annotationTimes = Map.copyOf(annotationTimes);
  }

  /** The reason and message of a pod condition. */
  public record Cause(String reason, String message) {}

  /** A pod's controlling owner reference. */
  public record Owner(String apiVersion, String kind, String name, String uid) {}

  public boolean isRunning() {
    return deletionRequestedAt.isEmpty()
        && phase.equals("Running")
        && kafkaContainer.state() instanceof ContainerInfo.State.Running;
  }

  /**
   * Returns whether the owner is a built-in StatefulSet. Other API groups use the same kind name.
   */
  public boolean isOwnedByStatefulSet() {
    return isOwnedBy("apps", PodOwnerKinds.STATEFUL_SET);
  }

  public boolean isOwnedByStrimzi() {
    return isOwnedBy(PodOwnerKinds.STRIMZI_GROUP, PodOwnerKinds.STRIMZI_POD_SET);
  }

  private boolean isOwnedBy(String group, String kind) {
    if (owner.isEmpty()) {
      return false;
    }
    return owner.get().kind().equals(kind) && owner.get().apiVersion().startsWith(group + "/");
  }
}
