package dev.sluice.protocol.reject;

import dev.sluice.protocol.ApiRegistry;
import dev.sluice.protocol.MessageCodec;
import dev.sluice.protocol.rewrite.ThrottleSupport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.SyncGroupRequest;

/**
 * Creates NOT_COORDINATOR responses for JoinGroup and SyncGroup requests, which a coordinator can
 * delay for minutes. The client rediscovers the coordinator and rejoins without reporting an error.
 * Thread-safe.
 */
public final class NotCoordinatorResponses {

  private NotCoordinatorResponses() {}

  /**
   * Creates the response to an in-flight request.
   *
   * @param key the API key of JoinGroup or SyncGroup
   * @param version the request version, which must be supported
   * @return a new length-prefixed frame, which the caller releases
   */
  public static ByteBuf create(
      short key, short version, int correlationId, int throttleTimeMs, ByteBufAllocator allocator) {
    AbstractRequest request =
        switch (ApiKeys.forId(key)) {
          case JOIN_GROUP -> new JoinGroupRequest(new JoinGroupRequestData(), version);
          case SYNC_GROUP -> new SyncGroupRequest(new SyncGroupRequestData(), version);
          default ->
              throw new IllegalArgumentException(
                  "Not a JoinGroup or SyncGroup request: " + ApiRegistry.name(key));
        };
    var response = request.getErrorResponse(0, Errors.NOT_COORDINATOR.exception());
    if (ThrottleSupport.hasThrottleTime(key, version)) {
      response.maybeSetThrottleTimeMs(throttleTimeMs);
    }
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    var headerVersion = ApiRegistry.responseHeaderVersion(key, version);
    return MessageCodec.encode(header, headerVersion, response.data(), version, allocator);
  }
}
