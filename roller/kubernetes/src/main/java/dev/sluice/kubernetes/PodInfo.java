package dev.sluice.kubernetes;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The state of a pod as reported by the API server.
 *
 * @param deletion when deletion was requested, if it was
 * @param phase Pending, Running, Succeeded, Failed or Unknown
 * @param reason the reason for the phase, such as Evicted; may be empty
 * @param node the Kubernetes node; empty until the pod is scheduled
 * @param unscheduled present if the scheduler failed to place the pod
 * @param ready whether the Ready condition is true
 * @param unready present if the Ready condition is false
 * @param owner the controller that would recreate the pod
 * @param annotated the last write time of each annotation according to {@code managedFields}
 */
record PodInfo(
    String name,
    String uid,
    Instant created,
    Optional<Instant> deletion,
    String phase,
    String reason,
    String message,
    String node,
    Optional<Cause> unscheduled,
    boolean ready,
    Optional<Cause> unready,
    List<ContainerInfo> init,
    ContainerInfo server,
    Optional<Owner> owner,
    Map<String, String> labels,
    Map<String, String> annotations,
    Map<String, Instant> annotated) {

  PodInfo {
    init = List.copyOf(init);
    labels = Map.copyOf(labels);
    annotations = Map.copyOf(annotations);
    annotated = Map.copyOf(annotated);
  }

  /** The reason and message of a pod condition. */
  record Cause(String reason, String message) {}

  /** A pod's controlling owner reference. */
  record Owner(String apiVersion, String kind, String name, String uid) {}

  boolean running() {
    return deletion.isEmpty()
        && phase.equals("Running")
        && server.state() instanceof ContainerInfo.State.Running;
  }

  /**
   * Returns whether the owner is a built-in StatefulSet. Other API groups use the same kind name.
   */
  boolean ofStatefulSet() {
    return ownedBy("apps", OwnerKinds.STATEFUL_SET);
  }

  boolean ofStrimzi() {
    return ownedBy(OwnerKinds.STRIMZI_GROUP, OwnerKinds.STRIMZI_POD_SET);
  }

  private boolean ownedBy(String group, String kind) {
    return owner
        .filter(each -> each.kind().equals(kind) && each.apiVersion().startsWith(group + "/"))
        .isPresent();
  }
}
