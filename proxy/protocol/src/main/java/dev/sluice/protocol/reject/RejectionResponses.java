package dev.sluice.protocol.reject;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.BoundedRequestReader;
import dev.sluice.protocol.FrameValidator;
import dev.sluice.protocol.MessageCodec;
import dev.sluice.protocol.reject.RejectionPolicy.ForwardOrClose;
import dev.sluice.protocol.reject.RejectionPolicy.ForwardOrError;
import dev.sluice.protocol.reject.RejectionPolicy.RespondEmpty;
import dev.sluice.protocol.reject.RejectionPolicy.RespondWithError;
import dev.sluice.protocol.rewrite.ThrottleSupport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ShareFetchRequest;
import org.jspecify.annotations.Nullable;

/**
 * Looks up rejection policies and builds responses that make clients retry without reporting an
 * error. The caller decides when to reject. Thread-safe.
 */
public final class RejectionResponses {

  private static final RejectionPolicies POLICIES = new RejectionPolicies();

  private static final RejectionPolicy UNSUPPORTED_API_POLICY =
      new ForwardOrClose("the proxy does not support this API version");

  private static final RejectionPolicy UNDECODABLE_POLICY =
      new ForwardOrClose("the proxy cannot encode a response in this version");

  /** Lower than the limit for filters, because these requests are decoded on an event loop. */
  private static final int MAX_ELEMENTS = 20_000;

  private RejectionResponses() {}

  /** Returns the policy for a request, even if its API or version is unsupported. */
  public static RejectionPolicy policyFor(short key, short version, RequestTrait trait) {
    if (!ApiRegistry.isVersionSupported(key, version)) {
      return UNSUPPORTED_API_POLICY;
    }
    // Producers and consumers send continuously, so a drain must be able to respond to them.
    if (!ApiRegistry.isDecodable(key, version)
        && key != ApiKeys.PRODUCE.id
        && key != ApiKeys.FETCH.id) {
      return UNDECODABLE_POLICY;
    }
    for (var rule : POLICIES.rules(ApiKeys.forId(key))) {
      if (rule.matches(version, trait)) {
        return rule.policy();
      }
    }
    throw new IllegalStateException("No default rejection policy for " + ApiRegistry.name(key));
  }

  /**
   * Creates a local response to a rejected request.
   *
   * @param request a complete length-prefixed frame; neither modified nor released
   * @param throttleTimeMs the throttle time, set if the response has that field
   * @return a new length-prefixed frame, which the caller releases, or null if the connection must
   *     be closed because no safe response exists or the request is malformed
   */
  public static @Nullable ByteBuf create(
      ByteBuf request, int throttleTimeMs, ByteBufAllocator allocator) {
    var buffer = request.nioBuffer();
    if (buffer.remaining() < FrameValidator.LENGTH_BYTES + FrameValidator.MIN_REQUEST_BYTES
        || buffer.getInt() != buffer.remaining()) {
      return null;
    }
    var key = request.getShort(request.readerIndex() + FrameValidator.LENGTH_BYTES);
    var version =
        request.getShort(request.readerIndex() + FrameValidator.LENGTH_BYTES + Short.BYTES);
    if (!ApiRegistry.isDecodable(key, version)) {
      int correlationId = buffer.getInt(buffer.position() + 2 * Short.BYTES);
      return switch (policyFor(key, version, RequestTrait.NONE)) {
        case RespondEmpty _ ->
            EmptyFetchResponses.forFetch(version, correlationId, throttleTimeMs, 0, allocator);
        case RespondWithError(var code, _) ->
            LegacyProduceResponses.create(request, code, throttleTimeMs, MAX_ELEMENTS, allocator);
        case ForwardOrError _, ForwardOrClose _ -> null;
      };
    }
    if (!mayRespondLocally(key, version)) {
      return null;
    }
    try {
      // A reader of its own, or the correlation ID would be taken for an array length below.
      var header =
          new RequestHeaderData(
              new BoundedRequestReader(buffer, key, version, MAX_ELEMENTS),
              ApiRegistry.requestHeaderVersion(key, version));
      var in = new BoundedRequestReader(buffer, key, version, MAX_ELEMENTS);
      var parsedRequest = AbstractRequest.parseRequest(ApiKeys.forId(key), version, in).request;
      return buffer.hasRemaining()
          ? null
          : create(parsedRequest, header.correlationId(), throttleTimeMs, allocator);
    } catch (RuntimeException _) {
      // Kafka's request classes throw various unchecked exceptions on malformed input.
      return null;
    }
  }

  /** Avoids decoding requests that never get a local response. */
  private static boolean mayRespondLocally(short key, short version) {
    for (var rule : POLICIES.rules(ApiKeys.forId(key))) {
      if (version <= rule.maxVersion() && !(rule.policy() instanceof ForwardOrClose)) {
        return true;
      }
    }
    return false;
  }

  private static @Nullable ByteBuf create(
      AbstractRequest parsedRequest,
      int correlationId,
      int throttleTimeMs,
      ByteBufAllocator allocator) {
    return switch (policyFor(
        parsedRequest.apiKey().id, parsedRequest.version(), traitOf(parsedRequest))) {
      case ForwardOrClose _ -> null;
      case RespondEmpty _ -> emptyResponse(parsedRequest, correlationId, throttleTimeMs, allocator);
      case RespondWithError(var code, _) ->
          errorResponse(parsedRequest, code, correlationId, throttleTimeMs, allocator);
      case ForwardOrError(var code, _) ->
          errorResponse(parsedRequest, code, correlationId, throttleTimeMs, allocator);
    };
  }

  private static RequestTrait traitOf(AbstractRequest parsedRequest) {
    return switch (parsedRequest) {
      case ProduceRequest produce when produce.acks() == 0 -> RequestTrait.ACKS_ZERO;
      case InitProducerIdRequest init when init.data().transactionalId() != null ->
          RequestTrait.TRANSACTIONAL;
      case ShareFetchRequest fetch when hasAcknowledgements(fetch) -> RequestTrait.ACKNOWLEDGING;
      default -> RequestTrait.NONE;
    };
  }

  private static boolean hasAcknowledgements(ShareFetchRequest fetch) {
    return fetch.data().topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(partition -> !partition.acknowledgementBatches().isEmpty());
  }

  private static ByteBuf emptyResponse(
      AbstractRequest parsedRequest,
      int correlationId,
      int throttleTimeMs,
      ByteBufAllocator allocator) {
    var version = parsedRequest.version();
    return parsedRequest instanceof FetchRequest fetch
        ? EmptyFetchResponses.forFetch(
            version, correlationId, throttleTimeMs, fetch.data().sessionId(), allocator)
        : EmptyFetchResponses.forShareFetch(version, correlationId, throttleTimeMs, allocator);
  }

  private static ByteBuf errorResponse(
      AbstractRequest parsedRequest,
      short code,
      int correlationId,
      int throttleTimeMs,
      ByteBufAllocator allocator) {
    var key = parsedRequest.apiKey().id;
    var version = parsedRequest.version();
    var response = parsedRequest.getErrorResponse(0, Errors.forCode(code).exception());
    if (ThrottleSupport.hasThrottleTime(key, version)) {
      // Some getErrorResponse implementations ignore their throttle time argument.
      response.maybeSetThrottleTimeMs(throttleTimeMs);
    }
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    var headerVersion = ApiRegistry.responseHeaderVersion(key, version);
    return MessageCodec.encode(header, headerVersion, response.data(), version, allocator);
  }
}
