package dev.sluice.proxy.connection;

import dev.sluice.lifecycle.quiesce.RequestSummary;
import dev.sluice.lifecycle.quiesce.RequestSummary.Kind;
import dev.sluice.lifecycle.quiesce.RequestSummary.LateRequestPolicy;
import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.reject.RejectionPolicy;
import dev.sluice.protocol.reject.RejectionResponses;
import dev.sluice.protocol.reject.RequestTrait;
import dev.sluice.protocol.rewrite.ThrottleSupport;
import java.util.concurrent.TimeUnit;

/** Classifies Kafka requests for the quiesce state machine. */
public final class QuiesceRequestClassifier {

  // Kafka API keys.
  static final short FETCH = 1;

  static final short OFFSET_COMMIT = 8;
  static final short SHARE_FETCH = 78;

  private static final short JOIN_GROUP = 11;
  private static final short SYNC_GROUP = 14;
  private static final short SASL_HANDSHAKE = 17;
  private static final short API_VERSIONS = 18;
  private static final short SASL_AUTHENTICATE = 36;
  private static final short SHARE_ACKNOWLEDGE = 79;

  private QuiesceRequestClassifier() {}

  /** Returns whether a connection that uses this API may hold acquired share group records. */
  static boolean usesShareSession(short apiKey) {
    return apiKey == SHARE_FETCH || apiKey == SHARE_ACKNOWLEDGE;
  }

  /** Classifies a request that was forwarded before quiescing started. */
  static RequestSummary classify(long position, InFlightRequests inFlight) {
    int maxWaitMs = inFlight.maxWaitMs(position);
    return classify(
        position,
        inFlight.apiKey(position),
        inFlight.version(position),
        maxWaitMs,
        RequestTrait.NONE);
  }

  /**
   * Classifies a request that was just read.
   *
   * @param maxWaitMs the maximum wait of a fetch; negative for other requests or if it could not be
   *     parsed
   */
  static RequestSummary classify(
      long position, short apiKey, short version, int maxWaitMs, RequestTrait trait) {
    return new RequestSummary(
        position,
        ApiRegistry.name(apiKey),
        kind(apiKey, maxWaitMs, trait),
        TimeUnit.MILLISECONDS.toNanos(Math.max(0, maxWaitMs)),
        lateHandling(apiKey, version, trait),
        ThrottleSupport.hasThrottleTime(apiKey, version)
            && ThrottleSupport.shouldClientThrottle(apiKey, version));
  }

  private static Kind kind(short apiKey, int maxWaitMs, RequestTrait trait) {
    return switch (apiKey) {
      case FETCH -> maxWaitMs < 0 ? Kind.ORDINARY : Kind.FETCH;
      case SHARE_FETCH ->
          trait == RequestTrait.ACKNOWLEDGING || maxWaitMs < 0 ? Kind.ORDINARY : Kind.SHARE_FETCH;
      case OFFSET_COMMIT -> Kind.OFFSET_COMMIT;
      case JOIN_GROUP, SYNC_GROUP -> Kind.GROUP_WAIT;
      case API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE -> Kind.HANDSHAKE;
      default -> Kind.ORDINARY;
    };
  }

  private static LateRequestPolicy lateHandling(short apiKey, short version, RequestTrait trait) {
    return switch (RejectionResponses.policyFor(apiKey, version, trait)) {
      case RejectionPolicy.RespondWithError _, RejectionPolicy.RespondEmpty _ ->
          LateRequestPolicy.RESPOND_LOCALLY;
      case RejectionPolicy.ForwardOrError _, RejectionPolicy.ForwardOrClose _ ->
          LateRequestPolicy.FORWARD;
    };
  }
}
