package dev.sluice.planner.journal;

import dev.sluice.planner.model.Incident;
import java.util.List;
import java.util.Optional;

/**
 * What a roll has seen of the cluster's health.
 *
 * @param baseline the health before the first action
 * @param latest the health at the previous observation of this run
 * @param incidents the harm that has not been reported by a halt yet
 */
public record HealthHistory(
    Optional<ClusterHealth> baseline, Optional<ClusterHealth> latest, List<Incident> incidents) {
  public static final HealthHistory NONE =
      new HealthHistory(Optional.empty(), Optional.empty(), List.of());

  public HealthHistory {
    incidents = List.copyOf(incidents);
  }

  /** Returns the problems that the roll did not cause and need not resolve. */
  public ClusterHealth tolerated() {
    return baseline.orElse(ClusterHealth.PERFECT);
  }
}
