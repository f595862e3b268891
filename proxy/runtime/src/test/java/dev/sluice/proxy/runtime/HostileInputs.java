// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestHeader;

/** The largest input with which a client can stay in each state before authentication. */
public final class HostileInputs {

  private static final int MAX_SASL_REQUEST_BYTES = 128 * 1024;

  private HostileInputs() {}

  /** Returns a Produce request that ends just before its {@code acks}. */
  public static byte[] unfinishedProduceHeader() {
    var header = ByteBuffer.allocate(128 * 1024);
    header.putInt(1 << 20).putShort(ApiKeys.PRODUCE.id).putShort((short) 9).putInt(1);
    header.putShort(Short.MAX_VALUE).put(new byte[Short.MAX_VALUE]); // The client ID.
    // Each varint below is 32,640.
    header.put(new byte[] {1, 0, -128, -1, 1}).put(new byte[32_640]); // A tagged field.
    header.put(new byte[] {-128, -1, 1}).put(new byte[32_639]); // The transactional ID.
    return Arrays.copyOf(header.array(), header.position());
  }

  /** Returns an ApiVersions request without its last byte. */
  public static byte[] unfinishedApiVersions() {
    var start = KafkaFrames.request(ApiKeys.API_VERSIONS, 0, 1, new ApiVersionsRequestData());
    return ByteBuffer.wrap(Arrays.copyOf(start, MAX_SASL_REQUEST_BYTES + 3))
        .putInt(MAX_SASL_REQUEST_BYTES)
        .array();
  }

  /** Returns a handshake, and a token that {@link #serveSasl} answers with a challenge. */
  public static byte[] loginWithLongName() {
    var claims = "{\"sub\":\"" + "a".repeat(98_000) + "\"}";
    var jwt = "e30." + Base64.getUrlEncoder().encodeToString(claims.getBytes(UTF_8)) + ".";
    return login("OAUTHBEARER", "n,,\u0001auth=Bearer " + jwt + "\u0001\u0001");
  }

  /** Returns a handshake and a token. {@link #serveSasl} accepts a token that ends in "ok". */
  public static byte[] login(String mechanism, String token) {
    return KafkaFrames.concat(
        KafkaFrames.request(
            ApiKeys.SASL_HANDSHAKE, 1, 1, new SaslHandshakeRequestData().setMechanism(mechanism)),
        KafkaFrames.request(
            ApiKeys.SASL_AUTHENTICATE,
            2,
            2,
            new SaslAuthenticateRequestData().setAuthBytes(token.getBytes(UTF_8))));
  }

  /** Returns a PROXY protocol header of version 2 without its last byte. */
  public static byte[] unfinishedProxyHeader() {
    return ByteBuffer.allocate(16 + 65_534)
        .put("\r\n\r\n\0\r\nQUIT\n".getBytes(UTF_8))
        .put(new byte[] {0x21, 0x11, -1, -1})
        .array();
  }

  /** Returns the first 16,000-byte records of a ClientHello that declares a greater size. */
  public static byte[] unfinishedClientHello(int declaredBytes, int records) {
    var hello = ByteBuffer.allocate(records * 16_005);
    while (hello.hasRemaining()) {
      hello.put(new byte[] {22, 3, 3}).putShort((short) 16_000).put(new byte[16_000]);
    }
    return hello.putInt(5, 1 << 24 | declaredBytes).array();
  }

  /** A script for a {@link StubBroker} that answers logins, and echoes other requests. */
  public static void serveSasl(TestSocket client) throws IOException {
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      var request = frame.get();
      var header = RequestHeader.parse(ByteBuffer.wrap(request).position(Integer.BYTES));
      boolean accepted = new String(request, request.length - 3, 2, UTF_8).equals("ok");
      var body =
          switch (header.apiKey()) {
            case SASL_HANDSHAKE -> new SaslHandshakeResponseData();
            case SASL_AUTHENTICATE ->
                new SaslAuthenticateResponseData().setAuthBytes(new byte[accepted ? 0 : 1]);
            case METADATA -> new MetadataResponseData().setClusterId("stub");
            default -> null;
          };
      client.write(
          body == null
              ? KafkaFrames.echoResponse(request)
              : KafkaFrames.response(
                  header.apiKey(), header.apiVersion(), header.correlationId(), body));
    }
  }
}
