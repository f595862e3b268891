// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests SASL exchanges whose tokens have no Kafka header. */
class LegacySaslTest {

  private static final byte[] HANDSHAKE =
      KafkaFrames.request(
          ApiKeys.SASL_HANDSHAKE, 0, 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
  private static final byte[] HANDSHAKE_RESPONSE =
      KafkaFrames.response(ApiKeys.SASL_HANDSHAKE, 0, 1, new SaslHandshakeResponseData());
  private static final byte[] REQUEST = KafkaFrames.heartbeat(2);
  private static final byte[] RESPONSE = KafkaFrames.echoResponse(REQUEST);

  private final Queue<String> received = new ConcurrentLinkedQueue<>();

  @ParameterizedTest
  @ValueSource(ints = {1, 5, 1000})
  void shouldTranslateTokensOfAnySize(int bytesPerWrite) throws Exception {
    var tokens = KafkaFrames.concat(token("\0alice\0secret"), token(""), token("short"));
    try (var broker = new StubBroker(this::echoTokens);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      write(client, KafkaFrames.concat(HANDSHAKE, tokens, REQUEST), bytesPerWrite);

      var expected = KafkaFrames.concat(HANDSHAKE_RESPONSE, tokens, RESPONSE);
      assertThat(client.read(expected.length)).isEqualTo(expected);
      assertThat(received)
          .containsExactly("PLAIN v1", "13 bytes", "0 bytes", "5 bytes", "Heartbeat");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1000})
  void shouldSupplyHandshakeThatKerberosClientOmits(int bytesPerWrite) throws Exception {
    var initialToken = token(HexFormat.of().parseHex("6082000b06092a864886f712010202"));
    try (var broker = new StubBroker(this::echoTokens);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      write(client, initialToken, bytesPerWrite);
      assertThat(client.readFrame()).isEqualTo(initialToken);

      client.write(KafkaFrames.concat(token(""), REQUEST));

      assertThat(client.readFrame()).as("no reply to the last token").isEqualTo(RESPONSE);
      assertThat(received).containsExactly("GSSAPI v1", "15 bytes", "0 bytes", "Heartbeat");
    }
  }

  @Test
  void shouldPassTokensAndLaterRequestsToFilters() throws Exception {
    var filtered = new ConcurrentLinkedQueue<Short>();
    var filter =
        new ScriptedFilter(
                ApiSelector.NONE
                    .withRequests(ApiKeys.SASL_AUTHENTICATE)
                    .withResponses(ApiKeys.SASL_AUTHENTICATE)
                    .withRequests(ApiKeys.HEARTBEAT))
            .onRequest(
                (_, request) -> {
                  filtered.add(request.apiKey());
                  return request instanceof SaslAuthenticateRequestData authenticate
                          && authenticate.authBytes().length == 0
                      ? RequestFilterResult.shortCircuit(
                          new SaslAuthenticateResponseData().setAuthBytes("local".getBytes(UTF_8)))
                      : RequestFilterResult.forward(request);
                });
    try (var broker = new StubBroker(this::echoTokens);
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      client.write(KafkaFrames.concat(HANDSHAKE, token("n,,n=alice"), token(""), REQUEST));

      var expected =
          KafkaFrames.concat(HANDSHAKE_RESPONSE, token("n,,n=alice"), token("local"), RESPONSE);
      assertThat(client.read(expected.length)).isEqualTo(expected);
      assertThat(filtered)
          .containsExactly(
              ApiKeys.SASL_AUTHENTICATE.id, ApiKeys.SASL_AUTHENTICATE.id, ApiKeys.HEARTBEAT.id);
      assertThat(filter.responseIds).hasSize(1);
    }
  }

  @Test
  void shouldDisconnectWithoutReplyWhenAuthenticationFails() throws Exception {
    try (var broker = new StubBroker(this::echoTokens);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(HANDSHAKE).readFrame();
      client.write(token("\0alice\0wrong"));

      assertThat(client.readToEnd()).isEmpty();
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("SASL_AUTHENTICATION_FAILED")
          .doesNotContain("alice", "wrong");
    }
  }

  @Test
  void shouldRejectOversizedToken() throws Exception {
    try (var broker = new StubBroker(this::echoTokens);
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      client.write(HANDSHAKE).readFrame();
      client.write(token("x".repeat(1024 * 1024)), 0, 100);

      assertThat(client.readToEnd()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"alice\0alice\0secret", "\0alice\0secret", "\0Bob\0secret", "\0A\0secret"})
  void shouldNotLogTokenThatIsSentWithoutHandshake(String credentials) throws Exception {
    var bytes = ByteBuffer.wrap(credentials.getBytes(UTF_8));
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker);
        var client = proxy.connect()) {
      assertThat(client.write(token(credentials)).readToEnd()).isEmpty();

      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("an unknown API key or version")
          .doesNotContain("key " + bytes.getShort(), "version " + bytes.getShort());
    }
  }

  /** Replies to each token with the same token, unless it contains the word "wrong". */
  private void echoTokens(TestSocket client) throws IOException {
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      var buffer = ByteBuffer.wrap(frame.get()).position(Integer.BYTES);
      var header = RequestHeader.parse(buffer);
      var in = new ByteBufferAccessor(buffer);
      short version = header.apiVersion();
      switch (header.apiKey()) {
        case SASL_HANDSHAKE -> {
          received.add(new SaslHandshakeRequestData(in, version).mechanism() + " v" + version);
          client.write(
              KafkaFrames.response(
                  header.apiKey(),
                  version,
                  header.correlationId(),
                  new SaslHandshakeResponseData()));
        }
        case SASL_AUTHENTICATE -> {
          var token = new SaslAuthenticateRequestData(in, version).authBytes();
          received.add(token.length + " bytes");
          var response = new SaslAuthenticateResponseData().setAuthBytes(token);
          if (new String(token, UTF_8).contains("wrong")) {
            response
                .setErrorCode(Errors.SASL_AUTHENTICATION_FAILED.code())
                .setErrorMessage("alice");
          }
          client.write(
              KafkaFrames.response(header.apiKey(), version, header.correlationId(), response));
        }
        default -> {
          received.add(header.apiKey().name);
          client.write(KafkaFrames.echoResponse(frame.get()));
        }
      }
    }
  }

  private static void write(TestSocket client, byte[] bytes, int bytesPerWrite) throws IOException {
    for (int from = 0; from < bytes.length; from += bytesPerWrite) {
      client.write(bytes, from, Math.min(bytes.length, from + bytesPerWrite));
    }
  }

  private static byte[] token(String text) {
    return token(text.getBytes(UTF_8));
  }

  private static byte[] token(byte[] bytes) {
    return ByteBuffer.allocate(Integer.BYTES + bytes.length)
        .putInt(bytes.length)
        .put(bytes)
        .array();
  }
}
