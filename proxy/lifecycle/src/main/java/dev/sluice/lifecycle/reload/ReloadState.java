package dev.sluice.lifecycle.reload;

import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The immutable state of a reload.
 *
 * @param commitState whether clusters may switch
 * @param clusterStates the progress of each affected cluster, by name
 * @param deferredRetries the due times of automatic retries deferred until their cluster completes
 */
public record ReloadState(
    ReloadPolicy policy,
    CommitState commitState,
    SortedMap<String, ClusterReloadState> clusterStates,
    SortedMap<String, Instant> deferredRetries) {

  public ReloadState {
    clusterStates = Collections.unmodifiableSortedMap(new TreeMap<>(clusterStates));
    deferredRetries = Collections.unmodifiableSortedMap(new TreeMap<>(deferredRetries));
  }

  /** Indicates whether clusters may switch. */
  public enum CommitState {
    /** An atomic reload is waiting for all clusters to be prepared. */
    PENDING,
    /** Each cluster switches as soon as it is prepared. */
    COMMITTED,
    /** A cluster in an atomic reload could not be prepared. */
    ABORTED
  }

  /** The overall phase, derived from the cluster states. */
  public enum Phase {
    /** Generations are being prepared. */
    PREPARING,
    /** Clusters are switching, or an atomic reload is being reverted. */
    SWITCHING,
    /** Every affected cluster has an outcome. */
    DONE
  }

  /** Returns the overall phase. */
  public Phase phase() {
    if (clusterStates.values().stream().allMatch(ClusterReloadState.Completed.class::isInstance)) {
      return Phase.DONE;
    }
    boolean switching =
        clusterStates.values().stream()
            .anyMatch(
                clusterState ->
                    clusterState instanceof ClusterReloadState.Switching
                        || clusterState instanceof ClusterReloadState.Reverting);
    return switching ? Phase.SWITCHING : Phase.PREPARING;
  }

  /** Returns whether every affected cluster has an outcome. */
  public boolean isDone() {
    return phase() == Phase.DONE;
  }

  /** Returns whether the cluster is affected and has no outcome yet. */
  public boolean isInProgress(String name) {
    var clusterState = clusterStates.get(name);
    return clusterState != null && !(clusterState instanceof ClusterReloadState.Completed);
  }

  /**
   * Returns whether a command to the cluster is in progress. Earlier transitions, such as the end
   * of an automatic retry, are not results of the reload.
   */
  public boolean expectsEventsFrom(String name) {
    return switch (clusterStates.get(name)) {
      case null -> false;
      case ClusterReloadState.Pending _,
          ClusterReloadState.AwaitingPorts _,
          ClusterReloadState.Completed _ ->
          false;
      case ClusterReloadState.Preparing _,
          ClusterReloadState.Prepared _,
          ClusterReloadState.Switching _,
          ClusterReloadState.Reverting _ ->
          true;
    };
  }

  /** Returns the cluster's outcome, or empty if it has not completed. */
  public Optional<ClusterOutcome> outcome(String name) {
    return clusterStates.get(name) instanceof ClusterReloadState.Completed(_, var outcome)
        ? Optional.of(outcome)
        : Optional.empty();
  }

  ReloadState with(ClusterReloadState clusterState) {
    var next = new TreeMap<>(clusterStates);
    next.put(clusterState.change().name(), clusterState);
    return new ReloadState(policy, commitState, next, deferredRetries);
  }

  ReloadState with(CommitState next) {
    return new ReloadState(policy, next, clusterStates, deferredRetries);
  }

  ReloadState with(SortedMap<String, Instant> next) {
    return new ReloadState(policy, commitState, clusterStates, next);
  }
}
