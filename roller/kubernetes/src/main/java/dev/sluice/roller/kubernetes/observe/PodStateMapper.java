// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.ContainerInfo;
import dev.sluice.roller.kubernetes.model.ContainerInfo.State;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerKinds;
import dev.sluice.roller.kubernetes.model.PodPlacement;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.model.TextExcerpts;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartRequest;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Maps the state of a pod to the planner's platform status. Performs no I/O. */
public final class PodStateMapper {

  /** Waiting reasons of a normal startup. Any other reason is treated as a failure. */
  private static final Set<String> STARTUP_REASONS =
      Set.of("", "ContainerCreating", "PodInitializing");

  private static final String UNKNOWN_REVISION = "";

  private final PodInfo pod;
  private final Optional<PodOwnerInfo> owner;
  private final PodStatus podStatus;
  private final Instant nodeReadySince;
  private final FirstSeenLookup firstSeen;

  /** Looks up when a restart annotation without a timestamp was first observed. */
  @FunctionalInterface
  public interface FirstSeenLookup {
    Instant get(String uid, String annotation, String value);
  }

  private PodStateMapper(PodInfo pod, PodSetSnapshot snapshot, FirstSeenLookup firstSeen) {
    this.pod = pod;
    this.owner = snapshot.ownerOf(pod);
    this.podStatus = PodStatusMapper.of(pod, snapshot);
    this.nodeReadySince =
        snapshot.placements().get(pod.uid()) instanceof PodPlacement.Unhindered(Instant since)
            ? since
            : Instant.EPOCH;
    this.firstSeen = firstSeen;
  }

  /** Returns the status of a pod in the snapshot. */
  public static PlatformStatus toStatus(
      PodInfo pod, PodSetSnapshot snapshot, FirstSeenLookup firstSeen) {
    return new PodStateMapper(pod, snapshot, firstSeen).buildStatus();
  }

  /**
   * Returns the status of a Kafka node that has no pod.
   *
   * @param since when the pod was first found missing
   */
  public static PlatformStatus absent(int nodeId, PodSetSnapshot snapshot, Instant since)
      throws IOException {
    var status =
        new PlatformStatus(
            ProcessState.ABSENT,
            since,
            false,
            "the node has no pod and no known owner to create one",
            UNKNOWN_REVISION,
            UNKNOWN_REVISION,
            List.of());
    Optional<PodOwnerInfo> owner = snapshot.ownerOf(nodeId);
    if (owner.isEmpty()) {
      return status;
    }
    PodStatus pod =
        PodStatusMapper.ofMissing(snapshot.podNameOf(nodeId).orElseThrow(), owner.get(), snapshot);
    String reason =
        "%s %s has not created the pod".formatted(owner.get().kind(), owner.get().name());
    return status.withReason(joinClauses(reason, pod.findObstacle().orElse(""))).withPod(pod);
  }

  private PlatformStatus buildStatus() {
    ProcessState processState = processState();
    Instant since = since(processState);
    Optional<String> desired =
        owner.flatMap(ownerInfo -> ownerInfo.desiredRevision(pod.name(), revision()));
    // Without a desired revision, both revisions are unknown, so the pod does not look outdated.
    String runningRevision = desired.isPresent() ? revision() : UNKNOWN_REVISION;
    // A revision covers only the pod template, but a new claim needs a new pod too.
    List<String> missingClaims = owner.map(it -> it.findMissingClaims(pod)).orElse(List.of());
    if (desired.equals(Optional.of(runningRevision)) && !missingClaims.isEmpty()) {
      runningRevision += " without the claim " + missingClaims.getFirst();
    }
    boolean ready = processState == ProcessState.RUNNING && pod.ready();
    return new PlatformStatus(
            processState,
            since,
            ready,
            statusMessage(processState),
            runningRevision,
            desired.orElse(UNKNOWN_REVISION),
            restartRequests(),
            forbiddenReason())
        .withPod(podStatus);
  }

  private ProcessState processState() {
    if (pod.isRunning()) {
      return ProcessState.RUNNING;
    }
    boolean aboutToBeReplaced = pod.deletionRequestedAt().isPresent() || hasTerminated();
    if (aboutToBeReplaced) {
      return ProcessState.PENDING;
    }
    boolean stuck = pod.unschedulableCause().isPresent() || failingContainer().isPresent();
    return stuck ? ProcessState.CANNOT_START : ProcessState.PENDING;
  }

  /** Returns whether the pod is in a terminal phase, in which case its controller replaces it. */
  private boolean hasTerminated() {
    return pod.phase().equals("Failed") || pod.phase().equals("Succeeded");
  }

