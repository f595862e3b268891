// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ReplicaLag;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How far a node has come after its restart or config update. It is not journaled, because its
 * timers mean nothing while no roller observes the node.
 *
 * @param furthest the furthest milestone so far. Reaching it again is no progress, so a node in a
 *     crash loop times out.
 * @param progressAt when the node last passed its furthest milestone or fetched records; {@link
 *     Instant#MAX} before the first observation
 * @param healthyTime how long the node was healthy after {@code progressAt}, in periods that have
 *     ended
 * @param failingSince since when a check has failed without interruption
 * @param watch empty until the node first serves with the change
 * @param starts empty until the first new process is seen
 */
public record Progress(
    Milestone furthest,
    Instant progressAt,
    Duration healthyTime,
    Optional<Instant> failingSince,
    Optional<Watch> watch,
    Optional<Starts> starts) {

  public static final Progress NONE = since(Instant.MAX);

  public static Progress since(Instant time) {
    return new Progress(
        Milestone.NONE, time, Duration.ZERO, Optional.empty(), Optional.empty(), Optional.empty());
  }

  /**
   * A point on a node's way from starting, through log recovery and each check, to being accepted.
   *
   * @param rank the phase; a later phase has a higher rank
   * @param remaining the work that is left in this phase, such as partitions to catch up on
   */
  public record Milestone(int rank, long remaining) {

    public static final Milestone NONE = new Milestone(0, 0);
    public static final Milestone STARTING = new Milestone(1, 0);

    public static Milestone recovering(long remaining) {
      return new Milestone(2, remaining);
    }

    @SuppressWarnings("EnumOrdinal") // The checks are declared in the order of progress.
    public static Milestone of(Check check, long remaining) {
      return new Milestone(3 + check.ordinal(), remaining);
    }

    boolean isAheadOf(Milestone other) {
      return rank > other.rank || (rank == other.rank && remaining < other.remaining);
    }
  }

  /**
   * The observation of one serving process.
   *
   * @param process its start time
   * @param healthySince since when it has passed every check before {@link Check#READY_TIME}
   * @param canaryStart the counts of each canary when the node first served it, by name
   */
  public record Watch(
      Instant process,
      Optional<Instant> healthySince,
      Optional<Instant> soakingSince,
      Map<String, CanaryStatus.Counts> canaryStart) {}

  /**
   * The processes that were seen since the roll started the node.
   *
   * @param latestProcess the start time of the latest process
   * @param restarts how often one process has replaced another; observations may miss some
   */
  public record Starts(Instant firstSeenAt, Instant latestProcess, int restarts) {

    public Starts after(Instant process) {
      return process.equals(latestProcess) ? this : new Starts(firstSeenAt, process, restarts + 1);
    }
  }

  /**
   * Returns the progress after an observation. The node has made progress if it has passed its
   * furthest milestone, or if the replicas that it waits for have fetched more records.
   */
  public Progress after(Milestone current, Collection<ReplicaLag> awaited, Instant now) {
    boolean ahead = current.isAheadOf(furthest);
    boolean fetched = awaited.stream().anyMatch(lag -> lag.hasFetchedAfter(progressAt));
    boolean timerNotStarted = now.isBefore(progressAt);
    if (!ahead && !fetched && !timerNotStarted) {
      return this;
    }
    return new Progress(
        ahead ? current : furthest, now, Duration.ZERO, failingSince, watch, starts);
  }

  public Progress withProgressAt(Instant now) {
    return new Progress(furthest, now, Duration.ZERO, failingSince, watch, starts);
  }

  /** Records that a period in which the node was healthy has ended. */
  public Progress afterHealthyPeriod(Instant healthySince, Instant now) {
    Instant from = Collections.max(List.of(healthySince, progressAt));
    Duration total = healthyTime.plus(Duration.between(from, now));
    return new Progress(furthest, progressAt, total, failingSince, watch, starts);
  }

  /** Returns how long the node has made no progress, apart from the time that it was healthy. */
  public Duration stalledFor(Instant now) {
    return Duration.between(progressAt, now).minus(healthyTime);
  }

  public Progress with(
      Optional<Instant> newFailingSince, Optional<Watch> newWatch, Optional<Starts> newStarts) {
    return new Progress(furthest, progressAt, healthyTime, newFailingSince, newWatch, newStarts);
  }

  /** Returns whether the node has passed all checks before the given one. */
  public boolean hasReached(Check check) {
    return furthest.rank() >= Milestone.of(check, 0).rank();
  }
}
