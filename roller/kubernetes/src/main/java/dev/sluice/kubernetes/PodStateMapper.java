package dev.sluice.kubernetes;

import dev.sluice.kubernetes.ContainerInfo.State;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.PlatformStatus.Asked;
import dev.sluice.planner.snapshot.ProcessState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Maps the state of a pod to the planner's platform status. Performs no I/O. */
final class PodStateMapper {

  /** Waiting reasons of a normal startup. Any other reason is treated as a failure. */
  private static final Set<String> ON_ITS_WAY = Set.of("", "ContainerCreating", "PodInitializing");

  private static final String UNTOLD = "";

  private final PodInfo pod;
  private final Optional<OwnerInfo> owner;
  private final List<BudgetInfo> budgets;
  private final Optional<KubernetesNodeInfo> node;
  private final FirstSeen seen;

  /** Looks up when a restart annotation without a timestamp was first observed. */
  @FunctionalInterface
  interface FirstSeen {
    Instant of(String uid, String annotation, String value);
  }

  private PodStateMapper(
      PodInfo pod,
      Optional<OwnerInfo> owner,
      List<BudgetInfo> budgets,
      Optional<KubernetesNodeInfo> node,
      FirstSeen seen) {
    this.pod = pod;
    this.owner = owner;
    this.budgets = budgets;
    this.node = node;
    this.seen = seen;
  }

  /**
   * Returns the status of a pod.
   *
   * @param budgets the namespace's disruption budgets; empty if pods are not evicted
   * @param node the pod's Kubernetes node, if it is not ready
   */
  static PlatformStatus of(
      PodInfo pod,
      Optional<OwnerInfo> owner,
      List<BudgetInfo> budgets,
      Optional<KubernetesNodeInfo> node,
      FirstSeen seen) {
    return new PodStateMapper(pod, owner, budgets, node, seen).read();
  }

  /**
   * Returns the status of a Kafka node that has no pod.
   *
   * @param since when the pod was first found missing
   */
  static PlatformStatus absent(Instant since, String why) {
    return new PlatformStatus(ProcessState.ABSENT, since, false, why, UNTOLD, UNTOLD, List.of());
  }

  private PlatformStatus read() {
    ProcessState phase = phase();
    Instant since = since(phase);
    Optional<String> desired = owner.flatMap(known -> known.revisionOf(pod.name(), revision()));
    return new PlatformStatus(
        phase,
        since,
        phase == ProcessState.RUNNING && pod.ready(),
        why(phase),
        desired.isPresent() ? revision() : UNTOLD,
        desired.orElse(UNTOLD),
        asked(since),
        forbidden(phase));
  }

  private ProcessState phase() {
    if (pod.running()) {
      return ProcessState.RUNNING;
    }
    boolean stuck =
        pod.deletion().isEmpty()
            && !ended()
            && (pod.unscheduled().isPresent() || failing().isPresent());
    return stuck ? ProcessState.CANNOT_START : ProcessState.PENDING;
  }

  /** Returns whether the pod is in a terminal phase, in which case its controller replaces it. */
  private boolean ended() {
    return pod.phase().equals("Failed") || pod.phase().equals("Succeeded");
  }

  private Optional<ContainerInfo> failing() {
    List<ContainerInfo> all = new ArrayList<>(pod.init());
    all.add(pod.server());
    return all.stream()
        .filter(
            each ->
                each.state() instanceof State.Waiting(String reason, _)
                    && !ON_ITS_WAY.contains(reason))
        .findFirst();
  }

  /**
   * Returns when the current state began. A pod that cannot start uses its creation time, so that a
   * crash loop counts as one continuous failure.
   */
  private Instant since(ProcessState phase) {
    if (pod.server().state() instanceof State.Running(Instant since)
        && phase == ProcessState.RUNNING) {
      return since;
    }
    if (pod.deletion().isPresent()) {
      return pod.deletion().get();
    }
    Instant ended =
        pod.server().state() instanceof State.Ended(var how)
            ? how.at()
            : pod.server().last().map(ContainerInfo.Termination::at).orElse(Instant.EPOCH);
    return phase == ProcessState.PENDING && ended.isAfter(pod.created()) ? ended : pod.created();
  }

  private String why(ProcessState phase) {
    if (phase == ProcessState.RUNNING) {
      return pod.ready() ? "" : join(unready(), lastEnd());
    }
    if (pod.deletion().isPresent()) {
      return join("pod %s is being deleted".formatted(pod.name()), state());
    }
    if (pod.unscheduled().isPresent()) {
      var cause = pod.unscheduled().get();
      return "pod %s has no node%s%s"
          .formatted(
              pod.name(),
              MessageFormats.inBrackets(cause.reason()),
              MessageFormats.afterColon(cause.message()));
    }
    if (ended()) {
      return "pod %s is over: %s%s%s"
          .formatted(
              pod.name(),
              pod.phase(),
              MessageFormats.inBrackets(pod.reason()),
              MessageFormats.afterColon(pod.message()));
    }
    return join("pod " + pod.name() + " is " + pod.phase(), state());
  }

