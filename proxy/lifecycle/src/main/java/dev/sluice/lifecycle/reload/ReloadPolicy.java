package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState.Fallback;

/**
 * The settings that control a reload.
 *
 * @param mode the effect of one cluster's failure on the others
 * @param strategy the preferred switch mode
 * @param onFailure the behavior when a new generation fails to start
 */
public record ReloadPolicy(ReloadMode mode, ReloadStrategy strategy, Fallback onFailure) {

  /** The policy used when none is configured. */
  public static final ReloadPolicy DEFAULT =
      new ReloadPolicy(ReloadMode.BEST_EFFORT, ReloadStrategy.LEAST_DISRUPTIVE, Fallback.ROLL_BACK);
}
