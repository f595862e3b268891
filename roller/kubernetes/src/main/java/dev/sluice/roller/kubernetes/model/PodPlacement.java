// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.time.Instant;
import java.util.Optional;

/** How the Kubernetes nodes stand in the way of a pod. */
public sealed interface PodPlacement {
  /**
   * Nothing is known to keep the pod from running, or its replacement from being scheduled.
   *
   * @param nodeReadySince the epoch if the pod is ready or has no node
   */
  record Unhindered(Instant nodeReadySince) implements PodPlacement {}

  /** Sluice may not read what it needs to tell. */
  record Hidden() implements PodPlacement {}

  /**
   * The pod's node is cordoned or not ready.
   *
   * @param tied whether a replacement could run on no other node, because of its volumes and {@link
   *     SchedulingConstraints}, or because those nodes are unavailable too
   * @param alternative for a tied pod, another node that is ready, and would fit if it were
   *     available
   */
  record OnUnavailableNode(
      UnavailableNode node, boolean tied, Optional<UnavailableNode> alternative)
      implements PodPlacement {}

  /** The scheduler has found no node for the pod, and this node may fit. */
  record AwaitsNode(UnavailableNode node) implements PodPlacement {}

  /** A node for the pod has just become available, and the scheduler has yet to try again. */
  record AwaitsScheduler() implements PodPlacement {}

  /** Returns the node that holds the pod, or that the pod waits for, if that node is not ready. */
  default Optional<UnavailableNode> deadNode() {
    Optional<UnavailableNode> unavailable =
        switch (this) {
          case OnUnavailableNode(var node, _, _) -> Optional.of(node);
          case AwaitsNode(var node) -> Optional.of(node);
          case Unhindered _, Hidden _, AwaitsScheduler _ -> Optional.empty();
        };
    return unavailable.filter(node -> node.notReadySince().isPresent());
  }
}
