package dev.sluice.switchover.protocol;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides the next step of {@code sluice switchover cancel}. The steps run in the order of {@link
 * Step}, and any failure ends the command, which can then be repeated. Immutable.
 *
 * <p>A concurrent {@code run} is safe. The copies are deleted only under a {@link DeletionLease}.
 * The two records that end the move, one in each log on the target, take effect only if their log
 * has not advanced since this command read it. Every attempt advances both logs before it can
 * commit.
 *
 * @param since when the step began
 * @param deadline the time after which the step must send no request
 * @param control the control log as it was last read
 * @param target the fence log of the target as it was read before the lease
 * @param problem why the move has not been cancelled
 */
public record CancelState(
    Step step,
    Instant since,
    Instant deadline,
    ControlLog control,
    FenceLog target,
    Optional<String> problem) {

  /** What the command does next. A step that is not complete within its limit has failed. */
  public enum Step {
    /** Reads the three logs, and checks that no topic of the source is fenced. */
    READ(Duration.ofMinutes(2)),
    /** Asks the operator to confirm the cancellation. */
    CONFIRM(Duration.ofDays(30)),
    /** Stops and deletes the MirrorMaker 2 connector. */
    DELETE_MIRROR(Duration.ofMinutes(4)),
    /** Appends {@link DeletionLease#RECORD}, and then reads the fence log of the source. */
    LEASE(CutoverState.LEASE),
    /** Deletes the copies that the move has created, and restores the settings of other copies. */
    DELETE_COPIES(CutoverState.LEASE),
    /** Appends {@link #endRecord} to the control log. */
    END_MOVE(Duration.ofSeconds(15)),
    /** Appends {@link FenceLog#cancelled} to the fence log of the target. */
    RELEASE_TARGET(Duration.ofSeconds(15)),
    DONE(Duration.ZERO);

    private final Duration limit;

    Step(Duration limit) {
      this.limit = limit;
    }
  }

  /** The result of a step. */
  public sealed interface Result {
    record Succeeded() implements Result {}

    /** The step has failed, but its requests may have taken effect, or may still do so. */
    record Failed(String problem) implements Result {}

    /** The result of {@code READ}. */
    record Read(ControlLog control, FenceLog source, FenceLog target) implements Result {}

    /** The result of {@code LEASE}. */
    record Leased(ControlLog control, FenceLog source) implements Result {}

    /** The result of {@code END_MOVE}. */
    record Ended(ControlLog control) implements Result {}

    /** The result of {@code RELEASE_TARGET}. */
    record Released(FenceLog target) implements Result {}
  }

  /** Returns the first state of a command. */
  public static CancelState start(Instant now) {
    return new CancelState(
        Step.READ,
        now,
        now.plus(Step.READ.limit),
        ControlLog.empty(""),
        FenceLog.empty(""),
        Optional.empty());
  }

  /**
   * Returns the record for {@code END_MOVE}. The record has no effect if the move has been prepared
   * again since this command read the control log.
   */
  public ControlRecord endRecord() {
    return new ControlRecord(
        ControlRecord.Type.CANCELLED, "-", control.position(), control.preparation());
  }

  /**
   * Returns the state after the current step.
   *
   * @param move the name of the control topic
   */
  public CancelState next(Result result, String move, Instant now) {
    return switch (result) {
      case Result.Failed(var reason) -> stop(reason, now);
      case Result.Read read -> onRead(read, move, now);
      case Result.Leased(var log, var source) -> onLeased(log, source, now);
      case Result.Ended(var log) ->
          log.isPrepared() ? stopForOtherCommand(now) : release(move, now);
      case Result.Released(var log) ->
          log.isReceiving(move) ? stopForOtherCommand(now) : begin(Step.DONE, now);
      case Result.Succeeded() ->
          switch (step) {
            case CONFIRM -> begin(Step.DELETE_MIRROR, now);
            case DELETE_MIRROR -> begin(Step.LEASE, now);
            case DELETE_COPIES -> begin(Step.END_MOVE, now);
            case READ, LEASE, END_MOVE, RELEASE_TARGET, DONE ->
                throw new IllegalStateException(step + " must return a log");
          };
    };
  }

  private CancelState onRead(Result.Read read, String move, Instant now) {
    if (read.control.state() == ControlLog.State.EMPTY
        && !read.source.isUnfinished()
        && !read.target.isReceiving(move)) {
      return begin(Step.DONE, now); // No move has been prepared.
    }
    var next = new CancelState(step, since, deadline, read.control, read.target, problem);
    return DeletionLease.findObstacle(read.control, read.source)
        .map(reason -> stop(reason, now))
        .orElseGet(() -> next.begin(Step.CONFIRM, now));
  }

  private CancelState onLeased(ControlLog log, FenceLog source, Instant now) {
    var obstacle = DeletionLease.findObstacle(log, source);
    if (obstacle.isPresent()) {
      return stop(obstacle.get(), now);
    }
    if (!log.preparation().equals(control.preparation())) {
      return stopForOtherCommand(now); // The move was prepared again after the READ step.
    }
    return new CancelState(
        Step.DELETE_COPIES, now, since.plus(CutoverState.LEASE), log, target, problem);
  }

  private CancelState release(String move, Instant now) {
    return begin(target.isReceiving(move) ? Step.RELEASE_TARGET : Step.DONE, now);
  }

  private CancelState stopForOtherCommand(Instant now) {
    return stop("Another command is working on this move. Stop that command, and try again.", now);
  }

  private CancelState stop(String reason, Instant now) {
    return new CancelState(Step.DONE, now, now, control, target, Optional.of(reason));
  }

  private CancelState begin(Step next, Instant now) {
    return new CancelState(next, now, now.plus(next.limit), control, target, problem);
  }
}
