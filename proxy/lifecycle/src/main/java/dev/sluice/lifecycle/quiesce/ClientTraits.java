package dev.sluice.lifecycle.quiesce;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * The properties of a client that affect how its connection is quiesced.
 *
 * @param throttleBehavior whether the client stops sending when throttled
 * @param roundTripNanos the round-trip time to the client, or 0 if unknown
 * @param acksZeroProducer whether the connection has been used for {@code acks=0} requests
 * @param nextCommitAt when the next OffsetCommit request is expected, if at all, in nanoseconds
 */
public record ClientTraits(
    ThrottleBehavior throttleBehavior,
    long roundTripNanos,
    boolean acksZeroProducer,
    OptionalLong nextCommitAt) {

  /** Creates the traits of a client that is not expected to commit offsets. */
  public ClientTraits(
      ThrottleBehavior throttleBehavior, long roundTripNanos, boolean acksZeroProducer) {
    this(throttleBehavior, roundTripNanos, acksZeroProducer, OptionalLong.empty());
  }

  /** A client's reaction to {@code throttle_time_ms} (KIP-219). */
  public enum ThrottleBehavior {
    /** Known to stop sending: the Java client, franz-go and sarama. */
    HONORS,
    /** Assumed to stop sending until a request arrives during the throttle period. */
    UNKNOWN,
    /** Known to keep sending: librdkafka. */
    IGNORES
  }

  /** The traits of an unidentified client. */
  public static final ClientTraits UNKNOWN = new ClientTraits(ThrottleBehavior.UNKNOWN, 0, false);

  /** Returns a copy for a client that should not be throttled. */
  public ClientTraits ignoringThrottle() {
    return new ClientTraits(ThrottleBehavior.IGNORES, roundTripNanos, acksZeroProducer);
  }

  /** Returns a copy that expects an OffsetCommit request at the given time, or none. */
  public ClientTraits withNextCommitAt(OptionalLong time) {
    return new ClientTraits(throttleBehavior, roundTripNanos, acksZeroProducer, time);
  }

  ClientTraits asAcksZeroProducer() {
    return acksZeroProducer
        ? this
        : new ClientTraits(throttleBehavior, roundTripNanos, true, nextCommitAt);
  }

  /** Returns how long requests sent before the client saw the throttle may keep arriving. */
  long inTransitNanos() {
    return Math.max(roundTripNanos, QuiesceLimits.QUIET_PERIOD.toNanos());
  }

  /** Returns the throttle time, extended up to the maximum for high-latency clients. */
  long throttleNanos(QuiesceOptions options) {
    long requiredNanos =
        inTransitNanos() + QuiesceLimits.QUIET_PERIOD.plus(QuiesceLimits.CLOSE_MARGIN).toNanos();
    return Math.min(
        Math.max(options.throttleNanos(), requiredNanos),
        QuiesceLimits.MAX_THROTTLE_TIME.toNanos());
  }

  @Override
  public String toString() {
    return throttleBehavior + ", round trip " + Duration.ofNanos(roundTripNanos).toMillis() + "ms";
  }
}
