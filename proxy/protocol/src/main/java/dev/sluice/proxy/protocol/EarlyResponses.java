// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.SyncGroupRequest;

/**
 * Creates the responses with which a reload or a drain answers a request that the broker delays on
 * purpose. Each is a response that a broker can send for that request. Thread-safe.
 *
 * <ul>
 *   <li>An incremental Fetch (KIP-227) gets no topics, which means that nothing has changed.
 *   <li>A full Fetch gets no topics and a throttle time, as if it had exceeded a quota, or it gets
 *       {@link #notLeader}. A successful response would need high watermarks, which only the broker
 *       knows.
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
   * @param sessionId the session ID of an incremental Fetch request, and otherwise 0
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
    if (apiKey == ApiKeys.FETCH.id && sessionId == 0) {
      throttleTimeMs = Math.max(1, throttleTimeMs);
    }
    if (apiKey == ApiKeys.FETCH.id && !ApiRegistry.isDecodable(apiKey, version)) {
      return legacyFetch(
          version,
          correlationId,
          new FetchResponseData().setThrottleTimeMs(throttleTimeMs),
          allocator);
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
    return encode(version, correlationId, body, allocator);
  }

  /**
   * Answers each partition of a full Fetch with NOT_LEADER_OR_FOLLOWER, as a broker does when it
   * shuts down.
   *
   * @param request the complete length-prefixed frame; neither modified nor released
   * @return a new length-prefixed frame, which the caller releases
   */
  public static ByteBuf notLeader(ByteBuf request, int throttleTimeMs, ByteBufAllocator allocator)
      throws MalformedFrameException {
    var in = MessageCodec.stripLength(request).duplicate();
    short apiKey = in.readShort();
    short version = in.readShort();
    int correlationId = in.readInt();
    if (!ApiRegistry.isDecodable(apiKey, version)) {
      var body = notLeaderBody(readLegacyTopics(in, version), throttleTimeMs);
      return legacyFetch(version, correlationId, body, allocator);
    }
    var fetch = (FetchRequestData) DecodedRequest.decode(request).body();
    return encode(version, correlationId, notLeaderBody(fetch.topics(), throttleTimeMs), allocator);
  }

  private static FetchResponseData notLeaderBody(List<FetchTopic> topics, int throttleTimeMs) {
    var response = new FetchResponseData().setThrottleTimeMs(throttleTimeMs);
    for (var topic : topics) {
      var result = new FetchableTopicResponse().setTopic(topic.topic()).setTopicId(topic.topicId());
      for (var partition : topic.partitions()) {
        var error =
            FetchResponse.partitionResponse(partition.partition(), Errors.NOT_LEADER_OR_FOLLOWER);
        result.partitions().add(error.setAbortedTransactions(null));
      }
      response.responses().add(result);
    }
    return response;
  }

  /** Reads a Fetch request of version 0 to 3, starting at its client ID. */
  private static List<FetchTopic> readLegacyTopics(ByteBuf in, short version)
      throws MalformedFrameException {
    try {
      in.skipBytes(Math.max(0, in.readShort())); // client_id
      in.skipBytes(3 * Integer.BYTES); // replica_id, max_wait_ms, min_bytes
      in.skipBytes(version >= 3 ? Integer.BYTES : 0); // max_bytes
      var topics = new ArrayList<FetchTopic>();
      for (int topicsLeft = in.readInt(); topicsLeft > 0; topicsLeft--) {
        var topic =
            new FetchTopic()
                .setTopic(in.readSlice(in.readUnsignedShort()).toString(StandardCharsets.UTF_8));
        for (int partitionsLeft = in.readInt(); partitionsLeft > 0; partitionsLeft--) {
          topic.partitions().add(new FetchPartition().setPartition(in.readInt()));
          in.skipBytes(Long.BYTES + Integer.BYTES); // fetch_offset, partition_max_bytes
        }
        topics.add(topic);
      }
      return topics;
    } catch (IndexOutOfBoundsException e) {
      throw MalformedFrameException.forRequest(
          ApiKeys.FETCH.id, version, "the topics are truncated", e);
    }
  }

  private static ByteBuf encode(
      short version, int correlationId, ApiMessage body, ByteBufAllocator allocator) {
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    return MessageCodec.encode(
        header,
        ApiRegistry.responseHeaderVersion(body.apiKey(), version),
        body,
        version,
        allocator);
  }

  /** Kafka's message classes no longer support the versions that 4.0 removed (KIP-896). */
  private static ByteBuf legacyFetch(
      short version, int correlationId, FetchResponseData body, ByteBufAllocator allocator) {
    var frame = allocator.buffer().writeInt(0).writeInt(correlationId);
    if (version >= 1) {
      frame.writeInt(body.throttleTimeMs());
    }
    frame.writeInt(body.responses().size());
    for (var topic : body.responses()) {
      byte[] name = topic.topic().getBytes(StandardCharsets.UTF_8);
      frame.writeShort(name.length).writeBytes(name).writeInt(topic.partitions().size());
      for (var partition : topic.partitions()) {
        frame.writeInt(partition.partitionIndex()).writeShort(partition.errorCode());
        frame.writeLong(partition.highWatermark()).writeInt(0); // No records.
      }
    }
    return frame.setInt(0, frame.readableBytes() - Integer.BYTES);
  }
}
