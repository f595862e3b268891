package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import java.time.Instant;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/** A side effect of a reload on one virtual cluster. Results are reported as events. */
public sealed interface ReloadAction {

  String name();

  /** A command sent to the cluster. */
  sealed interface Request extends ReloadAction {}

  /**
   * Reports {@link ReloadEvent.PortsFreed} once the given clusters have finished releasing their
   * ports.
   */
  record AwaitPorts(String name, SortedSet<String> of) implements ReloadAction {
    public AwaitPorts {
      of = Collections.unmodifiableSortedSet(new TreeSet<>(of));
    }
  }

  /**
   * Delivers {@link dev.sluice.lifecycle.LifecycleEvent.RetryDue} to the cluster if it still
   * exists.
   */
  record LetRetry(String name, Instant due) implements ReloadAction {}

  /** Submits the desired configuration as the next generation. */
  record Prepare(String name) implements Request {}

  /** Starts the cluster behind a closed barrier. */
  record Begin(String name) implements Request {}

  /** Retries the cluster with its current configuration. */
  record Retry(String name) implements Request {}

  /** Opens the barrier of a cluster that is not serving yet. */
  record Admit(String name) implements Request {}

  /** Switches to the prepared generation. */
  record Switch(String name, SwitchDecision choice, Fallback fallback) implements Request {}

  /** Aborts the next generation while the current one keeps serving. */
  record Cancel(String name) implements Request {}

  /** Drains and removes the cluster. */
  record Remove(String name) implements Request {}
}
