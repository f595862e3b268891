// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Serves a listener that requires a SASL login with one token, as for PLAIN. Like Kafka, it
 * disconnects after a failed login, and at a request before the login. Its error message quotes the
 * password, so that tests can check that the proxy hides it.
 *
 * @param acceptsToken decides on the text of the token
 */
public record SaslStubScript(Predicate<String> acceptsToken, Handler handler)
    implements StubBroker.Script {

  /** Responds to a request after the login. */
  public interface Handler {
    void handle(TestSocket client, String token, RequestHeader header, ByteBuffer body)
        throws IOException;
  }

  @Override
  public void serve(TestSocket client) throws IOException {
    String token = "";
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      var request = ByteBuffer.wrap(frame.get()).position(Integer.BYTES);
      var header = RequestHeader.parse(request);
      switch (header.apiKey()) {
        case API_VERSIONS -> respond(client, header, apiVersions());
        case SASL_HANDSHAKE -> respond(client, header, new SaslHandshakeResponseData());
        case SASL_AUTHENTICATE -> {
          var body =
              new SaslAuthenticateRequestData(new ByteBufferAccessor(request), header.apiVersion());
          token = new String(body.authBytes(), UTF_8);
          if (!acceptsToken.test(token)) {
            respond(client, header, rejection(token));
            return;
          }
          respond(client, header, new SaslAuthenticateResponseData());
        }
        default -> {
          if (token.isEmpty()) {
            return;
          }
          handler.handle(client, token, header, request);
        }
      }
    }
  }

  public static void respond(TestSocket client, RequestHeader header, ApiMessage body)
      throws IOException {
    client.write(
        KafkaFrames.response(header.apiKey(), header.apiVersion(), header.correlationId(), body));
  }

  private static ApiMessage rejection(String token) {
    return new SaslAuthenticateResponseData()
        .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
        .setErrorMessage("Wrong " + token.substring(token.lastIndexOf(0) + 1));
  }

  private static ApiMessage apiVersions() {
    var response = new ApiVersionsResponseData();
    response.apiKeys().add(ApiVersionsResponse.toApiVersion(ApiKeys.SASL_HANDSHAKE));
    response.apiKeys().add(ApiVersionsResponse.toApiVersion(ApiKeys.SASL_AUTHENTICATE));
    return response;
  }
}
