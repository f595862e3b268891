package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.RequestSummary;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.WhenLate;
import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.RejectionPolicy;
import dev.sluice.protocol.RejectionResponses;
import dev.sluice.protocol.RequestTrait;
import dev.sluice.protocol.ThrottleSupport;
import java.util.concurrent.TimeUnit;

/** Classifies Kafka requests for the quiesce state machine. */
final class RequestClassifier {

  // Kafka API keys.
  static final short FETCH = 1;

  static final short SHARE_FETCH = 78;

  private static final short JOIN_GROUP = 11;
  private static final short SYNC_GROUP = 14;
  private static final short SASL_HANDSHAKE = 17;
  private static final short API_VERSIONS = 18;
  private static final short SASL_AUTHENTICATE = 36;
  private static final short SHARE_GROUP_HEARTBEAT = 76;
  private static final short SHARE_ACKNOWLEDGE = 79;

  private RequestClassifier() {}

  /** Returns whether a connection that uses this API may hold acquired share group records. */
  static boolean isAboutSharedRecords(short key) {
    return key == SHARE_FETCH || key == SHARE_ACKNOWLEDGE;
  }

  static boolean isAuthentication(short key) {
    return key == SASL_HANDSHAKE || key == SASL_AUTHENTICATE;
  }

  /** Classifies a request that was forwarded before quiescing started. */
  static RequestSummary of(long number, InFlightRequests inFlight) {
    int wait = inFlight.maxWaitMillis(number);
    return of(number, inFlight.apiKey(number), inFlight.version(number), wait, RequestTrait.PLAIN);
  }

  /**
   * Classifies a request that was just read.
   *
   * @param maxWaitMillis the maximum wait of a fetch; negative for other requests or if it could
   *     not be parsed
   */
  static RequestSummary of(
      long number, short key, short version, int maxWaitMillis, RequestTrait trait) {
    return new RequestSummary(
        number,
        ApiRegistry.name(key),
        kind(key, maxWaitMillis, trait),
        TimeUnit.MILLISECONDS.toNanos(Math.max(0, maxWaitMillis)),
        whenLate(key, version, trait),
        ThrottleSupport.carried(key, version) && ThrottleSupport.honoured(key, version));
  }

  private static Kind kind(short key, int maxWaitMillis, RequestTrait trait) {
    return switch (key) {
      case FETCH -> maxWaitMillis < 0 ? Kind.ORDINARY : Kind.POLL;
      case SHARE_FETCH ->
          trait == RequestTrait.ACKNOWLEDGING || maxWaitMillis < 0 ? Kind.SHARING : Kind.SHARE_POLL;
      case SHARE_ACKNOWLEDGE, SHARE_GROUP_HEARTBEAT -> Kind.SHARING;
      case JOIN_GROUP, SYNC_GROUP -> Kind.GROUP_WAIT;
      case API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE -> Kind.HANDSHAKE;
      default -> Kind.ORDINARY;
    };
  }

  private static WhenLate whenLate(short key, short version, RequestTrait trait) {
    return switch (RejectionResponses.of(key, version, trait)) {
      case RejectionPolicy.AnswerError _, RejectionPolicy.AnswerNothing _ -> WhenLate.ANSWERED;
      case RejectionPolicy.ForwardElseError _, RejectionPolicy.ForwardElseClose _ ->
          WhenLate.FORWARDED;
    };
  }
}
