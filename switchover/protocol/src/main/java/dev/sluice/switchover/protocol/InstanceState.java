package dev.sluice.switchover.protocol;

import java.time.Duration;
import java.time.Instant;

/**
 * What a proxy instance has read in the two logs of a switchover, and what it does as a result. An
 * outdated read changes nothing, and neither does a deleted topic. Immutable.
 *
 * @param pauseEnd when the latest pause ends at the latest
 * @param fenceErrorsEnd when no response can carry the error of a removed fence any more
 */
public record InstanceState(
    ControlLog control, FenceLog fence, Instant pauseEnd, Instant fenceErrorsEnd) {

  /** Less than the default request timeout of Kafka's clients, whose connections are queued. */
  public static final Duration MAX_PAUSE = Duration.ofSeconds(20);

  /** That default request timeout. */
  static final Duration RESPONSE_AGE = Duration.ofSeconds(30);

  /** The state of a new process, which must read the control log before it serves anything. */
  public static final InstanceState UNREAD =
      new InstanceState(ControlLog.empty(""), FenceLog.empty(""), Instant.MIN, Instant.MIN);

  /** What an instance does with its clients. */
  public enum Serve {
    SOURCE,
    /** Closes their connections, and queues new ones until the attempt has ended. */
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
    // The source's last records are lost if its topic has been deleted.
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
