// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.quiesce;

import java.util.OptionalLong;

/**
 * The properties of a client that affect how its connection is closed.
 *
 * @param roundTripNanos the round-trip time to the client, or 0 if unknown
 * @param behindLoadBalancer whether the round trip is only that to a load balancer
 * @param acksZeroProducer whether the connection has carried {@code acks=0} requests
 * @param nextCommitAt when the next OffsetCommit request is expected, if at all, in nanoseconds
 */
public record ClientTraits(
    ThrottleBehavior throttleBehavior,
    long roundTripNanos,
    boolean behindLoadBalancer,
    boolean acksZeroProducer,
    OptionalLong nextCommitAt) {

  /** A client's reaction to {@code throttle_time_ms} (KIP-219). */
  public enum ThrottleBehavior {
    /** Known to stop sending: the Java client, franz-go and sarama. */
    HONORS,
    /** Assumed to stop sending until a request arrives during the throttle period. */
    UNKNOWN,
    /** Known to keep sending: librdkafka. */
    IGNORES
  }

  /** Returns how long requests sent before the client saw the throttle may keep arriving. */
  long inTransitNanos() {
    return Math.max(roundTripNanos, QuiesceLimits.QUIET_PERIOD.toNanos());
  }

  /** Returns the throttle time, which is longer for a client that is or may be far away. */
  public long throttleNanos() {
    if (behindLoadBalancer) {
      return QuiesceLimits.MAX_THROTTLE_TIME.toNanos();
    }
    return Math.clamp(
        inTransitNanos() + QuiesceLimits.QUIET_PERIOD.plus(QuiesceLimits.CLOSE_MARGIN).toNanos(),
        QuiesceLimits.THROTTLE_TIME.toNanos(),
        QuiesceLimits.MAX_THROTTLE_TIME.toNanos());
  }

  /** Returns how long a client that is not throttled must be silent to count as idle. */
  long idleNanos() {
    return QuiesceLimits.IDLE_THROTTLE_PERIODS * throttleNanos();
  }

  /** Returns how long a half-closed client must be silent before its EOF is no longer awaited. */
  long halfCloseNanos() {
    var timeout =
        acksZeroProducer
            ? QuiesceLimits.ACKS_ZERO_HALF_CLOSE_TIMEOUT
            : QuiesceLimits.HALF_CLOSE_TIMEOUT;
    return timeout.toNanos() + roundTripNanos;
  }
}
