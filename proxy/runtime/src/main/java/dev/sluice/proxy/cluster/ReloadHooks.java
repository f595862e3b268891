package dev.sluice.proxy.cluster;

import java.time.Instant;

/**
 * Lets a reload follow and influence the {@link VirtualClusterManager}. Called on the control
 * thread.
 */
public interface ReloadHooks extends LifecycleListener {

  /**
   * Returns whether a reload is removing a cluster that it added; the failure policy then does not
   * apply.
   */
  boolean isRollingBack(String name);

  /** Triggers an automatic retry, either now or when the active reload allows it. */
  void onRetryDue(VirtualCluster cluster, Instant dueAt);

  /** Called when a shutdown starts, before the virtual clusters begin to drain. */
  void onShutdown();
}
