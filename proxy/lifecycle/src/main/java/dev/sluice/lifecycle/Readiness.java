package dev.sluice.lifecycle;

import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Ending;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Purpose;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.SetUp;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Indicates whether the proxy is ready for client traffic.
 *
 * @param reasons the problems found; may be non-empty even if the proxy is ready
 */
public record Readiness(boolean ready, List<String> reasons) {

  public Readiness {
    reasons = List.copyOf(reasons);
  }

  /** Selects how many clusters must be ready. */
  public enum Policy {
    /** All clusters must be ready, and there must be at least one. */
    ALL,
    /** At least one cluster must be ready. */
    ANY
  }

  /**
   * Evaluates readiness. Removed and manually drained clusters are ignored. A reloading cluster
   * counts as ready until its deadline. A proxy that is shutting down is never ready.
   */
  public static Readiness of(Policy policy, Collection<LifecycleSnapshot> lives, Instant now) {
    var asked = lives.stream().filter(life -> isAskedFor(life.state())).toList();
    var reasons = new ArrayList<String>();
    boolean shutsDown = false;
    for (var life : asked) {
      whyNot(life, now).ifPresent(reasons::add);
      shutsDown |= isShuttingDown(life.state());
    }
    if (asked.isEmpty()) {
      return new Readiness(false, List.of("No virtual cluster is there to serve."));
    }
    boolean enough =
        switch (policy) {
          case ALL -> reasons.isEmpty();
          case ANY -> reasons.size() < asked.size();
        };
    return new Readiness(enough && !shutsDown, reasons);
  }

  private static boolean isAskedFor(VirtualClusterState state) {
    return switch (state) {
      case Stopped stopped -> stopped.ending() == Ending.SHUT_DOWN;
      case Draining draining ->
          draining.purpose() instanceof Purpose.Reload
              || draining.purpose() instanceof Purpose.Shutdown;
      case Initializing _, Serving _, Failed _ -> true;
    };
  }

  private static boolean isShuttingDown(VirtualClusterState state) {
    return switch (state) {
      case Draining draining -> draining.purpose() instanceof Purpose.Shutdown;
      case Stopped stopped -> stopped.ending() == Ending.SHUT_DOWN;
      case Initializing _, Serving _, Failed _ -> false;
    };
  }

  private static Optional<String> whyNot(LifecycleSnapshot life, Instant now) {
    boolean ready =
        switch (life.state()) {
          case Serving _ -> true;
          case Draining draining ->
              draining.purpose() instanceof Purpose.Reload && !now.isAfter(draining.deadline());
          case Initializing initializing -> isWithinReload(initializing.setUp(), now);
          case Failed _, Stopped _ -> false;
        };
    return ready
        ? Optional.empty()
        : Optional.of(
            life.name() + " is " + life.state().kind().label() + ": " + life.reason().sentence());
  }

  private static boolean isWithinReload(SetUp setUp, Instant now) {
    return switch (setUp) {
      case SetUp.Fresh _ -> false;
      case SetUp.AfterDrain after -> !now.isAfter(after.until());
      case SetUp.RollBack back -> !now.isAfter(back.until());
    };
  }
}
