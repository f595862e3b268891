package dev.sluice.lifecycle.quiesce;

import java.time.Duration;

/**
 * The properties of a client that affect how its connection is quiesced.
 *
 * @param courtesy whether the client stops sending when throttled
 * @param roundTrip the round-trip time to the client, or 0 if unknown
 * @param sharing whether the connection has been used for share groups
 */
public record ClientTraits(Courtesy courtesy, long roundTrip, boolean sharing) {

  /** A client's reaction to {@code throttle_time_ms} (KIP-219). */
  public enum Courtesy {
    /** Known to stop sending: the Java client, franz-go and sarama. */
    HONOURS,
    /** Assumed to stop sending until a request arrives during the throttle period. */
    UNKNOWN,
    /** Known to keep sending: librdkafka. */
    IGNORES
  }

  /** The traits of an unidentified client. */
  public static final ClientTraits UNKNOWN = new ClientTraits(Courtesy.UNKNOWN, 0, false);

  /** Returns a copy for a client that should not be throttled. */
  public ClientTraits thatIgnoresPauses() {
    return new ClientTraits(Courtesy.IGNORES, roundTrip, sharing);
  }

  ClientTraits seenSharing() {
    return sharing ? this : new ClientTraits(courtesy, roundTrip, true);
  }

  /** Returns how long requests sent before the client saw the throttle may keep arriving. */
  long stragglers() {
    return Math.max(roundTrip, QuiesceLimits.SILENCE.toNanos());
  }

  /** Returns the throttle time, extended up to the maximum for high-latency clients. */
  long pause(QuiesceOptions terms) {
    long needed = stragglers() + QuiesceLimits.SILENCE.plus(QuiesceLimits.CLOSE_MARGIN).toNanos();
    return Math.min(Math.max(terms.pause(), needed), QuiesceLimits.MAX_PAUSE.toNanos());
  }

  @Override
  public String toString() {
    return courtesy + ", " + Duration.ofNanos(roundTrip).toMillis() + " ms away";
  }
}