  private Optional<ContainerInfo> failingContainer() {
    List<ContainerInfo> containers = new ArrayList<>(pod.initContainers());
    containers.add(pod.kafkaContainer());
    for (ContainerInfo container : containers) {
      if (container.state() instanceof State.Waiting(String reason, _)
          && !STARTUP_REASONS.contains(reason)) {
        return Optional.of(container);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns when the current state began. A pod that cannot start uses its creation time, so that a
   * crash loop counts as one continuous failure.
   */
  private Instant since(ProcessState processState) {
    if (pod.kafkaContainer().state() instanceof State.Running(Instant since)
        && processState == ProcessState.RUNNING) {
      return since;
    }
    if (pod.deletionRequestedAt().isPresent()) {
      return pod.deletionRequestedAt().get();
    }
    if (processState != ProcessState.PENDING) {
      return pod.createdAt();
    }
    // The time that a pod has waited for an uncordon or for its node is no part of its startup.
    Instant scheduledAt = pod.scheduledAt().orElse(pod.createdAt());
    return Collections.max(
        List.of(scheduledAt, nodeReadySince, pod.kafkaContainer().lastExitTime()));
  }

  /** Explains why the pod is not ready. Returns an empty string for a ready pod. */
  private String statusMessage(ProcessState processState) {
    if (processState == ProcessState.RUNNING) {
      return pod.ready() ? "" : describeNotReady();
    }
    if (pod.deletionRequestedAt().isPresent()) {
      return withContainerDetails("pod %s is being deleted".formatted(pod.name()));
    }
    if (pod.unschedulableCause().isPresent()) {
      PodInfo.Cause cause = pod.unschedulableCause().get();
      String verdict =
          "pod %s cannot be scheduled%s"
              .formatted(pod.name(), details(cause.reason(), cause.message()));
      return podStatus.noAvailableNode().orElse(verdict);
    }
    if (hasTerminated()) {
      return "pod %s terminated in phase %s%s"
          .formatted(pod.name(), pod.phase(), details(pod.reason(), pod.message()));
    }
    return withContainerDetails("pod " + pod.name() + " is " + pod.phase());
  }

  /** Includes the condition's details, because a sidecar or a readiness gate may be the cause. */
  private String describeNotReady() {
    String summary = "pod %s is not ready".formatted(pod.name());
    if (pod.notReadyCause().isPresent()) {
      PodInfo.Cause cause = pod.notReadyCause().get();
      summary += details(cause.reason(), cause.message());
    }
    return joinClauses(summary, describeRestarts(pod.kafkaContainer()));
  }

  private String withContainerDetails(String summary) {
    ContainerInfo container = failingContainer().orElse(pod.kafkaContainer());
    return joinClauses(summary, describeState(container), describeRestarts(container));
  }

  private static String describeState(ContainerInfo container) {
    String subject = "container " + container.name();
    return switch (container.state()) {
      case State.Waiting(String reason, String message) ->
          subject + " is waiting" + details(reason, message);
      case State.Running(Instant since) -> subject + " has been running since " + since;
      case State.Terminated(var termination) -> subject + " " + termination.describe();
      case State.Unknown _ -> "";
    };
  }

  private static String describeRestarts(ContainerInfo container) {
    if (container.lastTermination().isEmpty()) {
      return "";
    }
    return "restart count %d, last %s"
        .formatted(container.restartCount(), container.lastTermination().get().describe());
  }

  /** Formats Kubernetes' explanation as " (reason): message", without the parts that are blank. */
  private static String details(String reason, String message) {
    return TextExcerpts.inParentheses(reason) + TextExcerpts.afterColon(message);
  }

  private static String joinClauses(String... clauses) {
    return Stream.of(clauses).filter(clause -> !clause.isEmpty()).collect(Collectors.joining("; "));
  }

  /** Returns the revision from which the pod was created. */
  private String revision() {
    if (owner.isPresent() && owner.get().kind().equals(PodOwnerKinds.STATEFUL_SET)) {
      return pod.labels().getOrDefault(Annotations.STATEFUL_SET_REVISION, UNKNOWN_REVISION);
    }
    return pod.annotations().getOrDefault(Annotations.STRIMZI_REVISION, UNKNOWN_REVISION);
  }

  /** Returns the restarts that annotations on the pod and on its owner ask for. */
  private List<RestartRequest> restartRequests() {
    List<RestartRequest> requests = new ArrayList<>();
    for (RestartAnnotations.Request request : RestartAnnotations.parse(pod.annotations())) {
      Instant requestedAt =
          pod.annotationTimes().getOrDefault(request.annotation(), pod.createdAt());
      String detail = request.describe("pod " + pod.name());
      requests.add(
          new RestartRequest(PlatformStatus.RestartTrigger.POD_ANNOTATION, detail, requestedAt));
    }
    if (owner.isEmpty()) {
      return requests;
    }
    for (RestartAnnotations.Request request : RestartAnnotations.parse(owner.get().annotations())) {
      Instant requestedAt = RestartAnnotations.requestedAt(owner.get(), request, firstSeen);
      String detail = request.describe(owner.get().kind() + " " + owner.get().name());
      requests.add(new RestartRequest(PlatformStatus.RestartTrigger.BY_HAND, detail, requestedAt));
    }
    return requests;
  }

  /** Returns why the pod must not be restarted now, or empty if nothing forbids a restart. */
  private Optional<String> forbiddenReason() {
    if (pod.deletionRequestedAt().isPresent()) {
      // Deleting the pod again would not speed up its termination, and Sluice would lose the record
      // of how Kafka exited.
      return Optional.of("pod " + pod.name() + " is still being deleted");
    }
    if (pod.owner().isEmpty()) {
      return Optional.of(
          "pod " + pod.name() + " has no owner to recreate it; run it in a StatefulSet");
    }
    Optional<String> ownerReason =
        owner.isEmpty() ? missingOwnerReason() : owner.get().forbiddenReason();
    return ownerReason.or(podStatus::budgetRefusal);
  }

  /**
   * Forbids the restart if a StatefulSet or StrimziPodSet is missing. Other kinds of owners are
   * assumed to recreate their pods.
   */
  private Optional<String> missingOwnerReason() {
    if (pod.isOwnedByStrimzi()) {
      return Optional.of(
          "cannot find the StrimziPodSet of pod %s by its strimzi.io/cluster label, so the Strimzi operator may also restart the pod"
              .formatted(pod.name()));
    }
    if (pod.isOwnedByStatefulSet()) {
      return Optional.of(
          "the StatefulSet of pod %s was deleted or recreated; wait until a StatefulSet adopts the pod"
              .formatted(pod.name()));
    }
    return Optional.empty();
  }
}
