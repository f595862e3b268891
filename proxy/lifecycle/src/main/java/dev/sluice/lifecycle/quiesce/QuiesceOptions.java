package dev.sluice.lifecycle.quiesce;

import java.time.Duration;

/**
 * What a connection is marked with.
 *
 * @param pause for how long the client is asked to send nothing, in nanoseconds
 * @param grace from when on new requests are refused
 * @param deadline when it is closed, whatever is left
 */
public record QuiesceOptions(Way way, long pause, long grace, long deadline) {

  /** How it is to go quiet; the later one is the stronger. */
  public enum Way {
    /**
     * The client's connection stays, and the broker's, too: what stands between them is switched in
     * a moment without requests.
     */
    BETWEEN,
    /** The client's connection stays: all that is behind it is switched in such a moment. */
    IN_PLACE,
    /** The client's connection ends: in a pause that the client is asked for. */
    PAUSE_AND_CLOSE;

    /** Whether the client's connection stays. */
    public boolean stays() {
      return this != PAUSE_AND_CLOSE;
    }

    private Way orStronger(Way other) {
      return compareTo(other) >= 0 ? this : other;
    }
  }

  public QuiesceOptions {
    long least = QuiesceLimits.MIN_PAUSE.toNanos();
    long most = QuiesceLimits.MAX_PAUSE.toNanos();
    if (pause < least || pause > most) {
      throw new IllegalArgumentException(
          "expected a pause from %s to %s, found %s; choose one within"
              .formatted(
                  QuiesceLimits.MIN_PAUSE, QuiesceLimits.MAX_PAUSE, Duration.ofNanos(pause)));
    }
    if (deadline - grace < 0) {
      throw new IllegalArgumentException(
          "expected the grace to end by the deadline, found it %d ns later"
              .formatted(grace - deadline));
    }
  }

  /**
   * The usual terms: the last part of the drain, two seconds or half of it, is for those who are
   * still there.
   *
   * @param now when the drain began
   */
  public static QuiesceOptions of(Way way, Duration pause, long now, Duration drainTimeout) {
    long timeout = drainTimeout.toNanos();
    long lastPart = Math.min(QuiesceLimits.MAX_LAST_PART.toNanos(), timeout / 2);
    return new QuiesceOptions(way, pause.toNanos(), now + timeout - lastPart, now + timeout);
  }

  /** Both at once: an end is stronger than a switch, and times may only come nearer. */
  QuiesceOptions tightenedBy(QuiesceOptions other) {
    boolean nearer = other.deadline - deadline < 0;
    long sooner = other.grace - grace < 0 ? other.grace : grace;
    return new QuiesceOptions(
        way.orStronger(other.way), other.pause, sooner, nearer ? other.deadline : deadline);
  }

  /** The same times, another way. */
  public QuiesceOptions by(Way other) {
    return new QuiesceOptions(other, pause, grace, deadline);
  }

  /** For who could stay until the grace: what is left of the time, with half of it as grace. */
  QuiesceOptions lastPart() {
    return new QuiesceOptions(Way.PAUSE_AND_CLOSE, pause, grace + (deadline - grace) / 2, deadline);
  }

  /** By when a poll has to end, so that there is time for a pause before the grace is over. */
  long pollsEndBy() {
    return grace - 2 * pause;
  }
}
