package dev.sluice.lifecycle.reload;

import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The immutable state of a reload.
 *
 * @param commitment whether clusters may switch
 * @param courses the progress of each affected cluster, by name
 * @param yielding the due times of automatic retries deferred until their cluster completes
 */
public record ReloadState(
    ReloadPolicy policy,
    Commitment commitment,
    SortedMap<String, ClusterReloadState> courses,
    SortedMap<String, Instant> yielding) {

  public ReloadState {
    courses = Collections.unmodifiableSortedMap(new TreeMap<>(courses));
    yielding = Collections.unmodifiableSortedMap(new TreeMap<>(yielding));
  }

  /** Indicates whether clusters may switch. */
  public enum Commitment {
    /** An atomic reload is waiting for all clusters to be prepared. */
    AWAITED,
    /** Each cluster switches as soon as it is prepared. */
    GIVEN,
    /** A cluster in an atomic reload could not be prepared. */
    WITHHELD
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
    if (courses.values().stream().allMatch(ClusterReloadState.Ended.class::isInstance)) {
      return Phase.DONE;
    }
    boolean moving =
        courses.values().stream()
            .anyMatch(
                one ->
                    one instanceof ClusterReloadState.Switching
                        || one instanceof ClusterReloadState.Withdrawing);
    return moving ? Phase.SWITCHING : Phase.PREPARING;
  }

  /** Returns whether every affected cluster has an outcome. */
  public boolean isDone() {
    return phase() == Phase.DONE;
  }

  /** Returns whether the cluster is affected and has no outcome yet. */
  public boolean concerns(String name) {
    var course = courses.get(name);
    return course != null && !(course instanceof ClusterReloadState.Ended);
  }

  /**
   * Returns whether a command to the cluster is in progress. Earlier transitions, such as the end
   * of an automatic retry, are not results of the reload.
   */
  public boolean expects(String name) {
    return switch (courses.get(name)) {
      case null -> false;
      case ClusterReloadState.Held _,
          ClusterReloadState.AwaitingPorts _,
          ClusterReloadState.Ended _ ->
          false;
      case ClusterReloadState.Preparing _,
          ClusterReloadState.Prepared _,
          ClusterReloadState.Switching _,
          ClusterReloadState.Withdrawing _ ->
          true;
    };
  }

  /** Returns the cluster's outcome, or empty if it has not completed. */
  public Optional<ClusterOutcome> outcome(String name) {
    return courses.get(name) instanceof ClusterReloadState.Ended(_, var outcome)
        ? Optional.of(outcome)
        : Optional.empty();
  }

  ReloadState with(ClusterReloadState course) {
    var next = new TreeMap<>(courses);
    next.put(course.change().name(), course);
    return new ReloadState(policy, commitment, next, yielding);
  }

  ReloadState with(Commitment next) {
    return new ReloadState(policy, next, courses, yielding);
  }

  ReloadState with(SortedMap<String, Instant> next) {
    return new ReloadState(policy, commitment, courses, next);
  }
}
