// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.journal.Resolution;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.runtime.platform.StepCommand;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * The operator's options for one roll.
 *
 * @param maxParallel overrides the configured value
 * @param until the time after which no batch starts
 * @param noLock whether to roll without the lock in Kafka
 * @param onlyIf selects the hosts when a roll begins
 */
public record RollOptions(
    Optional<String> reason,
    Set<Integer> nodeIds,
    Optional<Integer> maxParallel,
    Optional<Instant> until,
    Resume resume,
    boolean noLock,
    Resolution resolution,
    Optional<StepCommand> onlyIf) {

  /** What to do if an unfinished roll has the same reason and nodes. */
  public enum Resume {
    /** Resume it, unless it is so old that the operator may mean a new one. */
    IF_RECENT,
    ALWAYS,
    /**
     * Begin a new roll. Unlike with {@link #NEVER}, the run is refused if it would abandon a
     * rollback or a restart that has begun.
     */
    REPLACE,
    /** Discard any unfinished roll. */
    NEVER
  }

  /** Creates options that ask for a retry and waive nothing. */
  public RollOptions(
      Optional<String> reason,
      Set<Integer> nodeIds,
      Optional<Integer> maxParallel,
      Optional<Instant> until,
      Resume resume,
      boolean noLock) {
    this(reason, nodeIds, maxParallel, until, resume, noLock, Resolution.RETRY, Optional.empty());
  }

  public static RollOptions of(Optional<String> reason, Set<Integer> nodeIds) {
    return new RollOptions(
        reason, nodeIds, Optional.empty(), Optional.empty(), Resume.IF_RECENT, false);
  }

  public RollOptions withNoLock(boolean withoutLock) {
    return new RollOptions(
        reason, nodeIds, maxParallel, until, resume, withoutLock, resolution, onlyIf);
  }

  public RollOptions withResume(Resume newResume) {
    return new RollOptions(
        reason, nodeIds, maxParallel, until, newResume, noLock, resolution, onlyIf);
  }

  public RollOptions withResolution(Resolution answer) {
    return new RollOptions(reason, nodeIds, maxParallel, until, resume, noLock, answer, onlyIf);
  }

  public RollOptions withOnlyIf(Optional<StepCommand> condition) {
    return new RollOptions(
        reason, nodeIds, maxParallel, until, resume, noLock, resolution, condition);
  }

  public boolean noResume() {
    return resume == Resume.NEVER;
  }

  /** Returns whether a roll with these options continues the given unfinished one. */
  public boolean resumes(RollRequest unfinished) {
    boolean mayResume = resume == Resume.IF_RECENT || resume == Resume.ALWAYS;
    return mayResume
        && reason.equals(unfinished.reason())
        && nodeIds.equals(unfinished.nodeIds())
        && onlyIf.isPresent() == unfinished.selection().isPresent();
  }
}
