// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;

/**
 * Receives virtual cluster lifecycle events in order. Methods run on the control thread and must
 * not block. Exceptions are logged and otherwise ignored.
 */
@FunctionalInterface
public interface LifecycleListener {

  /** Called for every lifecycle event, including ignored and rejected ones. */
  void onTransition(
      VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result);

  /** Called when a virtual cluster fails and the failure policy applies. */
  default void onFailed(VirtualClusterLifecycle lifecycle, Failed state) {}

  /** Called when a virtual cluster has been added. */
  default void onAdded(String name) {}

  /** Called when a virtual cluster has stopped and been removed. */
  default void onRemoved(String name) {}
}
