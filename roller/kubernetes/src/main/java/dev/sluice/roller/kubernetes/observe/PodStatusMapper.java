// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import dev.sluice.roller.kubernetes.model.DisruptionBudgetInfo;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodPlacement;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.model.TextExcerpts;
import dev.sluice.roller.kubernetes.model.UnavailableNode;
import dev.sluice.roller.planner.snapshot.PodStatus;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Finds out whether Kubernetes would replace a pod, and words the obstacles. Performs no I/O. */
final class PodStatusMapper {
  private static final String BLIND_SPOT =
      "Sluice may not read nodes, PersistentVolumes or their claims, so it sees no cordon and no dead node, and may stop a pod that cannot come back";

  private PodStatusMapper() {}

  static PodStatus of(PodInfo pod, PodSetSnapshot snapshot) {
    PodPlacement placement =
        snapshot.placements().getOrDefault(pod.uid(), new PodPlacement.Hidden());
    List<String> predecessors =
        snapshot.ownerOf(pod).map(owner -> owner.predecessorsOf(pod.name())).orElse(List.of());
    return new PodStatus(
        pod.name(),
        pod.createdAt(),
        phaseOf(pod),
        describeUnreadyNode(pod, placement),
        describeNoAvailableNode(pod, placement),
        nodeIdsOf(predecessors, snapshot),
        describeUnreadyPredecessor(pod.name(), predecessors, snapshot),
        snapshot.ownerOf(pod).flatMap(owner -> findClaimOrder(pod.name(), owner, snapshot)),
        DisruptionBudgetInfo.findRefusal(pod, snapshot.budgets()),
        placement instanceof PodPlacement.Hidden ? Optional.of(BLIND_SPOT) : Optional.empty(),
        Optional.empty());
  }

