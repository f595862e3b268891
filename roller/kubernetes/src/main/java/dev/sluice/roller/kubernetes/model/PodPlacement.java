// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

/** How the Kubernetes nodes stand in the way of a pod. */
public sealed interface PodPlacement {
  /** Nothing is known to keep the pod from running, or its replacement from being scheduled. */
  record Unhindered() implements PodPlacement {}

  /** Sluice may not read what it needs to tell. */
  record Hidden() implements PodPlacement {}

  /**
   * The pod's node is cordoned or not ready.
   *
   * @param tied whether a replacement could run on no other node, because of its volumes and {@link
   *     SchedulingConstraints}, or because those nodes are unavailable too
   */
  record OnUnavailableNode(UnavailableNode node, boolean tied) implements PodPlacement {}

  /** The scheduler has found no node for the pod, and this node may fit. */
  record AwaitsNode(UnavailableNode node) implements PodPlacement {}

  /** A node for the pod has just become available, and the scheduler has yet to try again. */
  record AwaitsScheduler() implements PodPlacement {}
}
