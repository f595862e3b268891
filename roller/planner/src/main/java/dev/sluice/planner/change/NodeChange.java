package dev.sluice.planner.change;

import java.util.Optional;
import java.util.SortedMap;

/**
 * What a roll is doing to one node. Restarts, dynamic config updates and rollbacks all take these
 * transitions, and the journal holds the state.
 *
 * <pre>
 * From                 To              When
 * any                  Applying        the roll restarts or updates the node
 * Applying             Verifying       a new process runs, or the update is in effect
 * Applying             Untouched       the restart never began
 * Applying             Suspended       the stop command failed
 * Suspended            Verifying       the node turns out to have restarted
 * Verifying            Applying        the node needs a further update
 * Verifying            Accepted        every check has passed
 * Applying, Verifying  Failed          a check fails, or the node makes no progress
 * Failed               Verifying       a halt has reported it; the next run checks again
 * Applying, Verifying  AwaitingRepair  it fails again after a halt, or its repair never began
 * Failed               AwaitingRepair  its rollback has begun
 * AwaitingRepair       Verifying       it makes progress again, unless it is being rolled back
 * </pre>
 *
 * <p>The {@link Baseline} is taken when a node leaves {@code Untouched} or {@code Accepted}, and
 * kept until it is accepted, so that a damaged node never becomes its own standard.
 */
public sealed interface NodeChange {

  /** Returns the change that the node has yet to pass. */
  default Optional<Change> pending() {
    return switch (this) {
      case Applying(Change change, _) -> Optional.of(change);
      case Verifying(Change change, _) -> Optional.of(change);
      case AwaitingRepair(Change change, _) -> Optional.of(change);
      case Failed(Change change, _) -> Optional.of(change);
      case Untouched _, Suspended _, Accepted _ -> Optional.empty();
    };
  }

  /** Returns how far the node has come in this run. */
  default Progress progress() {
    return Progress.NONE;
  }

  /** Returns the part that stays true while no roller observes the node. */
  default NodeChange durable() {
    return switch (this) {
      case Applying(Change change, _) -> new Applying(change, Progress.NONE);
      // The evidence of a loss can disappear as the node catches up.
      case Failed(_, Failure failure) when failure.type() == Failure.Type.STORAGE_LOST -> this;
      case Verifying _, AwaitingRepair _, Failed _ ->
          new Verifying(pending().orElseThrow(), Progress.NONE);
      case Untouched _, Suspended _, Accepted _ -> this;
    };
  }

  /** No change is pending. */
  record Untouched() implements NodeChange {}

  /** The change is journaled, and has not been seen to take effect. */
  record Applying(Change change, Progress progress) implements NodeChange {}

  /** A stop command failed, with or without an effect. The next attempt keeps the baseline. */
  record Suspended(Change change) implements NodeChange {}

  /** The change is in effect, and the node has yet to pass a check. */
  record Verifying(Change change, Progress progress) implements NodeChange {}

  /** The roll must roll the node back, or halt. */
  record Failed(Change change, Failure failure) implements NodeChange {}

  /** The node is restarted before any healthy one is changed. */
  record AwaitingRepair(Change change, Progress progress) implements NodeChange {}

  /**
   * The node is at least as good as its baseline.
   *
   * @param unverified for each check that could not be made, why not
   */
  record Accepted(SortedMap<Check, String> unverified) implements NodeChange {}
}