  /** Describes a pod that its owner has not created. */
  static PodStatus ofMissing(String name, PodOwnerInfo owner, PodSetSnapshot snapshot) {
    List<String> predecessors = owner.predecessorsOf(name);
    return new PodStatus(
        name,
        Instant.EPOCH,
        PodStatus.Phase.MISSING,
        Optional.empty(),
        Optional.empty(),
        nodeIdsOf(predecessors, snapshot),
        describeUnreadyPredecessor(name, predecessors, snapshot),
        findClaimOrder(name, owner, snapshot),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  private static Optional<PodStatus.ClaimOrder> findClaimOrder(
      String name, PodOwnerInfo owner, PodSetSnapshot snapshot) {
    List<PodInfo> lower =
        snapshot.pods().stream()
            .filter(pod -> !owner.findMissingClaims(pod).isEmpty())
            .filter(pod -> ordinalOf(pod.name()) < ordinalOf(name))
            .sorted(Comparator.comparingInt(pod -> ordinalOf(pod.name())))
            .toList();
    if (lower.isEmpty()) {
      return Optional.empty();
    }
    PodInfo lowest = lower.getFirst();
    String description =
        "pod %s lacks the claim %s of its StatefulSet, so Kubernetes recreates pod %s only once %1$s has been replaced, or the claim has been removed from the StatefulSet"
            .formatted(lowest.name(), owner.findMissingClaims(lowest).getFirst(), name);
    List<Integer> lowerIds =
        lower.stream().flatMap(pod -> snapshot.nodeIdOf(pod).stream()).toList();
    return Optional.of(new PodStatus.ClaimOrder(lowerIds, description));
  }

  private static int ordinalOf(String statefulSetPod) {
    return Integer.parseInt(statefulSetPod.substring(statefulSetPod.lastIndexOf('-') + 1));
  }

  private static PodStatus.Phase phaseOf(PodInfo pod) {
    if (pod.deletionRequestedAt().isPresent()) {
      return PodStatus.Phase.TERMINATING;
    }
    return pod.nodeName().isEmpty() ? PodStatus.Phase.UNSCHEDULED : PodStatus.Phase.SCHEDULED;
  }

  private static Optional<String> describeUnreadyNode(PodInfo pod, PodPlacement placement) {
    if (placement instanceof PodPlacement.AwaitsNode(var node)
        && node.notReadySince().isPresent()) {
      return Optional.of(
          "%s, and pod %s waits for it; %s".formatted(node.describe(), pod.name(), node.remedy()));
    }
    if (placement instanceof PodPlacement.OnUnavailableNode(var node, boolean tied, var alternative)
        && node.notReadySince().isPresent()) {
      if (node.outOfService()) {
        return Optional.of(
            "%s, and Kubernetes is about to remove pod %s from it"
                .formatted(node.describe(), pod.name()));
      }
      // With this taint, Kubernetes evicts the node's pods, and then deletes them without waiting
      // for the kubelet (PodGCController.gcTerminating).
      String taint =
          "kubectl taint node %s %s=nodeshutdown:NoExecute"
              .formatted(node.name(), UnavailableNode.OUT_OF_SERVICE_TAINT);
      return Optional.of(
          "%s, and holds pod %s; %s or, once its machine is certainly off, run '%s'%s%s"
              .formatted(
                  node.describe(),
                  pod.name(),
                  node.remedy(),
                  taint,
                  tied ? ", although the pod now fits no other node" : "",
                  describeAlternative(alternative)));
    }
    return Optional.empty();
  }

  private static Optional<String> describeNoAvailableNode(PodInfo pod, PodPlacement placement) {
    return switch (placement) {
      case PodPlacement.Unhindered _, PodPlacement.Hidden _ -> Optional.empty();
      case PodPlacement.OnUnavailableNode(var node, boolean tied, var alternative) when tied ->
          Optional.of(
              "%s, and pod %s could come back nowhere else; %s%s"
                  .formatted(
                      node.describe(),
                      pod.name(),
                      node.remedy(),
                      describeAlternative(alternative)));
      case PodPlacement.OnUnavailableNode _ -> Optional.empty();
      case PodPlacement.AwaitsNode(var node) ->
          Optional.of(
              "pod %s is not scheduled%s, and %s; %s"
                  .formatted(pod.name(), schedulerVerdict(pod), node.describe(), node.remedy()));
      case PodPlacement.AwaitsScheduler _ ->
          Optional.of("pod " + pod.name() + " is about to be scheduled");
    };
  }

  private static String describeAlternative(Optional<UnavailableNode> alternative) {
    return alternative
        .map(node -> " (%s, and would also fit; %s)".formatted(node.describe(), node.remedy()))
        .orElse("");
  }

  /** Shows when the cordon is not the only cause, as with a revision that needs too much memory. */
  private static String schedulerVerdict(PodInfo pod) {
    String message = pod.unschedulableCause().map(PodInfo.Cause::message).orElse("");
    // The rest lists the same nodes again, as candidates for preemption (FitError.Error).
    return TextExcerpts.inParentheses(TextExcerpts.excerpt(message.replaceFirst("(?s)\\. .*", "")));
  }

  private static List<Integer> nodeIdsOf(List<String> podNames, PodSetSnapshot snapshot) {
    Set<String> names = Set.copyOf(podNames);
    return snapshot.pods().stream()
        .filter(pod -> names.contains(pod.name()))
        .flatMap(pod -> snapshot.nodeIdOf(pod).stream())
        .toList();
  }

  /** The controller stops at the first pod that is terminating or not ready (processReplica). */
  private static Optional<String> describeUnreadyPredecessor(
      String name, List<String> predecessors, PodSetSnapshot snapshot) {
    Set<String> readyNames =
        snapshot.pods().stream()
            .filter(pod -> pod.ready() && pod.deletionRequestedAt().isEmpty())
            .map(PodInfo::name)
            .collect(Collectors.toSet());
    return predecessors.stream()
        .filter(predecessor -> !readyNames.contains(predecessor))
        .findFirst()
        .map(
            predecessor ->
                "the StatefulSet is OrderedReady, so Kubernetes recreates pod %s only once pod %s is ready"
                    .formatted(name, predecessor));
  }
}
