// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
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
   *
   * @param upstreamProblems why a running cluster cannot use its brokers and is not ready, by name,
   *     as a phrase that follows the name
   */
  public static Readiness of(
      Policy policy,
      Collection<VirtualClusterLifecycle> snapshots,
      Map<String, String> upstreamProblems,
      Instant now) {
    var required = snapshots.stream().filter(snapshot -> isRequired(snapshot.state())).toList();
    var reasons = new ArrayList<String>();
    boolean shuttingDown = false;
    for (var snapshot : required) {
      reasons.addAll(of(snapshot, upstreamProblems, now).reasons());
      shuttingDown |= isShuttingDown(snapshot.state());
    }
    if (required.isEmpty()) {
      return new Readiness(false, List.of("No virtual cluster is running."));
    }
    boolean policyMet =
        switch (policy) {
          case ALL -> reasons.isEmpty();
          case ANY -> reasons.size() < required.size();
        };
    return new Readiness(policyMet && !shuttingDown, reasons);
  }

  /** Evaluates one cluster by the same rules, except that a drained cluster is not ready. */
  public static Readiness of(
      VirtualClusterLifecycle snapshot, Map<String, String> upstreamProblems, Instant now) {
    var name = snapshot.name();
    var reason =
        notReadyReason(snapshot, now)
            .or(() -> Optional.ofNullable(upstreamProblems.get(name)).map((name + " ")::concat));
    return new Readiness(reason.isEmpty(), reason.stream().toList());
  }

  private static boolean isRequired(VirtualClusterState state) {
    return switch (state) {
      case Stopped stopped -> stopped.stopReason() == StopReason.SHUT_DOWN;
      case Draining draining ->
          draining.purpose() instanceof DrainPurpose.Reload
              || draining.purpose() instanceof DrainPurpose.Shutdown;
      case Initializing _, Serving _, Failed _ -> true;
    };
  }

  private static boolean isShuttingDown(VirtualClusterState state) {
    return switch (state) {
      case Draining draining -> draining.purpose() instanceof DrainPurpose.Shutdown;
      case Stopped stopped -> stopped.stopReason() == StopReason.SHUT_DOWN;
      case Initializing _, Serving _, Failed _ -> false;
    };
  }

  private static Optional<String> notReadyReason(VirtualClusterLifecycle snapshot, Instant now) {
    boolean ready =
        switch (snapshot.state()) {
          case Serving _ -> true;
          case Draining draining ->
              draining.purpose() instanceof DrainPurpose.Reload
                  && !now.isAfter(draining.deadline());
          case Initializing initializing -> initializing.setup() instanceof Setup.AfterDrain;
          case Failed _, Stopped _ -> false;
        };
    return ready
        ? Optional.empty()
        : Optional.of(
            snapshot.name()
                + " "
                + snapshot.state().kind().verbPhrase()
                + ": "
                + snapshot.reason().message());
  }
}
