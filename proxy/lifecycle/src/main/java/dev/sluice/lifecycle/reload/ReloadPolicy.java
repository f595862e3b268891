package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState.Fallback;

/**
 * How reloads are done.
 *
 * @param mode what the failure of one cluster means for the others
 * @param strategy which way to prefer
 * @param onFailure what becomes of a cluster whose new generation cannot be brought up
 */
public record ReloadPolicy(ReloadMode mode, ReloadStrategy strategy, Fallback onFailure) {

  /** What holds where the configuration says nothing. */
  public static final ReloadPolicy DEFAULT =
      new ReloadPolicy(ReloadMode.BEST_EFFORT, ReloadStrategy.LEAST_DISRUPTIVE, Fallback.ROLL_BACK);
}
