package dev.sluice.roller;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * The operator's options for one roll.
 *
 * @param maxParallel overrides the configured value
 * @param until the time after which no batch starts
 * @param noResume whether to discard an unfinished roll
 */
public record RollOptions(
    Optional<String> reason,
    Set<Integer> nodeIds,
    Optional<Integer> maxParallel,
    Optional<Instant> until,
    boolean noResume) {

  /** Returns whether a roll with these options continues the given unfinished one. */
  public boolean resumes(RollRequest unfinished) {
    return !noResume && reason.equals(unfinished.reason()) && nodeIds.equals(unfinished.nodeIds());
  }
}
