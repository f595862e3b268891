// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * What decides whether Kubernetes would replace a node's pod. Each text is a clause that names its
 * objects, and a remedy if there is one.
 *
 * @param createdAt the epoch if the pod is missing
 * @param unreadyNode present if the Kubernetes node that the pod runs on, or needs, is not ready
 * @param noAvailableNode present if a cordon or a node failure keeps this pod, or would keep its
 *     replacement, from being scheduled
 * @param predecessorIds the Kafka nodes whose pods must be ready before Kubernetes recreates this
 *     pod. Only a StatefulSet that is {@code OrderedReady} has such pods.
 * @param unreadyPredecessor present if one of those pods is not ready
 * @param claimOrder present if lower pods of the StatefulSet lack a claim of its template
 * @param budgetRefusal present if a PodDisruptionBudget would refuse the pod's eviction
 * @param blindSpot present if Sluice lacks the permissions to know {@code unreadyNode} and {@code
 *     noAvailableNode}
 * @param latestWarning a sentence that quotes a warning Event, if the pod is in trouble and has one
 */
public record PodStatus(
    String name,
    Instant createdAt,
    Phase phase,
    Optional<String> unreadyNode,
    Optional<String> noAvailableNode,
    List<Integer> predecessorIds,
    Optional<String> unreadyPredecessor,
    Optional<ClaimOrder> claimOrder,
    Optional<String> budgetRefusal,
    Optional<String> blindSpot,
    Optional<String> latestWarning) {
  /**
   * The pods that must be replaced before this pod, because they have lower ordinals and lack a
   * PersistentVolumeClaim that the StatefulSet now declares.
   *
   * <p>The StatefulSet controller tries to add the missing claim to such a pod, which the API
   * server forbids, and then ends its pass (processReplica). Even with {@code Parallel}, it creates
   * no pod with a higher ordinal outside the failing batch of ordinals (slowStartBatch).
   *
   * @param lowerIds the Kafka nodes whose pods must be replaced first
   */
  public record ClaimOrder(List<Integer> lowerIds, String description) {}

  /** How far Kubernetes has come with the pod. */
  public enum Phase {
    MISSING,
    UNSCHEDULED,
    SCHEDULED,
    TERMINATING
  }

  public PodStatus {
    predecessorIds = List.copyOf(predecessorIds);
  }

  public PodStatus withLatestWarning(String warning) {
    return new PodStatus(
        name,
        createdAt,
        phase,
        unreadyNode,
        noAvailableNode,
        predecessorIds,
        unreadyPredecessor,
        claimOrder,
        budgetRefusal,
        blindSpot,
        Optional.of(warning));
  }

  /**
   * Returns why the pod cannot run now, if the cause lies in Kubernetes. Neither a restart nor a
   * change to Kafka would help such a pod, and its downtime says nothing about a change.
   */
  public Optional<String> findObstacle() {
    if (unreadyNode.isPresent()) {
      return unreadyNode;
    }
    return switch (phase) {
      case MISSING -> claimOrder.map(ClaimOrder::description).or(() -> unreadyPredecessor);
      case UNSCHEDULED -> noAvailableNode;
      case SCHEDULED -> Optional.empty();
      case TERMINATING -> Optional.of("pod " + name + " is terminating");
    };
  }

  /** Returns the {@link #unreadyNode} of each pod as a sentence, to put in front of a message. */
  public static String describeUnreadyNodes(Collection<PlatformStatus> statuses) {
    var text = new StringBuilder();
    for (PlatformStatus status : statuses) {
      Optional<String> problem = status.pod().flatMap(PodStatus::unreadyNode);
      problem.ifPresent(clause -> text.append(clause).append(". "));
    }
    return text.toString();
  }
}
