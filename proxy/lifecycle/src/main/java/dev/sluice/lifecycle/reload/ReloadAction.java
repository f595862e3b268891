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
  sealed interface Command extends ReloadAction {}

  /**
   * Reports {@link ReloadEvent.PortsReleased} once the given clusters have finished releasing their
   * ports.
   */
  record AwaitPorts(String name, SortedSet<String> portOwners) implements ReloadAction {
    public AwaitPorts {
      portOwners = Collections.unmodifiableSortedSet(new TreeSet<>(portOwners));
    }
  }

  /**
   * Delivers {@link dev.sluice.lifecycle.LifecycleEvent.RetryDue} to the cluster if it still
   * exists.
   */
  record AllowRetry(String name, Instant dueAt) implements ReloadAction {}

  /** Submits the desired configuration as the next generation. */
  record Prepare(String name) implements Command {}

  /**
   * Initializes the cluster with its startup barrier closed: it binds its ports but serves no
   * client connections until {@link Admit}.
   */
  record Start(String name) implements Command {}

  /** Retries the cluster with its current configuration. */
  record Retry(String name) implements Command {}

  /** Opens the startup barrier, so that the cluster serves clients as soon as it is prepared. */
  record Admit(String name) implements Command {}

  /** Switches to the prepared generation. */
  record Switch(String name, SwitchDecision decision, Fallback fallback) implements Command {}

  /** Aborts the next generation while the current one keeps serving. */
  record Cancel(String name) implements Command {}

  /** Drains and removes the cluster. */
  record Remove(String name) implements Command {}
}
