package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.SyncGroupRequest;

/**
 * Creates the responses with which a drain answers a request that the broker delays on purpose.
 * Clients handle them without reporting an error. Thread-safe.
 *
 * <ul>
 *   <li>Fetch gets no topics. In a fetch session (KIP-227), that means that nothing has changed.
 *   <li>JoinGroup and SyncGroup get NOT_COORDINATOR, so the client finds its coordinator and
 *       rejoins.
 * </ul>
 */
public final class EarlyResponses {
  private static final short MIN_SESSION_VERSION = 7;

  private EarlyResponses() {}

  /**
   * Creates the response to a Fetch, JoinGroup or SyncGroup request in a supported version.
   *
   * @param throttleTimeMs must be 0 if the version has no such field, except for Fetch
   * @param sessionId the session ID of a Fetch request, or 0 for none
   * @return a new length-prefixed frame, which the caller releases
   * @throws IllegalArgumentException for any other API
   */
  public static ByteBuf create(
      short apiKey,
      short version,
      int correlationId,
      int throttleTimeMs,
      int sessionId,
      ByteBufAllocator allocator) {
    if (apiKey == ApiKeys.FETCH.id && !ApiRegistry.isDecodable(apiKey, version)) {
      return legacyFetch(version, correlationId, throttleTimeMs, allocator);
    }
    var notCoordinator = Errors.NOT_COORDINATOR.exception();
    ApiMessage body =
        switch (ApiKeys.forId(apiKey)) {
          case FETCH ->
              new FetchResponseData()
                  .setThrottleTimeMs(throttleTimeMs)
                  .setSessionId(version >= MIN_SESSION_VERSION ? sessionId : 0);
          case JOIN_GROUP ->
              new JoinGroupRequest(new JoinGroupRequestData(), version)
                  .getErrorResponse(throttleTimeMs, notCoordinator)
                  .data();
          case SYNC_GROUP ->
              new SyncGroupRequest(new SyncGroupRequestData(), version)
                  .getErrorResponse(throttleTimeMs, notCoordinator)
                  .data();
          default ->
              throw new IllegalArgumentException(
                  ApiRegistry.name(apiKey) + " has no early response");
        };
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    return MessageCodec.encode(
        header, ApiRegistry.responseHeaderVersion(apiKey, version), body, version, allocator);
  }

  /** Kafka's message classes no longer support the versions that 4.0 removed (KIP-896). */
  private static ByteBuf legacyFetch(
      short version, int correlationId, int throttleTimeMs, ByteBufAllocator allocator) {
    var frame = allocator.buffer().writeInt(0).writeInt(correlationId);
    if (version >= 1) {
      frame.writeInt(throttleTimeMs);
    }
    frame.writeInt(0); // responses
    return frame.setInt(0, frame.readableBytes() - Integer.BYTES);
  }
}
