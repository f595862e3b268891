package dev.sluice.lifecycle.switchover;

import dev.sluice.lifecycle.switchover.Markers.Attempt;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides the next step of {@code sluice switchover run} and {@code sluice switchover abort}.
 * Immutable.
 *
 * <p>An attempt pauses the instances, stops the mirror, fences the source, verifies both logs and
 * creates the commit marker. Any failure, and any attempt that an earlier command left unfinished,
 * leads to the abort marker. Its creation also settles a commit whose outcome is unknown.
 *
 * <p>Commands hold no lock, so a killed one delays nobody. Two rules keep one command from removing
 * the fence of another:
 *
 * <ul>
 *   <li>A command removes the fence only within {@link #UNFENCE_WINDOW} of creating an abort marker
 *       itself. If the marker already exists, it aborts the next attempt, started or not.
 *   <li>An attempt starts only {@link #QUIET_PERIOD} after the previous abort marker was seen.
 * </ul>
 *
 * <p>This assumes that a request takes effect no later than the difference, ten seconds, after its
 * timeout.
 *
 * @param moving whether the command is to start an attempt once no other is unfinished
 * @param since the time from which the step's limit counts
 * @param aborts the abort markers that this command has tried to create in a row
 * @param problem why the command has not achieved its goal
 */
public record CutoverState(
    Step step,
    boolean moving,
    int attempt,
    Instant since,
    int aborts,
    Phase phase,
    Optional<String> problem) {

  /** The source is not fenced later than this after the pause began. */
  public static final Duration FENCE_LIMIT = Duration.ofSeconds(10);

  public static final Duration UNFENCE_WINDOW = Duration.ofSeconds(5);
  public static final Duration QUIET_PERIOD = Duration.ofSeconds(15);

  /** Leaves time to abort before the instances end their pause. */
  private static final Duration COMMIT_LIMIT = InstanceState.MAX_PAUSE.minus(UNFENCE_WINDOW);

  private static final int MAX_ABORTS = 5;

  /** What the command does next. A step that is not complete within its limit has failed. */
  public enum Step {
    /** Reads the markers, and looks for what an aborted attempt has left behind. */
    READ(Duration.ofMinutes(2)),
    /** Succeeds at its limit. */
    WAIT(QUIET_PERIOD),
    /** Does everything that can be done before the pause. */
    CHECK(Duration.ofDays(30)),
    /** Creates the start marker. */
    START(FENCE_LIMIT),
    /** Waits until every listed instance has paused, with no Produce request unanswered. */
    PAUSE(FENCE_LIMIT),
    /** Compares the logs up to the source's end. */
    CATCH_UP(FENCE_LIMIT),
    /** Stops the mirror, and meanwhile copies the group offsets. */
    STOP_MIRROR(FENCE_LIMIT),
    /** Fences the source, and confirms it on every broker. */
    FENCE(COMMIT_LIMIT),
    /** Checks that both logs end where the comparison did, and that the instances are paused. */
    VERIFY(COMMIT_LIMIT),
    /** Creates the commit marker. */
    COMMIT(COMMIT_LIMIT),
    /** Waits until every listed instance serves the target. */
    RELEASE(Duration.ofSeconds(60)),
    /** Creates the abort marker. */
    ABORT(Duration.ofSeconds(15)),
    /** Reads the markers until they show the attempt's decision, which is known to exist. */
    READ_DECISION(Duration.ofSeconds(30)),
    /** Restores the settings of the topics, and confirms it on every broker. */
    UNFENCE(UNFENCE_WINDOW),
    START_MIRROR(Duration.ofMinutes(3)),
    DONE(Duration.ZERO);

    private final Duration limit;

    Step(Duration limit) {
      this.limit = limit;
    }
  }

  /** What the command knows about the switchover. */
  public enum Phase {
    UNKNOWN,
    NOT_STARTED,
    /** The attempt is aborted, but the source may be fenced or the mirror stopped. */
    ABORTING,
    ABORTED,
    COMMITTED
  }

  /** The result of a step. */
  public sealed interface Result {
    record Succeeded() implements Result {}

    /** The step may have taken effect nevertheless, or may still do so. */
    record Failed(String problem) implements Result {}

    /** The marker that was to be created exists. */
    record Exists() implements Result {}

    /**
     * The markers, as a broker that may lag has them.
     *
     * @param leftovers whether a topic or the mirror may be as an attempt has left it
     */
    record Read(Attempt attempt, boolean leftovers) implements Result {}
  }

  /** Returns the first state of a command, which only aborts unless it is moving. */
  public static CutoverState start(boolean moving, Instant now) {
    return new CutoverState(Step.READ, moving, 1, now, 0, Phase.UNKNOWN, Optional.empty());
  }

  /** Returns the time after which the step must send no request. */
  public Instant deadline() {
    return since.plus(step.limit);
  }

  /**
   * Returns the state after the current step.
   *
   * @param interrupted whether the operator has asked to stop
   */
  public CutoverState next(Result result, boolean interrupted, Instant now) {
    if (interrupted
        && moving
        && step.compareTo(Step.START) >= 0
        && step.compareTo(Step.VERIFY) <= 0) {
      return onFailure("The command was interrupted.", now);
    }
    return switch (result) {
      case Result.Succeeded() -> onSuccess(now);
      case Result.Failed(var reason) -> onFailure(reason, now);
      case Result.Read(var read, var leftovers) -> onRead(read, leftovers, now);
      case Result.Exists() ->
          step == Step.ABORT
              ? begin(Step.READ_DECISION, attempt, phase, now)
              : onFailure("Another command is acting on attempt " + attempt + ".", now);
    };
  }

  private CutoverState onRead(Attempt read, boolean leftovers, Instant now) {
    int number = read.number();
    return switch (read.state()) {
      case COMMITTED ->
          new CutoverState(Step.RELEASE, false, number, now, 0, Phase.COMMITTED, Optional.empty());
      case COMMITTED_WITH_OTHER_MAP ->
          begin(step, number, Phase.COMMITTED, now)
              .fail("The virtual cluster has moved with another map. Restore that map file.")
              .proceed(Step.DONE);
      case UNDECIDED -> abort(number, Phase.UNKNOWN, now);
      case NOT_STARTED -> {
        if (!moving || step == Step.READ_DECISION || (number > 1 && leftovers)) {
          yield abort(number, Phase.UNKNOWN, now);
        }
        yield number > 1
            ? begin(Step.WAIT, number, Phase.ABORTED, now)
            : begin(Step.CHECK, number, Phase.NOT_STARTED, now);
      }
    };
  }

  private CutoverState onSuccess(Instant now) {
    return switch (step) {
      case WAIT -> begin(Step.CHECK, attempt, phase, now);
      case CHECK -> new CutoverState(Step.START, moving, attempt, now, 0, Phase.UNKNOWN, problem);
      case START -> proceedInTime(Step.PAUSE, now);
      case PAUSE -> proceedInTime(Step.CATCH_UP, now);
      case CATCH_UP -> proceedInTime(Step.STOP_MIRROR, now);
      case STOP_MIRROR -> proceedInTime(Step.FENCE, now);
      case FENCE -> proceedInTime(Step.VERIFY, now);
      case VERIFY -> proceedInTime(Step.COMMIT, now);
      case COMMIT -> begin(Step.RELEASE, attempt, Phase.COMMITTED, now);
      case ABORT ->
          now.isBefore(since.plus(UNFENCE_WINDOW))
              ? begin(Step.UNFENCE, attempt, Phase.ABORTING, since)
              : abort(attempt + 1, Phase.ABORTING, now);
      case UNFENCE -> begin(Step.START_MIRROR, attempt, phase, now);
      case START_MIRROR ->
          moving
              ? begin(Step.WAIT, attempt + 1, Phase.ABORTED, now)
              : begin(Step.DONE, attempt, Phase.ABORTED, now);
      case RELEASE -> proceed(Step.DONE);
      case READ, READ_DECISION, DONE -> throw new IllegalStateException(step + " cannot succeed");
    };
  }

  private CutoverState onFailure(String reason, Instant now) {
    return switch (step) {
      case START, PAUSE, CATCH_UP, STOP_MIRROR, FENCE, VERIFY, COMMIT ->
          fail(reason).abort(attempt, phase, now);
      case ABORT, READ_DECISION ->
          aborts < MAX_ABORTS ? abort(attempt, phase, now) : fail(reason).proceed(Step.DONE);
      case UNFENCE ->
          aborts < MAX_ABORTS ? abort(attempt + 1, phase, now) : fail(reason).proceed(Step.DONE);
      case READ, WAIT, CHECK, RELEASE, START_MIRROR, DONE -> fail(reason).proceed(Step.DONE);
    };
  }

  private CutoverState abort(int number, Phase known, Instant now) {
    return aborts < MAX_ABORTS
        ? new CutoverState(Step.ABORT, moving, number, now, aborts + 1, known, problem)
        : begin(Step.DONE, number, known, now)
            .fail("The target responds too slowly, or another command is running.");
  }

  /** Continues the pause, unless the current step has ended after its limit. */
  private CutoverState proceedInTime(Step next, Instant now) {
    return now.isBefore(deadline())
        ? proceed(next)
        : onFailure("The pause has reached its limit of " + step.limit.toSeconds() + "s.", now);
  }

  private CutoverState proceed(Step next) {
    return begin(next, attempt, phase, since);
  }

  private CutoverState begin(Step next, int number, Phase known, Instant from) {
    return new CutoverState(next, moving, number, from, aborts, known, problem);
  }

  private CutoverState fail(String reason) {
    var all = problem.map(earlier -> earlier + " " + reason).orElse(reason);
    return new CutoverState(step, false, attempt, since, aborts, phase, Optional.of(all));
  }
}
