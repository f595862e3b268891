// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.ContainerInfo;
import dev.sluice.roller.kubernetes.model.ContainerInfo.State;
import dev.sluice.roller.kubernetes.model.DisruptionBudgetInfo;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerKinds;
import dev.sluice.roller.kubernetes.model.TextExcerpts;
import dev.sluice.roller.kubernetes.model.UnreadyKubernetesNode;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartRequest;
import dev.sluice.roller.planner.snapshot.ProcessState;
import java.time.Instant;
import java.util.ArrayList;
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
  private final List<DisruptionBudgetInfo> budgets;
  private final Optional<UnreadyKubernetesNode> notReadyNode;
  private final FirstSeenLookup firstSeen;

  /** Looks up when a restart annotation without a timestamp was first observed. */
  @FunctionalInterface
  public interface FirstSeenLookup {
    Instant get(String uid, String annotation, String value);
  }

  private PodStateMapper(
      PodInfo pod,
      Optional<PodOwnerInfo> owner,
      List<DisruptionBudgetInfo> budgets,
      Optional<UnreadyKubernetesNode> notReadyNode,
      FirstSeenLookup firstSeen) {
    this.pod = pod;
    this.owner = owner;
    this.budgets = budgets;
    this.notReadyNode = notReadyNode;
    this.firstSeen = firstSeen;
  }

  /**
   * Returns the status of a pod.
   *
   * @param budgets the namespace's disruption budgets; empty if pods are not evicted
   * @param notReadyNode the pod's Kubernetes node, if it is not ready
   */
  public static PlatformStatus toStatus(
      PodInfo pod,
      Optional<PodOwnerInfo> owner,
      List<DisruptionBudgetInfo> budgets,
      Optional<UnreadyKubernetesNode> notReadyNode,
      FirstSeenLookup firstSeen) {
    return new PodStateMapper(pod, owner, budgets, notReadyNode, firstSeen).buildStatus();
  }

  /**
   * Returns the status of a Kafka node that has no pod.
   *
   * @param since when the pod was first found missing
   */
  public static PlatformStatus absent(Instant since, String reason) {
    return new PlatformStatus(
        ProcessState.ABSENT, since, false, reason, UNKNOWN_REVISION, UNKNOWN_REVISION, List.of());
  }

  private PlatformStatus buildStatus() {
    ProcessState processState = processState();
    Instant since = since(processState);
    Optional<String> desired =
        owner.flatMap(ownerInfo -> ownerInfo.desiredRevision(pod.name(), revision()));
    // Without a desired revision, both revisions are unknown, so the pod does not look outdated.
    String runningRevision = desired.isPresent() ? revision() : UNKNOWN_REVISION;
    boolean ready = processState == ProcessState.RUNNING && pod.ready();
    return new PlatformStatus(
        processState,
        since,
        ready,
        statusMessage(processState),
        runningRevision,
        desired.orElse(UNKNOWN_REVISION),
        restartRequests(),
        forbiddenReason(ready));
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
    Instant exitedAt = lastExitTime();
    if (processState == ProcessState.PENDING && exitedAt.isAfter(pod.createdAt())) {
      return exitedAt;
    }
    return pod.createdAt();
  }

  /** Returns when the Kafka container last exited, or the epoch if that is unknown. */
  private Instant lastExitTime() {
    ContainerInfo container = pod.kafkaContainer();
    if (container.state() instanceof State.Terminated(var termination)) {
      return termination.finishedAt();
    }
    return container
        .lastTermination()
        .map(ContainerInfo.Termination::finishedAt)
        .orElse(Instant.EPOCH);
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
      return "pod %s cannot be scheduled%s"
          .formatted(pod.name(), details(cause.reason(), cause.message()));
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
    return joinClauses(summary, describeRestarts(pod.kafkaContainer()), describeUnreadyNode());
  }

  private String withContainerDetails(String summary) {
    ContainerInfo container = failingContainer().orElse(pod.kafkaContainer());
    return joinClauses(
        summary, describeState(container), describeRestarts(container), describeUnreadyNode());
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

  private String describeUnreadyNode() {
    return notReadyNode.map(UnreadyKubernetesNode::describe).orElse("");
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
  private Optional<String> forbiddenReason(boolean ready) {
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
    if (ownerReason.isPresent()) {
      return ownerReason;
    }
    // A PodDisruptionBudget counts only ready pods, so evicting a pod that is not ready does not
    // use it up.
    return ready ? findBudgetConflict() : Optional.empty();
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

  /** Returns why the PodDisruptionBudgets would make the pod's eviction fail, if they would. */
  private Optional<String> findBudgetConflict() {
    List<DisruptionBudgetInfo> matching =
        budgets.stream().filter(budget -> budget.selector().matches(pod.labels())).toList();
    if (matching.size() > 1) {
      List<String> names = matching.stream().map(DisruptionBudgetInfo::name).toList();
      return Optional.of(
          "%d PodDisruptionBudgets match pod %s (%s), but eviction supports only one; remove the overlap"
              .formatted(matching.size(), pod.name(), String.join(", ", names)));
    }
    if (matching.size() == 1 && matching.getFirst().disruptionsAllowed() <= 0) {
      return Optional.of(matching.getFirst().message());
    }
    return Optional.empty();
  }
}
