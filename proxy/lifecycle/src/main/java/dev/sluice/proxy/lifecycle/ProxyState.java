// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import java.util.Collection;
import java.util.Locale;

/** The overall state of the proxy, derived from its virtual clusters. */
public enum ProxyState {
  /** Some clusters are initializing and none has served yet. */
  STARTING,
  /** All clusters are serving. */
  SERVING,
  /** Only some clusters are serving. A manually stopped cluster counts as not serving. */
  PARTIAL,
  /** No cluster is serving and some are draining. */
  DRAINING,
  /** No cluster is serving. */
  UNAVAILABLE,
  /** The proxy has shut down. */
  STOPPED;

  /** Derives the proxy state, ignoring removed clusters. */
  public static ProxyState of(Collection<VirtualClusterLifecycle> snapshots) {
    var configured =
        snapshots.stream()
            .filter(snapshot -> !isStoppedWith(snapshot, StopReason.REMOVED))
            .toList();
    long serving = count(configured, Kind.SERVING);
    long stopped = count(configured, Kind.STOPPED);
    if (serving > 0) {
      return serving == configured.size() ? SERVING : PARTIAL;
    }
    if (count(configured, Kind.DRAINING) > 0) {
      return DRAINING;
    }
    if (configured.stream().anyMatch(snapshot -> isStoppedWith(snapshot, StopReason.SHUT_DOWN))
        && stopped == configured.size()) {
      return STOPPED;
    }
    return count(configured, Kind.INITIALIZING) > 0
            && configured.stream().noneMatch(VirtualClusterLifecycle::hasServed)
        ? STARTING
        : UNAVAILABLE;
  }

  /** Returns the lowercase name used in output and metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  private static long count(Collection<VirtualClusterLifecycle> snapshots, Kind kind) {
    return snapshots.stream().filter(snapshot -> snapshot.state().kind() == kind).count();
  }

  private static boolean isStoppedWith(VirtualClusterLifecycle snapshot, StopReason stopReason) {
    return snapshot.state() instanceof Stopped stopped && stopped.stopReason() == stopReason;
  }
}
