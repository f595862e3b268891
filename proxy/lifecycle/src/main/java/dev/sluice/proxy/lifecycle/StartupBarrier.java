// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy.Serve;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import java.util.Collection;

/** Decides, across all virtual clusters, when the proxy may serve its first client. */
public final class StartupBarrier {

  private StartupBarrier() {}

  /** Returns the barrier state for clusters created at proxy startup. */
  public static Barrier initialState(Serve serve) {
    return switch (serve) {
      case NONE -> Barrier.CLOSED;
      case REMAINING -> Barrier.OPEN;
    };
  }

  /**
   * Returns whether all clusters that are not stopped are prepared. Call this after each
   * transition, and send {@link LifecycleEvent.ConnectionsAllowed} to all clusters once it returns
   * true.
   */
  public static boolean canOpen(Collection<VirtualClusterState> states) {
    return states.stream().allMatch(StartupBarrier::hasReachedBarrier);
  }

  private static boolean hasReachedBarrier(VirtualClusterState state) {
    return switch (state) {
      case Initializing initializing -> initializing.barrier() == Barrier.REACHED;
      case Failed _ -> false;
      case Serving _, Draining _, Stopped _ -> true;
    };
  }
}
