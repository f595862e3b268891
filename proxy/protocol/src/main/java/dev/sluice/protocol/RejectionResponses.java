package dev.sluice.protocol;

import dev.sluice.protocol.RejectionPolicy.AnswerError;
import dev.sluice.protocol.RejectionPolicy.AnswerNothing;
import dev.sluice.protocol.RejectionPolicy.ForwardElseClose;
import dev.sluice.protocol.RejectionPolicy.ForwardElseError;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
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

  private static final RejectionPolicies TABLE = new RejectionPolicies();

  private static final RejectionPolicy UNKNOWN =
      new ForwardElseClose("not known here: only a broker can say what it takes");

  /** Lower than the limit for filters, because these requests are decoded on an event loop. */
  private static final int MAX_ELEMENTS = 20_000;

  private RejectionResponses() {}

  /** Returns the policy for a request, even if its API or version is unsupported. */
  public static RejectionPolicy of(short key, short version, RequestTrait trait) {
    if (!ApiRegistry.known(key, version)) {
      return UNKNOWN;
    }
    for (var row : TABLE.rows(ApiKeys.forId(key))) {
      if (row.fits(version, trait)) {
        return row.refusal();
      }
    }
    throw new IllegalStateException(
        "expected a last row for all, found none: " + ApiRegistry.name(key));
  }

  /**
   * Creates a local response to a rejected request.
   *
   * @param request a complete length-prefixed frame; neither modified nor released
   * @param throttleMillis the throttle time, set if the response has that field
   * @return a new length-prefixed frame, which the caller releases, or null if the connection must
   *     be closed because no safe response exists or the request is malformed
   */
  public static @Nullable ByteBuf answer(
      ByteBuf request, int throttleMillis, ByteBufAllocator allocator) {
    var buffer = request.nioBuffer();
    if (buffer.remaining() < FrameValidator.LENGTH_BYTES + FrameValidator.SHORTEST_REQUEST
        || buffer.getInt() != buffer.remaining()) {
      return null;
    }
    var key = request.getShort(request.readerIndex() + FrameValidator.LENGTH_BYTES);
    var version =
        request.getShort(request.readerIndex() + FrameValidator.LENGTH_BYTES + Short.BYTES);
    if (!answerable(key, version)) {
      return null;
    }
    try {
      var header =
          new RequestHeaderData(
              new ByteBufferAccessor(buffer), ApiRegistry.requestHeaderVersion(key, version));
      var in = new BoundedRequestReader(buffer, key, version, MAX_ELEMENTS);
      var asked = AbstractRequest.parseRequest(ApiKeys.forId(key), version, in).request;
      return buffer.hasRemaining()
          ? null
          : answer(asked, header.correlationId(), throttleMillis, allocator);
    } catch (RuntimeException _) {
      // Kafka's request classes throw various unchecked exceptions on malformed input.
      return null;
    }
  }

  /** Avoids decoding requests that never get a local response. */
  private static boolean answerable(short key, short version) {
    if (ApiRegistry.known(key, version)) {
      for (var row : TABLE.rows(ApiKeys.forId(key))) {
        if (version <= row.newest() && !(row.refusal() instanceof ForwardElseClose)) {
          return true;
        }
      }
    }
    return false;
  }

  private static @Nullable ByteBuf answer(
      AbstractRequest asked, int correlationId, int throttleMillis, ByteBufAllocator allocator) {
    return switch (of(asked.apiKey().id, asked.version(), trait(asked))) {
      case ForwardElseClose _ -> null;
      case AnswerNothing _ -> nothing(asked, correlationId, throttleMillis, allocator);
      case AnswerError(var code, _) -> error(asked, code, correlationId, throttleMillis, allocator);
      case ForwardElseError(var code, _) ->
          error(asked, code, correlationId, throttleMillis, allocator);
    };
  }

  private static RequestTrait trait(AbstractRequest asked) {
    return switch (asked) {
      case ProduceRequest produce when produce.acks() == 0 -> RequestTrait.UNANSWERED;
      case InitProducerIdRequest init when init.data().transactionalId() != null ->
          RequestTrait.TRANSACTIONAL;
      case ShareFetchRequest fetch when acknowledges(fetch) -> RequestTrait.ACKNOWLEDGING;
      default -> RequestTrait.PLAIN;
    };
  }

  private static boolean acknowledges(ShareFetchRequest fetch) {
    return fetch.data().topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(partition -> !partition.acknowledgementBatches().isEmpty());
  }

  private static ByteBuf nothing(
      AbstractRequest asked, int correlationId, int throttleMillis, ByteBufAllocator allocator) {
    var version = asked.version();
    return asked instanceof FetchRequest fetch
        ? EmptyFetchResponses.answer(
            version, correlationId, throttleMillis, fetch.data().sessionId(), allocator)
        : EmptyFetchResponses.shareAnswer(version, correlationId, throttleMillis, allocator);
  }

  private static ByteBuf error(
      AbstractRequest asked,
      short code,
      int correlationId,
      int throttleMillis,
      ByteBufAllocator allocator) {
    var key = asked.apiKey().id;
    var version = asked.version();
    var answer = asked.getErrorResponse(0, Errors.forCode(code).exception());
    if (ThrottleSupport.carried(key, version)) {
      // Some getErrorResponse implementations ignore their throttle time argument.
      answer.maybeSetThrottleTimeMs(throttleMillis);
    }
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    var headerVersion = ApiRegistry.responseHeaderVersion(key, version);
    return MessageCodec.framed(header, headerVersion, answer.data(), version, allocator);
  }
}
