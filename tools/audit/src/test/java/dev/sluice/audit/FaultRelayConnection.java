// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;

/**
 * The two sockets of a relayed connection. Replaces broker addresses in responses with the relay's
 * address.
 */
final class FaultRelayConnection {

  private static final int BUFFER_BYTES = 1 << 16;
  private static final String HOST = "127.0.0.1";

  private final Socket client;
  private final Socket broker;
  private final int port;
  private final DataInputStream fromClient;
  private final DataInputStream fromBroker;
  private final DataOutputStream toClient;
  private final DataOutputStream toBroker;
  private final Map<Integer, RequestHeader> pendingRewrites = new ConcurrentHashMap<>();
  private final Map<Integer, byte[]> replacementResponses = new ConcurrentHashMap<>();
  private final Map<Integer, Boolean> responsesToDiscard = new ConcurrentHashMap<>();

  FaultRelayConnection(Socket client, Socket broker, int port) throws IOException {
    this.client = client;
    this.broker = broker;
    this.port = port;
    fromClient = new DataInputStream(client.getInputStream());
    fromBroker = new DataInputStream(broker.getInputStream());
    toClient =
        new DataOutputStream(new BufferedOutputStream(client.getOutputStream(), BUFFER_BYTES));
    toBroker =
        new DataOutputStream(new BufferedOutputStream(broker.getOutputStream(), BUFFER_BYTES));
  }

  byte[] readRequest() throws IOException {
    return FaultInjectingRelay.readFrame(fromClient);
  }

  void forward(byte[] frame) throws IOException {
    RequestHeader header = header(frame);
    switch (header.apiKey()) {
      case METADATA, FIND_COORDINATOR, DESCRIBE_CLUSTER ->
          pendingRewrites.put(header.correlationId(), header);
      default -> {}
    }
    FaultInjectingRelay.writeFrame(toBroker, frame);
  }

  void forwardAndDiscardResponse(byte[] frame) throws IOException {
    responsesToDiscard.put(header(frame).correlationId(), true);
    FaultInjectingRelay.writeFrame(toBroker, frame);
  }

  /**
   * Responds in place of the broker. An ApiVersions request takes the place of the original one, so
   * that the response does not overtake those of earlier requests.
   */
  void respond(byte[] frame) throws IOException {
    int correlationId = ByteBuffer.wrap(frame).getInt();
    replacementResponses.put(correlationId, frame);
    var header = new RequestHeader(ApiKeys.API_VERSIONS, (short) 0, "relay", correlationId);
    var request = new ApiVersionsRequest.Builder().build(header.apiVersion());
    FaultInjectingRelay.writeFrame(toBroker, Utils.toArray(request.serializeWithHeader(header)));
  }

  void relayResponses() throws IOException {
    for (byte[] frame = FaultInjectingRelay.readFrame(fromBroker); frame.length > 0; ) {
      int correlationId = ByteBuffer.wrap(frame).getInt();
      if (responsesToDiscard.remove(correlationId) == null) {
        RequestHeader header = pendingRewrites.remove(correlationId);
        byte[] replacement = replacementResponses.remove(correlationId);
        byte[] response = header == null ? frame : rewriteAddresses(frame, header);
        FaultInjectingRelay.writeFrame(toClient, replacement == null ? response : replacement);
      }
      frame = FaultInjectingRelay.readFrame(fromBroker);
    }
  }

  void close() {
    FaultInjectingRelay.close(client);
    FaultInjectingRelay.close(broker);
  }

  static RequestHeader header(byte[] frame) {
    return RequestHeader.parse(ByteBuffer.wrap(frame));
  }

  static boolean isProduce(byte[] frame) {
    return ByteBuffer.wrap(frame).getShort() == ApiKeys.PRODUCE.id;
  }

  /** The correlation ID follows the API key and version. */
  static byte[] withCorrelationId(byte[] frame, int correlationId) {
    byte[] copy = frame.clone();
    ByteBuffer.wrap(copy).putInt(4, correlationId);
    return copy;
  }

  static byte[] response(RequestHeader request, ApiMessage message) {
    short version = request.apiVersion();
    var header =
        new ResponseHeader(
            request.correlationId(), request.apiKey().responseHeaderVersion(version));
    ByteBuffer encodedHeader =
        MessageUtil.toByteBufferAccessor(header.data(), header.headerVersion()).buffer();
    ByteBuffer body = MessageUtil.toByteBufferAccessor(message, version).buffer();
    return ByteBuffer.allocate(encodedHeader.remaining() + body.remaining())
        .put(encodedHeader)
        .put(body)
        .array();
  }

  private byte[] rewriteAddresses(byte[] frame, RequestHeader request) {
    ApiMessage message = AbstractResponse.parseResponse(ByteBuffer.wrap(frame), request).data();
    switch (message) {
      case MetadataResponseData metadata ->
          metadata.brokers().forEach(node -> node.setHost(HOST).setPort(port));
      case FindCoordinatorResponseData response -> {
        if (response.coordinators().isEmpty()) {
          response.setHost(HOST).setPort(port); // Below version 4.
        }
        response.coordinators().forEach(coordinator -> coordinator.setHost(HOST).setPort(port));
      }
      case DescribeClusterResponseData cluster ->
          cluster.brokers().forEach(node -> node.setHost(HOST).setPort(port));
      default -> throw new IllegalStateException("Response has no broker addresses: " + request);
    }
    return response(request, message);
  }
}
