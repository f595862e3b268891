// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.model.Incident;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * What a roll has seen of the cluster's health.
 *
 * @param baseline the health before the first action, with the later problems in which the roll had
 *     no part
 * @param latest the health at the previous observation of this run
 * @param incidents the harm that the operator has yet to waive
 */
public record HealthHistory(
    Optional<ClusterHealth> baseline,
    Optional<ClusterHealth> latest,
    List<Incident> incidents,
    RecentTrouble recent) {
  public static final HealthHistory NONE =
      new HealthHistory(Optional.empty(), Optional.empty(), List.of());

  /** Creates the history of a run that has seen no trouble yet. */
  public HealthHistory(
      Optional<ClusterHealth> baseline, Optional<ClusterHealth> latest, List<Incident> incidents) {
    this(baseline, latest, incidents, RecentTrouble.NONE);
  }

  public HealthHistory {
    incidents = List.copyOf(incidents);
  }

  /** Returns the problems that the roll did not cause and need not resolve. */
  public ClusterHealth tolerated() {
    return baseline.orElse(ClusterHealth.PERFECT);
  }

  HealthHistory without(Predicate<Incident> resolved) {
    return new HealthHistory(
        baseline, latest, incidents.stream().filter(resolved.negate()).toList(), recent);
  }
}
