// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.model;

import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * What a pod's spec requires of its node. Sluice knows no other constraint, such as free memory.
 *
 * @param nodeSelectors the alternatives that the node selector and the required affinity allow
 */
public record SchedulingConstraints(
    List<LabelSelector> nodeSelectors,
    List<AntiAffinity> antiAffinities,
    List<Spread> spreads,
    List<Toleration> tolerations) {

  public static final SchedulingConstraints NONE =
      new SchedulingConstraints(List.of(LabelSelector.ALL), List.of(), List.of(), List.of());

  public SchedulingConstraints {
    nodeSelectors = List.copyOf(nodeSelectors);
    antiAffinities = List.copyOf(antiAffinities);
    spreads = List.copyOf(spreads);
    tolerations = List.copyOf(tolerations);
  }

  /** The pod avoids every node that shares this label's value with a node of a selected pod. */
  public record AntiAffinity(LabelSelector pods, String topologyKey) {}

  /**
   * A topology spread constraint with {@code DoNotSchedule}, under which the domain of a cordoned
   * node still counts.
   *
   * @param honorsAffinity whether only the nodes that the pod's selectors allow make up the domains
   */
  public record Spread(
      LabelSelector pods, String topologyKey, int maxSkew, int minDomains, boolean honorsAffinity) {
    /**
     * Returns the domains that cannot take the pod (PodTopologySpread.Filter).
     *
     * @param counts the number of other selected pods in each domain that has any
     */
    public List<String> findFullDomains(
        Map<String, Integer> counts, boolean hasEmptyDomain, boolean selectsPod) {
      boolean fromZero = hasEmptyDomain || counts.size() < minDomains;
      int least = fromZero ? 0 : Collections.min(counts.values());
      int added = selectsPod ? 1 : 0;
      return counts.entrySet().stream()
          .filter(domain -> domain.getValue() + added - least > maxSkew)
          .map(Map.Entry::getKey)
          .toList();
    }
  }

  /** An empty key or effect matches any (Toleration.ToleratesTaint). */
  public record Toleration(String key, boolean anyValue, String value, String effect) {}

  /** Returns whether the pod may be scheduled on a node with this taint. */
  public boolean tolerates(String key, String value, String effect) {
    if (effect.equals("PreferNoSchedule")) {
      return true;
    }
    for (Toleration toleration : tolerations) {
      boolean keyMatches = toleration.key().isEmpty() || toleration.key().equals(key);
      boolean valueMatches = toleration.anyValue() || toleration.value().equals(value);
      boolean effectMatches = toleration.effect().isEmpty() || toleration.effect().equals(effect);
      if (keyMatches && valueMatches && effectMatches) {
        return true;
      }
    }
    return false;
  }
}
