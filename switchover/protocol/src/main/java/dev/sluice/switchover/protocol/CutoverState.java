package dev.sluice.switchover.protocol;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides the next step of {@code sluice switchover run} and {@code sluice switchover abort}.
 * Immutable.
 *
 * <p>An attempt runs from {@code START} to {@code FINISH}. Any failure before its commit, and any
 * attempt that an earlier command has left unfinished, is cleaned up:
 *
 * <ol>
 *   <li>A commit is ruled out. Either {@code aborted} precedes any commit in the {@link
 *       ControlLog}, or {@code reopened} precedes any claim in the {@link FenceLog}, or this
 *       command started the attempt and has not sent a commit.
 *   <li>The fence is removed, and removed again later if a request to set it may be on its way.
 *   <li>Both logs get an {@code unfenced} record, which lets the instances resume. The command then
 *       reads the logs again.
 * </ol>
 *
 * <p>Commands hold no lock, so a killed command blocks no other command. Kafka cannot make a change
 * of settings conditional, so two rules keep a suspended command from changing the fence of a later
 * attempt:
 *
 * <ul>
 *   <li>A command changes settings or deletes a copy only within {@link #LEASE} of sending a record
 *       that allows it.
 *   <li>An attempt begins only if neither log has changed for {@link #QUIET_PERIOD}.
 * </ul>
 *
 * <p>This assumes that a request takes effect at most ten seconds after its timeout, which is the
 * difference between those two durations.
 *
 * @param since when the step began
 * @param deadline the time after which the step must send no request
 */
public record CutoverState(
    Step step, Instant since, Instant deadline, Attempt attempt, Progress progress) {

  /** An attempt is aborted unless it begins to fence the source within this time of its start. */
  public static final Duration FENCE_LIMIT = Duration.ofSeconds(10);

  public static final Duration LEASE = Duration.ofSeconds(5);
  public static final Duration QUIET_PERIOD = Duration.ofSeconds(15);

  /** Leaves time to abort before the instances end their pause. */
  private static final Duration COMMIT_LIMIT = InstanceState.MAX_PAUSE.minus(LEASE);

  private static final Duration APPEND_LIMIT = Duration.ofSeconds(15);
  private static final int MAX_RETRIES = 6;

  /** What the command does next. A step that is not complete within its limit has failed. */
  public enum Step {
    /** Reads both logs. */
    READ(Duration.ofMinutes(2)),
    START_MIRROR(Duration.ofMinutes(3)),
    /** Waits for the quiet period, so that the leases of earlier commands expire. */
    WAIT(QUIET_PERIOD),
    /** Does everything that can be done before the pause. */
    CHECK(Duration.ofDays(30)),
    /**
     * Appends {@code started} on the target. The limits of all steps up to {@code COMMIT} are
     * measured from the beginning of this step.
     */
    START(FENCE_LIMIT),
    /** Waits until every listed instance has paused. */
    PAUSE(FENCE_LIMIT),
    /** Compares the copies with the source's partitions, up to the source's log end offsets. */
    CATCH_UP(FENCE_LIMIT),
    /** Stops the mirror, and meanwhile copies the group offsets. */
    STOP_MIRROR(FENCE_LIMIT),
    /** Appends {@code fenced} on the source. */
    ANNOUNCE_FENCE(FENCE_LIMIT),
    /** Fences the source, and confirms it on every broker. */
    FENCE(COMMIT_LIMIT),
    /**
     * Checks that each partition starts and ends at matching offsets on both clusters, and reads
     * the source's producer state.
     */
    VERIFY(COMMIT_LIMIT),
    /** Appends {@code claimed} on the source. */
    CLAIM(COMMIT_LIMIT),
    /** Appends {@code committed} on the target. */
    COMMIT(COMMIT_LIMIT),
    /** Waits until every listed instance serves the target. */
    RELEASE(Duration.ofSeconds(60)),
    /**
     * Gives the target's topics their final settings, and records the map in the target's fence
     * log.
     */
    FINISH(Duration.ofMinutes(2)),
    /** Appends {@code aborted} on the target. */
    ABORT(APPEND_LIMIT),
    /** Appends {@code reopened} on the source, or {@code aborted} if a commit is ruled out. */
    REOPEN(APPEND_LIMIT),
    /** Removes the fence. */
    UNFENCE(LEASE),
    /** Waits until no delayed request to set the fence can take effect any more. */
    SETTLE(QUIET_PERIOD),
    /** Appends {@code unfenced} on the source. */
    CONFIRM(APPEND_LIMIT),
    /**
     * Sets the copies back to {@code CreateTime}, so that mirrored records keep their timestamps,
     * and appends {@code unfenced} on the target.
     */
    RESUME(LEASE),
    DONE(Duration.ZERO);

    private final Duration limit;

    Step(Duration limit) {
      this.limit = limit;
    }
  }

  /** What the command has observed about the switchover. */
  public enum Phase {
    UNKNOWN,
    NOT_STARTED,
    /** The source accepts writes, but the mirror may be stopped or the control log incomplete. */
    REOPENED,
    ABORTED,
    COMMITTED
  }

  /** What is known about the fence of an attempt. */
  public enum Fence {
    /** A request to set the fence may still take effect. */
    IN_FLIGHT,
    SETTLED,
    /** The fence was never set, or the source's fence log says that it has been removed. */
    ABSENT
  }

  /**
   * The attempt that the command works on.
   *
   * @param mayCommit whether the attempt may have been committed, or may still be committed
   * @param since when this command started or adopted the attempt
   */
  public record Attempt(String id, boolean mayCommit, Fence fence, Instant since) {

    Attempt with(boolean commitPossible, Fence known) {
      return new Attempt(id, commitPossible, known, since);
    }
  }

  /**
   * The command's goal, and how far it has come.
   *
   * @param nextAttempt the ID of the attempt to start once no other attempt is unfinished, if any
   * @param controlPosition the control log's position as last read. {@code fencePosition} is the
   *     same for the fence log.
   * @param problem why the command has not achieved its goal
   */
  public record Progress(
      Optional<String> nextAttempt,
      int controlPosition,
      int fencePosition,
      int retries,
      Phase phase,
      Optional<String> problem) {

    Progress in(Phase known) {
      return new Progress(nextAttempt, controlPosition, fencePosition, retries, known, problem);
    }

    Progress at(int control, int fence) {
      return new Progress(nextAttempt, control, fence, retries, phase, problem);
    }

    Progress retry() {
      return new Progress(nextAttempt, controlPosition, fencePosition, retries + 1, phase, problem);
    }

    Progress fail(String reason) {
      var all = Optional.of(problem.map(earlier -> earlier + " " + reason).orElse(reason));
      return new Progress(Optional.empty(), controlPosition, fencePosition, retries, phase, all);
    }
  }

  /** The result of a step. */
  public sealed interface Result {

    record Succeeded() implements Result {}

    /** The step has failed, but its requests may have taken effect, or may still do so. */
    record Failed(String problem) implements Result {}

    /** The control log, read at least as far as the record that the step has appended. */
    record OnTarget(ControlLog log) implements Result {}

    /** The source's fence log, read at least as far as the record that the step has appended. */
    record OnSource(FenceLog log) implements Result {}

    /** The result of {@code READ}, unless the control log has a commit or cannot be read. */
    record Read(ControlLog control, FenceLog fence) implements Result {}

    /** The result of {@code READ} if only the source's fence log can be read. */
    record TargetUnreadable(String problem, FenceLog fence) implements Result {}
  }

  /**
   * Returns the first state of a command.
   *
   * @param nextAttempt a random ID, or empty for a command that only aborts
   */
  public static CutoverState start(Optional<String> nextAttempt, Instant now) {
    return new CutoverState(
        Step.READ,
        now,
        now.plus(Step.READ.limit),
        new Attempt("", true, Fence.IN_FLIGHT, now),
        new Progress(nextAttempt, 0, 0, 0, Phase.UNKNOWN, Optional.empty()));
  }

  /**
   * Returns the state after the current step.
   *
   * @param interrupted whether the operator has asked to stop
   */
  public CutoverState next(Result result, boolean interrupted, Instant now) {
    var next =
        switch (result) {
          case Result.Succeeded() -> onSuccess(now);
          case Result.Failed(var reason) -> onFailure(reason, now);
          case Result.OnTarget(var log) -> onTarget(log, now);
          case Result.OnSource(var log) -> onSource(log, now);
          case Result.Read(var control, var fence) -> onRead(control, fence, now);
          case Result.TargetUnreadable(var reason, var fence) -> withoutTarget(reason, fence, now);
        };
    if (!isInPause(step) || !isInPause(next.step)) {
      return next;
    }
    if (interrupted) {
      return giveUp("The command was interrupted.", now);
    }
    return now.isBefore(deadline)
        ? next
        : giveUp("The pause has reached its limit of " + step.limit.toSeconds() + "s.", now);
  }

  private static boolean isInPause(Step step) {
    return step.compareTo(Step.START) >= 0 && step.compareTo(Step.COMMIT) <= 0;
  }

  private CutoverState onRead(ControlLog control, FenceLog fence, Instant now) {
    if (fence.isUnfinished() && !fence.attempt().equals(control.attempt())) {
      return withoutTarget(
          "The control log on the target does not have that attempt. Check target.bootstrapServers. If the log was deleted, 'sluice switchover run' restores it from the file *-attempt-ID.txt, which must be next to the command's configuration file. If that file is lost too, but every proxy instance already serves the target, run 'sluice switchover finish'.",
          fence,
          now);
    }
    if (fence.isUnfinished() || control.isUnfinished()) {
      var known = adopt(control.attempt(), now);
      return with(fence.hasReopened(known.id) ? known.with(false, Fence.ABSENT) : known)
          .with(progress.in(Phase.UNKNOWN))
          .begin(Step.ABORT, now);
    }
    var clean = progress.at(control.position(), fence.position());
    if (!control.attempt().isEmpty() || !fence.attempt().isEmpty()) {
      return with(clean.in(Phase.REOPENED)).begin(Step.START_MIRROR, now);
    }
    // Without an attempt, the records are those of commands that may still hold a DeletionLease.
    var first = control.position() > 0 ? Step.WAIT : Step.CHECK;
    return with(clean.in(Phase.NOT_STARTED))
        .begin(progress.nextAttempt.isPresent() ? first : Step.DONE, now);
  }

  private CutoverState withoutTarget(String reason, FenceLog fence, Instant now) {
    if (!fence.isUnfinished()) {
      var phase = fence.state() == FenceLog.State.OPEN ? Phase.REOPENED : Phase.UNKNOWN;
      return with(progress.in(phase)).stop(reason, now);
    }
    var next = with(adopt(fence.attempt(), now)).with(progress.in(Phase.UNKNOWN));
    if (fence.state() == FenceLog.State.CLAIMED && next.attempt.mayCommit) {
      return next.stop(
          "Attempt %s may have been committed, so the source stays fenced. %s"
              .formatted(fence.attempt(), reason),
          now);
    }
    return next.begin(Step.REOPEN, now);
  }

  /**
   * Returns the attempt to clean up. Keeps what the command already knows about this attempt, but
   * no longer assumes that its fence is absent.
   */
  private Attempt adopt(String id, Instant now) {
    if (!id.equals(attempt.id)) {
      return new Attempt(id, true, Fence.IN_FLIGHT, now);
    }
    return attempt.fence == Fence.ABSENT ? attempt.with(attempt.mayCommit, Fence.SETTLED) : attempt;
  }

  private CutoverState onTarget(ControlLog log, Instant now) {
    if (log.isCommitted()) {
      return with(new Attempt(log.attempt(), true, Fence.SETTLED, now))
          .with(new Progress(Optional.empty(), 0, 0, 0, Phase.COMMITTED, Optional.empty()))
          .begin(Step.RELEASE, now);
    }
    boolean own = log.attempt().equals(attempt.id);
    if (step == Step.START && !own) {
      return stop("Another command has changed the control log.", now);
    }
    if (step == Step.START && log.state() == ControlLog.State.STARTED) {
      return begin(Step.PAUSE, now);
    }
    if (isInPause(step)) {
      return giveUp("Another command has aborted the attempt.", now);
    }
    if (step == Step.ABORT && own && log.state() != ControlLog.State.STARTED) {
      var aborted = with(attempt.with(false, attempt.fence));
      if (attempt.fence != Fence.ABSENT) {
        return aborted.begin(Step.REOPEN, now);
      }
      if (log.state() == ControlLog.State.ABORTED) {
        return aborted.lease(Step.RESUME, now);
      }
    }
    return retry(Step.READ, "Another command is running.", now);
  }

  private CutoverState onSource(FenceLog log, Instant now) {
    var state = log.attempt().equals(attempt.id) ? log.state() : FenceLog.State.EMPTY;
    if (step == Step.ANNOUNCE_FENCE && state == FenceLog.State.FENCED) {
      return lease(Step.FENCE, now);
    }
    if (step == Step.CLAIM && state == FenceLog.State.CLAIMED) {
      return with(attempt.with(true, attempt.fence)).begin(Step.COMMIT, now);
    }
    if (isInPause(step)) {
      return giveUp("Another command is aborting the attempt.", now);
    }
    if (step == Step.REOPEN && state == FenceLog.State.REOPENING) {
      return with(attempt.with(false, attempt.fence)).lease(Step.UNFENCE, now);
    }
    if (step == Step.CONFIRM && state == FenceLog.State.OPEN) {
      return with(attempt.with(false, Fence.ABSENT)).begin(Step.ABORT, now);
    }
    return retry(Step.READ, "Another command is running.", now);
  }

  private CutoverState onSuccess(Instant now) {
    return switch (step) {
      case START_MIRROR ->
          with(progress.in(Phase.ABORTED))
              .begin(progress.nextAttempt.isPresent() ? Step.WAIT : Step.DONE, now);
      case WAIT -> begin(Step.CHECK, now);
      case CHECK ->
          with(new Attempt(progress.nextAttempt.orElseThrow(), false, Fence.ABSENT, now))
              .with(progress.in(Phase.UNKNOWN))
              .begin(Step.START, now);
      case PAUSE -> begin(Step.CATCH_UP, now);
      case CATCH_UP -> begin(Step.STOP_MIRROR, now);
      case STOP_MIRROR -> with(attempt.with(false, Fence.SETTLED)).begin(Step.ANNOUNCE_FENCE, now);
      case FENCE -> begin(Step.VERIFY, now);
      case VERIFY -> begin(Step.CLAIM, now);
      case RELEASE -> begin(Step.FINISH, now);
      case FINISH -> begin(Step.DONE, now);
      case UNFENCE -> begin(attempt.fence == Fence.IN_FLIGHT ? Step.SETTLE : Step.CONFIRM, now);
      case SETTLE -> with(attempt.with(false, Fence.SETTLED)).begin(Step.REOPEN, now);
      case READ, START, ANNOUNCE_FENCE, CLAIM, COMMIT, ABORT, REOPEN, CONFIRM, RESUME, DONE ->
          throw new IllegalStateException(step + " must return a log");
    };
  }

  private CutoverState onFailure(String reason, Instant now) {
    return switch (step) {
      // COMMIT sets the copies' message.timestamp.type. Like a request to set the fence, that
      // request can take effect after it has timed out.
      case FENCE, COMMIT ->
          with(attempt.with(attempt.mayCommit, Fence.IN_FLIGHT)).giveUp(reason, now);
      case START, PAUSE, CATCH_UP, STOP_MIRROR, ANNOUNCE_FENCE, VERIFY, CLAIM ->
          giveUp(reason, now);
      case UNFENCE -> retry(Step.REOPEN, reason, now);
      case ABORT, REOPEN, SETTLE, CONFIRM, RESUME -> retry(Step.READ, reason, now);
      case RELEASE -> with(progress.fail(reason)).begin(Step.FINISH, now);
      case READ, START_MIRROR, WAIT, CHECK, FINISH, DONE -> stop(reason, now);
    };
  }

  /**
   * Begins to clean up this command's own attempt. The cleanup starts on the target if a commit is
   * possible or there is no fence to remove, and otherwise on the source.
   */
  private CutoverState giveUp(String reason, Instant now) {
    boolean targetFirst = attempt.mayCommit || attempt.fence == Fence.ABSENT;
    return with(progress.fail(reason)).begin(targetFirst ? Step.ABORT : Step.REOPEN, now);
  }

  private CutoverState retry(Step next, String reason, Instant now) {
    return progress.retries < MAX_RETRIES
        ? with(progress.retry()).begin(next, now)
        : stop(reason, now);
  }

  private CutoverState stop(String reason, Instant now) {
    return with(progress.fail(reason)).begin(Step.DONE, now);
  }

  private CutoverState begin(Step next, Instant now) {
    var from = isInPause(next) ? attempt.since : now;
    return new CutoverState(next, now, from.plus(next.limit), attempt, progress);
  }

  /**
   * Begins a step under the lease of the record that the current step has appended. The lease is
   * measured from the beginning of the current step, because the record cannot have been sent
   * earlier.
   */
  private CutoverState lease(Step next, Instant now) {
    return new CutoverState(next, now, since.plus(LEASE), attempt, progress);
  }

  private CutoverState with(Attempt known) {
    return new CutoverState(step, since, deadline, known, progress);
  }

  private CutoverState with(Progress made) {
    return new CutoverState(step, since, deadline, attempt, made);
  }
}
