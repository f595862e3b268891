// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The selector and status of a PodDisruptionBudget.
 *
 * @param selector empty if the budget covers no pod
 * @param alwaysAllowsUnready whether its {@code unhealthyPodEvictionPolicy} is {@code AlwaysAllow}
 * @param disruptionsAllowed the number of pods that may currently be evicted
 * @param currentHealthy the number of healthy pods
 * @param desiredHealthy the minimum number of healthy pods
 */
public record DisruptionBudgetInfo(
    String name,
    Optional<LabelSelector> selector,
    boolean alwaysAllowsUnready,
    int disruptionsAllowed,
    int currentHealthy,
    int desiredHealthy) {

  /** The budgets do not apply in these phases (EvictionREST.canIgnorePDB). */
  private static final Set<String> UNGUARDED_PHASES = Set.of("Pending", "Succeeded", "Failed");

  /**
   * Returns why the API server would refuse a pod's eviction (EvictionREST.Create), if it would.
   */
  public static Optional<String> findRefusal(PodInfo pod, List<DisruptionBudgetInfo> budgets) {
    List<DisruptionBudgetInfo> matching =
        budgets.stream().filter(budget -> budget.covers(pod)).toList();
    if (matching.isEmpty()
        || UNGUARDED_PHASES.contains(pod.phase())
        || pod.deletionRequestedAt().isPresent()) {
      return Optional.empty();
    }
    if (matching.size() > 1) {
      List<String> names = matching.stream().map(DisruptionBudgetInfo::name).toList();
      return Optional.of(
          "%d PodDisruptionBudgets match pod %s (%s), but eviction supports only one; remove the overlap"
              .formatted(matching.size(), pod.name(), String.join(", ", names)));
    }
    return matching.getFirst().findRefusal(pod.ready());
  }

  private Optional<String> findRefusal(boolean ready) {
    boolean allowsUnready =
        alwaysAllowsUnready || (currentHealthy >= desiredHealthy && desiredHealthy > 0);
    if (disruptionsAllowed > 0 || (!ready && allowsUnready)) {
      return Optional.empty();
    }
    String refusal =
        "PodDisruptionBudget %s allows no evictions (healthy pods: %d, required: %d)"
            .formatted(name, currentHealthy, desiredHealthy);
    if (ready) {
      return Optional.of(refusal);
    }
    return Optional.of(
        refusal
            + ", not even of a pod that is not ready; set 'unhealthyPodEvictionPolicy: AlwaysAllow' in that budget");
  }

  private boolean covers(PodInfo pod) {
    return selector.isPresent() && selector.get().matches(pod.labels());
  }
}
