// SPDX-License-Identifier: Apache-2.0
package dev.sluice.localcluster.ports;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestUtils;

/** Sends single Kafka requests, of any version, on a blocking socket. */
public final class KafkaSockets {

  private KafkaSockets() {}

  /** Encodes a request, including its length prefix. */
  public static byte[] encode(ApiMessage request, short version, int correlationId) {
    var header =
        new RequestHeaderData()
            .setRequestApiKey(request.apiKey())
            .setRequestApiVersion(version)
            .setCorrelationId(correlationId)
            .setClientId("raw");
    short headerVersion = ApiKeys.forId(request.apiKey()).requestHeaderVersion(version);
    var bytes = RequestUtils.serialize(header, headerVersion, request, version);
    return ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
        .putInt(bytes.remaining())
        .put(bytes)
        .array();
  }

  /**
   * Sends a request and returns its response.
   *
   * @throws ProtocolException if the peer sends anything but exactly that response
   */
  public static ApiMessage exchange(
      Socket socket, ApiMessage request, short version, int correlationId) throws IOException {
    socket.getOutputStream().write(encode(request, version, correlationId));
    var response = new ByteBufferAccessor(readFrame(socket));
    var api = ApiKeys.forId(request.apiKey());
    int responseId = response.buffer().getInt(0);
    if (responseId != correlationId) {
      throw new ProtocolException(
          "Response correlation ID " + responseId + " does not match " + correlationId);
    }
    var _ = new ResponseHeaderData(response, api.responseHeaderVersion(version));
    var body = api.messageType.newResponse();
    body.read(response, version);
    if (response.remaining() != 0) {
      throw new ProtocolException(
          api + " version " + version + ": " + response.remaining() + " trailing bytes");
    }
    return body;
  }

  /** Allocates only what arrives, because another protocol's first bytes look like a huge size. */
  private static ByteBuffer readFrame(Socket socket) throws IOException {
    var in = new DataInputStream(socket.getInputStream());
    int size = in.readInt();
    if (size < Integer.BYTES) {
      throw new ProtocolException("Invalid response size " + size);
    }
    byte[] bytes = in.readNBytes(size);
    if (bytes.length < size) {
      throw new EOFException();
    }
    return ByteBuffer.wrap(bytes);
  }
}
