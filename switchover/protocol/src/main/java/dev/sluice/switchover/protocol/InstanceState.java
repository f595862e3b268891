package dev.sluice.switchover.protocol;

import java.time.Duration;
import java.time.Instant;

/**
 * What a proxy instance has read in the two logs of a switchover, and what it does as a result. An
 * outdated read changes nothing, and neither does a deleted topic. Immutable.
 *
 * @param pauseEnd the deadline of the most recent pause
 * @param fenceErrorsEnd the time until which a Produce response can still carry the
 *     MESSAGE_TOO_LARGE of a fence that has been removed
 */
public record InstanceState(
    ControlLog control, FenceLog fence, Instant pauseEnd, Instant fenceErrorsEnd) {

  /**
   * Shorter than the default {@code request.timeout.ms} of Kafka's clients, so that clients whose
   * connections are queued during the pause do not time out.
   */
  public static final Duration MAX_PAUSE = Duration.ofSeconds(20);

  /** How long a client waits for a response: the default {@code request.timeout.ms}. */
  static final Duration RESPONSE_AGE = Duration.ofSeconds(30);

  /** The state of a new process, which must read the control log before it serves anything. */
  public static final InstanceState UNREAD =
      new InstanceState(ControlLog.empty(""), FenceLog.empty(""), Instant.MIN, Instant.MIN);

  /** What an instance does with its clients. */
  public enum Serve {
    SOURCE,
    /** Closes the client connections, and queues new connections until the pause ends. */
    PAUSE,
    TARGET,
    NOTHING
  }

  /** Returns the state after the control log was read. */
  public InstanceState observe(ControlLog read, Instant now) {
    boolean outdated =
        read.topicId().equals(control.topicId())
            ? read.position() < control.position()
            : read.attempt().isEmpty() && !control.attempt().isEmpty();
    if (outdated || control.isCommitted()) {
      return this;
    }
    boolean starts =
        read.state() == ControlLog.State.STARTED && !read.attempt().equals(control.attempt());
    return next(read, fence, starts ? now.plus(MAX_PAUSE) : pauseEnd, now);
  }

  /** Returns the state after the fence log was read. */
  public InstanceState observe(FenceLog read, Instant now) {
    boolean outdated =
        read.topicId().equals(fence.topicId())
            ? read.position() < fence.position()
            : read.attempt().isEmpty() && fence.isUnfinished();
    return outdated ? this : next(control, read, pauseEnd, now);
  }

  private InstanceState next(ControlLog target, FenceLog source, Instant pause, Instant now) {
    // Once the control log says that the attempt is unfenced, drop a fence log that still shows it
    // as unfinished. If the fence log's topic was deleted, its last records never arrive.
    boolean superseded =
        target.state() == ControlLog.State.UNFENCED
            && source.isUnfinished()
            && source.attempt().equals(target.attempt());
    return new InstanceState(
        target,
        superseded ? FenceLog.empty("") : source,
        pause,
        isUnfinished() || fence.isUnfinished() ? now.plus(RESPONSE_AGE) : fenceErrorsEnd);
  }

  private boolean isUnfinished() {
    return control.isUnfinished() && !fence.hasReopened(control.attempt());
  }

  /** Decides what to serve. A pause that has ended is not repeated for the same attempt. */
  public Serve serve(Instant now) {
    if (control.isCommitted()) {
      return Serve.TARGET;
    }
    if (fence.state() == FenceLog.State.CLAIMED && !fence.attempt().equals(control.attempt())) {
      return Serve.NOTHING; // The commit may be in a log that this instance cannot see.
    }
    return isUnfinished() && now.isBefore(pauseEnd) ? Serve.PAUSE : Serve.SOURCE;
  }

  /** Returns whether the source's MESSAGE_TOO_LARGE may be due to the fence. */
  public boolean mayBeFenced(Instant now) {
    return control.isCommitted()
        || isUnfinished()
        || fence.isUnfinished()
        || now.isBefore(fenceErrorsEnd);
  }
}