  /** Includes the condition's details, because a sidecar or a readiness gate may be the cause. */
  private String unready() {
    return pod.unready()
        .map(
            cause ->
                MessageFormats.inBrackets(cause.reason())
                    + MessageFormats.afterColon(cause.message()))
        .map(why -> "pod %s is not ready%s".formatted(pod.name(), why))
        .orElse("pod %s is not ready".formatted(pod.name()));
  }

  private String state() {
    ContainerInfo container = failing().orElse(pod.server());
    String said =
        switch (container.state()) {
          case State.Waiting(String reason, String message) ->
              "container %s waits%s%s"
                  .formatted(
                      container.name(),
                      MessageFormats.inBrackets(reason),
                      MessageFormats.afterColon(message));
          case State.Running(Instant since) ->
              "container %s runs since %s".formatted(container.name(), since);
          case State.Ended(var how) ->
              "container %s: %s".formatted(container.name(), how.sentence());
          case State.Untold _ -> "";
        };
    return join(said, container.last().map(last -> last(container, last)).orElse(""));
  }

  private String lastEnd() {
    return pod.server().last().map(last -> last(pod.server(), last)).orElse("");
  }

  private static String last(ContainerInfo container, ContainerInfo.Termination last) {
    return "restarted %d times, before that %s".formatted(container.restarts(), last.sentence());
  }

  private String join(String one, String other) {
    String said = other.isEmpty() ? one : one.isEmpty() ? other : one + "; " + other;
    return node.isEmpty() || said.contains(node.get().sentence())
        ? said
        : said + "; " + node.get().sentence();
  }

  private String revision() {
    return owner.isPresent() && owner.get().kind().equals(OwnerKinds.STATEFUL_SET)
        ? pod.labels().getOrDefault(Annotations.STATEFUL_SET_REVISION, UNTOLD)
        : pod.annotations().getOrDefault(Annotations.STRIMZI_REVISION, UNTOLD);
  }

  private List<Asked> asked(Instant since) {
    List<Asked> asked = new ArrayList<>();
    for (RestartAnnotations.Request request : RestartAnnotations.of(pod.annotations())) {
      // A pod annotation disappears with the pod, so the request is pending while it is present.
      Instant told = pod.annotated().getOrDefault(request.annotation(), pod.created());
      asked.add(
          new Asked(
              PlatformStatus.Kind.BY_HAND,
              request.sentence("pod " + pod.name()),
              told.isAfter(since) ? told : since));
    }
    owner.ifPresent(
        known -> {
          for (RestartAnnotations.Request request : RestartAnnotations.of(known.annotations())) {
            asked.add(
                new Asked(
                    PlatformStatus.Kind.BY_HAND,
                    request.sentence(known.kind() + " " + known.name()),
                    RestartAnnotations.at(known, request, seen)));
          }
        });
    return asked;
  }

  private Optional<String> forbidden(ProcessState phase) {
    if (pod.owner().isEmpty()) {
      return Optional.of(
          "pod "
              + pod.name()
              + " has no controller that would make it again; run it as a StatefulSet");
    }
    Optional<String> byOwner = owner.isEmpty() ? unseen() : owner.get().forbidden();
    if (byOwner.isPresent()) {
      return byOwner;
    }
    return phase == ProcessState.RUNNING && pod.ready() ? byBudget() : Optional.empty();
  }

  /**
   * Forbids the restart if a StatefulSet or StrimziPodSet is missing. Other kinds of owners are
   * assumed to recreate their pods.
   */
  private Optional<String> unseen() {
    if (pod.ofStrimzi()) {
      return Optional.of(
          "expected the StrimziPodSet of pod %s by the pod's label strimzi.io/cluster, found none; Strimzi's operator may restart it itself"
              .formatted(pod.name()));
    }
    return pod.ofStatefulSet()
        ? Optional.of(
            "expected the StatefulSet of pod %s, found that it is gone or was made anew; wait until one has the pod"
                .formatted(pod.name()))
        : Optional.empty();
  }

  private Optional<String> byBudget() {
    List<BudgetInfo> about =
        budgets.stream().filter(budget -> budget.selector().matches(pod.labels())).toList();
    if (about.size() > 1) {
      return Optional.of(
          "%d disruption budgets are about pod %s (%s), and an eviction respects one at most; leave one"
              .formatted(
                  about.size(),
                  pod.name(),
                  String.join(", ", about.stream().map(BudgetInfo::name).toList())));
    }
    return about.stream()
        .filter(budget -> budget.allowed() <= 0)
        .map(BudgetInfo::sentence)
        .findFirst();
  }
}
