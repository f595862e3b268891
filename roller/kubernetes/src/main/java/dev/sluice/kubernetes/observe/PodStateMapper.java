package dev.sluice.kubernetes.observe;

import dev.sluice.kubernetes.model.Annotations;
import dev.sluice.kubernetes.model.ContainerInfo;
import dev.sluice.kubernetes.model.ContainerInfo.State;
import dev.sluice.kubernetes.model.DisruptionBudgetInfo;
import dev.sluice.kubernetes.model.PodInfo;
import dev.sluice.kubernetes.model.PodOwnerInfo;
import dev.sluice.kubernetes.model.PodOwnerKinds;
import dev.sluice.kubernetes.model.TextExcerpts;
import dev.sluice.kubernetes.model.UnreadyKubernetesNode;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.PlatformStatus.RestartRequest;
import dev.sluice.planner.observe.ProcessState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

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
    return new PlatformStatus(
        processState,
        since,
        processState == ProcessState.RUNNING && pod.ready(),
        statusMessage(processState),
        desired.isPresent() ? revision() : UNKNOWN_REVISION,
        desired.orElse(UNKNOWN_REVISION),
        restartRequests(since),
        forbiddenReason(processState));
  }

  private ProcessState processState() {
    if (pod.isRunning()) {
      return ProcessState.RUNNING;
    }
    boolean stuck =
        pod.deletionRequestedAt().isEmpty()
            && !hasTerminated()
            && (pod.unschedulableCause().isPresent() || failingContainer().isPresent());
    return stuck ? ProcessState.CANNOT_START : ProcessState.PENDING;
  }

  /** Returns whether the pod is in a terminal phase, in which case its controller replaces it. */
  private boolean hasTerminated() {
    return pod.phase().equals("Failed") || pod.phase().equals("Succeeded");
  }

  private Optional<ContainerInfo> failingContainer() {
    List<ContainerInfo> containers = new ArrayList<>(pod.initContainers());
    containers.add(pod.kafkaContainer());
    return containers.stream()
        .filter(
            container ->
                container.state() instanceof State.Waiting(String reason, _)
                    && !STARTUP_REASONS.contains(reason))
        .findFirst();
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
    Instant finishedAt =
        pod.kafkaContainer().state() instanceof State.Terminated(var termination)
            ? termination.finishedAt()
            : pod.kafkaContainer()
                .lastTermination()
                .map(ContainerInfo.Termination::finishedAt)
                .orElse(Instant.EPOCH);
    return processState == ProcessState.PENDING && finishedAt.isAfter(pod.createdAt())
        ? finishedAt
        : pod.createdAt();
  }

  private String statusMessage(ProcessState processState) {
    if (processState == ProcessState.RUNNING) {
      return pod.ready() ? "" : join(describeNotReady(), describeLastTermination());
    }
    if (pod.deletionRequestedAt().isPresent()) {
      return join("pod %s is being deleted".formatted(pod.name()), describeContainer());
    }
    if (pod.unschedulableCause().isPresent()) {
      var cause = pod.unschedulableCause().get();
      return "pod %s cannot be scheduled%s%s"
          .formatted(
              pod.name(),
              TextExcerpts.inParentheses(cause.reason()),
              TextExcerpts.afterColon(cause.message()));
    }
    if (hasTerminated()) {
      return "pod %s terminated in phase %s%s%s"
          .formatted(
              pod.name(),
              pod.phase(),
              TextExcerpts.inParentheses(pod.reason()),
              TextExcerpts.afterColon(pod.message()));
    }
    return join("pod " + pod.name() + " is " + pod.phase(), describeContainer());
  }

  /** Includes the condition's details, because a sidecar or a readiness gate may be the cause. */
  private String describeNotReady() {
    return pod.notReadyCause()
        .map(
            cause ->
                TextExcerpts.inParentheses(cause.reason())
                    + TextExcerpts.afterColon(cause.message()))
        .map(reason -> "pod %s is not ready%s".formatted(pod.name(), reason))
        .orElse("pod %s is not ready".formatted(pod.name()));
  }

  private String describeContainer() {
    ContainerInfo container = failingContainer().orElse(pod.kafkaContainer());
    String description =
        switch (container.state()) {
          case State.Waiting(String reason, String message) ->
              "container %s is waiting%s%s"
                  .formatted(
                      container.name(),
                      TextExcerpts.inParentheses(reason),
                      TextExcerpts.afterColon(message));
          case State.Running(Instant since) ->
              "container %s has been running since %s".formatted(container.name(), since);
          case State.Terminated(var termination) ->
              "container %s %s".formatted(container.name(), termination.describe());
          case State.Unknown _ -> "";
        };
    return join(
        description,
        container
            .lastTermination()
            .map(termination -> describeRestarts(container, termination))
            .orElse(""));
  }

  private String describeLastTermination() {
    return pod.kafkaContainer()
        .lastTermination()
        .map(termination -> describeRestarts(pod.kafkaContainer(), termination))
        .orElse("");
  }

  private static String describeRestarts(
      ContainerInfo container, ContainerInfo.Termination termination) {
    return "restart count %d, last %s".formatted(container.restartCount(), termination.describe());
  }

  private String join(String first, String second) {
    String description =
        second.isEmpty() ? first : first.isEmpty() ? second : first + "; " + second;
    return notReadyNode.isEmpty() || description.contains(notReadyNode.get().describe())
        ? description
        : description + "; " + notReadyNode.get().describe();
  }

  private String revision() {
    return owner.isPresent() && owner.get().kind().equals(PodOwnerKinds.STATEFUL_SET)
        ? pod.labels().getOrDefault(Annotations.STATEFUL_SET_REVISION, UNKNOWN_REVISION)
        : pod.annotations().getOrDefault(Annotations.STRIMZI_REVISION, UNKNOWN_REVISION);
  }

  private List<RestartRequest> restartRequests(Instant since) {
    List<RestartRequest> requests = new ArrayList<>();
    for (RestartAnnotations.Request request : RestartAnnotations.parse(pod.annotations())) {
      // A pod annotation disappears with the pod, so the request is pending while it is present.
      Instant annotatedAt =
          pod.annotationTimes().getOrDefault(request.annotation(), pod.createdAt());
      requests.add(
          new RestartRequest(
              PlatformStatus.RestartTrigger.BY_HAND,
              request.describe("pod " + pod.name()),
              annotatedAt.isAfter(since) ? annotatedAt : since));
    }
    owner.ifPresent(
        ownerInfo -> {
          for (RestartAnnotations.Request request :
              RestartAnnotations.parse(ownerInfo.annotations())) {
            requests.add(
                new RestartRequest(
                    PlatformStatus.RestartTrigger.BY_HAND,
                    request.describe(ownerInfo.kind() + " " + ownerInfo.name()),
                    RestartAnnotations.requestedAt(ownerInfo, request, firstSeen)));
          }
        });
    return requests;
  }

  private Optional<String> forbiddenReason(ProcessState processState) {
    if (pod.owner().isEmpty()) {
      return Optional.of(
          "pod " + pod.name() + " has no owner to recreate it; run it in a StatefulSet");
    }
    Optional<String> ownerReason =
        owner.isEmpty() ? missingOwnerReason() : owner.get().forbiddenReason();
    if (ownerReason.isPresent()) {
      return ownerReason;
    }
    return processState == ProcessState.RUNNING && pod.ready() ? budgetReason() : Optional.empty();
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
    return pod.isOwnedByStatefulSet()
        ? Optional.of(
            "the StatefulSet of pod %s was deleted or recreated; wait until a StatefulSet adopts the pod"
                .formatted(pod.name()))
        : Optional.empty();
  }

  private Optional<String> budgetReason() {
    List<DisruptionBudgetInfo> matching =
        budgets.stream().filter(budget -> budget.selector().matches(pod.labels())).toList();
    if (matching.size() > 1) {
      return Optional.of(
          "%d PodDisruptionBudgets match pod %s (%s), but eviction supports only one; remove the overlap"
              .formatted(
                  matching.size(),
                  pod.name(),
                  String.join(", ", matching.stream().map(DisruptionBudgetInfo::name).toList())));
    }
    return matching.stream()
        .filter(budget -> budget.disruptionsAllowed() <= 0)
        .map(DisruptionBudgetInfo::message)
        .findFirst();
  }
}
