package dev.sluice.lifecycle;

import dev.sluice.lifecycle.FailurePolicy.Serve;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import java.util.Collection;

/** When the first client may be served, decided over all clusters. */
public final class StartupBarrier {

  private StartupBarrier() {}

  /** With which barrier the lives begin that begin when the proxy starts. */
  public static Barrier barrier(Serve serve) {
    return switch (serve) {
      case NONE -> Barrier.CLOSED;
      case REMAINING -> Barrier.OPEN;
    };
  }

  /**
   * Whether every cluster is prepared, so that {@link LifecycleEvent.BarrierOpened} is told to all
   * of them. Stopped ones are not waited for. To be asked after each step until it has opened.
   */
  public static boolean opensBarrier(Collection<VirtualClusterState> states) {
    return states.stream().allMatch(StartupBarrier::isNotWaitedFor);
  }

  private static boolean isNotWaitedFor(VirtualClusterState state) {
    return switch (state) {
      case Initializing now -> now.barrier() == Barrier.REACHED;
      case Failed _ -> false;
      case Serving _, Draining _, Stopped _ -> true;
    };
  }
}
