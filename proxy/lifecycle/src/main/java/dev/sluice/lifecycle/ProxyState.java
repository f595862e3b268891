package dev.sluice.lifecycle;

import dev.sluice.lifecycle.VirtualClusterState.Ending;
import dev.sluice.lifecycle.VirtualClusterState.Kind;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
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
  public static ProxyState of(Collection<LifecycleSnapshot> lives) {
    var counted = lives.stream().filter(life -> !hasEnded(life, Ending.REMOVED)).toList();
    long serving = count(counted, Kind.SERVING);
    long stopped = count(counted, Kind.STOPPED);
    if (serving > 0) {
      return serving == counted.size() ? SERVING : PARTIAL;
    }
    if (count(counted, Kind.DRAINING) > 0) {
      return DRAINING;
    }
    if (counted.stream().anyMatch(life -> hasEnded(life, Ending.SHUT_DOWN))
        && stopped == counted.size()) {
      return STOPPED;
    }
    return count(counted, Kind.INITIALIZING) > 0
            && counted.stream().noneMatch(LifecycleSnapshot::hasServed)
        ? STARTING
        : UNAVAILABLE;
  }

  /** Returns the lowercase name used in output and metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  private static long count(Collection<LifecycleSnapshot> lives, Kind kind) {
    return lives.stream().filter(life -> life.state().kind() == kind).count();
  }

  private static boolean hasEnded(LifecycleSnapshot life, Ending ending) {
    return life.state() instanceof Stopped stopped && stopped.ending() == ending;
  }
}
