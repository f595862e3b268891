package dev.sluice.lifecycle.switchover;

import dev.sluice.lifecycle.switchover.Markers.Attempt;
import dev.sluice.lifecycle.switchover.Markers.State;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;

/**
 * What a proxy instance has learned from the markers of one map, and which cluster it serves as a
 * result. It only moves forward, so a response from a broker whose metadata lags changes nothing.
 * Neither does a failed read. Immutable.
 *
 * @param attempt the latest state that was read; its number is 0 before the first read
 * @param pauseEnd when the latest pause ends
 */
public record InstanceState(Attempt attempt, Instant pauseEnd) {

  /** Less than the default request timeout of Kafka's clients, whose connections are queued. */
  public static final Duration MAX_PAUSE = Duration.ofSeconds(20);

  /**
   * The command removes the fence only after its abort, and the fence would fail clients' sends.
   */
  static final Duration PAUSE_AFTER_ABORT = Duration.ofSeconds(2);

  /** The state of a new process. */
  public static final InstanceState UNREAD =
      new InstanceState(new Attempt(0, State.NOT_STARTED), Instant.MIN);

  /** What an instance does with its clients. */
  public enum Serve {
    SOURCE,
    /** Closes their connections, and queues new ones until the attempt is decided. */
    PAUSE,
    TARGET,
    NOTHING
  }

  /** Returns the attempt whose markers are read next, because all earlier ones were aborted. */
  public int attemptToRead() {
    return Math.max(1, attempt.number());
  }

  /** Returns whether an attempt was committed, with any map, so that nothing can change again. */
  public boolean isFinal() {
    return attempt.state() == State.COMMITTED || attempt.state() == State.COMMITTED_WITH_OTHER_MAP;
  }

  /** Returns the state after the markers were read. */
  public InstanceState observe(Attempt read, Instant now) {
    boolean newer =
        read.number() == attempt.number()
            ? read.state().compareTo(attempt.state()) > 0
            : read.number() > attempt.number();
    if (!newer || isFinal()) {
      return this;
    }
    return new InstanceState(
        read,
        read.state() == State.NOT_STARTED
            ? Collections.min(List.of(pauseEnd, now.plus(PAUSE_AFTER_ABORT)))
            : now.plus(MAX_PAUSE));
  }

  /** Decides what to serve. A pause that has ended is not repeated for the same attempt. */
  public Serve serve(Instant now) {
    if (attempt.number() == 0) {
      return Serve.NOTHING;
    }
    return switch (attempt.state()) {
      case NOT_STARTED, UNDECIDED -> now.isBefore(pauseEnd) ? Serve.PAUSE : Serve.SOURCE;
      case COMMITTED -> Serve.TARGET;
      case COMMITTED_WITH_OTHER_MAP -> Serve.NOTHING;
    };
  }
}
