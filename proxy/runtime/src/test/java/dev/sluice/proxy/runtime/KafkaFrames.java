// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;

/** Builds and parses length-prefixed Kafka frames. */
public final class KafkaFrames {

  private static final short HEARTBEAT_VERSION = 4;
  private static final short PRODUCE_VERSION = 9;
  private static final int CORRELATION_ID_OFFSET = 8;

  private KafkaFrames() {}

  public static byte[] request(ApiKeys key, int version, int correlationId, ApiMessage body) {
    short apiVersion = (short) version;
    var header =
        new RequestHeaderData()
            .setRequestApiKey(key.id)
            .setRequestApiVersion(apiVersion)
            .setCorrelationId(correlationId)
            .setClientId("a-client");
    return frame(
        MessageUtil.toByteBufferAccessor(header, key.requestHeaderVersion(apiVersion)).buffer(),
        MessageUtil.toByteBufferAccessor(body, apiVersion).buffer());
  }

  public static byte[] response(ApiKeys key, int version, int correlationId, ApiMessage body) {
    short apiVersion = (short) version;
    var header = new ResponseHeaderData().setCorrelationId(correlationId);
    return frame(
        MessageUtil.toByteBufferAccessor(header, key.responseHeaderVersion(apiVersion)).buffer(),
        MessageUtil.toByteBufferAccessor(body, apiVersion).buffer());
  }

  /** Returns a Heartbeat request, whose response the proxy does not decode. */
  public static byte[] heartbeat(int correlationId) {
    return heartbeat(correlationId, 0);
  }

  public static byte[] heartbeat(int correlationId, int padding) {
    return request(
        ApiKeys.HEARTBEAT,
        HEARTBEAT_VERSION,
        correlationId,
        new HeartbeatRequestData().setGroupId("g".repeat(padding)).setMemberId("m"));
  }

  /** Returns a Produce request that has padding but no records. */
  public static byte[] produce(int correlationId, int acks, int padding) {
    return request(
        ApiKeys.PRODUCE,
        PRODUCE_VERSION,
        correlationId,
        new ProduceRequestData().setTransactionalId("t".repeat(padding)).setAcks((short) acks));
  }

  /** Returns an ApiVersions request of a version that does not exist yet. */
  public static byte[] futureApiVersions(int correlationId) {
    return ByteBuffer.allocate(4 + 8 + 5)
        .putInt(8 + 5)
        .putShort(ApiKeys.API_VERSIONS.id)
        .putShort((short) 99)
        .putInt(correlationId)
        .put(new byte[5])
        .array();
  }

  /** Returns a response whose body has the given size and a position-dependent pattern. */
  public static byte[] opaqueResponse(int correlationId, int bytes) {
    var frame = ByteBuffer.allocate(4 + 4 + bytes).putInt(4 + bytes).putInt(correlationId);
    for (int i = 0; i < bytes; i++) {
      frame.put((byte) (i * 31 + (i >> 8)));
    }
    return frame.array();
  }

  /** Returns the response that {@link StubBroker#echo} sends for a request. */
  public static byte[] echoResponse(byte[] request) {
    return ByteBuffer.allocate(8 + request.length)
        .putInt(4 + request.length)
        .putInt(ByteBuffer.wrap(request).getInt(CORRELATION_ID_OFFSET))
        .put(request)
        .array();
  }

  public static int correlationIdOfRequest(byte[] request) {
    return ByteBuffer.wrap(request).getInt(CORRELATION_ID_OFFSET);
  }

  public static int correlationIdOfResponse(byte[] response) {
    return ByteBuffer.wrap(response).getInt(4);
  }

  public static ByteBufferAccessor responseBody(ApiKeys key, int version, byte[] response) {
    var accessor = new ByteBufferAccessor(ByteBuffer.wrap(response));
    accessor.readInt();
    var _ = new ResponseHeaderData(accessor, key.responseHeaderVersion((short) version));
    return accessor;
  }

  public static byte[] concat(byte[]... parts) {
    var out = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  private static byte[] frame(ByteBuffer header, ByteBuffer body) {
    int bytes = header.remaining() + body.remaining();
    return ByteBuffer.allocate(4 + bytes).putInt(bytes).put(header).put(body).array();
  }
}
